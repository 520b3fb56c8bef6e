import java.util.concurrent.CompletableFuture;
import quickfix.*;
import quickfix.field.TransactTime;

/**
 * For test-walkthrough: an unmodified QuickFIX/J with its own dictionary sends one buy order.
 * Arguments: SETTINGS PASSWORD EXEC_TYPE TAG=VALUE... It succeeds on a report with that ExecType.
 */
public final class StockEngine {
    public static void main(String[] arguments) throws Exception {
        var outcome = new CompletableFuture<Boolean>();
        var application = new ApplicationAdapter() {
            @Override
            public void toAdmin(Message message, SessionID session) {
                if (MessageUtils.isLogon(message.toString())) {
                    message.setString(554, arguments[1]);
                }
            }

            @Override
            public void onLogon(SessionID session) {
                var order = new Message();
                order.getHeader().setString(35, "D");
                order.setString(11, "stock-" + System.nanoTime());
                order.setString(54, "1");
                order.setField(new TransactTime());
                for (int at = 3; at < arguments.length; at++) {
                    String[] field = arguments[at].split("=");
                    order.setString(Integer.parseInt(field[0]), field[1]);
                }
                Session.lookupSession(session).send(order);
            }

            @Override
            public void onLogout(SessionID session) {
                outcome.complete(false);
            }

            @Override
            public void fromApp(Message report, SessionID session) {
                String execType = report.getOptionalString(150).orElse("");
                if (execType.equals(arguments[2])) {
                    outcome.complete(true);
                } else if (!execType.equals("0")) {
                    outcome.complete(false);
                }
            }
        };
        var settings = new SessionSettings(arguments[0]);
        var log = new ScreenLogFactory(true, true, true);
        new SocketInitiator(application, new MemoryStoreFactory(), settings, log, new DefaultMessageFactory()).start();
        System.exit(outcome.get() ? 0 : 1);
    }
}
