import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteOrder;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import order_entry.*;
import org.agrona.concurrent.UnsafeBuffer;
import org.agrona.sbe.MessageDecoderFlyweight;
import org.agrona.sbe.MessageEncoderFlyweight;

/**
 * An order entry session on the codecs of sbe-tool, by the rules of docs/wire/sbe.md.
 *
 * <p>Reports are delivered once and in order, also across a reconnect or a failover. Use it from
 * one thread, and keep calling {@link #next} or {@link #poll}: they send the keep-alives. The state
 * is in memory, so each run of a program negotiates a new version of the session.
 */
final class Session {
    private static final int CONNECT_TIMEOUT_MS = 1_000, RESPONSE_TIMEOUT_MS = 5_000, RECONNECT_MS = 30_000;
    private static final int FRAME_HEADER = 4, BODY = MessageHeaderDecoder.ENCODED_LENGTH;
    private static final short ENCODING = (short) 0xEB50;
    private static final int FIRST_REPORT_TEMPLATE = 40, RETRANSMIT_MAX = 1_000;
    /** If more requests than this are lost with a connection, NotApplied reports the oldest. */
    private static final int REQUESTS_KEPT = 10_000;

    /** A message of the venue, from its SBE header on. */
    record Message(UnsafeBuffer bytes) {
        int template() {
            return new MessageHeaderDecoder().wrap(bytes, 0).templateId();
        }

        <D extends MessageDecoderFlyweight> D as(D decoder) {
            var header = new MessageHeaderDecoder().wrap(bytes, 0);
            decoder.wrap(bytes, BODY, header.blockLength(), header.version());
            return decoder;
        }
    }

    /** Set it before connecting. */
    int keepaliveMs = 5_000;

    private final List<InetSocketAddress> hosts;
    private final String compId;
    private final Mac mac = Mac.getInstance("HmacSHA256");
    /** Frames of requests, and reports that are not yet delivered, by sequence number. */
    private final TreeMap<Long, byte[]> requests = new TreeMap<>();
    private final TreeMap<Long, Message> reports = new TreeMap<>();
    private final byte[] input = new byte[1 << 16];
    private long versionId, timestamp, nextRequest = 1, nextReport = 1;
    /** Reports below `reportsEnd` exist, and those below `requestedEnd` were requested again. */
    private long reportsEnd, requestedEnd;
    private long sentMs, receivedMs;
    private int host, inputLength;
    private boolean isTerminating;
    private Socket socket;

    Session(List<InetSocketAddress> hosts, String compId, byte[] key) throws GeneralSecurityException {
        this.hosts = hosts;
        this.compId = compId;
        mac.init(new SecretKeySpec(key, "HmacSHA256"));
    }

    boolean isConnected() {
        return socket != null;
    }

    /** Tries the hosts in turn: only the leader of a cluster accepts connections. */
    void connect() throws IOException, InterruptedException {
        for (long deadline = nowMs() + RECONNECT_MS; socket == null; ) {
            try {
                socket = new Socket();
                socket.setTcpNoDelay(true);
                socket.connect(hosts.get(host), CONNECT_TIMEOUT_MS);
                inputLength = 0;
                requestedEnd = 0;
                isTerminating = false;
                receivedMs = nowMs();
                if (versionId == 0) negotiate();
                establish();
            } catch (IOException error) {
                disconnect();
                if (nowMs() > deadline) throw error;
                host = (host + 1) % hosts.size();
                Thread.sleep(100);
            }
        }
    }

    /** Sends a request, whose head this method sets. Without a connection, the next one sends it. */
    <E extends MessageEncoderFlyweight> void send(E encoder, Consumer<E> fields) {
        byte[] frame = frame(encoder, fields);
        new RequestHeadEncoder().wrap(new UnsafeBuffer(frame), FRAME_HEADER + BODY)
            .msgSeqNum(nextRequest).sendingTime(nextTimestamp());
        requests.put(nextRequest++, frame);
        if (requests.size() > REQUESTS_KEPT) requests.pollFirstEntry();
        try {
            if (socket != null) write(frame);
        } catch (IOException error) {
            disconnect();
        }
    }

    /** Waits for a report, a TickTable, an InstrumentRenamed or a Terminate, and connects whenever necessary. */
    Message next() throws IOException, InterruptedException {
        while (true) {
            connect();
            Message message = poll(100);
            if (message != null) return message;
        }
    }

    /** As {@link #next}, but returns null after the timeout or without a connection. */
    Message poll(int timeoutMs) {
        try {
            while (!reports.containsKey(nextReport)) {
                if (socket == null) return null;
                if (nowMs() - sentMs > keepaliveMs * 3 / 4 && !isTerminating) sendSequence();
                requestMissingReports();
                Message message = read(timeoutMs);
                if (message == null || !consume(message)) return message;
            }
            return reports.remove(nextReport++);
        } catch (IOException error) {
            disconnect();
            return null;
        }
    }

    /** Ends the connection. Keep polling while it lasts: reports can precede the confirmation. */
    void terminate() {
        isTerminating = true;
        try {
            if (socket != null) write(frame(new TerminateEncoder(), m -> m.reason(TerminateReason.Finished)));
        } catch (IOException error) {
            disconnect();
        }
    }

    private void negotiate() throws IOException {
        long now = nextTimestamp();
        Message response = signIn(frame(new NegotiateEncoder(), m -> m.session(compId).versionId(now).timestamp(now)));
        if (response.template() == NegotiateRejectDecoder.TEMPLATE_ID) {
            var reason = response.as(new NegotiateRejectDecoder()).reason();
            if (reason != NegotiateRejectReason.AlreadyEstablished) {
                throw new IllegalStateException("Negotiate: " + reason);
            }
        }
        if (response.template() != NegotiateResponseDecoder.TEMPLATE_ID) throw new IOException("the session is in use");
        versionId = now;
    }

    private void establish() throws IOException {
        // A nextSeqNo of 1 never opens a gap, so lost requests can keep their numbers.
        Message response = signIn(frame(new EstablishEncoder(), m -> m.session(compId).versionId(versionId)
            .timestamp(nextTimestamp()).nextSeqNo(1).keepaliveMs(keepaliveMs)
            .cancelOnDisconnect(CancelOnDisconnectType.Never)));
        if (response.template() == EstablishRejectDecoder.TEMPLATE_ID) {
            var reason = response.as(new EstablishRejectDecoder()).reason();
            if (reason != EstablishRejectReason.AlreadyEstablished) {
                throw new IllegalStateException("Establish: " + reason);
            }
        }
        if (response.template() != EstablishAckDecoder.TEMPLATE_ID) throw new IOException("the session is in use");
        var ack = response.as(new EstablishAckDecoder());
        reportsEnd = ack.nextSeqNo();
        // The responses to the requests that the venue has received come by retransmission.
        requests.headMap(ack.lastIncomingSeqNo(), true).clear();
        for (byte[] request : requests.values()) write(request);
    }

    /** Signs a message up to its last field, the signature, sends it, and waits for the response. */
    private Message signIn(byte[] frame) throws IOException {
        int signature = frame.length - NegotiateEncoder.signatureLength();
        mac.update(frame, FRAME_HEADER, signature - FRAME_HEADER);
        System.arraycopy(mac.doFinal(), 0, frame, signature, mac.getMacLength());
        write(frame);
        Message response = read(RESPONSE_TIMEOUT_MS);
        if (response == null) throw new IOException("no response");
        return response;
    }

    /** Returns false if the application gets the message at once. */
    private boolean consume(Message message) throws IOException {
        switch (message.template()) {
            case SequenceDecoder.TEMPLATE_ID -> {
                var sequence = message.as(new SequenceDecoder());
                reportsEnd = Math.max(reportsEnd, sequence.nextSeqNo());
                if (sequence.lapsed() == order_entry.Boolean.True && !isTerminating) sendSequence();
            }
            case RetransmissionDecoder.TEMPLATE_ID -> { }
            // The next connection requests the reports again.
            case RetransmitRejectDecoder.TEMPLATE_ID -> throw new IOException("retransmission rejected");
            case TerminateDecoder.TEMPLATE_ID -> {
                if (!isTerminating) terminate();
                disconnect();
                return false;
            }
            default -> {
                if (message.template() < FIRST_REPORT_TEMPLATE) return false;
                long number = new ReportHeadDecoder().wrap(message.bytes(), BODY).msgSeqNum();
                reportsEnd = Math.max(reportsEnd, number + 1);
                if (number >= nextReport) reports.put(number, message);
            }
        }
        return true;
    }

    /** The venue serves one RetransmitRequest at a time. */
    private void requestMissingReports() throws IOException {
        long end = reports.isEmpty() ? reportsEnd : reports.firstKey();
        if (nextReport >= end || nextReport < requestedEnd || isTerminating) return;
        requestedEnd = Math.min(end, nextReport + RETRANSMIT_MAX);
        write(frame(new RetransmitRequestEncoder(),
            m -> m.timestamp(nextTimestamp()).fromSeqNo(nextReport).count(requestedEnd - nextReport)));
    }

    private void sendSequence() throws IOException {
        write(frame(new SequenceEncoder(), m -> m.nextSeqNo(nextRequest).lapsed(order_entry.Boolean.False)));
    }

    /** Fields that are not set are 0, which is not the null value of an optional price or quantity. */
    private static <E extends MessageEncoderFlyweight> byte[] frame(E encoder, Consumer<E> fields) {
        var buffer = new UnsafeBuffer(new byte[2048]);
        new MessageHeaderEncoder().wrap(buffer, FRAME_HEADER).blockLength(encoder.sbeBlockLength())
            .templateId(encoder.sbeTemplateId()).schemaId(encoder.sbeSchemaId()).version(encoder.sbeSchemaVersion());
        encoder.wrap(buffer, FRAME_HEADER + BODY);
        fields.accept(encoder);
        int length = FRAME_HEADER + BODY + encoder.encodedLength();
        buffer.putShort(0, (short) length, ByteOrder.LITTLE_ENDIAN);
        buffer.putShort(2, ENCODING, ByteOrder.LITTLE_ENDIAN);
        return Arrays.copyOf(buffer.byteArray(), length);
    }

    private void write(byte[] frame) throws IOException {
        socket.getOutputStream().write(frame);
        sentMs = nowMs();
    }

    /** Returns null after the timeout. */
    private Message read(int timeoutMs) throws IOException {
        var buffer = new UnsafeBuffer(input);
        socket.setSoTimeout(timeoutMs);
        while (true) {
            if (inputLength >= FRAME_HEADER) {
                int length = buffer.getShort(0, ByteOrder.LITTLE_ENDIAN) & 0xFFFF;
                if (buffer.getShort(2, ByteOrder.LITTLE_ENDIAN) != ENCODING || length < FRAME_HEADER + BODY) {
                    throw new IOException("invalid frame");
                }
                if (inputLength >= length) {
                    byte[] message = Arrays.copyOfRange(input, FRAME_HEADER, length);
                    inputLength -= length;
                    System.arraycopy(input, length, input, 0, inputLength);
                    return new Message(new UnsafeBuffer(message));
                }
            }
            try {
                int count = socket.getInputStream().read(input, inputLength, input.length - inputLength);
                if (count < 0) throw new IOException("the venue has closed the connection");
                inputLength += count;
                receivedMs = nowMs();
            } catch (SocketTimeoutException timeout) {
                if (nowMs() - receivedMs > 2 * keepaliveMs) throw new IOException("the venue is silent");
                return null;
            }
        }
    }

    private void disconnect() {
        try {
            if (socket != null) socket.close();
        } catch (IOException ignored) {
            // The socket is not used again.
        }
        socket = null;
    }

    /** Nanoseconds since 1970. The venue requires the timestamps of a session to increase. */
    private long nextTimestamp() {
        timestamp = Math.max(timestamp + 1, ChronoUnit.NANOS.between(Instant.EPOCH, Instant.now()));
        return timestamp;
    }

    private static long nowMs() {
        return System.nanoTime() / 1_000_000;
    }
}
