// Prints the median round trip of an order on the demo venue, in nanoseconds. Each order is an
// immediate-or-cancel bid that finds no seller. ../round_trip.rs does the same work in Rust.
//
//   cc -O2 round_trip.c $(pkg-config --cflags --libs portcullis) -o round_trip
//   ./round_trip [HOSTS [ORDERS]]

#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <portcullis.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#define TIMEOUT_MS 10000

static void fail(const char *cause) {
    fprintf(stderr, "%s\n", cause);
    exit(1);
}

static void check(pc_status status) {
    if (status != PC_OK) fail(status == PC_NOTHING ? "not found, or timed out" : pc_last_error());
}

static void expect(pc_session *session, pc_report_kind kind) {
    pc_report report;
    check(pc_session_poll(session, TIMEOUT_MS, &report));
    if (report.kind != kind) {
        fprintf(stderr, "unexpected report of kind %d %s\n", (int)report.kind, report.reason);
        exit(1);
    }
}

static int64_t now_ns(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * INT64_C(1000000000) + now.tv_nsec;
}

static int compare_times(const void *left, const void *right) {
    int64_t left_ns = *(const int64_t *)left;
    int64_t right_ns = *(const int64_t *)right;
    return (left_ns > right_ns) - (left_ns < right_ns);
}

int main(int argc, char **argv) {
    char *end;
    long orders = strtol(argc > 2 ? argv[2] : "500", &end, 10);
    if (argc > 3 || orders < 1 || *end != '\0') fail("usage: round_trip [HOSTS [ORDERS]]");
    int64_t *times_ns = calloc((size_t)orders, sizeof *times_ns);
    if (times_ns == NULL) fail("not enough memory for so many orders");

    pc_session_options options = pc_session_options_default();
    options.hosts = argc > 1 ? argv[1] : "127.0.0.1:9002";
    options.comp_id = "BINARY1";
    options.hmac_key = "binary1";
    pc_session *session;
    check(pc_session_open(&options, &session));
    pc_instrument acme;
    check(pc_session_instrument(session, "ACME", &acme));

    for (long number = 0; number < orders; number++) {
        pc_memory memory;
        check(pc_session_memory(session, &memory));
        char cl_ord_id[48];
        snprintf(cl_ord_id, sizeof cl_ord_id, "%" PRIu64 "-%ld", memory.version, number);

        int64_t started_ns = now_ns();
        pc_order order = pc_order_default();
        order.cl_ord_id = cl_ord_id;
        order.instrument = acme.number;
        order.side = PC_BUY;
        order.time_in_force = PC_IMMEDIATE_OR_CANCEL;
        order.price = acme.tick;
        order.quantity = acme.lot;
        check(pc_session_new_order(session, &order));
        check(pc_session_send(session));
        expect(session, PC_REPORT_NEW);
        times_ns[number] = now_ns() - started_ns;
        expect(session, PC_REPORT_CANCELED);
    }
    qsort(times_ns, (size_t)orders, sizeof *times_ns, compare_times);
    printf("%" PRId64 "\n", times_ns[orders / 2]);

    check(pc_session_logout(session));
    pc_session_close(session);
    free(times_ns);
    return 0;
}
