import java.io.BufferedReader;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import quickfix.Application;
import quickfix.ConfigError;
import quickfix.DefaultMessageFactory;
import quickfix.FileStoreFactory;
import quickfix.Group;
import quickfix.Initiator;
import quickfix.Message;
import quickfix.MessageUtils;
import quickfix.ScreenLogFactory;
import quickfix.Session;
import quickfix.SessionID;
import quickfix.SessionNotFound;
import quickfix.SessionSettings;
import quickfix.SocketInitiator;
import quickfix.SystemTime;
import quickfix.SystemTimeSource;
import quickfix.field.MDEntryType;
import quickfix.field.MsgType;
import quickfix.field.NoMDEntryTypes;
import quickfix.field.NoRelatedSym;
import quickfix.field.Password;
import quickfix.field.SenderCompID;
import quickfix.field.Symbol;
import quickfix.field.TransactTime;
import quickfix.field.Username;

/**
 * An initiator for each settings file among its arguments. Each line of standard input is a message
 * for the venue, such as {@code D|11=a|55=ACME}; SenderCompID (49) selects among several files.
 * Each received message, sent Reject, logon and logout is a line of standard output, which begins
 * with {@code data} for a market data session. The property {@code midnight} installs a {@link
 * MidnightClock}.
 */
public final class Trader implements Application {
    private static final String SOH = "\u0001";
    private static final MidnightClock CLOCK = new MidnightClock();

    /** Stands one second before a midnight until the logon, however long that takes. */
    private static final class MidnightClock implements SystemTimeSource {
        private final Instant start =
                Instant.now().truncatedTo(ChronoUnit.DAYS).plus(Duration.ofDays(2)).minusSeconds(1);
        private Instant releasedAt;

        synchronized void release() {
            if (releasedAt == null) {
                releasedAt = Instant.now();
            }
        }

        private synchronized Instant now() {
            if (releasedAt == null) {
                return start;
            }
            return start.plus(Duration.between(releasedAt, Instant.now()));
        }

        @Override
        public long getTime() {
            return now().toEpochMilli();
        }

        @Override
        public long getTimeFromNanos() {
            return getTime();
        }

        @Override
        public LocalDateTime getNow() {
            return LocalDateTime.ofInstant(now(), ZoneOffset.UTC);
        }
    }

    public static void main(String[] arguments) throws ConfigError, IOException, SessionNotFound {
        if (Boolean.getBoolean("midnight")) {
            SystemTime.setTimeSource(CLOCK);
        }
        List<Initiator> initiators = new ArrayList<>();
        for (String path : arguments) {
            initiators.add(start(path));
        }
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            Session.sendToTarget(message(line), sessionOf(line, initiators));
        }
        initiators.forEach(initiator -> initiator.stop(true));
    }

    private static Initiator start(String path) throws ConfigError, IOException {
        SessionSettings settings;
        try (FileInputStream file = new FileInputStream(path)) {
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
        return initiator;
    }

    private static SessionID sessionOf(String line, List<Initiator> initiators) {
        return initiators.stream()
                .flatMap(initiator -> initiator.getSessions().stream())
                .filter(id -> isOrders(id) != line.startsWith(MsgType.MARKET_DATA_REQUEST))
                .filter(id -> initiators.size() == 1 || line.contains("|49=" + id.getSenderCompID()))
                .findAny()
                .orElseThrow();
    }

    private static Message message(String line) {
        List<String> fields = List.of(line.split("\\|"));
        boolean isData = fields.get(0).equals(MsgType.MARKET_DATA_REQUEST);
        Message message = new Message();
        message.getHeader().setString(MsgType.FIELD, fields.get(0));
        for (String field : fields.subList(1, fields.size())) {
            String[] parts = field.split("=", 2);
            int tag = Integer.parseInt(parts[0]);
            if (isData && (tag == Symbol.FIELD || tag == MDEntryType.FIELD)) {
                int count = tag == Symbol.FIELD ? NoRelatedSym.FIELD : NoMDEntryTypes.FIELD;
                Group entry = new Group(count, tag);
                entry.setString(tag, parts[1]);
                message.addGroup(entry);
            } else if (tag != SenderCompID.FIELD) {
                message.setString(tag, parts[1]);
            }
        }
        List<String> untimed =
                List.of(MsgType.ORDER_STATUS_REQUEST, MsgType.ORDER_MASS_STATUS_REQUEST);
        if (!isData && !untimed.contains(fields.get(0))) {
            message.setField(new TransactTime());
        }
        return message;
    }

    /** The other session of the settings file is for market data. */
    private static boolean isOrders(SessionID session) {
        return session.getSessionQualifier().isEmpty();
    }

    private static synchronized void print(SessionID session, String line) {
        System.out.println((isOrders(session) ? "" : "data ") + line.replace(SOH, "|"));
    }

    @Override
    public void onCreate(SessionID session) {}

    @Override
    public void onLogon(SessionID session) {
        if (isOrders(session)) {
            CLOCK.release();
        }
        print(session, "logged on |56=" + session.getSenderCompID() + "|");
    }

    @Override
    public void onLogout(SessionID session) {
        print(session, "logged out");
    }

    @Override
    public void toAdmin(Message message, SessionID session) {
        if (MessageUtils.isLogon(message.toString())) {
            message.setString(Username.FIELD, session.getSenderCompID());
            message.setString(Password.FIELD, session.getSenderCompID().toLowerCase(Locale.ROOT));
        } else if (message.toString().contains(SOH + "35=3" + SOH)) {
            print(session, "sent " + message);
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
