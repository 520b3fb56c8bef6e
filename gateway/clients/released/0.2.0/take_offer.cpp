// Trading from a book in C++: one session of the demo venue offers ETH-USD. Another follows the feed,
// and buys the best offer when it sees one.
//
//   c++ -std=c++17 take_offer.cpp $(pkg-config --cflags --libs portcullis) -o take_offer
//   ./take_offer [HOSTS LINE_A LINE_B SNAPSHOT]

#include <portcullis.h>

#include <chrono>
#include <iostream>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

using Session = std::unique_ptr<pc_session, decltype(&pc_session_close)>;
using Feed = std::unique_ptr<pc_feed, decltype(&pc_feed_close)>;

// False for PC_NOTHING.
static bool check(pc_status status) {
    if (status < 0) throw std::runtime_error(pc_last_error());
    return status == PC_OK;
}

static Session log_on(const char *hosts, const char *comp_id, const char *key) {
    auto options = pc_session_options_default();
    options.hosts = hosts;
    options.comp_id = comp_id;
    options.hmac_key = key;
    options.cancel_on_disconnect = 3; // No order outlives the program.
    pc_session *session;
    check(pc_session_open(&options, &session));
    return {session, pc_session_close};
}

static Feed subscribe(const char *line_a, const char *line_b, const char *snapshot) {
    pc_feed_options options{line_a, line_b, snapshot, "127.0.0.1", nullptr};
    pc_feed *feed;
    check(pc_feed_open(&options, &feed));
    return {feed, pc_feed_close};
}

static void send(Session &session, uint32_t instrument, pc_side side, int64_t quantity, int64_t price) {
    static auto next_id = std::chrono::system_clock::now().time_since_epoch().count();
    auto id = std::to_string(next_id++);
    auto order = pc_order_default();
    order.cl_ord_id = id.c_str();
    order.instrument = instrument;
    order.side = side;
    order.quantity = quantity;
    order.price = price;
    check(pc_session_new_order(session.get(), &order));
}

// Sends what is queued, and returns a fill if the next report is one.
static std::optional<pc_report> poll_fill(Session &session) {
    pc_report report;
    if (!check(pc_session_poll(session.get(), 0, &report))) return {};
    if (report.kind == PC_REPORT_REJECTED) throw std::runtime_error(report.reason);
    return report.kind == PC_REPORT_TRADE ? std::optional(report) : std::nullopt;
}

static std::optional<pc_level> best_offer(const Feed &feed, uint32_t instrument) {
    pc_level level;
    size_t count = 1;
    check(pc_feed_levels(feed.get(), instrument, PC_SELL, &level, &count));
    return count ? std::optional(level) : std::nullopt;
}

static std::string describe(int64_t quantity, int64_t price) {
    return std::string(pc_decimal_format(quantity).text) + " at " + pc_decimal_format(price).text;
}

int main(int argc, char **argv) try {
    std::vector<const char *> addresses(argv + 1, argv + argc);
    if (argc == 1) addresses = {"127.0.0.1:9002", "239.255.42.1:9101", "239.255.42.2:9102", "239.255.42.3:9103"};
    if (addresses.size() != 4) throw std::runtime_error("usage: take_offer [HOSTS LINE_A LINE_B SNAPSHOT]");
    auto feed = subscribe(addresses[1], addresses[2], addresses[3]);
    auto maker = log_on(addresses[0], "BINARY3", "binary3");
    auto taker = log_on(addresses[0], "BINARY4", "binary4");
    pc_instrument eth;
    if (!check(pc_session_instrument(maker.get(), "ETH-USD", &eth))) throw std::runtime_error("no ETH-USD");
    send(maker, eth.number, PC_SELL, PC_ONE / 2, int64_t{2000} * PC_ONE);

    // One thread serves the feed and both sessions.
    std::optional<pc_level> offer;
    std::optional<pc_report> fill;
    while (!fill) {
        pc_feed_event event;
        if (check(pc_feed_poll(feed.get(), 1, &event)) && !offer && (offer = best_offer(feed, eth.number))) {
            std::cout << "best offer: " << describe(offer->quantity, offer->price) << '\n';
            send(taker, eth.number, PC_BUY, offer->quantity, offer->price);
        }
        poll_fill(maker);
        fill = poll_fill(taker);
    }
    std::cout << "bought " << describe(fill->last_quantity, fill->last_price) << '\n';
    check(pc_session_logout(maker.get()));
    check(pc_session_logout(taker.get()));
} catch (const std::exception &error) {
    std::cerr << error.what() << '\n';
    return 1;
}
