// An Artio acceptor that answers an order with an ExecutionReport New and a cancel with an
// ExecutionReport Canceled. No book, no checks. scripts/benchmark rival generates its codecs (package
// `rival`), builds and runs it.
//
//   Acceptor PORT ADDRESS DIR AERON_DIR [log]
//
// Artio's engine and library share one thread that busy-polls, as the venue's fused hot thread does.
// With `log`, Artio keeps every message in its archive.
// The media driver and the archive are not on a request's path, so they sleep when idle.
import io.aeron.CommonContext;
import io.aeron.archive.Archive;
import io.aeron.archive.ArchiveThreadingMode;
import io.aeron.archive.ArchivingMediaDriver;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import io.aeron.logbuffer.ControlledFragmentHandler.Action;
import java.io.File;
import java.util.List;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.SleepingMillisIdleStrategy;
import org.agrona.concurrent.YieldingIdleStrategy;
import rival.builder.ExecutionReportEncoder;
import rival.decoder.NewOrderSingleDecoder;
import rival.decoder.OrderCancelRequestDecoder;
import uk.co.real_logic.artio.engine.EngineConfiguration;
import uk.co.real_logic.artio.engine.FixEngine;
import uk.co.real_logic.artio.engine.LowResourceEngineScheduler;
import uk.co.real_logic.artio.fields.UtcTimestampEncoder;
import uk.co.real_logic.artio.library.AcquiringSessionExistsHandler;
import uk.co.real_logic.artio.library.FixLibrary;
import uk.co.real_logic.artio.library.LibraryConfiguration;
import uk.co.real_logic.artio.library.OnMessageInfo;
import uk.co.real_logic.artio.library.SessionHandler;
import uk.co.real_logic.artio.messages.DisconnectReason;
import uk.co.real_logic.artio.messages.InitialAcceptedSessionOwner;
import uk.co.real_logic.artio.session.Session;
import uk.co.real_logic.artio.util.MutableAsciiBuffer;

public final class Acceptor implements SessionHandler {
    /** Messages per poll of the library and the engine: Artio's default. With 256 it stalls under sustained load. */
    private static final int FRAGMENTS_MAX = 20;
    /** Engine and library must not time each other out while the process is suspended. */
    private static final long REPLY_TIMEOUT_MS = 3_600_000;

    private final NewOrderSingleDecoder order = new NewOrderSingleDecoder();
    private final OrderCancelRequestDecoder cancel = new OrderCancelRequestDecoder();
    private final ExecutionReportEncoder report = new ExecutionReportEncoder();
    private final MutableAsciiBuffer in = new MutableAsciiBuffer();
    private final UtcTimestampEncoder time = new UtcTimestampEncoder();
    private final byte[] number = new byte[20];
    private final MutableAsciiBuffer numberText = new MutableAsciiBuffer(number);
    private long numbers;

    @Override
    public Action onMessage(DirectBuffer buffer, int offset, int length, int library, Session session, int index,
            long type, long timestamp, long position, OnMessageInfo info) {
        in.wrap(buffer, offset, length);
        int digits = numberText.putLongAscii(0, ++numbers);
        report.reset();
        report.orderID(number, digits).execID(number, digits).cumQty(0, 0).avgPx(0, 0)
                .transactTime(time.buffer(), time.encode(System.currentTimeMillis()));
        if (type == NewOrderSingleDecoder.MESSAGE_TYPE) {
            order.reset();
            order.decode(in, 0, length);
            report.execType('0').ordStatus('0').side(order.side())
                    .leavesQty(order.orderQty()).orderQty(order.orderQty())
                    .clOrdID(order.clOrdID(), order.clOrdIDLength())
                    .symbol(order.symbol(), order.symbolLength())
                    .ordType(order.ordType()).price(order.price()).timeInForce(order.timeInForce());
        } else if (type == OrderCancelRequestDecoder.MESSAGE_TYPE) {
            cancel.reset();
            cancel.decode(in, 0, length);
            report.execType('4').ordStatus('4').side(cancel.side())
                    .leavesQty(0, 0).orderQty(cancel.orderQty())
                    .clOrdID(cancel.clOrdID(), cancel.clOrdIDLength())
                    .origClOrdID(cancel.origClOrdID(), cancel.origClOrdIDLength())
                    .symbol(cancel.symbol(), cancel.symbolLength());
        } else {
            return Action.CONTINUE;
        }
        return session.trySend(report) < 0 ? Action.ABORT : Action.CONTINUE;
    }

    @Override
    public void onTimeout(int library, Session session) {}

    @Override
    public void onSlowStatus(int library, Session session, boolean slow) {}

    @Override
    public Action onDisconnect(int library, Session session, DisconnectReason reason) {
        return Action.CONTINUE;
    }

    @Override
    public void onSessionStart(Session session) {}

    public static void main(String[] words) throws Exception {
        boolean logs = words.length > 4;
        String directory = words[2];
        String aeron = words[3];
        EngineIdleStrategy engineIdle = new EngineIdleStrategy();
        MediaDriver.Context driver = new MediaDriver.Context()
                .aeronDirectoryName(aeron)
                .threadingMode(ThreadingMode.SHARED)
                .sharedIdleStrategy(new SleepingMillisIdleStrategy(1))
                .dirDeleteOnStart(true);
        EngineConfiguration engine = new EngineConfiguration()
                .bindTo(words[1], Integer.parseInt(words[0]))
                .libraryAeronChannel(CommonContext.IPC_CHANNEL)
                .logFileDir(directory + "/logs")
                .logInboundMessages(logs)
                .logOutboundMessages(logs)
                .outboundLibraryFragmentLimit(FRAGMENTS_MAX)
                .deleteLogFileDirOnStart(true)
                .initialAcceptedSessionOwner(InitialAcceptedSessionOwner.SOLE_LIBRARY)
                .framerIdleStrategy(engineIdle)
                .archiverIdleStrategy(new YieldingIdleStrategy())
                .scheduler(new LowResourceEngineScheduler());
        engine.replyTimeoutInMs(REPLY_TIMEOUT_MS);
        engine.monitoringFile(aeron + "-engine-counters");
        engine.aeronContext().aeronDirectoryName(aeron);
        engine.aeronArchiveContext()
                .aeronDirectoryName(aeron)
                .controlRequestChannel("aeron:udp?endpoint=127.0.0.1:8010")
                .controlResponseChannel("aeron:udp?endpoint=127.0.0.1:8020");
        if (logs) {
            ArchivingMediaDriver.launch(driver, new Archive.Context()
                    .aeronDirectoryName(aeron)
                    .archiveDir(new File(directory + "/archive"))
                    .threadingMode(ArchiveThreadingMode.SHARED)
                    .idleStrategySupplier(() -> new SleepingMillisIdleStrategy(1))
                    .deleteArchiveOnStart(true)
                    .controlChannel("aeron:udp?endpoint=127.0.0.1:8010")
                    .replicationChannel("aeron:udp?endpoint=127.0.0.1:0"));
        } else {
            MediaDriver.launch(driver);
        }
        FixEngine.launch(engine);
        LibraryConfiguration configuration = new LibraryConfiguration()
                .sessionAcquireHandler((session, info) -> new Acceptor())
                .sessionExistsHandler(new AcquiringSessionExistsHandler(true))
                .libraryAeronChannels(List.of(CommonContext.IPC_CHANNEL));
        configuration.replyTimeoutInMs(REPLY_TIMEOUT_MS);
        configuration.monitoringFile(aeron + "-library-counters");
        configuration.aeronContext().aeronDirectoryName(aeron);
        FixLibrary library = FixLibrary.connect(configuration);
        IdleStrategy idle = new YieldingIdleStrategy();
        while (!library.isConnected()) {
            idle.idle(library.poll(1));
        }
        System.out.println("ready");
        engineIdle.library = library;
        Thread.currentThread().join();
    }

    /** Runs after each duty cycle of the engine: polls the library, if set, and spins if both are idle. */
    private static final class EngineIdleStrategy implements IdleStrategy {
        volatile FixLibrary library;

        @Override
        public void idle(int engineWork) {
            FixLibrary fused = library;
            int libraryWork = fused == null ? 0 : fused.poll(FRAGMENTS_MAX);
            if (engineWork + libraryWork == 0) {
                Thread.onSpinWait();
            }
        }

        @Override
        public void idle() {
            Thread.onSpinWait();
        }

        @Override
        public void reset() {}
    }
}
