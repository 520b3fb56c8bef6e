// What the C tests share. scripts/tools/test-c-client compiles and runs them.

#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <portcullis.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

// Only a failure waits this long.
#define TIMEOUT_MS 60000
#define COUNT(array) (sizeof(array) / sizeof *(array))
#define CHECK(condition) ((condition) ? (void)0 : fail(__FILE__, __LINE__, #condition))
#define OK(call) CHECK((call) == PC_OK)

__attribute__((noreturn)) static inline void fail(const char *file, int line, const char *condition) {
    fprintf(stderr, "%s:%d: %s\nlast error: %s\n", file, line, condition, pc_last_error());
    exit(1);
}

// For the demo venue's session BINARY1 to BINARY4.
static inline pc_session_options options_of(const char *hosts, int number) {
    static const char *const names[] = {"BINARY1", "BINARY2", "BINARY3", "BINARY4"};
    static const char *const keys[] = {"binary1", "binary2", "binary3", "binary4"};
    pc_session_options options = pc_session_options_default();
    options.hosts = hosts;
    options.comp_id = names[number - 1];
    options.hmac_key = keys[number - 1];
    options.timeout_ms = TIMEOUT_MS;
    options.keepalive_ms = TIMEOUT_MS;
    return options;
}

static inline pc_session *log_on(pc_session_options options) {
    pc_session *session;
    OK(pc_session_open(&options, &session));
    return session;
}

static inline pc_memory memory_of(const pc_session *session) {
    pc_memory memory;
    OK(pc_session_memory(session, &memory));
    return memory;
}

static inline uint32_t acme_of(const pc_session *session) {
    pc_instrument acme;
    OK(pc_session_instrument(session, "ACME", &acme));
    return acme.number;
}

// A ClOrdID that ends in the number of the session's next request. Valid until the next call.
static inline const char *next_id(const pc_session *session) {
    static char id[40];
    pc_memory memory = memory_of(session);
    snprintf(id, sizeof id, "%" PRIx64 "-%" PRIu64, memory.version, memory.next_request);
    return id;
}

static inline pc_order limit(const pc_session *session, pc_side side, int64_t shares, int64_t price) {
    pc_order order = pc_order_default();
    order.cl_ord_id = next_id(session);
    order.instrument = acme_of(session);
    order.side = side;
    order.quantity = shares * PC_ONE;
    order.price = price * PC_ONE;
    return order;
}

static inline void queue(pc_session *session, pc_side side, int64_t shares, int64_t price) {
    pc_order order = limit(session, side, shares, price);
    OK(pc_session_new_order(session, &order));
}

// The next report, which must be of this kind.
static inline pc_report expect(pc_session *session, pc_report_kind kind) {
    pc_report report;
    OK(pc_session_poll(session, TIMEOUT_MS, &report));
    if (report.kind != kind)
        fprintf(stderr, "expected kind %d, received %d %s\n", kind, report.kind, report.reason);
    CHECK(report.kind == kind);
    return report;
}

static inline pc_report place(pc_session *session, pc_side side, int64_t shares, int64_t price) {
    queue(session, side, shares, price);
    return expect(session, PC_REPORT_NEW);
}

// Returns the number of the session's open orders.
static inline uint64_t cancel_all(pc_session *session) {
    OK(pc_session_mass_cancel(session, next_id(session), 0));
    pc_report report;
    uint64_t canceled = 0, count = UINT64_MAX;
    while (canceled != count) {
        OK(pc_session_poll(session, TIMEOUT_MS, &report));
        CHECK(report.kind == PC_REPORT_CANCELED || report.kind == PC_REPORT_MASS_ACTION);
        if (report.kind == PC_REPORT_CANCELED) canceled++;
        else count = report.count;
    }
    return count;
}

static inline void log_out(pc_session *session) {
    OK(pc_session_logout(session));
    pc_session_close(session);
}

static inline pc_feed *subscribe(char **lines, const char *replay) {
    pc_feed_options options = {lines[0], lines[1], lines[2], "127.0.0.1", replay};
    pc_feed *feed;
    OK(pc_feed_open(&options, &feed));
    return feed;
}

// Whether the book is live and has this bid.
static inline bool has_bid(const pc_feed *feed, uint32_t instrument, uint64_t order_id) {
    static pc_book_order bids[4096];
    size_t count = COUNT(bids);
    CHECK(pc_feed_orders(feed, instrument, PC_BUY, bids, &count) >= 0);
    while (count--)
        if (bids[count].order_id == order_id) return true;
    return false;
}

static inline pc_feed_statistics statistics_of(const pc_feed *feed) {
    pc_feed_statistics statistics;
    OK(pc_feed_get_statistics(feed, &statistics));
    return statistics;
}
