import com.paritytrading.philadelphia.FIXConfig;
import com.paritytrading.philadelphia.FIXConnection;
import com.paritytrading.philadelphia.FIXConnectionStatusListener;
import com.paritytrading.philadelphia.FIXMessage;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;

/** Logs on at the port of its argument, buys 10 ACME at 5, logs out, and prints the reports. */
public final class PhiladelphiaBuyer implements FIXConnectionStatusListener {
    private boolean isLoggedOut;

    public static void main(String[] arguments) throws IOException {
        var address = new InetSocketAddress("127.0.0.1", Integer.parseInt(arguments[0]));
        FIXConfig config =
                FIXConfig.newBuilder().setSenderCompID("CLIENT3").setTargetCompID("PORTCULLIS").build();
        PhiladelphiaBuyer buyer = new PhiladelphiaBuyer();
        try (SocketChannel channel = SocketChannel.open(address)) {
            long now = System.currentTimeMillis();
            var connection = new FIXConnection(channel, config, System.out::println, buyer, now);
            // As docs/fix/connect.md has it.
            FIXMessage logon = connection.create();
            connection.prepare(logon, 'A');
            logon.addField(98).setInt(0);
            logon.addField(108).setInt(config.getHeartBtInt());
            logon.addField(554).setString("client3");
            connection.send(logon);
            while (!buyer.isLoggedOut) {
                if (connection.receive() < 0) {
                    throw new IOException("the connection ended without a Logout");
                }
            }
        }
    }

    @Override
    public void logon(FIXConnection connection, FIXMessage message) throws IOException {
        FIXMessage order = connection.create();
        connection.prepare(order, 'D');
        order.addField(11).setString("purchase");
        order.addField(21).setChar('1');
        order.addField(55).setString("ACME");
        order.addField(54).setChar('1');
        order.addField(60).setString(connection.getCurrentTimestamp());
        order.addField(38).setInt(10);
        order.addField(40).setChar('2');
        order.addField(44).setFloat(5, 2);
        connection.send(order);
        connection.sendLogout();
    }

    @Override
    public void logout(FIXConnection connection, FIXMessage message) {
        isLoggedOut = true;
    }

    @Override
    public void close(FIXConnection connection, String reason) throws IOException {
        throw new IOException(reason);
    }

    @Override
    public void sequenceReset(FIXConnection connection) throws IOException {
        throw new IOException("unexpected SequenceReset");
    }

    @Override
    public void tooLowMsgSeqNum(FIXConnection connection, long received, long expected)
            throws IOException {
        throw new IOException("MsgSeqNum " + received + ", expected " + expected);
    }

    @Override
    public void reject(FIXConnection connection, FIXMessage message) throws IOException {
        throw new IOException(message.toString());
    }
}
