// messages HOSTS: requests and reports with the types of portcullis_messages.h. Also compiled as C++.

#include "common.h"
#include <portcullis_messages.h>

// A text field has no NUL if it is full.
#define HAS_TEXT(field, text) (strncmp(field, text, sizeof(field)) == 0)
#define SET_TEXT(field, text) snprintf(field, sizeof(field), "%s", text)

static pc_instrument instrument_of(const pc_session *session, const char *symbol) {
    pc_instrument instrument;
    OK(pc_session_instrument(session, symbol, &instrument));
    return instrument;
}

static pc_msg_quote_ack expect_quote_ack(pc_session *session) {
    pc_report report = expect(session, PC_REPORT_OTHER);
    const pc_msg_quote_ack *ack = pc_msg_quote_ack_of(&report);
    CHECK(ack != NULL && ack->head.msg_seq_num == report.number);
    CHECK(pc_msg_execution_report_new_of(&report) == NULL);
    return *ack;
}

// Copies the rows of a query, and returns their number.
static size_t query(pc_session *session, pc_query_kind kind, uint32_t instrument, pc_report *rows, size_t rows_max) {
    uint64_t number;
    OK(pc_session_query(session, kind, instrument, NULL, &number));
    OK(pc_session_wait_query(session, number, TIMEOUT_MS));
    size_t count = 0;
    pc_report row;
    pc_status status;
    while ((status = pc_session_query_row(session, number, count, &row)) == PC_OK) {
        CHECK(count < rows_max);
        rows[count++] = row;
    }
    CHECK(status == PC_NOTHING);
    OK(pc_session_end_query(session, number));
    return count;
}

// Leaves a bid of 10 at 99 and an offer of 10 at 101 in ACME, and a bid of 2 at 2000 in ETH-USD.
static pc_msg_quote_ack a_mass_quote_has_a_response_for_each_entry(pc_session *maker) {
    pc_msg_mass_quote quote = pc_msg_mass_quote_init();
    quote.quote_id = 7;
    pc_msg_mass_quote_quotes entries[2] = {pc_msg_mass_quote_quotes_init(), pc_msg_mass_quote_quotes_init()};
    entries[0].instrument = acme_of(maker);
    entries[0].bid_price = 99 * PC_ONE;
    entries[0].bid_qty = 10 * PC_ONE;
    entries[0].offer_price = 101 * PC_ONE;
    entries[0].offer_qty = 10 * PC_ONE;
    entries[1].instrument = instrument_of(maker, "ETH-USD").number;
    entries[1].bid_price = 2000 * PC_ONE;
    entries[1].bid_qty = 2 * PC_ONE;
    entries[1].offer_price = 2001 * PC_ONE + 1; // Not a multiple of the tick.
    entries[1].offer_qty = 2 * PC_ONE;
    OK(pc_msg_mass_quote_queue(maker, &quote, entries, COUNT(entries)));

    pc_msg_quote_ack acme = expect_quote_ack(maker);
    CHECK(acme.quote_id == 7 && acme.instrument == entries[0].instrument && !acme.is_last);
    CHECK(acme.bid_order_id != 0 && acme.offer_order_id != 0);
    pc_msg_quote_ack ether = expect_quote_ack(maker);
    CHECK(ether.instrument == entries[1].instrument && ether.is_last);
    CHECK(ether.bid_order_id != 0 && ether.offer_order_id == 0);
    CHECK(ether.offer_reason == PC_MSG_ORD_REJ_REASON_INVALID_PRICE_INCREMENT);
    return acme;
}

static void a_group_that_does_not_fit_is_not_queued(pc_session *maker) {
    static pc_msg_mass_quote_quotes entries[64];
    pc_msg_mass_quote quote = pc_msg_mass_quote_init();
    uint64_t next_request = memory_of(maker).next_request;
    CHECK(pc_msg_mass_quote_queue(maker, &quote, entries, COUNT(entries)) == PC_INVALID);
    CHECK(pc_msg_mass_quote_queue(maker, &quote, NULL, 1) == PC_INVALID);
    CHECK(pc_msg_mass_quote_queue(maker, NULL, entries, 1) == PC_INVALID);
    CHECK(memory_of(maker).next_request == next_request);
}

// Buys 4 of the maker's offer.
static void a_typed_order_has_typed_fills(pc_session *maker, pc_session *taker, uint64_t offer_id) {
    pc_msg_new_order order = pc_msg_new_order_init();
    SET_TEXT(order.cl_ord_id, "typed");
    order.instrument = acme_of(taker);
    order.side = PC_MSG_SIDE_BUY;
    order.ord_type = PC_MSG_ORD_TYPE_LIMIT;
    order.time_in_force = PC_MSG_TIME_IN_FORCE_IMMEDIATE_OR_CANCEL;
    order.price = 101 * PC_ONE;
    order.order_qty = 4 * PC_ONE;
    OK(pc_msg_new_order_queue(taker, &order));
    expect(taker, PC_REPORT_NEW);

    pc_report taken = expect(taker, PC_REPORT_TRADE);
    const pc_msg_execution_report_trade *buy = pc_msg_execution_report_trade_of(&taken);
    CHECK(buy != NULL && buy->aggressor == 1 && HAS_TEXT(buy->cl_ord_id, "typed"));
    CHECK(buy->avg_px == 101 * PC_ONE && buy->ord_status == PC_MSG_ORD_STATUS_FILLED);
    pc_report made = expect(maker, PC_REPORT_TRADE);
    const pc_msg_execution_report_trade *sell = pc_msg_execution_report_trade_of(&made);
    CHECK(sell != NULL && sell->aggressor == 0 && sell->order_id == offer_id);
    CHECK(sell->trade_id == buy->trade_id && sell->leaves_qty == 6 * PC_ONE);
}

static void open_orders_are_typed_rows(pc_session *maker, pc_msg_quote_ack acme) {
    pc_report rows[4];
    CHECK(query(maker, PC_QUERY_OPEN_ORDERS, 0, rows, COUNT(rows)) == 3);
    CHECK(query(maker, PC_QUERY_OPEN_ORDERS, acme.instrument, rows, COUNT(rows)) == 2);
    CHECK(rows[0].order_id != rows[1].order_id);
    for (size_t index = 0; index < 2; index++) {
        const pc_msg_execution_report_status *order = pc_msg_execution_report_status_of(&rows[index]);
        CHECK(order != NULL);
        bool is_bid = order->side == PC_MSG_SIDE_BUY;
        CHECK(order->order_id == (is_bid ? acme.bid_order_id : acme.offer_order_id));
        CHECK(order->leaves_qty == (is_bid ? 10 : 6) * PC_ONE);
        CHECK(order->stop_px == PC_NO_PRICE);
    }
}

static void positions_are_typed_rows(pc_session *maker) {
    pc_report rows[4];
    size_t count = query(maker, PC_QUERY_POSITIONS, 0, rows, COUNT(rows));
    size_t found = 0;
    for (size_t index = 0; index < count; index++) {
        const pc_msg_position_report *position = pc_msg_position_report_of(&rows[index]);
        CHECK(position != NULL && HAS_TEXT(position->account, "CLIENT1"));
        if (position->instrument != acme_of(maker)) continue;
        CHECK(position->net_position == -4 * PC_ONE);
        CHECK(position->wide_position.low == (uint64_t)(-4 * PC_ONE) && position->wide_position.high == -1);
        CHECK(position->open_buy_qty == 10 * PC_ONE && position->open_sell_qty == 6 * PC_ONE);
        found++;
    }
    CHECK(found == 1);
}

static void balances_are_typed_rows(pc_session *maker) {
    pc_report rows[4];
    CHECK(query(maker, PC_QUERY_BALANCES, 0, rows, COUNT(rows)) == 3);
    size_t found = 0;
    for (size_t index = 0; index < 3; index++) {
        const pc_msg_balance_report *balance = pc_msg_balance_report_of(&rows[index]);
        CHECK(balance != NULL && balance->result == PC_MSG_ACCOUNT_RESULT_FOUND);
        if (!HAS_TEXT(balance->asset_name, "USD")) continue;
        CHECK(balance->balance == 100000000 * PC_ONE && balance->reserved == 2 * 2000 * PC_ONE);
        found++;
    }
    CHECK(found == 1);
}

static void a_quote_cancel_withdraws_all_sides(pc_session *maker) {
    pc_msg_quote_cancel cancel = pc_msg_quote_cancel_init();
    cancel.quote_id = 8;
    OK(pc_msg_quote_cancel_queue(maker, &cancel));
    pc_msg_quote_ack ack = expect_quote_ack(maker);
    CHECK(ack.quote_id == 8 && ack.withdrawn == 3);
    pc_report row;
    CHECK(query(maker, PC_QUERY_OPEN_ORDERS, 0, &row, 1) == 0);
}

static void a_fill_cancels_the_other_order_of_a_list(pc_session *maker, pc_session *taker) {
    pc_msg_new_order_list list = pc_msg_new_order_list_init();
    list.instrument = acme_of(maker);
    list.list_type = PC_MSG_LIST_TYPE_ONE_CANCELS_OTHER;
    pc_msg_new_order_list_orders orders[2] = {
        pc_msg_new_order_list_orders_init(),
        pc_msg_new_order_list_orders_init(),
    };
    SET_TEXT(orders[0].cl_ord_id, "profit");
    orders[0].ord_type = PC_MSG_ORD_TYPE_LIMIT;
    orders[0].price = 110 * PC_ONE;
    SET_TEXT(orders[1].cl_ord_id, "loss");
    orders[1].ord_type = PC_MSG_ORD_TYPE_STOP;
    orders[1].stop_px = 90 * PC_ONE;
    for (size_t index = 0; index < COUNT(orders); index++) {
        orders[index].side = PC_MSG_SIDE_SELL;
        orders[index].order_qty = PC_ONE;
    }
    OK(pc_msg_new_order_list_queue(maker, &list, orders, COUNT(orders)));
    expect(maker, PC_REPORT_NEW);
    expect(maker, PC_REPORT_NEW);

    place(taker, PC_BUY, 1, 110);
    expect(taker, PC_REPORT_TRADE);
    pc_report report = expect(maker, PC_REPORT_CANCELED);
    const pc_msg_execution_report_canceled *canceled = pc_msg_execution_report_canceled_of(&report);
    CHECK(canceled != NULL && HAS_TEXT(canceled->cl_ord_id, "loss"));
    CHECK(canceled->cause == PC_MSG_CANCEL_CAUSE_OTHER_ORDER);
    pc_report fill = expect(maker, PC_REPORT_TRADE);
    CHECK(HAS_TEXT(fill.cl_ord_id, "profit"));
}

static void reject_reasons_have_names(pc_session *session) {
    pc_order order = limit(session, PC_BUY, 1, 100);
    order.quantity = PC_ONE / 2;
    OK(pc_session_new_order(session, &order));
    pc_report report = expect(session, PC_REPORT_REJECTED);
    const pc_msg_execution_report_rejected *rejected = pc_msg_execution_report_rejected_of(&report);
    CHECK(rejected != NULL && rejected->reason == PC_MSG_ORD_REJ_REASON_INCORRECT_QUANTITY);
    CHECK(HAS_TEXT(report.reason, "IncorrectQuantity"));
    CHECK(HAS_TEXT(report.reason, pc_msg_ord_rej_reason_name(rejected->reason)));

    order = limit(session, PC_BUY, 1, 100);
    order.orig_cl_ord_id = "never-sent";
    OK(pc_session_cancel(session, &order));
    report = expect(session, PC_REPORT_CANCEL_REJECTED);
    const pc_msg_cancel_reject *reject = pc_msg_cancel_reject_of(&report);
    CHECK(reject != NULL && reject->reason == PC_MSG_CXL_REJ_REASON_UNKNOWN_ORDER);
    CHECK(HAS_TEXT(report.reason, pc_msg_cxl_rej_reason_name(reject->reason)));

    // A later schema may have further reasons.
    CHECK(strcmp(pc_msg_ord_rej_reason_name(254), "Unknown") == 0);
}

int main(int argc, char **argv) {
    CHECK(argc == 2);
    pc_session *maker = log_on(options_of(argv[1], 1));
    pc_session *taker = log_on(options_of(argv[1], 2));
    CHECK(pc_msg_quote_ack_of(NULL) == NULL);
    a_group_that_does_not_fit_is_not_queued(maker);
    pc_msg_quote_ack acme = a_mass_quote_has_a_response_for_each_entry(maker);
    a_typed_order_has_typed_fills(maker, taker, acme.offer_order_id);
    open_orders_are_typed_rows(maker, acme);
    positions_are_typed_rows(maker);
    balances_are_typed_rows(maker);
    a_quote_cancel_withdraws_all_sides(maker);
    a_fill_cancels_the_other_order_of_a_list(maker, taker);
    reject_reasons_have_names(taker);
    log_out(maker);
    log_out(taker);
    puts("quotes, lists, queries and rejects are typed");
    return 0;
}
