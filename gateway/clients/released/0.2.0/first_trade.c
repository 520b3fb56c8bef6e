// A first trade in C: one session of the demo venue offers five shares of ACME, another buys two, and
// the feed shows the rest. The book of ACME must be empty.
//
//   cc first_trade.c $(pkg-config --cflags --libs portcullis) -o first_trade
//   ./first_trade [HOSTS LINE_A LINE_B SNAPSHOT]

#include <portcullis.h>
#include <stdio.h>
#include <stdlib.h>

#define TIMEOUT_MS 30000

static void fail(const char *cause) {
    fprintf(stderr, "%s\n", cause);
    exit(1);
}

static void check(pc_status status) {
    if (status != PC_OK) fail(status == PC_NOTHING ? "not found, or timed out" : pc_last_error());
}

static pc_session *log_on(const char *hosts, const char *comp_id, const char *key) {
    pc_session_options options = pc_session_options_default();
    options.hosts = hosts;
    options.comp_id = comp_id;
    options.hmac_key = key;
    options.cancel_on_disconnect = 3; // No order outlives the program.
    pc_session *session;
    check(pc_session_open(&options, &session));
    return session;
}

// Sends a limit order at 100, and waits for a report of this kind.
static pc_report place(pc_session *session, uint32_t instrument, pc_side side, int64_t shares,
                       pc_report_kind awaited) {
    pc_memory memory;
    check(pc_session_memory(session, &memory));
    char id[37]; // These two numbers never repeat.
    snprintf(id, sizeof id, "%llx-%llx", (unsigned long long)memory.version,
             (unsigned long long)memory.next_request);

    pc_order order = pc_order_default();
    order.cl_ord_id = id;
    order.instrument = instrument;
    order.side = side;
    order.price = 100 * (int64_t)PC_ONE;
    order.quantity = shares * PC_ONE;
    check(pc_session_new_order(session, &order));

    pc_report report;
    do {
        check(pc_session_poll(session, TIMEOUT_MS, &report));
        if (report.kind == PC_REPORT_REJECTED) fail(report.reason);
    } while (report.kind != awaited);
    return report;
}

int main(int argc, char **argv) {
    if (argc != 1 && argc != 5) fail("usage: first_trade [HOSTS LINE_A LINE_B SNAPSHOT]");
    const char *hosts = argc > 1 ? argv[1] : "127.0.0.1:9002";
    pc_feed_options lines = {
        .line_a = argc > 1 ? argv[2] : "239.255.42.1:9101",
        .line_b = argc > 1 ? argv[3] : "239.255.42.2:9102",
        .snapshot = argc > 1 ? argv[4] : "239.255.42.3:9103",
        .interface = "127.0.0.1",
    };
    pc_feed *feed;
    check(pc_feed_open(&lines, &feed));
    pc_session *seller = log_on(hosts, "BINARY1", "binary1");
    pc_session *buyer = log_on(hosts, "BINARY2", "binary2");
    pc_instrument acme;
    check(pc_session_instrument(seller, "ACME", &acme));

    place(seller, acme.number, PC_SELL, 5, PC_REPORT_NEW);
    pc_report fill = place(buyer, acme.number, PC_BUY, 2, PC_REPORT_TRADE);
    printf("bought %s at %s\n", pc_decimal_format(fill.last_quantity).text,
           pc_decimal_format(fill.last_price).text);

    // The book is live after the first snapshot.
    pc_level best = {0};
    while (best.quantity != 3 * PC_ONE) {
        pc_feed_event event;
        check(pc_feed_poll(feed, TIMEOUT_MS, &event));
        size_t count = 1;
        pc_feed_levels(feed, acme.number, PC_SELL, &best, &count);
    }
    printf("best offer: %s at %s\n", pc_decimal_format(best.quantity).text,
           pc_decimal_format(best.price).text);

    check(pc_session_logout(seller));
    check(pc_session_logout(buyer));
    pc_session_close(seller);
    pc_session_close(buyer);
    pc_feed_close(feed);
    return 0;
}
