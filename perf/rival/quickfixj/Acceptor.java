// A QuickFIX/J acceptor that answers an order with an ExecutionReport New and a cancel with an
// ExecutionReport Canceled. No book, no checks, no dictionary. scripts/benchmark rival builds and runs it.
//
//   Acceptor PORT [DIR]    with DIR it keeps its messages in files there, otherwise in memory
import java.io.ByteArrayInputStream;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.concurrent.atomic.AtomicLong;
import quickfix.ApplicationAdapter;
import quickfix.DefaultMessageFactory;
import quickfix.FieldNotFound;
import quickfix.FileStoreFactory;
import quickfix.MemoryStoreFactory;
import quickfix.Message;
import quickfix.MessageStoreFactory;
import quickfix.Session;
import quickfix.SessionID;
import quickfix.SessionNotFound;
import quickfix.SessionSettings;
import quickfix.SocketAcceptor;
import quickfix.UnsupportedMessageType;
import quickfix.field.AvgPx;
import quickfix.field.ClOrdID;
import quickfix.field.CumQty;
import quickfix.field.ExecID;
import quickfix.field.ExecType;
import quickfix.field.LeavesQty;
import quickfix.field.MsgType;
import quickfix.field.OrdStatus;
import quickfix.field.OrdType;
import quickfix.field.OrderID;
import quickfix.field.OrderQty;
import quickfix.field.OrigClOrdID;
import quickfix.field.Price;
import quickfix.field.Side;
import quickfix.field.Symbol;
import quickfix.field.TimeInForce;
import quickfix.field.TransactTime;
import quickfix.fix44.ExecutionReport;

public final class Acceptor extends ApplicationAdapter {
    private final AtomicLong numbers = new AtomicLong();

    @Override
    public void fromApp(Message message, SessionID session) throws FieldNotFound, UnsupportedMessageType {
        String type = message.getHeader().getString(MsgType.FIELD);
        boolean cancels = type.equals(MsgType.ORDER_CANCEL_REQUEST);
        if (!cancels && !type.equals(MsgType.ORDER_SINGLE)) {
            throw new UnsupportedMessageType();
        }
        String number = Long.toString(numbers.incrementAndGet());
        double quantity = message.getDouble(OrderQty.FIELD);
        ExecutionReport report = new ExecutionReport(
                new OrderID(number),
                new ExecID(number),
                new ExecType(cancels ? ExecType.CANCELED : ExecType.NEW),
                new OrdStatus(cancels ? OrdStatus.CANCELED : OrdStatus.NEW),
                new Side(message.getChar(Side.FIELD)),
                new LeavesQty(cancels ? 0 : quantity),
                new CumQty(0),
                new AvgPx(0));
        report.setString(ClOrdID.FIELD, message.getString(ClOrdID.FIELD));
        report.setString(Symbol.FIELD, message.getString(Symbol.FIELD));
        report.setDouble(OrderQty.FIELD, quantity);
        report.set(new TransactTime(LocalDateTime.now(ZoneOffset.UTC)));
        if (cancels) {
            report.setString(OrigClOrdID.FIELD, message.getString(OrigClOrdID.FIELD));
        } else {
            report.setChar(OrdType.FIELD, message.getChar(OrdType.FIELD));
            report.setDouble(Price.FIELD, message.getDouble(Price.FIELD));
            report.setChar(TimeInForce.FIELD, message.getChar(TimeInForce.FIELD));
        }
        try {
            Session.sendToTarget(report, session);
        } catch (SessionNotFound error) {
            throw new IllegalStateException(error);
        }
    }

    public static void main(String[] words) throws Exception {
        StringBuilder text = new StringBuilder("[default]\nConnectionType=acceptor\nBeginString=FIX.4.4\n")
                .append("SenderCompID=PORTCULLIS\nHeartBtInt=30\nStartTime=00:00:00\nEndTime=00:00:00\n")
                .append("SocketTcpNoDelay=Y\nSocketReuseAddress=Y\nUseDataDictionary=N\n")
                .append("SocketAcceptPort=").append(words[0]).append('\n');
        if (words.length > 1) {
            text.append("FileStorePath=").append(words[1]).append('\n');
        }
        text.append("[session]\nTargetCompID=CLIENT1\n");
        SessionSettings settings = new SessionSettings(new ByteArrayInputStream(text.toString().getBytes()));
        MessageStoreFactory store = words.length > 1 ? new FileStoreFactory(settings) : new MemoryStoreFactory();
        new SocketAcceptor(new Acceptor(), store, settings, null, new DefaultMessageFactory()).start();
        System.out.println("ready");
        Thread.sleep(Long.MAX_VALUE);
    }
}
