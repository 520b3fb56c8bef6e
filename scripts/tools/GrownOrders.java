import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import order_entry.*;
import org.agrona.concurrent.UnsafeBuffer;
import org.agrona.sbe.MessageDecoderFlyweight;

/**
 * The codecs of sbe-tool in the check of grown_orders.py. Messages are in hexadecimal, from their
 * SBE header on. Uses reflection for the field `appended`, which the current codecs lack.
 *
 * <pre>
 * write CL_ORD_ID        prints an ExecutionReportNew
 * read MESSAGE...        prints the fields of each NewOrder or ExecutionReportNew
 * enter ADDRESS ORDER... prints the venue's report for each, and its TerminateReason for a truncated order
 * </pre>
 */
final class GrownOrders {
    private static final HexFormat HEX = HexFormat.of();
    private static final int HEADER_BYTES = MessageHeaderEncoder.ENCODED_LENGTH;
    private static final long APPENDED = 0x0102030405060708L, UINT64_NULL = -1;
    private static final boolean IS_GROWN =
        Arrays.stream(NewOrderDecoder.class.getMethods()).anyMatch(method -> method.getName().equals("appended"));

    public static void main(String[] arguments) throws Exception {
        List<String> words = List.of(arguments);
        switch (words.get(0)) {
            case "write" -> writeReport(words.get(1));
            case "read" -> {
                for (String message : words.subList(1, words.size())) read(HEX.parseHex(message));
            }
            case "enter" -> enterOrders(words.get(1), words.subList(2, words.size()));
            default -> throw new IllegalArgumentException(words.get(0));
        }
    }

    private static void writeReport(String clOrdId) throws Exception {
        byte[] bytes = new byte[HEADER_BYTES + ExecutionReportNewEncoder.BLOCK_LENGTH];
        var report = new ExecutionReportNewEncoder();
        report.wrapAndApplyHeader(new UnsafeBuffer(bytes), 0, new MessageHeaderEncoder());
        // A reader that looks for the appended field too early finds the bits of `firm`.
        report.clOrdId(clOrdId).capacity((short) 'A').firm(0xFEFEFEFEL);
        report.price().mantissa(100 * FirstTrade.ONE);
        if (IS_GROWN) report.getClass().getMethod("appended", long.class).invoke(report, APPENDED);
        System.out.println(HEX.formatHex(bytes));
    }

    private static void read(byte[] bytes) throws Exception {
        var message = new Session.Message(new UnsafeBuffer(bytes));
        if (message.template() == NewOrderDecoder.TEMPLATE_ID) {
            var order = message.as(new NewOrderDecoder());
            print(order, order.clOrdId(), order.price().mantissa(), order.capacity());
        } else {
            var report = message.as(new ExecutionReportNewDecoder());
            print(report, report.clOrdId(), report.price().mantissa(), report.capacity());
        }
    }

    private static void print(MessageDecoderFlyweight decoder, String clOrdId, long price, short capacity)
        throws Exception {
        if (HEADER_BYTES + decoder.encodedLength() != decoder.buffer().capacity()) {
            throw new AssertionError(clOrdId + ": blockLength does not lead to the end of the message");
        }
        String appended = "unknown";
        if (IS_GROWN) {
            long value = (long) decoder.getClass().getMethod("appended").invoke(decoder);
            appended = value == UINT64_NULL ? "null" : Long.toString(value);
        }
        System.out.printf("clOrdId=%s price=%s capacity=%s appended=%s%n", clOrdId, price, capacity, appended);
    }

    private static void enterOrders(String address, List<String> orders) throws Exception {
        var session = new Session(FirstTrade.hosts(address), "BINARY1", "binary1".getBytes());
        for (String order : orders) {
            send(session, HEX.parseHex(order));
            Session.Message report = expect(session, ExecutionReportNewDecoder.TEMPLATE_ID);
            System.out.println(HEX.formatHex(report.bytes().byteArray()));
        }
        send(session, truncate(HEX.parseHex(orders.get(0))));
        System.out.println(expect(session, TerminateDecoder.TEMPLATE_ID).as(new TerminateDecoder()).reason());
    }

    /** Removes the last byte of the block, and corrects blockLength. */
    private static byte[] truncate(byte[] order) {
        byte[] shorter = Arrays.copyOf(order, order.length - 1);
        new MessageHeaderEncoder().wrap(new UnsafeBuffer(shorter), 0).blockLength(shorter.length - HEADER_BYTES);
        return shorter;
    }

    /** Sends these bytes in place of the encoder's own, including their SBE header. */
    private static void send(Session session, byte[] order) {
        session.send(new NewOrderEncoder(), encoder -> {
            int start = encoder.offset() - HEADER_BYTES;
            encoder.buffer().putBytes(start, order);
            encoder.limit(start + order.length);
        });
    }

    private static Session.Message expect(Session session, int template) throws Exception {
        Session.Message message = session.next();
        if (message.template() != template) {
            throw new AssertionError("expected template " + template + ", got " + message.template() + ": "
                + HEX.formatHex(message.bytes().byteArray()));
        }
        return message;
    }
}
