// A client for the cluster of Member.java. One thread sends, receives and runs the
// client's media driver. scripts/benchmark rival builds and runs it.
//
//   Client AERON_DIR INGRESS_ENDPOINTS ORDER ACKNOWLEDGEMENT CANCEL CONFIRMATION
//
// The last four are message lengths in bytes. As in `portcullis-perf load`, the response to an
// order triggers a cancel, and the response to a cancel the next order. Each line on standard input,
// `DEPTH WARMUP_SECONDS SECONDS`, starts a run, whose result is one line of JSON. `RATE/s` in
// place of the depth makes it an open loop, in which orders and cancels alternate.
import io.aeron.Aeron;
import io.aeron.cluster.client.AeronCluster;
import io.aeron.cluster.client.EgressListener;
import io.aeron.logbuffer.Header;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.AgentInvoker;
import org.agrona.concurrent.UnsafeBuffer;
import org.agrona.concurrent.YieldingIdleStrategy;

public final class Client implements EgressListener {
    private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(60);
    /** Offset of the request's step: 0 for an order, 1 for a cancel. */
    private static final int STEP_OFFSET = Member.RESPONSE_LENGTH_OFFSET + Integer.BYTES;

    private final UnsafeBuffer request = new UnsafeBuffer(ByteBuffer.allocateDirect(Member.MESSAGE_BYTES_MAX));
    private final Histogram latency = new Histogram(TIMEOUT_NS, 3);
    /** Lengths of the request and the response of each step. */
    private final int[] lengths;
    /** Requests of each step that are waiting to be sent. */
    private final int[] due = new int[2];
    private final AgentInvoker driver;
    private final AgentInvoker conductor;
    private final AeronCluster cluster;
    private int inFlight;
    private long measureFromNs;
    private long lastResponseNs;
    private boolean leaderChanged;

    private Client(String directory, String endpoints, int[] lengths) {
        this.lengths = lengths;
        driver = Member.launchDriver(directory);
        Aeron aeron = Aeron.connect(new Aeron.Context()
                .aeronDirectoryName(directory)
                .useConductorAgentInvoker(true)
                .driverAgentInvoker(driver)
                .awaitingIdleStrategy(new YieldingIdleStrategy()));
        conductor = aeron.conductorAgentInvoker();
        cluster = AeronCluster.connect(new AeronCluster.Context()
                .aeron(aeron)
                .agentInvoker(driver)
                .egressListener(this)
                .messageTimeoutNs(TIMEOUT_NS)
                .isIngressExclusive(true)
                .ingressChannel("aeron:udp")
                .ingressEndpoints(endpoints)
                .egressChannel(Member.ANY_PORT));
    }

    private String runClosedLoop(int depth, double warmupSeconds, double seconds) {
        latency.reset();
        due[0] = depth;
        due[1] = 0;
        measureFromNs = System.nanoTime() + (long) (warmupSeconds * 1e9);
        long endNs = measureFromNs + (long) (seconds * 1e9);
        while (System.nanoTime() < endNs) {
            send(0);
            send(1);
            poll();
        }
        return finish(endNs);
    }

    /** Poisson arrivals. Latency counts from the scheduled time, so it includes back pressure. */
    private String runOpenLoop(int rate, double warmupSeconds, double seconds) {
        latency.reset();
        SplittableRandom random = new SplittableRandom(1);
        long dueNs = System.nanoTime();
        measureFromNs = dueNs + (long) (warmupSeconds * 1e9);
        long endNs = measureFromNs + (long) (seconds * 1e9);
        int step = 0;
        while (dueNs < endNs) {
            while (dueNs < Math.min(System.nanoTime(), endNs) && offer(step, dueNs)) {
                step = 1 - step;
                dueNs += (long) (-Math.log(1 - random.nextDouble()) * 1e9 / rate);
            }
            poll();
        }
        return finish(endNs);
    }

    /** Waits for all responses, and returns the result. */
    private String finish(long endNs) {
        while (inFlight > 0) {
            if (System.nanoTime() > endNs + TIMEOUT_NS) {
                throw new IllegalStateException(inFlight + " requests got no response");
            }
            poll();
        }
        return String.format(
                "{\"leader\": %d, \"answered\": %d, \"answered_per_s\": %d, \"due_per_s\": %d, \"lost\": 0, "
                        + "\"latency\": {\"p50_ns\": %d, \"p99_ns\": %d, \"p99_9_ns\": %d, \"max_ns\": %d}}",
                cluster.leaderMemberId(),
                latency.getTotalCount(),
                (long) (latency.getTotalCount() * 1e9 / (lastResponseNs - measureFromNs)),
                (long) (latency.getTotalCount() * 1e9 / (endNs - measureFromNs)),
                latency.getValueAtPercentile(50),
                latency.getValueAtPercentile(99),
                latency.getValueAtPercentile(99.9),
                latency.getMaxValue());
    }

    private void send(int step) {
        while (due[step] > 0 && offer(step, System.nanoTime())) {
            due[step]--;
        }
    }

    /** False under back pressure. */
    private boolean offer(int step, long sentNs) {
        request.putLong(0, sentNs);
        request.putInt(Member.RESPONSE_LENGTH_OFFSET, lengths[2 * step + 1]);
        request.putInt(STEP_OFFSET, step);
        if (cluster.offer(request, 0, lengths[2 * step]) < 0) {
            return false;
        }
        inFlight++;
        return true;
    }

    private void poll() {
        if (driver.invoke() + conductor.invoke() + cluster.pollEgress() == 0) {
            Thread.yield();
        }
        if (leaderChanged || cluster.isClosed()) {
            throw new IllegalStateException("the leader changed, or it closed the session");
        }
    }

    @Override
    public void onMessage(long session, long time, DirectBuffer response, int offset, int length, Header header) {
        long sentNs = response.getLong(offset);
        if (sentNs >= measureFromNs) {
            lastResponseNs = System.nanoTime();
            latency.recordValue(lastResponseNs - sentNs);
        }
        due[1 - response.getInt(offset + STEP_OFFSET)]++;
        inFlight--;
    }

    @Override
    public void onNewLeader(long session, long term, int leader, String endpoints) {
        leaderChanged = true;
    }

    public static void main(String[] arguments) throws IOException {
        int[] lengths = Arrays.stream(arguments, 2, 6).mapToInt(Integer::parseInt).toArray();
        Client client = new Client(arguments[0], arguments[1], lengths);
        System.out.println("ready");
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = input.readLine()) != null; ) {
            String[] fields = line.split(" ");
            int load = Integer.parseInt(fields[0].replace("/s", ""));
            double warmupSeconds = Double.parseDouble(fields[1]);
            double seconds = Double.parseDouble(fields[2]);
            System.out.println(fields[0].endsWith("/s")
                    ? client.runOpenLoop(load, warmupSeconds, seconds)
                    : client.runClosedLoop(load, warmupSeconds, seconds));
        }
    }
}
