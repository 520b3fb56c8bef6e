/* The client library of portcullis: docs/clients.md. Generated from gateway/clients/c/src, do not edit. */

#ifndef PORTCULLIS_H
#define PORTCULLIS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// Prices, quantities and fees are integers: this is 1.
#define PC_ONE INT64_C(100000000)
// The largest value of a price or quantity.
#define PC_PRICE_MAX INT64_MAX
// A price that is absent.
#define PC_NO_PRICE INT64_MIN

// The result of a call. For a negative one, `pc_last_error` has the cause.
//
// Every pointer must be NULL or valid for its type, and text must end in a NUL. NULL gives
// `PC_INVALID` unless it is described as allowed. One thread at a time may use a session or feed.
typedef enum pc_status {
  // Done.
  PC_OK = 0,
  // Nothing arrived in time, or there is no such item.
  PC_NOTHING = 1,
  // An argument is wrong. Nothing was sent.
  PC_INVALID = -1,
  // There is no connection. The request was not queued.
  PC_DISCONNECTED = -2,
  // The venue rejects the session, and another attempt would not help.
  PC_REJECTED = -3,
  // A call of the operating system has failed.
  PC_SYSTEM = -4,
  // A bug in the library. Close the session or feed.
  PC_INTERNAL = -5,
} pc_status;

// What a `pc_feed_event` is about.
typedef enum pc_feed_event_kind {
  // The instrument's book or its state has changed.
  PC_FEED_BOOK = 1,
  // A trade, once. `pc_feed_event_details` has its aggressor.
  PC_FEED_TRADE = 2,
  // A trade is taken back.
  PC_FEED_BUST = 3,
  // The instrument has another phase.
  PC_FEED_PHASE = 4,
  // The instrument is new, or its description has changed.
  PC_FEED_INSTRUMENT = 5,
  // Messages are lost for good. Books recover from snapshots; the trades among them are not
  // reported.
  PC_FEED_GAP = 6,
  // The venue has a new log: all instruments are forgotten.
  PC_FEED_RESET = 7,
  // The venue has stopped sending or has never begun, and no book is live.
  PC_FEED_SILENT = 8,
  // It sends again. Each book has an event when it is live.
  PC_FEED_RESUMED = 9,
  // The `price`, or `PC_NO_PRICE`, and the `quantity` that an auction would trade now.
  PC_FEED_INDICATIVE = 10,
  // The same for an auction that has ended. Its trades precede it.
  PC_FEED_AUCTION = 11,
  // The instrument has other `pc_feed_bands`.
  PC_FEED_BANDS = 12,
  // Books wait for a snapshot, and none has arrived for 5 s. Check the snapshot group.
  PC_FEED_NO_SNAPSHOT = 13,
  // The reader's next event has waited for over a second. The books are current nevertheless.
  PC_FEED_BEHIND = 14,
} pc_feed_event_kind;

// What a `pc_report` is about.
typedef enum pc_report_kind {
  // Any other report: decode `message`. It has a `reason` if it rejects a quote or a query.
  PC_REPORT_OTHER = 0,
  // An order is accepted.
  PC_REPORT_NEW = 1,
  // A fill.
  PC_REPORT_TRADE = 2,
  // An order has new terms.
  PC_REPORT_REPLACED = 3,
  // An order is cancelled, for `reason`.
  PC_REPORT_CANCELED = 4,
  // An order's time is over.
  PC_REPORT_EXPIRED = 5,
  // An order is rejected, for `reason`.
  PC_REPORT_REJECTED = 6,
  // The venue has changed an order, for `reason`.
  PC_REPORT_RESTATED = 7,
  // A fill is taken back.
  PC_REPORT_BUST = 8,
  // The state of an order, on request.
  PC_REPORT_STATUS = 9,
  // A cancel or replace is rejected, for `reason`.
  PC_REPORT_CANCEL_REJECTED = 10,
  // The request `request` is rejected for `reason`. Only `PartlyExecuted` has had an effect.
  PC_REPORT_BUSINESS_REJECTED = 11,
  // A mass cancel has ended `count` orders, unless it has a `reason`.
  PC_REPORT_MASS_ACTION = 12,
  // `count` requests from `request` on were lost with a connection, and are never executed.
  PC_REPORT_NOT_APPLIED = 13,
  // The connection is lost, for `reason`. Further polls search the leader.
  PC_REPORT_DISCONNECTED = 14,
  // The session continues. Missed reports follow.
  PC_REPORT_RECONNECTED = 15,
  // The venue no longer has `count` reports (0: some) from `number` on. Query the open orders
  // and the positions.
  PC_REPORT_LOST = 16,
  // A scheduled reset: all earlier reports are delivered, and the numbers begin at 1.
  PC_REPORT_RESET = 17,
} pc_report_kind;

// Values of `side`.
typedef enum pc_side {
  PC_BUY = 1,
  PC_SELL = 2,
} pc_side;

// Values of `order_type`.
typedef enum pc_order_type {
  PC_MARKET = 1,
  PC_LIMIT = 2,
  PC_STOP = 3,
  PC_STOP_LIMIT = 4,
  PC_MARKET_TO_LIMIT = 5,
  PC_MARKET_IF_TOUCHED = 6,
  PC_LIMIT_IF_TOUCHED = 7,
} pc_order_type;

// Values of `time_in_force`.
typedef enum pc_time_in_force {
  PC_DAY = 0,
  PC_GOOD_TILL_CANCEL = 1,
  PC_AT_THE_OPENING = 2,
  PC_IMMEDIATE_OR_CANCEL = 3,
  PC_FILL_OR_KILL = 4,
  PC_GOOD_TILL_DATE = 6,
  PC_AT_THE_CLOSE = 7,
} pc_time_in_force;

// Values of `line`.
typedef enum pc_line {
  PC_LINE_A = 0,
  PC_LINE_B = 1,
  PC_LINE_SNAPSHOT = 2,
} pc_line;

// What a reader gets, besides the events that have no instrument.
typedef enum pc_interest {
  // Every event.
  PC_INTEREST_EVENTS = 1,
  // One `PC_FEED_BOOK` for each instrument whose book, phase or definition has changed.
  PC_INTEREST_BOOKS = 2,
  // Trades and busts.
  PC_INTEREST_TRADES = 3,
} pc_interest;

// What a query lists, and the message of its rows.
typedef enum pc_query_kind {
  // ExecutionReportStatus.
  PC_QUERY_OPEN_ORDERS = 1,
  // PositionReport.
  PC_QUERY_POSITIONS = 2,
  // BalanceReport.
  PC_QUERY_BALANCES = 3,
  // TradeReport, for the trading day.
  PC_QUERY_TRADES = 4,
  // InstrumentInfo. It also updates the session's instruments.
  PC_QUERY_INSTRUMENTS = 5,
} pc_query_kind;

// The books of one partition's feed.
typedef struct pc_feed pc_feed;

// A session of binary order entry.
typedef struct pc_session pc_session;

// The text of a decimal.
typedef struct pc_decimal_text {
  // Without trailing zeros.
  char text[24];
} pc_decimal_text;

// Addresses are `HOST:PORT`, and NULL leaves one out. Without any line, call `pc_feed_put_packet`.
typedef struct pc_feed_options {
  // The group of line A.
  const char *line_a;
  // The group of line B.
  const char *line_b;
  // The group of the snapshots, from which books begin and recover.
  const char *snapshot;
  // The IPv4 address of the interface that gets the feed; NULL: the kernel chooses.
  const char *interface;
  // The replay service of each host, separated by commas.
  const char *replay;
} pc_feed_options;

// A feed without multicast. Set `tcp`, or `lease` or `unicast`. Addresses are `HOST:PORT`, several
// are separated by commas, and NULL leaves one out.
typedef struct pc_feed_direct_options {
  // Receives the feed over TCP from the replay service of any of these hosts.
  const char *tcp;
  // Receives the feed by unicast, with a lease from the replay service of any of these hosts.
  const char *lease;
  // The local address to which the venue or a relay sends. With `lease`, by default a free port.
  const char *unicast;
  // The replay service of each host. By default that of `lease`; `tcp` needs none.
  const char *replay;
} pc_feed_direct_options;

// Fields that its kind lacks are 0.
typedef struct pc_feed_event {
  // What it is about.
  enum pc_feed_event_kind kind;
  // The number of a `pc_instrument`.
  uint32_t instrument;
  // Of the latest message: nanoseconds since 1970 UTC.
  uint64_t time;
  // The same as in the reports of the trade.
  uint64_t trade_id;
  // Of the trade.
  int64_t price;
  // Of the trade.
  int64_t quantity;
} pc_feed_event;

// From this price up to the next band, prices are multiples of `tick`.
typedef struct pc_tick_band {
  // Its lowest price.
  int64_t from_price;
  // Its step.
  int64_t tick;
} pc_tick_band;

// What an order must satisfy.
typedef struct pc_instrument {
  // What requests and events call it.
  uint32_t number;
  // 0 active, 1 suspended, 2 delisted, 3 expired, 4 deleted.
  uint8_t status;
  // Where it trades; 0: the venue has only one partition.
  uint8_t partition;
  // The used entries of `bands`.
  uint8_t band_count;
  // Its symbol.
  char symbol[17];
  // What is bought and sold; empty: it is not held in accounts.
  char base[25];
  // What it is paid with.
  char quote[25];
  // The price step below the first band.
  int64_t tick;
  // The quantity step.
  int64_t lot;
  // The largest quantity.
  int64_t quantity_max;
  // The lowest price.
  int64_t price_min;
  // The highest price.
  int64_t price_max;
  // The smallest price times quantity; 0: no limit.
  int64_t notional_min;
  // The largest; 0: no limit.
  int64_t notional_max;
  // Nanoseconds since 1970 UTC; 0: never.
  uint64_t expires_at;
  // The tick table, by ascending price.
  struct pc_tick_band bands[24];
} pc_instrument;

// The symbol of an instrument.
typedef struct pc_symbol {
  // Ends with NUL.
  char text[17];
} pc_symbol;

// The state of a book.
typedef struct pc_book {
  // It is complete and current. Do not use it otherwise.
  bool is_live;
  // The trading phase, as the schema names it; empty: not known yet.
  char phase[23];
  // Counts the book's messages.
  uint64_t rpt_seq;
  // As the venue computes it.
  uint64_t checksum;
  // On both sides.
  uint64_t orders;
} pc_book;

// All orders at one price.
typedef struct pc_level {
  // The price.
  int64_t price;
  // Their sum is `quantity_high` times 2^63, plus this.
  int64_t quantity;
  // Almost always 0.
  uint32_t quantity_high;
  // Their number.
  uint32_t orders;
} pc_level;

// An order in a book.
typedef struct pc_book_order {
  // OrderID.
  uint64_t order_id;
  // Its price.
  int64_t price;
  // What it shows.
  int64_t quantity;
} pc_book_order;

// Counts since the feed was opened.
typedef struct pc_feed_statistics {
  // Messages that were applied, each once.
  uint64_t messages;
  // Those among them from the replay service.
  uint64_t messages_replayed;
  // Messages that no line and no replay had.
  uint64_t messages_lost;
  // Checksums that matched a book.
  uint64_t checksums_verified;
  // Checksums that did not; the book then recovers.
  uint64_t checksums_failed;
  // Packets that are malformed, or of another channel.
  uint64_t unreadable;
} pc_feed_statistics;

// Further fields of an event. Those that its kind lacks are 0.
typedef struct pc_feed_details {
  // Of `PC_FEED_INDICATIVE`: what would stay unfilled at the price.
  int64_t imbalance_quantity;
  // Its `pc_side`.
  uint8_t imbalance_side;
  // Of a trade: the `pc_side` that has taken liquidity; 0 in an auction.
  uint8_t aggressor;
} pc_feed_details;

// The price bands of an instrument; `PC_NO_PRICE`: there is no such band.
typedef struct pc_bands {
  // The lowest price that trades now.
  int64_t low;
  // The highest.
  int64_t high;
  // The lower end of the static band.
  int64_t static_low;
  // Its upper end.
  int64_t static_high;
} pc_bands;

// A change of a connection or feed, in words. The last 64 are kept.
typedef struct pc_notice {
  // Something is lost, late or rejected.
  bool is_warning;
  // One line.
  char text[255];
} pc_notice;

// What continues a session after a restart of the program.
typedef struct pc_memory {
  // 0: begin a new version of the session, with new numbers.
  uint64_t version;
  // The number of the next request.
  uint64_t next_request;
  // The number of the next report.
  uint64_t next_report;
} pc_memory;

// Begin with `pc_session_options_default`.
typedef struct pc_session_options {
  // `HOST:PORT` of each host of the venue, separated by commas.
  const char *hosts;
  // The session's CompID.
  const char *comp_id;
  // Its HMAC key, or NULL.
  const char *hmac_key;
  // Or the 32 bytes of its Ed25519 private key.
  const uint8_t *ed25519_key;
  // From `pc_session_memory`.
  struct pc_memory memory;
  // Longest wait for a leader when opening, for the instruments, a flush and a logout.
  uint32_t timeout_ms;
  // A connection that is silent for twice this time is lost.
  uint32_t keepalive_ms;
  // After a reconnect, younger requests that the venue lacks are sent again. The others get
  // `PC_REPORT_NOT_APPLIED`. Cancels are sent again at any age.
  uint32_t repeat_ms;
  // The venue cancels the session's orders after this much silence; 0: never.
  uint32_t dead_man_ms;
  // Time between a disconnect and its cancels.
  uint32_t cancel_window_ms;
  // Cancel orders: 0 never, 1 after a disconnect, 2 after a logout, 3 after both.
  uint8_t cancel_on_disconnect;
} pc_session_options;

// An order, or the new terms of one. Begin with `pc_order_default`.
typedef struct pc_order {
  // 1 to 36 printable characters. Each request needs a new one.
  const char *cl_ord_id;
  // For a replace or cancel: the ClOrdID of the order or of its last replace, even if that has
  // failed. NULL if `order_id` names it.
  const char *orig_cl_ord_id;
  // NULL: the session's own.
  const char *account;
  // For a replace or cancel; 0 if `orig_cl_ord_id` names the order.
  uint64_t order_id;
  // The limit, or `PC_NO_PRICE`.
  int64_t price;
  // In a replace it includes what is filled.
  int64_t quantity;
  // The trigger, or `PC_NO_PRICE`.
  int64_t stop_price;
  // What an iceberg shows; 0: all.
  int64_t display_quantity;
  // At least this at once; 0: any.
  int64_t min_quantity;
  // For `PC_GOOD_TILL_DATE`: nanoseconds since 1970 UTC.
  uint64_t expire_time;
  // The number of a `pc_instrument`.
  uint32_t instrument;
  // A `pc_side`.
  uint8_t side;
  // A `pc_order_type`.
  uint8_t order_type;
  // A `pc_time_in_force`.
  uint8_t time_in_force;
  // The bits of the schema's `Conditions`: 1 is post-only.
  uint8_t conditions;
  // A value of the schema's `SelfTrade`; 0: the session's default.
  uint8_t self_trade;
} pc_order;

// A report. Fields that its kind lacks are 0 or empty.
typedef struct pc_report {
  // What it is about.
  enum pc_report_kind kind;
  // The number of a `pc_instrument`; 0 in rejects, except those of quotes.
  uint32_t instrument;
  // Its number in the session; 0 for news of the connection.
  uint64_t number;
  // Nanoseconds since 1970 UTC.
  uint64_t time;
  // OrderID.
  uint64_t order_id;
  // ExecID.
  uint64_t exec_id;
  // The same for both sides, and on the feed.
  uint64_t trade_id;
  // The number of the request that it rejects.
  uint64_t request;
  // Of orders or requests.
  uint64_t count;
  // The order's limit, or `PC_NO_PRICE`.
  int64_t price;
  // The order's quantity.
  int64_t quantity;
  // Of this fill.
  int64_t last_price;
  // Of this fill.
  int64_t last_quantity;
  // Of the order so far.
  int64_t filled_quantity;
  // What is still open.
  int64_t open_quantity;
  // Of this fill; negative: a rebate.
  int64_t fee;
  // The fee is in the base asset, not in the quote asset.
  bool is_fee_in_base;
  // A `pc_side`.
  uint8_t side;
  // The used bytes of `message`.
  uint16_t message_bytes;
  // ClOrdID.
  char cl_ord_id[37];
  // The order's ClOrdID before this request.
  char orig_cl_ord_id[37];
  // The schema's name of the reason or cause.
  char reason[48];
  // The SBE message with its header, for codecs that are generated from the schema.
  uint8_t message[304];
  // While it is the same, so are the results of `pc_session_symbol`.
  uint16_t symbols_revision;
} pc_report;

// Further options, for `pc_session_start`. Zeros are the defaults.
typedef struct pc_connect_options {
  // A PEM file with the roots to trust; NULL: those of the system.
  const char *ca_file;
  // The name in the venue's certificate; NULL: that of each host.
  const char *server_name;
  // A PEM file with a client certificate, or NULL.
  const char *certificate_file;
  // A PEM file with its key.
  const char *key_file;
  // After this much silence with a request open, the other hosts are tried; 0: 250.
  uint32_t response_ms;
  // Connect with TLS. The four texts require it.
  bool tls;
  // For a venue with `sbe.wide_frames`.
  bool wide_frames;
  // After `PC_REPORT_LOST`, each lost report also comes as `PC_REPORT_NOT_APPLIED` with a `count`
  // of 0. `pc_session_open` always does that.
  bool lost_as_not_applied;
} pc_connect_options;

#ifdef __cplusplus
extern "C" {
#endif // __cplusplus

// The cause of this thread's last negative status. It is valid until the next one.
const char *pc_last_error(void);

// Reads a decimal such as `10.25`, with at most eight places.
enum pc_status pc_decimal_parse(const char *text, int64_t *value);

// Prints a price or quantity exactly.
struct pc_decimal_text pc_decimal_format(int64_t value);

// Joins the groups. Unless it succeeds, `*feed` is NULL.
enum pc_status pc_feed_open(const struct pc_feed_options *options, struct pc_feed **feed);

// Opens a feed without multicast. It connects, renews its lease and follows a failover while it is
// polled. Unless it succeeds, `*feed` is NULL.
enum pc_status pc_feed_open_direct(const struct pc_feed_direct_options *options, struct pc_feed **feed);

// Frees a feed; NULL is allowed.
void pc_feed_close(struct pc_feed *feed);

// Waits for the next event; with 0 it does not block. The books have all that has arrived, so they
// may be ahead of the event. After `PC_NOTHING`, a book may be in the middle of a change.
enum pc_status pc_feed_poll(struct pc_feed *feed, uint32_t timeout_ms, struct pc_feed_event *event);

// Passes a packet of a `pc_line` to a feed without sockets; then poll its events. `now_ns` is any
// steady clock, by which a missing packet is given up after 20 ms. A NULL packet only passes the time.
enum pc_status pc_feed_put_packet(struct pc_feed *feed,
                                  uint8_t line,
                                  const uint8_t *packet,
                                  size_t bytes,
                                  uint64_t now_ns);

// The instrument with this symbol, once the feed has defined it.
enum pc_status pc_feed_instrument(const struct pc_feed *feed,
                                  const char *symbol,
                                  struct pc_instrument *instrument);

// The first instrument whose number is above `after`. Begin with 0.
enum pc_status pc_feed_next_instrument(const struct pc_feed *feed,
                                       uint32_t after,
                                       struct pc_instrument *instrument);

// The last symbol that the feed has given an instrument, even if that has left it since.
enum pc_status pc_feed_symbol(const struct pc_feed *feed, uint32_t instrument, struct pc_symbol *symbol);

// The state of an instrument's book.
enum pc_status pc_feed_book(const struct pc_feed *feed, uint32_t instrument, struct pc_book *book);

// The best levels of a side. `*count` is the room in `levels`, and becomes the number that is
// written. `PC_NOTHING`: the book is not live.
enum pc_status pc_feed_levels(const struct pc_feed *feed,
                              uint32_t instrument,
                              uint8_t side,
                              struct pc_level *levels,
                              size_t *count);

// The same for orders, by priority.
enum pc_status pc_feed_orders(const struct pc_feed *feed,
                              uint32_t instrument,
                              uint8_t side,
                              struct pc_book_order *orders,
                              size_t *count);

// What the feed has received and lost.
enum pc_status pc_feed_get_statistics(const struct pc_feed *feed, struct pc_feed_statistics *statistics);

// The further fields of the event that the last poll has returned.
enum pc_status pc_feed_event_details(const struct pc_feed *feed, struct pc_feed_details *details);

// `PC_NOTHING`: the feed has sent none for this instrument.
enum pc_status pc_feed_bands(const struct pc_feed *feed, uint32_t instrument, struct pc_bands *bands);

// Sets the silence after which no book is live. By default that is three heartbeats and at least
// 3 s, and never for a feed without sockets.
enum pc_status pc_feed_set_stale_after(struct pc_feed *feed, uint32_t silence_ms);

// As `pc_session_fd`.
int32_t pc_feed_fd(const struct pc_feed *feed);

// The longest wait for that descriptor before the next poll, in milliseconds.
int32_t pc_feed_deadline_ms(const struct pc_feed *feed);

// Applies all that has arrived, and takes no event. After a pause it waits, for at most
// `timeout_ms`, until the feed has caught up. `PC_NOTHING`: the books are still in the middle of a
// change.
enum pc_status pc_feed_work(struct pc_feed *feed, uint32_t timeout_ms);

// `PC_NOTHING`: the books are in the middle of a change.
enum pc_status pc_feed_is_whole(const struct pc_feed *feed);

// As `pc_feed_deadline_ms`, but it does not count events that wait to be polled.
int32_t pc_feed_work_deadline_ms(const struct pc_feed *feed);

// The venue's time up to which the live books are current: nanoseconds since 1970 UTC.
enum pc_status pc_feed_time(const struct pc_feed *feed, uint64_t *time);

// Adds a reader with a `pc_interest`, which gets its own events from now on: those of `count`
// symbols, or with 0 of all. `symbols` may then be NULL.
enum pc_status pc_feed_open_reader(struct pc_feed *feed,
                                   uint8_t interest,
                                   const char *const *symbols,
                                   size_t count,
                                   uint64_t *reader);

// Drops a reader and its events.
enum pc_status pc_feed_close_reader(struct pc_feed *feed, uint64_t reader);

// As `pc_feed_poll` without waiting, for any reader. That of `pc_feed_poll` is 0.
enum pc_status pc_feed_read(struct pc_feed *feed, uint64_t reader, struct pc_feed_event *event);

// The first reader from `from` on that has an event.
enum pc_status pc_feed_next_ready_reader(const struct pc_feed *feed, uint64_t from, uint64_t *reader);

// The next line for the program's log: a gap, a silence or a slow reader.
enum pc_status pc_feed_next_notice(struct pc_feed *feed, struct pc_notice *notice);

// The price step at this price; 0 for NULL.
int64_t pc_instrument_tick_at(const struct pc_instrument *instrument, int64_t price);

// Finds the leader, logs on and reads the instruments. Unless it succeeds, `*session` is NULL.
enum pc_status pc_session_open(const struct pc_session_options *options, struct pc_session **session);

// Ends the session gracefully once the venue has all requests, if need be after a reconnect.
// Its last reports can still be polled. It also fails as `pc_session_wait_cancels` does.
enum pc_status pc_session_logout(struct pc_session *session);

// Frees a session; NULL is allowed. Without a logout, the venue sees a disconnect. It waits for
// open cancels for up to 3 s, and writes to standard error if one does not succeed.
void pc_session_close(struct pc_session *session);

// Store this after handling a report. A session that is opened with it gets the next one.
enum pc_status pc_session_memory(const struct pc_session *session, struct pc_memory *memory);

// The instrument with this symbol, as of the last list.
enum pc_status pc_session_instrument(const struct pc_session *session,
                                     const char *symbol,
                                     struct pc_instrument *instrument);

// The first instrument whose number is above `after`. Begin with 0.
enum pc_status pc_session_next_instrument(const struct pc_session *session,
                                          uint32_t after,
                                          struct pc_instrument *instrument);

// The current symbol of a report's instrument, also after a listing, a rename or an archiving.
enum pc_status pc_session_symbol(const struct pc_session *session,
                                 uint32_t instrument,
                                 struct pc_symbol *symbol);

// Reads the instruments again, and waits for that.
enum pc_status pc_session_list_instruments(struct pc_session *session);

// Queues an order. The next flush or poll sends it. Its number is the `next_request` of the memory.
enum pc_status pc_session_new_order(struct pc_session *session, const struct pc_order *order);

// Queues new values of price, quantity, stop price and display quantity. Instrument, side, type and
// time in force must be those of the order, and its other terms stay.
enum pc_status pc_session_replace(struct pc_session *session, const struct pc_order *order);

// Queues a cancel, also without a connection. It uses the ids, the instrument and the side.
enum pc_status pc_session_cancel(struct pc_session *session, const struct pc_order *order);

// Queues a cancel of the session's orders in an instrument, or with 0 in all.
enum pc_status pc_session_mass_cancel(struct pc_session *session, const char *cl_ord_id, uint32_t instrument);

// Queues any request of the schema, such as a MassQuote: an SBE message with its header, of at most
// 768 bytes. The session sets its `head`.
enum pc_status pc_session_request(struct pc_session *session, const uint8_t *message, size_t bytes);

// Sends what is queued. While the venue takes no more, it waits for up to `timeout_ms`; after
// `PC_NOTHING`, polls send the rest. A poll reports a lost connection.
enum pc_status pc_session_flush(struct pc_session *session);

// Sends what is queued, and waits for the next report; with 0 it does not block. Call it within
// 3/4 of `keepalive_ms`, and within 1/3 of `dead_man_ms` if that is set.
enum pc_status pc_session_poll(struct pc_session *session, uint32_t timeout_ms, struct pc_report *report);

// As `pc_session_open`, but returns at once: call `pc_session_wait_ready` next. `connect` may be
// NULL.
enum pc_status pc_session_start(const struct pc_session_options *options,
                                const struct pc_connect_options *connect,
                                struct pc_session **session);

// Works until the session has logged on and read the instruments. `PC_NOTHING`: not yet.
enum pc_status pc_session_wait_ready(struct pc_session *session, uint32_t timeout_ms);

// For a caller who stops waiting: returns `PC_DISCONNECTED`, and `pc_last_error` has the state of
// each host.
enum pc_status pc_session_explain_timeout(const struct pc_session *session);

// A descriptor that is readable when the session has work. It stays the same until the session is
// closed. Do not read or close it. -1 for NULL.
int32_t pc_session_fd(const struct pc_session *session);

// The longest wait for that descriptor, in milliseconds. It does not count reports that wait to be
// polled, so poll until `PC_NOTHING` first. Any other call may shorten it.
int32_t pc_session_deadline_ms(const struct pc_session *session);

// Does the work that is due, but takes no report. `PC_OK`: a poll would return one, or an error.
enum pc_status pc_session_work(struct pc_session *session);

// As `pc_session_flush`, but never waits.
enum pc_status pc_session_send(struct pc_session *session);

// Begins or continues `pc_session_logout`. `PC_NOTHING`: the venue has not confirmed it yet.
enum pc_status pc_session_wait_logout(struct pc_session *session, uint32_t timeout_ms);

// Works until every cancel has its final response. `PC_NOTHING`: not yet. `PC_DISCONNECTED`: the
// session has ended before that. `PC_REJECTED`: one has failed, and its reject is not polled yet.
enum pc_status pc_session_wait_cancels(struct pc_session *session, uint32_t timeout_ms);

// Stops following the cancels, so that `pc_session_close` does not wait. It fails as
// `pc_session_wait_cancels` would after the session's end.
enum pc_status pc_session_abandon_cancels(struct pc_session *session);

// The next line for the program's log: a change of the connection, or a cancel in trouble.
enum pc_status pc_session_next_notice(struct pc_session *session, struct pc_notice *notice);

// Timeout and keep-alive 10 s, repeats within 5 s, no cancels.
struct pc_session_options pc_session_options_default(void);

// Queues a query of a `pc_query_kind`, also without a connection. Only open orders take an
// `instrument` (0: all), and only positions, balances and trades an `account` (NULL: the
// session's own).
enum pc_status pc_session_query(struct pc_session *session,
                                uint8_t kind,
                                uint32_t instrument,
                                const char *account,
                                uint64_t *query);

// Works until all rows of a query are there. `PC_NOTHING`: not yet.
enum pc_status pc_session_wait_query(struct pc_session *session, uint64_t query, uint32_t timeout_ms);

// The row with this index, from 0; `PC_NOTHING` after the last. It includes the effects of all
// reports with a lower `number`.
enum pc_status pc_session_query_row(const struct pc_session *session,
                                    uint64_t query,
                                    size_t index,
                                    struct pc_report *row);

// Frees a query, complete or not.
enum pc_status pc_session_end_query(struct pc_session *session, uint64_t query);

// A limit order for the day, without ids, instrument, side, price or quantity.
struct pc_order pc_order_default(void);

#ifdef __cplusplus
}  // extern "C"
#endif  // __cplusplus

#endif  /* PORTCULLIS_H */
