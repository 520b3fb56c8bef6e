// event_loop HOSTS LINE_A LINE_B SNAPSHOT: logon, an order, a query, the feed and logout, waiting only in
// poll(2). Also compiled as C++.

#include "common.h"
#include <poll.h>

static int64_t now_ms(void) {
    struct timespec now;
    CHECK(clock_gettime(CLOCK_MONOTONIC, &now) == 0);
    return now.tv_sec * INT64_C(1000) + now.tv_nsec / 1000000;
}

// Waits as an event loop does. Returns whether the descriptor is readable.
static bool wait_for(int descriptor, int32_t deadline_ms) {
    static int64_t started_ms;
    if (started_ms == 0) started_ms = now_ms();
    CHECK(now_ms() - started_ms < TIMEOUT_MS);
    CHECK(descriptor >= 0 && deadline_ms >= 0);
    struct pollfd entry = {descriptor, POLLIN, 0};
    int count = poll(&entry, 1, deadline_ms < TIMEOUT_MS ? deadline_ms : TIMEOUT_MS);
    CHECK(count >= 0 && (entry.revents & POLLNVAL) == 0);
    return count == 1;
}

static void wait_for_session(const pc_session *session) {
    wait_for(pc_session_fd(session), pc_session_deadline_ms(session));
}

static bool is_done(pc_status status) {
    CHECK(status == PC_OK || status == PC_NOTHING);
    return status == PC_OK;
}

static pc_report next_report(pc_session *session, pc_report_kind kind) {
    while (!is_done(pc_session_work(session))) wait_for_session(session);
    // The report stays until a poll takes it.
    OK(pc_session_work(session));
    pc_report report;
    OK(pc_session_poll(session, 0, &report));
    CHECK(report.kind == kind);
    return report;
}

static void wait_for_bid(pc_feed *feed, uint32_t instrument, uint64_t order_id) {
    pc_feed_event event;
    do {
        while (!is_done(pc_feed_poll(feed, 0, &event))) wait_for(pc_feed_fd(feed), pc_feed_deadline_ms(feed));
    } while (!has_bid(feed, instrument, order_id));
}

int main(int argc, char **argv) {
    CHECK(argc == 5);
    CHECK(pc_session_fd(NULL) == -1 && pc_feed_fd(NULL) == -1);
    pc_feed *feed = subscribe(argv + 2, NULL);
    pc_session_options options = options_of(argv[1], 1);
    pc_session *session;
    OK(pc_session_start(&options, NULL, &session));
    int descriptor = pc_session_fd(session);
    while (!is_done(pc_session_wait_ready(session, 0))) wait_for_session(session);

    // An idle session lets the loop sleep, but not past its next keep-alive.
    CHECK(pc_session_work(session) == PC_NOTHING);
    int32_t deadline_ms = pc_session_deadline_ms(session);
    CHECK(deadline_ms > 0 && deadline_ms <= (int32_t)options.keepalive_ms);

    // The report makes the descriptor readable without another call of the session.
    queue(session, PC_BUY, 3, 100);
    OK(pc_session_send(session));
    CHECK(wait_for(descriptor, TIMEOUT_MS));
    pc_report accepted = next_report(session, PC_REPORT_NEW);
    wait_for_bid(feed, accepted.instrument, accepted.order_id);
    CHECK(wait_for(pc_feed_fd(feed), TIMEOUT_MS)); // A heartbeat or a snapshot.

    uint64_t query;
    OK(pc_session_query(session, PC_QUERY_OPEN_ORDERS, 0, NULL, &query));
    while (!is_done(pc_session_wait_query(session, query, 0))) wait_for_session(session);
    pc_report row;
    OK(pc_session_query_row(session, query, 0, &row));
    CHECK(row.order_id == accepted.order_id);
    OK(pc_session_end_query(session, query));

    // A logout first settles the queued cancel, whose report can still be polled.
    pc_order cancel = limit(session, PC_BUY, 3, 100);
    cancel.order_id = accepted.order_id;
    OK(pc_session_cancel(session, &cancel));
    while (!is_done(pc_session_wait_logout(session, 0))) wait_for_session(session);
    CHECK(next_report(session, PC_REPORT_CANCELED).order_id == accepted.order_id);
    CHECK(pc_session_fd(session) == descriptor);

    pc_session_close(session);
    pc_feed_close(feed);
    puts("a session and a feed run in an event loop");
    return 0;
}
