import static java.nio.ByteOrder.LITTLE_ENDIAN;

import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import market_data.*;
import org.agrona.concurrent.UnsafeBuffer;
import org.agrona.sbe.MessageDecoderFlyweight;

/**
 * Checks that a feed message can grow: schema version 1 appends linesOnly to LeaseRequest. The
 * codecs on the class path, of either version, read the golden images of both versions and take
 * leases from a venue. A difference throws. Only scripts/test-codecs has a timeout, so the last
 * line on standard error says what was awaited. Arguments: GOLDEN_DIRECTORY REPLAY_PORT.
 */
final class GrownMessages {
    private static final boolean HAS_LINES_ONLY = LeaseRequestEncoder.SCHEMA_VERSION >= 1;
    private static final int UINT8_NULL = 255, CYCLES = 3;
    // The framing of docs/wire/feed.md, for which sbe-tool generates no codecs.
    private static final int FLAGS_OFFSET = 1, MESSAGE_COUNT_OFFSET = 4, HEADER_LENGTH_OFFSET = 6;
    private static final int PACKET_BYTES_MAX = 1472, PACKET_HEADER_BYTES = 32, FRAME_BYTES = 4;
    private static final byte PACKET_VERSION = 1, FLAG_SNAPSHOT = 1, FLAG_CONTROL = 8;
    private static final short SBE_ENCODING = (short) 0xEB50;

    public static void main(String[] arguments) throws Exception {
        checkImage(Path.of(arguments[0], "earlier/market-data-LeaseRequest-0.hex"), 0);
        checkImage(Path.of(arguments[0], "market-data-LeaseRequest.hex"), 1);
        var venue = new InetSocketAddress("127.0.0.1", Integer.parseInt(arguments[1]));
        if (HAS_LINES_ONLY) {
            checkLinesOnlyLease(venue);
        } else {
            checkFullLease(venue);
        }
        System.out.println("a message can grow: feed version " + LeaseRequestEncoder.SCHEMA_VERSION);
    }

    private static void checkImage(Path file, int version) throws Exception {
        List<String> lines = Files.readAllLines(file);
        String comment = lines.get(0);
        byte[] image = HexFormat.ofDelimiter(" ").parseHex(lines.get(1));
        var expected = new Request(field(comment, "requestId"), field(comment, "epoch"),
            (int) field(comment, "seconds"), field(comment, "token"),
            HAS_LINES_ONLY && version >= 1 ? (short) field(comment, "linesOnly") : UINT8_NULL);

        var header = new MessageHeaderDecoder();
        var decoder = new LeaseRequestDecoder().wrapAndApplyHeader(new UnsafeBuffer(image), 0, header);
        expect(file + ": version", version, header.version());
        expect(file + ": fields", expected, Request.decode(decoder));
        expect(file + ": end of the message", image.length, decoder.limit());
        if (version == LeaseRequestEncoder.SCHEMA_VERSION) {
            expect(file + ": encoded bytes", lines.get(1), HexFormat.ofDelimiter(" ").formatHex(expected.encode()));
        }
    }

    private static void checkFullLease(InetSocketAddress venue) throws Exception {
        try (var full = new Subscriber(venue)) {
            full.lease(0);
            full.await("heartbeat of the lines", () -> full.heartbeats > 0);
            full.await("snapshot cycles", () -> full.cycles >= CYCLES);
        }
    }

    private static void checkLinesOnlyLease(InetSocketAddress venue) throws Exception {
        try (var lines = new Subscriber(venue)) {
            lines.lease(1);
            checkFullLease(venue);
            // The response to a renewal follows all packets that were sent during those cycles.
            lines.lease(1);
            lines.await("heartbeat with linesOnly=1", () -> lines.heartbeats > 0);
            expect("snapshot packets with linesOnly=1", 0, lines.snapshotPackets);
            lines.lease(0);
            lines.await("snapshot cycle after a renewal with linesOnly=0", () -> lines.cycles > 0);
        }
    }

    private static long field(String comment, String name) {
        var value = Pattern.compile(" " + name + "=(\\d+)").matcher(comment).results().findFirst().orElseThrow();
        return Long.parseUnsignedLong(value.group(1));
    }

    private static void expect(String subject, Object expected, Object actual) {
        if (!expected.equals(actual)) throw new AssertionError(subject + ": expected " + expected + ", got " + actual);
    }

    /** The fields of a LeaseRequest. Uses reflection for linesOnly, which the version 0 codecs lack. */
    private record Request(long requestId, long epoch, int seconds, long token, short linesOnly) {
        static Request decode(LeaseRequestDecoder decoder) throws Exception {
            short linesOnly = UINT8_NULL;
            if (HAS_LINES_ONLY) linesOnly = (short) decoder.getClass().getMethod("linesOnly").invoke(decoder);
            return new Request(decoder.requestId(), decoder.epoch(), decoder.seconds(), decoder.token(), linesOnly);
        }

        byte[] encode() throws Exception {
            byte[] bytes = new byte[PACKET_BYTES_MAX];
            var encoder = new LeaseRequestEncoder();
            encoder.wrapAndApplyHeader(new UnsafeBuffer(bytes), 0, new MessageHeaderEncoder());
            encoder.requestId(requestId).epoch(epoch).seconds(seconds).token(token);
            if (HAS_LINES_ONLY) encoder.getClass().getMethod("linesOnly", short.class).invoke(encoder, linesOnly);
            return Arrays.copyOf(bytes, encoder.limit());
        }
    }

    /** Holds a lease on a port of its own, and counts what arrives. */
    private static final class Subscriber implements AutoCloseable {
        private static final int LEASE_SECONDS = 60, SILENCE_MS = 1000;
        private final DatagramSocket socket = new DatagramSocket(new InetSocketAddress("127.0.0.1", 0));
        private long requestId, grantedRequestId, token;
        private short linesOnly;
        int heartbeats, snapshotPackets, cycles;

        Subscriber(InetSocketAddress venue) throws Exception {
            socket.connect(venue);
            socket.setSoTimeout(SILENCE_MS);
        }

        /** Takes or renews the lease. */
        void lease(int linesOnly) throws Exception {
            this.linesOnly = (short) linesOnly;
            requestId++;
            sendRequest();
            await("lease", () -> grantedRequestId == requestId);
        }

        void await(String subject, BooleanSupplier hasArrived) throws Exception {
            System.err.println("awaiting: " + subject);
            var datagram = new DatagramPacket(new byte[PACKET_BYTES_MAX], PACKET_BYTES_MAX);
            while (!hasArrived.getAsBoolean()) {
                try {
                    socket.receive(datagram);
                    onPacket(new UnsafeBuffer(datagram.getData(), 0, datagram.getLength()));
                } catch (SocketTimeoutException silence) {
                    sendRequest(); // On a slow machine, the lease may have expired.
                }
            }
        }

        @Override
        public void close() {
            socket.close();
        }

        private void sendRequest() throws Exception {
            byte[] message = new Request(requestId, 0, LEASE_SECONDS, token, linesOnly).encode();
            var packet = ByteBuffer.allocate(PACKET_HEADER_BYTES + FRAME_BYTES + message.length).order(LITTLE_ENDIAN);
            packet.put(PACKET_VERSION).put(FLAGS_OFFSET, FLAG_CONTROL).putShort(MESSAGE_COUNT_OFFSET, (short) 1);
            packet.putShort(HEADER_LENGTH_OFFSET, (short) PACKET_HEADER_BYTES).position(PACKET_HEADER_BYTES);
            packet.putShort((short) (FRAME_BYTES + message.length)).putShort(SBE_ENCODING).put(message);
            socket.send(new DatagramPacket(packet.array(), packet.capacity()));
        }

        private void onPacket(UnsafeBuffer packet) throws Exception {
            int messageCount = packet.getShort(MESSAGE_COUNT_OFFSET, LITTLE_ENDIAN);
            if ((packet.getByte(FLAGS_OFFSET) & FLAG_SNAPSHOT) != 0) {
                snapshotPackets++;
            } else if (messageCount == 0) {
                heartbeats++;
            }
            int frame = packet.getShort(HEADER_LENGTH_OFFSET, LITTLE_ENDIAN);
            for (int message = 0; message < messageCount; message++) {
                onMessage(new MessageHeaderDecoder().wrap(packet, frame + FRAME_BYTES));
                frame += packet.getShort(frame, LITTLE_ENDIAN);
            }
        }

        private void onMessage(MessageHeaderDecoder header) throws Exception {
            if (header.templateId() == SnapshotEndDecoder.TEMPLATE_ID) {
                cycles += wrapBody(header, new SnapshotEndDecoder()).lastOfCycle();
            } else if (header.templateId() == LeaseDecoder.TEMPLATE_ID) {
                onLease(wrapBody(header, new LeaseDecoder()));
            }
        }

        private void onLease(LeaseDecoder lease) throws Exception {
            boolean isNewToken = lease.token() != token;
            token = lease.token();
            if (lease.seconds() > 0) {
                expect("seconds of the lease", LEASE_SECONDS, lease.seconds());
                grantedRequestId = lease.requestId();
            } else if (isNewToken) {
                sendRequest();
            }
        }

        private static <D extends MessageDecoderFlyweight> D wrapBody(MessageHeaderDecoder header, D decoder) {
            expect("version of a message that has not grown", 0, header.version());
            int body = header.offset() + header.encodedLength();
            decoder.wrap(header.buffer(), body, header.blockLength(), header.version());
            return decoder;
        }
    }
}
