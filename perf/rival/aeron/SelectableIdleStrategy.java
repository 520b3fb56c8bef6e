// Yields or backs off, as selected at run time, so that one warmed-up cluster is measured with both.
import org.agrona.concurrent.BackoffIdleStrategy;
import org.agrona.concurrent.IdleStrategy;

final class SelectableIdleStrategy implements IdleStrategy {
    private static volatile boolean yields;

    /** Does not spin, because the threads may share cores: yields 20 times, then parks for up to 100 us. */
    private final IdleStrategy backoff = new BackoffIdleStrategy(0, 20, 1_000, 100_000);

    /** Applies to all instances. */
    static void select(String name) {
        yields = switch (name) {
            case "yielding" -> true;
            case "backoff" -> false;
            default -> throw new IllegalArgumentException(name + " is neither yielding nor backoff");
        };
    }

    @Override
    public void idle(int workCount) {
        if (workCount > 0) {
            reset();
        } else {
            idle();
        }
    }

    @Override
    public void idle() {
        if (yields) {
            Thread.yield();
        } else {
            backoff.idle();
        }
    }

    @Override
    public void reset() {
        backoff.reset();
    }
}
