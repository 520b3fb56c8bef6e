import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.math.BigDecimal;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import quickfix.ApplicationAdapter;
import quickfix.DefaultMessageFactory;
import quickfix.FieldNotFound;
import quickfix.FileStoreFactory;
import quickfix.Initiator;
import quickfix.Message;
import quickfix.ScreenLogFactory;
import quickfix.Session;
import quickfix.SessionID;
import quickfix.SessionSettings;
import quickfix.SocketInitiator;
import quickfix.field.ClOrdID;
import quickfix.field.ExecType;
import quickfix.field.LastPx;
import quickfix.field.LastQty;
import quickfix.field.LeavesQty;
import quickfix.field.MsgType;
import quickfix.field.OrdType;
import quickfix.field.OrderQty;
import quickfix.field.OrigClOrdID;
import quickfix.field.Price;
import quickfix.field.Side;
import quickfix.field.Symbol;
import quickfix.field.TransactTime;

/**
 * Follows the instructions of {@code portcullis certify} with an unmodified QuickFIX/J. The argument
 * is a settings file with one session. Commands: docs/test-your-client.md, "QuickFIX".
 */
public final class Adapter extends ApplicationAdapter {
    /** By every ClOrdID that they have had. The first one is the label. */
    private final Map<String, Order> orders = new ConcurrentHashMap<>();

    /** Of the one instrument that certification trades. */
    private BigDecimal position = BigDecimal.ZERO, cash = BigDecimal.ZERO;

    public static void main(String[] arguments) throws Exception {
        SessionSettings settings = new SessionSettings(arguments[0]);
        SessionID id = settings.sectionIterator().next();
        Map.of(
                        "SocketConnectHost", "PORTCULLIS_HOST",
                        "SocketConnectPort", "PORTCULLIS_PORT",
                        "FileStorePath", "PORTCULLIS_STORE",
                        "HeartBtInt", "PORTCULLIS_HEARTBEAT_S")
                .forEach((key, variable) -> settings.setString(id, key, System.getenv(variable)));
        Adapter client = new Adapter();
        Initiator initiator =
                new SocketInitiator(
                        client,
                        new FileStoreFactory(settings),
                        settings,
                        new ScreenLogFactory(false, false, true),
                        new DefaultMessageFactory());
        System.out.println("supports position restated silence");
        initiator.start();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            client.follow(Session.lookupSession(id), line.split(" +"));
        }
        initiator.stop(true);
    }

    private void follow(Session session, String[] words) throws InterruptedException {
        switch (words[0]) {
            case "logon" -> {
                while (!session.isLoggedOn()) {
                    Thread.sleep(10);
                }
            }
            case "logout" -> session.logout();
            case "buy", "sell" -> {
                Order order = new Order(words[1], words[3], words[0].equals("buy") ? '1' : '2');
                session.send(limit(request("D", order, words[1]), words[2], words[4]));
            }
            case "replace" -> session.send(limit(change("G", words[1]), words[2], words[3]));
            case "cancel" -> session.send(change("F", words[1]));
            case "report" -> System.out.println("report " + words[1] + orders.get(words[1]));
            case "position" -> printPosition(words[1]);
            default -> throw new IllegalArgumentException(words[0]);
        }
    }

    private Message request(String type, Order order, String clOrdId) {
        orders.put(clOrdId, order);
        Message message = new Message();
        message.getHeader().setString(MsgType.FIELD, type);
        message.setString(ClOrdID.FIELD, clOrdId);
        message.setString(Symbol.FIELD, order.symbol);
        message.setChar(Side.FIELD, order.side);
        message.setField(new TransactTime());
        return message;
    }

    private Message change(String type, String label) {
        Message message = request(type, orders.get(label), "request-" + orders.size());
        message.setString(OrigClOrdID.FIELD, orders.get(label).clOrdId);
        return message;
    }

    private static Message limit(Message message, String quantity, String price) {
        message.setChar(OrdType.FIELD, OrdType.LIMIT);
        message.setString(OrderQty.FIELD, quantity);
        message.setString(Price.FIELD, price);
        return message;
    }

    @Override
    public void fromApp(Message message, SessionID session) throws FieldNotFound {
        if (message.isSetField(ExecType.FIELD)) {
            orders.get(message.getString(ClOrdID.FIELD)).update(message);
            book(message);
        }
    }

    private synchronized void book(Message report) throws FieldNotFound {
        char type = report.getChar(ExecType.FIELD);
        if (type == 'F' || type == 'H') {
            BigDecimal quantity = report.getDecimal(LastQty.FIELD);
            boolean adds = (report.getChar(Side.FIELD) == '1') == (type == 'F');
            BigDecimal change = adds ? quantity : quantity.negate();
            position = position.add(change);
            cash = cash.subtract(change.multiply(report.getDecimal(LastPx.FIELD)));
        }
    }

    private synchronized void printPosition(String symbol) {
        System.out.println("position " + symbol + " quantity=" + position + " cash=" + cash);
    }

    private static final class Order {
        private final String symbol;
        private final char side;
        private volatile String clOrdId;
        private BigDecimal filled = BigDecimal.ZERO;
        private BigDecimal open = BigDecimal.ZERO;

        Order(String clOrdId, String symbol, char side) {
            this.clOrdId = clOrdId;
            this.symbol = symbol;
            this.side = side;
        }

        synchronized void update(Message report) throws FieldNotFound {
            open = report.getDecimal(LeavesQty.FIELD);
            switch (report.getChar(ExecType.FIELD)) {
                case 'F' -> filled = filled.add(report.getDecimal(LastQty.FIELD));
                case 'H' -> filled = filled.subtract(report.getDecimal(LastQty.FIELD));
                case '5' -> clOrdId = report.getString(ClOrdID.FIELD);
                default -> {}
            }
        }

        @Override
        public synchronized String toString() {
            return " filled=" + filled.toPlainString() + " open=" + open.toPlainString();
        }
    }
}
