// A Philadelphia acceptor that answers an order with an ExecutionReport New and a cancel with an
// ExecutionReport Canceled. No book, no checks, no log. The responses to one read leave in one
// write, as the venue's do. scripts/benchmark rival builds and runs it.
//
//   Acceptor PORT ADDRESS    serves all connections on one thread, which busy-polls
import com.paritytrading.philadelphia.FIXConfig;
import com.paritytrading.philadelphia.FIXConnection;
import com.paritytrading.philadelphia.FIXConnectionStatusListener;
import com.paritytrading.philadelphia.FIXMessage;
import com.paritytrading.philadelphia.FIXMessageListener;
import com.paritytrading.philadelphia.FIXValue;
import com.paritytrading.philadelphia.FIXVersion;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.GatheringByteChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.function.Consumer;

public final class Acceptor implements FIXMessageListener, FIXConnectionStatusListener {
    /** ClOrdID, OrigClOrdID, Symbol, Side, OrderQty, OrdType, Price and TimeInForce. */
    private static final int[] ECHOED_TAGS = {11, 41, 55, 54, 38, 40, 44, 59};
    /** Holds 256 requests, so that one read can take all that are in flight. */
    private static final int READ_BYTES = 64 << 10;

    private final Output output;
    private final FIXConnection connection;
    private final FIXMessage report;
    private long reports;

    private Acceptor(SocketChannel socket) {
        FIXConfig config = new FIXConfig.Builder()
                .setVersion(FIXVersion.FIX_4_4)
                .setRxBufferCapacity(READ_BYTES)
                .build();
        output = new Output(socket);
        connection = new FIXConnection(socket, output, config, this, this, System.currentTimeMillis());
        report = connection.create();
    }

    /** Answers the requests of one read. */
    private void serve() throws IOException {
        connection.setCurrentTimeMillis(System.currentTimeMillis());
        if (connection.receive() < 0) {
            output.close();
        } else {
            output.flush();
        }
    }

    @Override
    public void message(FIXMessage request) throws IOException {
        boolean isOrder = request.getMsgType().contentEquals('D');
        char status = isOrder ? '0' : '4';
        connection.prepare(report, '8');
        report.addField(37).setInt(++reports); // OrderID
        report.addField(17).setInt(reports); // ExecID
        report.addField(150).setChar(status); // ExecType
        report.addField(39).setChar(status); // OrdStatus
        for (int tag : ECHOED_TAGS) {
            FIXValue value = request.valueOf(tag);
            if (value != null) {
                report.addField(tag).set(value);
            }
        }
        FIXValue leavesQty = report.addField(151);
        if (isOrder) {
            leavesQty.set(request.valueOf(38));
        } else {
            leavesQty.setInt(0);
        }
        report.addField(14).setInt(0); // CumQty
        report.addField(6).setInt(0); // AvgPx
        report.addField(60).setString(connection.getCurrentTimestamp()); // TransactTime
        connection.send(report);
    }

    @Override
    public void logon(FIXConnection session, FIXMessage logon) throws IOException {
        session.setSenderCompID(logon.valueOf(56).asString().toString());
        session.setTargetCompID(logon.valueOf(49).asString().toString());
        session.sendLogon(true);
    }

    @Override
    public void logout(FIXConnection session, FIXMessage logout) throws IOException {
        session.sendLogout();
    }

    @Override
    public void close(FIXConnection session, String reason) throws IOException {
        throw new IOException(reason);
    }

    @Override
    public void sequenceReset(FIXConnection session) {}

    @Override
    public void tooLowMsgSeqNum(FIXConnection session, long received, long expected) throws IOException {
        throw new IOException("MsgSeqNum is " + received + ", expected " + expected);
    }

    @Override
    public void reject(FIXConnection session, FIXMessage reject) throws IOException {
        throw new IOException("the client rejected a message: " + reject);
    }

    public static void main(String[] arguments) throws IOException {
        InetSocketAddress address = new InetSocketAddress(arguments[1], Integer.parseInt(arguments[0]));
        ServerSocketChannel listener = ServerSocketChannel.open().bind(address);
        Selector selector = Selector.open();
        listener.configureBlocking(false).register(selector, SelectionKey.OP_ACCEPT);
        Consumer<SelectionKey> onReady = key -> {
            try {
                if (key.attachment() == null) {
                    SocketChannel socket = listener.accept();
                    socket.socket().setTcpNoDelay(true);
                    socket.configureBlocking(false).register(selector, SelectionKey.OP_READ, new Acceptor(socket));
                } else {
                    ((Acceptor) key.attachment()).serve();
                }
            } catch (IOException error) {
                throw new UncheckedIOException(error);
            }
        };
        System.out.println("ready");
        while (true) {
            selector.selectNow(onReady);
        }
    }

    /** Collects what Philadelphia writes, until {@link #flush}. */
    private static final class Output implements GatheringByteChannel {
        private final ByteBuffer pending = ByteBuffer.allocateDirect(4 * READ_BYTES);
        private final SocketChannel socket;

        Output(SocketChannel socket) {
            this.socket = socket;
        }

        void flush() throws IOException {
            pending.flip();
            while (pending.hasRemaining()) {
                socket.write(pending);
            }
            pending.clear();
        }

        @Override
        public int write(ByteBuffer part) {
            int bytes = part.remaining();
            pending.put(part);
            return bytes;
        }

        @Override
        public long write(ByteBuffer[] parts) {
            return write(parts, 0, parts.length);
        }

        @Override
        public long write(ByteBuffer[] parts, int offset, int count) {
            long bytes = 0;
            for (int index = offset; index < offset + count; index++) {
                bytes += write(parts[index]);
            }
            return bytes;
        }

        @Override
        public boolean isOpen() {
            return socket.isOpen();
        }

        @Override
        public void close() throws IOException {
            socket.close();
        }
    }
}
