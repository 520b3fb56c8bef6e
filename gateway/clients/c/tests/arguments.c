// arguments HOSTS CLOSED_PORT: NULL, wrong arguments and a wrong key give a status and a cause.

#include "common.h"

#define INVALID(call) CHECK((call) == PC_INVALID && *pc_last_error())

static void decimals(void) {
    int64_t value;
    const char *wrong[] = {NULL, "", "ten", "1.2.3", "0.000000001", "99999999999999999999", "\xff"};
    for (size_t i = 0; i < COUNT(wrong); i++) INVALID(pc_decimal_parse(wrong[i], &value));
    INVALID(pc_decimal_parse("1", NULL));
    OK(pc_decimal_parse("-10.25", &value));
    CHECK(value == -1025000000 && !strcmp(pc_decimal_format(value).text, "-10.25"));
    CHECK(!strcmp(pc_decimal_format(PC_PRICE_MAX).text, "92233720368.54775807"));
    CHECK(*pc_decimal_format(PC_NO_PRICE).text);
    CHECK(pc_instrument_tick_at(NULL, 1) == 0);
}

static void logons(const char *hosts, const char *closed_port) {
    pc_session *session;
    pc_session_options options, valid = options_of(hosts, 1);
#define OPEN_WITH(change, status) \
    (options = valid, change, session = (pc_session *)&options, \
     CHECK(pc_session_open(&options, &session) == (status) && !session))
    INVALID(pc_session_open(NULL, &session));
    INVALID(pc_session_open(&valid, NULL));
    OPEN_WITH(options.hosts = NULL, PC_INVALID);
    OPEN_WITH(options.hosts = "", PC_INVALID);
    OPEN_WITH(options.hosts = "127.0.0.1", PC_INVALID);
    OPEN_WITH(options.comp_id = NULL, PC_INVALID);
    OPEN_WITH(options.comp_id = "A_COMP_ID_THAT_IS_FAR_TOO_LONG", PC_INVALID);
    OPEN_WITH(options.hmac_key = NULL, PC_INVALID);
    OPEN_WITH(options.ed25519_key = (uint8_t[32]){0}, PC_INVALID);
    OPEN_WITH(options.cancel_on_disconnect = 4, PC_INVALID);
    OPEN_WITH((options.hosts = closed_port, options.timeout_ms = 1), PC_DISCONNECTED);
    OPEN_WITH((options.comp_id = "BINARY4", options.hmac_key = "wrong"), PC_REJECTED);
    CHECK(strstr(pc_last_error(), "Credentials"));
}

static void requests(const char *hosts) {
    pc_session *session = log_on(options_of(hosts, 1));
    pc_order order, valid = limit(session, PC_BUY, 1, 1);
    pc_memory before = memory_of(session);
    pc_instrument instrument;
    pc_report report;
    typedef pc_status (*order_call)(pc_session *, const pc_order *);
    static const order_call calls[] = {pc_session_new_order, pc_session_replace, pc_session_cancel};
    for (size_t i = 0; i < COUNT(calls); i++) {
#define SEND_WITH(change) (order = valid, change, INVALID(calls[i](session, &order)))
        INVALID(calls[i](NULL, &valid));
        INVALID(calls[i](session, NULL));
        SEND_WITH(order.cl_ord_id = NULL);
        SEND_WITH(order.cl_ord_id = "");
        SEND_WITH(order.cl_ord_id = "0123456789012345678901234567890123456");
        SEND_WITH(order.side = 3);
    }
    uint8_t zeros[1024] = {0};
    INVALID(pc_session_request(session, NULL, 64));
    for (size_t bytes = 0; bytes <= sizeof zeros; bytes++) INVALID(pc_session_request(session, zeros, bytes));
    INVALID(pc_session_mass_cancel(NULL, "id", 0));
    INVALID(pc_session_mass_cancel(session, NULL, 0));
    INVALID(pc_session_poll(NULL, 0, &report));
    INVALID(pc_session_poll(session, 0, NULL));
    INVALID(pc_session_memory(NULL, &before));
    INVALID(pc_session_memory(session, NULL));
    INVALID(pc_session_instrument(NULL, "ACME", &instrument));
    INVALID(pc_session_instrument(session, NULL, &instrument));
    INVALID(pc_session_instrument(session, "ACME", NULL));
    INVALID(pc_session_next_instrument(NULL, 0, &instrument));
    INVALID(pc_session_next_instrument(session, 0, NULL));
    INVALID(pc_session_list_instruments(NULL));
    INVALID(pc_session_flush(NULL));
    INVALID(pc_session_logout(NULL));
    pc_session_close(NULL);
    CHECK(pc_session_instrument(session, "UNKNOWN", &instrument) == PC_NOTHING);
    CHECK(pc_session_next_instrument(session, UINT32_MAX, &instrument) == PC_NOTHING);
    CHECK(memory_of(session).next_request == before.next_request);

    // The venue checks the rest.
    order = limit(session, PC_BUY, 1, 1);
    order.price += 1;
    OK(pc_session_new_order(session, &order));
    CHECK(*expect(session, PC_REPORT_REJECTED).reason);
    order = limit(session, PC_BUY, 1, 1);
    order.order_type = 200;
    OK(pc_session_new_order(session, &order));
    CHECK(expect(session, PC_REPORT_BUSINESS_REJECTED).request == before.next_request + 1);
    order = limit(session, PC_BUY, 1, 1);
    order.orig_cl_ord_id = "unknown";
    OK(pc_session_cancel(session, &order));
    CHECK(*expect(session, PC_REPORT_CANCEL_REJECTED).reason);

    OK(pc_session_logout(session));
    CHECK(pc_session_new_order(session, &valid) == PC_DISCONNECTED);
    CHECK(pc_session_poll(session, 0, &report) == PC_DISCONNECTED);
    pc_session_close(session);
}

static void feeds(const char *closed_port) {
    pc_feed *feed;
    INVALID(pc_feed_open(NULL, &feed));
    INVALID(pc_feed_open(&(pc_feed_options){0}, NULL));
    INVALID(pc_feed_open(&(pc_feed_options){.line_a = "no port"}, &feed));
    INVALID(pc_feed_open(&(pc_feed_options){.interface = "lo"}, &feed));
    INVALID(pc_feed_open(&(pc_feed_options){.replay = closed_port}, &feed));
    INVALID(pc_feed_open_direct(NULL, &feed));
    INVALID(pc_feed_open_direct(&(pc_feed_direct_options){.tcp = closed_port}, NULL));
    INVALID(pc_feed_open_direct(&(pc_feed_direct_options){0}, &feed));
    INVALID(pc_feed_open_direct(&(pc_feed_direct_options){.replay = closed_port}, &feed));
    INVALID(pc_feed_open_direct(&(pc_feed_direct_options){.tcp = "no port"}, &feed));
    INVALID(pc_feed_open_direct(&(pc_feed_direct_options){.lease = "no port"}, &feed));
    INVALID(pc_feed_open_direct(&(pc_feed_direct_options){.unicast = "no port"}, &feed));
    INVALID(pc_feed_open_direct(&(pc_feed_direct_options){.tcp = closed_port, .lease = closed_port}, &feed));
    INVALID(pc_feed_open_direct(&(pc_feed_direct_options){.tcp = closed_port, .unicast = "127.0.0.1:0"}, &feed));
    CHECK(!feed);
    uint8_t packet[2048];
    OK(pc_feed_open(&(pc_feed_options){.line_a = "127.0.0.1:0"}, &feed));
    INVALID(pc_feed_put_packet(feed, PC_LINE_A, NULL, 0, 0));
    pc_feed_close(feed);

    OK(pc_feed_open(&(pc_feed_options){0}, &feed));
    pc_feed_event event;
    pc_instrument instrument;
    pc_book book;
    pc_level level;
    pc_book_order order;
    size_t count = 1;
    INVALID(pc_feed_poll(NULL, 0, &event));
    INVALID(pc_feed_poll(feed, 0, NULL));
    INVALID(pc_feed_put_packet(NULL, PC_LINE_A, NULL, 0, 0));
    INVALID(pc_feed_put_packet(feed, 3, NULL, 0, 0));
    INVALID(pc_feed_instrument(feed, NULL, &instrument));
    INVALID(pc_feed_next_instrument(feed, 0, NULL));
    INVALID(pc_feed_book(feed, 1, NULL));
    INVALID(pc_feed_levels(feed, 1, 0, &level, &count));
    INVALID(pc_feed_levels(feed, 1, PC_BUY, NULL, &count));
    INVALID(pc_feed_orders(feed, 1, PC_BUY, &order, NULL));
    INVALID(pc_feed_orders(NULL, 1, PC_BUY, &order, &count));
    INVALID(pc_feed_get_statistics(feed, NULL));
    CHECK(pc_feed_book(feed, 1, &book) == PC_NOTHING);
    CHECK(pc_feed_levels(feed, 1, PC_BUY, &level, &count) == PC_NOTHING && count == 0);
    CHECK(pc_feed_next_instrument(feed, UINT32_MAX, &instrument) == PC_NOTHING);
    memset(packet, 0xff, sizeof packet);
    for (size_t bytes = 0; bytes < sizeof packet; bytes++) OK(pc_feed_put_packet(feed, PC_LINE_A, packet, bytes, 0));
    CHECK(statistics_of(feed).unreadable == sizeof packet);
    pc_feed_close(feed);
    pc_feed_close(NULL);
}

int main(int argc, char **argv) {
    CHECK(argc == 3);
    decimals();
    feeds(argv[2]);
    requests(argv[1]);
    logons(argv[1], argv[2]);
    puts("each gives its status");
    return 0;
}
