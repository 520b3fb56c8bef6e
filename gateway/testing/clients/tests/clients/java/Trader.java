import java.io.BufferedReader;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.List;
import quickfix.Application;
import quickfix.ConfigError;
import quickfix.DefaultMessageFactory;
import quickfix.FileStoreFactory;
import quickfix.Initiator;
import quickfix.Message;
import quickfix.MessageUtils;
import quickfix.ScreenLogFactory;
import quickfix.Session;
import quickfix.SessionID;
import quickfix.SessionNotFound;
import quickfix.SessionSettings;
import quickfix.SocketInitiator;
import quickfix.field.MsgType;
import quickfix.field.Password;
import quickfix.field.TransactTime;
import quickfix.field.Username;

/**
 * An initiator with the settings file of its first argument. Each line of standard input is a message
 * for the venue, such as {@code D|11=a|55=ACME}. Each message that the application gets, and each logon
 * and logout, is a line of standard output.
 */
public final class Trader implements Application {
    private static final String SOH = "\u0001";

    public static void main(String[] arguments) throws ConfigError, IOException, SessionNotFound {
        SessionSettings settings;
        try (FileInputStream file = new FileInputStream(arguments[0])) {
            settings = new SessionSettings(file);
        }
        Initiator initiator =
                new SocketInitiator(
                        new Trader(),
                        new FileStoreFactory(settings),
                        settings,
                        new ScreenLogFactory(false, false, true),
                        new DefaultMessageFactory());
        initiator.start();
        SessionID orders =
                initiator.getSessions().stream().filter(Trader::isOrders).findAny().orElseThrow();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            Session.sendToTarget(message(line), orders);
        }
        initiator.stop(true);
    }

    private static Message message(String line) {
        List<String> fields = List.of(line.split("\\|"));
        Message message = new Message();
        message.getHeader().setString(MsgType.FIELD, fields.get(0));
        for (String field : fields.subList(1, fields.size())) {
            String[] parts = field.split("=", 2);
            message.setString(Integer.parseInt(parts[0]), parts[1]);
        }
        if (!fields.get(0).equals(MsgType.ORDER_STATUS_REQUEST)) {
            message.setField(new TransactTime());
        }
        return message;
    }

    /** The other session of the settings file is for market data. */
    private static boolean isOrders(SessionID session) {
        return session.getSessionQualifier().isEmpty();
    }

    private static synchronized void print(SessionID session, String line) {
        if (isOrders(session)) {
            System.out.println(line.replace(SOH, "|"));
        }
    }

    @Override
    public void onCreate(SessionID session) {}

    @Override
    public void onLogon(SessionID session) {
        print(session, "logged on");
    }

    @Override
    public void onLogout(SessionID session) {
        print(session, "logged out");
    }

    @Override
    public void toAdmin(Message message, SessionID session) {
        if (MessageUtils.isLogon(message.toString())) {
            message.setString(Username.FIELD, "CLIENT3");
            message.setString(Password.FIELD, "client3");
        }
    }

    @Override
    public void fromAdmin(Message message, SessionID session) {
        print(session, "session " + message);
    }

    @Override
    public void toApp(Message message, SessionID session) {}

    @Override
    public void fromApp(Message message, SessionID session) {
        print(session, "application " + message);
    }
}
