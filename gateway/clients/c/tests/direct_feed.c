// direct_feed HOSTS REPLAY UNICAST FREE: joins late by each source without multicast. The venue sends
// to UNICAST, and nothing listens on FREE.

#include "common.h"

static pc_session *session;

static void wait_for_bid(pc_feed *feed, uint64_t order_id) {
    pc_feed_event event;
    while (!has_bid(feed, acme_of(session), order_id)) OK(pc_feed_poll(feed, TIMEOUT_MS, &event));
}

// The first bid comes from a snapshot, and the second as a change.
static void check_source(pc_feed_direct_options options) {
    uint64_t earlier = place(session, PC_BUY, 1, 10).order_id;
    pc_feed *feed;
    OK(pc_feed_open_direct(&options, &feed));
    wait_for_bid(feed, earlier);
    wait_for_bid(feed, place(session, PC_BUY, 2, 11).order_id);
    pc_feed_statistics statistics = statistics_of(feed);
    CHECK(statistics.messages && !statistics.checksums_failed && !statistics.unreadable);
    pc_feed_close(feed);
}

int main(int argc, char **argv) {
    CHECK(argc == 5);
    const char *replay = argv[2], *unicast = argv[3], *free_address = argv[4];
    char hosts[128];
    snprintf(hosts, sizeof hosts, "%s,%s", free_address, replay);
    session = log_on(options_of(argv[1], 1));

    check_source((pc_feed_direct_options){.tcp = replay});
    check_source((pc_feed_direct_options){.tcp = hosts});
    check_source((pc_feed_direct_options){.lease = hosts});
    check_source((pc_feed_direct_options){.lease = replay, .unicast = free_address});
    check_source((pc_feed_direct_options){.unicast = unicast, .replay = replay});

    log_out(session);
    puts("books over TCP, with a lease and by unicast");
    return 0;
}
