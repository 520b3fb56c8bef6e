// lossy_feed HOSTS LINE_A LINE_B SNAPSHOT [REPLAY]: trades until the feed has recovered from the
// losses of a relay, by replay or else from snapshots. Prints the final book.

#include "common.h"

static pc_feed *feed;
static uint32_t acme;
static uint64_t last_trade_seen, first_trade_of_round, trades_seen;

// A snapshot can overtake the lines, so a round's trades may arrive in the next round.
static void count_trade(const pc_feed_event *event) {
    if (event->kind != PC_FEED_TRADE) return;
    CHECK(event->trade_id > last_trade_seen); // Each trade arrives once, and in order.
    last_trade_seen = event->trade_id;
    trades_seen += event->trade_id >= first_trade_of_round;
}

// Rests a bid, and waits until the book has it.
static void catch_up(pc_session *session) {
    uint64_t order_id = place(session, PC_BUY, 1, 1).order_id;
    pc_feed_event event;
    do {
        OK(pc_feed_poll(feed, TIMEOUT_MS, &event));
        count_trade(&event);
    } while (!has_bid(feed, acme, order_id));
    while (pc_feed_poll(feed, 0, &event) == PC_OK) count_trade(&event);
}

int main(int argc, char **argv) {
    CHECK(argc == 5 || argc == 6);
    const char *replay = argv[5];
    pc_session *maker = log_on(options_of(argv[1], 1)), *taker = log_on(options_of(argv[1], 2));
    acme = acme_of(maker);
    cancel_all(maker);
    place(maker, PC_SELL, 7, 200); // Before the subscriber joins.
    feed = subscribe(argv + 2, replay);
    catch_up(maker);

    // A response can be late on a busy host, so this repeats until one round has lost nothing.
    bool has_recovered = false;
    for (time_t deadline = time(NULL) + TIMEOUT_MS / 1000; !has_recovered;) {
        CHECK(time(NULL) < deadline);
        pc_feed_statistics before = statistics_of(feed);
        uint64_t trades = trades_seen = 0;
        for (; trades < 20; trades++) {
            place(maker, PC_BUY, 3, 50 + trades % 7);
            place(taker, PC_SELL, 1, 50);
            uint64_t trade_id = expect(taker, PC_REPORT_TRADE).trade_id;
            if (trades == 0) first_trade_of_round = trade_id;
            expect(maker, PC_REPORT_TRADE);
        }
        catch_up(maker);
        pc_feed_statistics after = statistics_of(feed);
        bool has_lost = after.messages_lost > before.messages_lost;
        CHECK(trades_seen <= trades);
        has_recovered = replay ? after.messages_replayed > before.messages_replayed && trades_seen == trades : has_lost;
    }
    CHECK(!statistics_of(feed).checksums_failed && !statistics_of(feed).unreadable);

    for (int side = PC_BUY; side <= PC_SELL; side++) {
        static pc_book_order orders[1 << 16];
        size_t count = COUNT(orders);
        OK(pc_feed_orders(feed, acme, side, orders, &count));
        for (size_t i = 0; i < count; i++)
            printf("%" PRIu64 " %s %s\n", orders[i].order_id, pc_decimal_format(orders[i].price).text,
                   pc_decimal_format(orders[i].quantity).text);
    }
    pc_feed_close(feed);
    log_out(maker);
    log_out(taker);
    return 0;
}
