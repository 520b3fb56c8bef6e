import com.paritytrading.philadelphia.FIXConfig;
import com.paritytrading.philadelphia.FIXConnection;
import com.paritytrading.philadelphia.FIXConnectionStatusListener;
import com.paritytrading.philadelphia.FIXMessage;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;

/**
 * Continues a FIX 4.4 session that has a gap, buys 5 ACME at 20, and prints the reports. Philadelphia
 * sends a ResendRequest for each message above the gap.
 *
 * <p>Arguments: port, next number in, next number out, and whether the Logon has tag 789.
 */
public final class PhiladelphiaRecovery implements FIXConnectionStatusListener {
    private boolean isFilled;
    private boolean isLoggedOut;

    public static void main(String[] arguments) throws IOException {
        var address = new InetSocketAddress("127.0.0.1", Integer.parseInt(arguments[0]));
        FIXConfig config =
                FIXConfig.newBuilder()
                        .setBeginString("FIX.4.4")
                        .setSenderCompID("CLIENT3")
                        .setTargetCompID("PORTCULLIS")
                        .setInMsgSeqNum(Long.parseLong(arguments[1]))
                        .setOutMsgSeqNum(Long.parseLong(arguments[2]))
                        .build();
        PhiladelphiaRecovery client = new PhiladelphiaRecovery();
        try (SocketChannel channel = SocketChannel.open(address)) {
            long now = System.currentTimeMillis();
            var connection = new FIXConnection(channel, config, client::report, client, now);
            FIXMessage message = connection.create();
            connection.prepare(message, 'A');
            message.addField(98).setInt(0);
            message.addField(108).setInt(config.getHeartBtInt());
            message.addField(554).setString("client3");
            if (Boolean.parseBoolean(arguments[3])) {
                message.addField(789).setInt(config.getInMsgSeqNum());
            }
            connection.send(message);

            connection.prepare(message, 'D');
            message.addField(11).setString("sweep");
            message.addField(55).setString("ACME");
            message.addField(54).setChar('1');
            message.addField(60).setString(connection.getCurrentTimestamp());
            message.addField(38).setInt(5);
            message.addField(40).setChar('2');
            message.addField(44).setFloat(20, 2);
            connection.send(message);
            while (!client.isFilled) {
                receive(connection);
            }
            connection.sendLogout();
            while (!client.isLoggedOut) {
                receive(connection);
            }
        }
    }

    private static void receive(FIXConnection connection) throws IOException {
        if (connection.receive() < 0) {
            throw new IOException("the connection ended without a Logout");
        }
    }

    private void report(FIXMessage message) {
        System.out.println(message);
        isFilled |= message.valueOf(39) != null && message.valueOf(39).asChar() == '2';
    }

    @Override
    public void logon(FIXConnection connection, FIXMessage message) {}

    @Override
    public void logout(FIXConnection connection, FIXMessage message) throws IOException {
        if (message.valueOf(58) != null) {
            throw new IOException(message.toString());
        }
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
