// exchange-core on a flow of `portcullis-perf flow`. scripts/benchmark rival builds and runs it.
//
//   Rival FLOW
//
// Each line on standard input starts a repetition with empty books, and names a wait strategy:
// `yielding` or `blocking`. The whole pipeline is measured: grouping, risk checks with balances,
// matching and results, each on its own thread.
//
// The answer is one line: nanoseconds an operation, then the checksums of the trades after the
// measured segment and after the sweep, which equal those of `portcullis-perf match`.
import exchange.core2.core.ExchangeApi;
import exchange.core2.core.ExchangeCore;
import exchange.core2.core.common.CoreSymbolSpecification;
import exchange.core2.core.common.CoreWaitStrategy;
import exchange.core2.core.common.MatcherEventType;
import exchange.core2.core.common.MatcherTradeEvent;
import exchange.core2.core.common.OrderAction;
import exchange.core2.core.common.OrderType;
import exchange.core2.core.common.SymbolType;
import exchange.core2.core.common.api.ApiAddUser;
import exchange.core2.core.common.api.ApiAdjustUserBalance;
import exchange.core2.core.common.api.ApiCancelOrder;
import exchange.core2.core.common.api.ApiCommand;
import exchange.core2.core.common.api.ApiNop;
import exchange.core2.core.common.api.ApiPlaceOrder;
import exchange.core2.core.common.api.binary.BatchAddSymbolsCommand;
import exchange.core2.core.common.cmd.CommandResultCode;
import exchange.core2.core.common.cmd.OrderCommand;
import exchange.core2.core.common.cmd.OrderCommandType;
import exchange.core2.core.common.config.ExchangeConfiguration;
import exchange.core2.core.common.config.PerformanceConfiguration;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

public final class Rival {
    private static final int CANCEL = 1;
    private static final int REPLACE = 2;
    private static final int IOC = 3;
    private static final int MARKET = 4;
    /** Above every price of a flow: the limit of a market order to buy. */
    private static final long CEILING = 1L << 21;
    private static final int USERS = 1000;

    private final int prefill;
    private final int measured;
    private final int count;
    private final int symbols;
    private final int[] id;
    private final int[] newId;
    private final int[] price;
    private final int[] quantity;
    private final short[] symbol;
    private final byte[] kind;
    private final byte[] side;
    /** User of each order. */
    private final int[] user;

    private long checksum;
    private long failed;

    private Rival(Path file) throws IOException {
        ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file)).order(ByteOrder.LITTLE_ENDIAN);
        prefill = (int) bytes.getLong(16);
        measured = (int) bytes.getLong(24);
        count = prefill + measured + (int) bytes.getLong(32);
        user = new int[bytes.getInt(40) + 1];
        symbols = bytes.getInt(44);
        if (bytes.getInt(48) >= CEILING) {
            throw new IOException("prices above " + CEILING);
        }
        id = new int[count];
        newId = new int[count];
        price = new int[count];
        quantity = new int[count];
        symbol = new short[count];
        kind = new byte[count];
        side = new byte[count];
        for (int i = 0, at = 64; i < count; i++, at += 24) {
            id[i] = bytes.getInt(at);
            price[i] = bytes.getInt(at + 8);
            quantity[i] = bytes.getInt(at + 12);
            symbol[i] = bytes.getShort(at + 20);
            kind[i] = bytes.get(at + 22);
            side[i] = bytes.get(at + 23);
            newId[i] = kind[i] == REPLACE ? bytes.getInt(at + 4) : id[i];
            if (kind[i] == REPLACE) {
                user[newId[i]] = user[id[i]];
            } else if (kind[i] != CANCEL) {
                user[id[i]] = bytes.getInt(at + 16) % USERS + 1;
            }
        }
    }

    private void mix(long word) {
        checksum = (Long.rotateLeft(checksum, 5) ^ word) * 0x9E3779B97F4A7C15L;
    }

    private void record(OrderCommand order) {
        for (MatcherTradeEvent event = order.matcherEvent; event != null; event = event.nextEvent) {
            if (event.eventType == MatcherEventType.TRADE) {
                mix(event.matchedOrderId << 32 | order.orderId);
                mix(event.price << 32 | event.size);
            }
        }
    }

    private boolean cancels(int i) {
        return kind[i] == CANCEL || kind[i] == REPLACE;
    }

    private OrderAction action(int i) {
        return side[i] == 0 ? OrderAction.BID : OrderAction.ASK;
    }

    private OrderType type(int i) {
        return kind[i] == IOC || kind[i] == MARKET ? OrderType.IOC : OrderType.GTC;
    }

    private long limit(int i) {
        if (kind[i] != MARKET) {
            return price[i];
        }
        return side[i] == 0 ? CEILING : 1;
    }

    private CoreSymbolSpecification specification(int number) {
        return CoreSymbolSpecification.builder()
                .symbolId(number)
                .type(SymbolType.CURRENCY_EXCHANGE_PAIR)
                .baseCurrency(1)
                .quoteCurrency(2)
                .baseScaleK(1)
                .quoteScaleK(1)
                .build();
    }

    private void check(OrderCommand command) {
        if (command.resultCode != CommandResultCode.SUCCESS) {
            failed++;
        }
        if (command.command == OrderCommandType.PLACE_ORDER) {
            record(command);
        }
    }

    private List<ApiCommand> commands(int from, int to) {
        List<ApiCommand> commands = new ArrayList<>();
        for (int i = from; i < to; i++) {
            if (cancels(i)) {
                commands.add(ApiCancelOrder.builder().orderId(id[i]).uid(user[id[i]]).symbol(symbol[i] + 1).build());
            }
            if (kind[i] != CANCEL) {
                commands.add(ApiPlaceOrder.builder()
                        .orderId(newId[i])
                        .uid(user[newId[i]])
                        .symbol(symbol[i] + 1)
                        .price(limit(i))
                        .reservePrice(side[i] == 0 ? CEILING : 0)
                        .size(quantity[i])
                        .action(action(i))
                        .orderType(type(i))
                        .build());
            }
        }
        return commands;
    }

    private void finish(ExchangeApi api) {
        api.submitCommandAsync(ApiNop.builder().build()).join();
    }

    private String pipe(CoreWaitStrategy waitStrategy) throws Exception {
        PerformanceConfiguration performance = PerformanceConfiguration.throughputPerformanceBuilder()
                .matchingEnginesNum(1)
                .riskEnginesNum(1)
                .threadFactory(Thread::new)
                .waitStrategy(waitStrategy)
                .build();
        ExchangeCore core = ExchangeCore.builder()
                .resultsConsumer((command, sequence) -> {
                    if (command.command == OrderCommandType.PLACE_ORDER
                            || command.command == OrderCommandType.CANCEL_ORDER) {
                        check(command);
                    }
                })
                .exchangeConfiguration(ExchangeConfiguration.defaultBuilder().performanceCfg(performance).build())
                .build();
        core.startup();
        ExchangeApi api = core.getApi();
        List<CoreSymbolSpecification> specifications = new ArrayList<>();
        for (int number = 1; number <= symbols; number++) {
            specifications.add(specification(number));
        }
        api.submitBinaryDataAsync(new BatchAddSymbolsCommand(specifications)).get();
        long transaction = 1;
        for (int uid = 1; uid <= USERS; uid++) {
            api.submitCommand(ApiAddUser.builder().uid(uid).build());
            for (int currency = 1; currency <= 2; currency++) {
                api.submitCommand(ApiAdjustUserBalance.builder()
                        .uid(uid)
                        .transactionId(transaction++)
                        .amount(Long.MAX_VALUE / (USERS + 2))
                        .currency(currency)
                        .build());
            }
        }
        finish(api);
        api.submitCommandsSync(commands(0, prefill));
        List<ApiCommand> busy = commands(prefill, prefill + measured);
        finish(api);
        long begun = System.nanoTime();
        api.submitCommandsSync(busy);
        long ns = System.nanoTime() - begun;
        finish(api);
        long trades = checksum;
        api.submitCommandsSync(commands(prefill + measured, count));
        finish(api);
        core.shutdown();
        return result(ns, trades);
    }

    private String result(long ns, long trades) {
        if (failed > 0) {
            throw new IllegalStateException(failed + " commands failed");
        }
        return String.format("%.1f %016x %016x", (double) ns / measured, trades, checksum);
    }

    public static void main(String[] words) throws Exception {
        Rival rival = new Rival(Path.of(words[0]));
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in));
        for (String mode; (mode = in.readLine()) != null; ) {
            rival.checksum = 0;
            System.gc();
            System.out.println(switch (mode) {
                case "yielding" -> rival.pipe(CoreWaitStrategy.YIELDING);
                case "blocking" -> rival.pipe(CoreWaitStrategy.BLOCKING);
                default -> throw new IllegalArgumentException("unknown mode: " + mode);
            });
        }
    }
}
