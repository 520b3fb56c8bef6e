// A C client that passes certification. It follows the instructions on its standard input.
//
//   cc certify.c $(pkg-config --cflags --libs portcullis) -o certify
//   portcullis certify --protocol sbe -- ./certify

#define _POSIX_C_SOURCE 200809L
#include <poll.h>
#include <portcullis.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ORDERS_MAX 64
#define POLL_MS 5

typedef struct {
    char label[37]; // Also the first ClOrdID.
    pc_order terms; // What a cancel or replace must repeat.
    int64_t filled, open;
} order;

static order orders[ORDERS_MAX];
static int order_count;
static pc_session *session;
static pc_memory memory; // Of the last connection.

static void fail(const char *cause) {
    fprintf(stderr, "%s\n", cause);
    exit(1);
}

static void check(pc_status status) {
    if (status != PC_OK) fail(status == PC_NOTHING ? "unknown symbol" : pc_last_error());
}

static int64_t decimal(const char *text) {
    int64_t value;
    check(pc_decimal_parse(text, &value));
    return value;
}

static order *find(const char *label) {
    for (int i = 0; i < order_count; i++)
        if (!strcmp(orders[i].label, label)) return &orders[i];
    return NULL;
}

static void on_report(const pc_report *report) {
    order *accepted = report->kind == PC_REPORT_NEW ? find(report->cl_ord_id) : NULL;
    if (accepted) accepted->terms.order_id = report->order_id;
    if (report->kind == PC_REPORT_CANCEL_REJECTED || !report->order_id) return;
    for (order *it = orders; it < orders + order_count; it++) {
        if (it->terms.order_id != report->order_id) continue;
        it->filled = report->filled_quantity;
        it->open = report->open_quantity;
    }
}

// Handles everything that has arrived. A further poll would reconnect, but certification says when.
static void receive(void) {
    while (session) {
        pc_report report;
        pc_status status = pc_session_poll(session, 0, &report);
        if (status == PC_NOTHING) return;
        if (status == PC_DISCONNECTED || (status == PC_OK && report.kind == PC_REPORT_DISCONNECTED)) {
            check(pc_session_memory(session, &memory));
            pc_session_close(session);
            session = NULL;
        } else {
            check(status);
            on_report(&report);
        }
    }
}

static void log_on(void) {
    const char *host = getenv("PORTCULLIS_HOST"), *port = getenv("PORTCULLIS_PORT");
    const char *heartbeat_s = getenv("PORTCULLIS_HEARTBEAT_S");
    if (!host || !port) fail("set PORTCULLIS_HOST and PORTCULLIS_PORT");
    char address[256];
    snprintf(address, sizeof address, "%s:%s", host, port);
    pc_session_options options = pc_session_options_default();
    options.hosts = address;
    options.comp_id = "MYFIRM";
    options.hmac_key = "any key";
    if (heartbeat_s) options.keepalive_ms = (uint32_t)atoi(heartbeat_s) * 1000;
    if (memory.version) options.memory = memory;
    check(pc_session_open(&options, &session));
}

static void place(pc_side side, const char *label, const char *quantity, const char *symbol, const char *price) {
    if (order_count == ORDERS_MAX) fail("too many orders");
    pc_instrument instrument;
    check(pc_session_instrument(session, symbol, &instrument));
    order *it = &orders[order_count++];
    strcpy(it->label, label);
    it->terms = pc_order_default();
    it->terms.cl_ord_id = it->label;
    it->terms.instrument = instrument.number;
    it->terms.side = side;
    it->terms.quantity = decimal(quantity);
    it->terms.price = decimal(price);
    check(pc_session_new_order(session, &it->terms));
}

static void follow(const char *line) {
    static unsigned requests;
    char verb[37] = "", label[37] = "", word[3][37] = {""}, id[37];
    sscanf(line, "%36s %36s %36s %36s %36s", verb, label, word[0], word[1], word[2]);
    const order *it = find(label);
    pc_order request = it ? it->terms : pc_order_default();
    snprintf(id, sizeof id, "request-%u", ++requests);
    request.cl_ord_id = id;

    if (!strcmp(verb, "logon")) {
        if (!session) log_on();
    } else if (!strcmp(verb, "logout")) {
        check(pc_session_logout(session));
    } else if (!strcmp(verb, "buy") || !strcmp(verb, "sell")) {
        place(verb[0] == 'b' ? PC_BUY : PC_SELL, label, word[0], word[1], word[2]);
    } else if (it && !strcmp(verb, "replace")) {
        request.quantity = decimal(word[0]);
        request.price = decimal(word[1]);
        check(pc_session_replace(session, &request));
    } else if (it && !strcmp(verb, "cancel")) {
        check(pc_session_cancel(session, &request));
    } else if (it && !strcmp(verb, "report")) {
        printf("report %s filled=%s open=%s\n", label, pc_decimal_format(it->filled).text,
               pc_decimal_format(it->open).text);
        fflush(stdout);
    } else {
        fail(line);
    }
}

int main(void) {
    setvbuf(stdin, NULL, _IONBF, 0); // poll() does not see a line that is already in a buffer.
    for (;;) {
        struct pollfd input = {.fd = 0, .events = POLLIN};
        int has_input = poll(&input, 1, POLL_MS) > 0;
        receive();
        if (!has_input) continue;
        char line[256];
        if (!fgets(line, sizeof line, stdin)) break;
        follow(line);
    }
    pc_session_close(session);
    return 0;
}
