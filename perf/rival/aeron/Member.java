// One member of an Aeron Cluster on loopback. Its service echoes each request, padded to the length
// that the request names. scripts/benchmark rival builds and runs it.
//
//   Member ID AERON_DIR DATA_DIR MEMBERS    MEMBERS in the format of aeron.cluster.members
//
// It has three threads: media driver with archive, consensus module, and service. The archive does
// not sync, so a request survives kill -9 but not power loss. Each line on standard input selects
// the threads' idle strategy, `yielding` or `backoff`, and is echoed.
import io.aeron.ExclusivePublication;
import io.aeron.Image;
import io.aeron.Publication;
import io.aeron.archive.Archive;
import io.aeron.archive.ArchiveThreadingMode;
import io.aeron.archive.client.AeronArchive;
import io.aeron.cluster.ClusterMember;
import io.aeron.cluster.ConsensusModule;
import io.aeron.cluster.codecs.CloseReason;
import io.aeron.cluster.service.ClientSession;
import io.aeron.cluster.service.Cluster;
import io.aeron.cluster.service.ClusteredService;
import io.aeron.cluster.service.ClusteredServiceContainer;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import io.aeron.logbuffer.Header;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.AgentInvoker;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.NoOpLock;
import org.agrona.concurrent.UnsafeBuffer;

public final class Member implements ClusteredService {
    /** A request starts with its send time (long) and the length of its response (int). */
    static final int RESPONSE_LENGTH_OFFSET = Long.BYTES;
    static final int MESSAGE_BYTES_MAX = 1024;
    static final String ANY_PORT = "aeron:udp?endpoint=127.0.0.1:0";
    private static final String LOCAL = "aeron:ipc?term-length=64k";

    private final UnsafeBuffer response = new UnsafeBuffer(ByteBuffer.allocateDirect(MESSAGE_BYTES_MAX));
    private IdleStrategy idle;

    @Override
    public void onStart(Cluster cluster, Image snapshot) {
        idle = cluster.idleStrategy();
    }

    @Override
    public void onSessionMessage(
            ClientSession session, long time, DirectBuffer request, int offset, int length, Header header) {
        response.putBytes(0, request, offset, length);
        int responseLength = request.getInt(offset + RESPONSE_LENGTH_OFFSET);
        idle.reset();
        while (session != null && mustRetry(session.offer(response, 0, responseLength))) {
            idle.idle();
        }
    }

    private static boolean mustRetry(long result) {
        return result == Publication.BACK_PRESSURED || result == Publication.ADMIN_ACTION;
    }

    @Override
    public void onSessionOpen(ClientSession session, long time) {}

    @Override
    public void onSessionClose(ClientSession session, long time, CloseReason reason) {}

    @Override
    public void onTimerEvent(long id, long time) {}

    @Override
    public void onTakeSnapshot(ExclusivePublication snapshot) {}

    @Override
    public void onRoleChange(Cluster.Role role) {}

    @Override
    public void onTerminate(Cluster cluster) {}

    /** Starts a media driver without a thread of its own. The caller must invoke it. */
    static AgentInvoker launchDriver(String directory) {
        MediaDriver.Context context = new MediaDriver.Context()
                .aeronDirectoryName(directory)
                .threadingMode(ThreadingMode.INVOKER)
                .mtuLength(8192)
                .ipcMtuLength(8192)
                .publicationTermBufferLength(1 << 20)
                .ipcTermBufferLength(1 << 20)
                // Short timers, so that the streams connect quickly.
                .timerIntervalNs(TimeUnit.MILLISECONDS.toNanos(10))
                .statusMessageTimeoutNs(TimeUnit.MILLISECONDS.toNanos(20));
        return MediaDriver.launch(context).sharedAgentInvoker();
    }

    private static void launchArchive(String aeron, File directory, String endpoint) {
        AgentInvoker driver = launchDriver(aeron);
        Archive.Context context = new Archive.Context()
                .aeronDirectoryName(aeron)
                .archiveDir(directory)
                .threadingMode(ArchiveThreadingMode.INVOKER)
                .mediaDriverAgentInvoker(driver)
                .idleStrategySupplier(SelectableIdleStrategy::new)
                .controlChannel("aeron:udp?endpoint=" + endpoint)
                .localControlChannel(LOCAL)
                .replicationChannel(ANY_PORT)
                .recordingEventsEnabled(false)
                .fileSyncLevel(0);
        AgentInvoker archive = Archive.launch(context).invoker();
        Runnable dutyCycle = () -> {
            IdleStrategy idle = new SelectableIdleStrategy();
            while (true) {
                idle.idle(driver.invoke() + archive.invoke());
            }
        };
        new Thread(dutyCycle, "driver-archive").start();
    }

    public static void main(String[] arguments) throws IOException {
        int id = Integer.parseInt(arguments[0]);
        String aeron = arguments[1];
        File state = new File(arguments[2], "cluster");
        String members = arguments[3];
        launchArchive(aeron, new File(arguments[2], "archive"), ClusterMember.parse(members)[id].archiveEndpoint());
        AeronArchive.Context archive = new AeronArchive.Context()
                .aeronDirectoryName(aeron)
                .lock(NoOpLock.INSTANCE)
                .controlRequestChannel(LOCAL)
                .controlResponseChannel(LOCAL);
        ConsensusModule.launch(new ConsensusModule.Context()
                .aeronDirectoryName(aeron)
                .clusterDir(state)
                .clusterMemberId(id)
                .clusterMembers(members)
                .archiveContext(archive.clone())
                .ingressChannel("aeron:udp?term-length=1m")
                .logChannel("aeron:udp?term-length=4m")
                .replicationChannel(ANY_PORT)
                .idleStrategySupplier(SelectableIdleStrategy::new)
                .errorHandler(System.err::println));
        ClusteredServiceContainer.launch(new ClusteredServiceContainer.Context()
                .aeronDirectoryName(aeron)
                .clusterDir(state)
                .archiveContext(archive.clone())
                .idleStrategySupplier(SelectableIdleStrategy::new)
                .clusteredService(new Member())
                .errorHandler(System.err::println));
        System.out.println("ready");
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = input.readLine()) != null; ) {
            SelectableIdleStrategy.select(line);
            System.out.println(line);
        }
        Runtime.getRuntime().halt(0);
    }
}
