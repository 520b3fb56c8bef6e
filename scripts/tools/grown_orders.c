// The C messages in the check of grown_orders.py, which generates their header and defines IS_GROWN.
//   write CL_ORD_ID   prints a NewOrder in hexadecimal
//   read HEX          prints the fields of an ExecutionReportNew
// The library is not linked: this program takes its place on both sides of the header.

#include <inttypes.h>
#include <portcullis_messages.h>
#include <stdio.h>
#include <stdlib.h>

pc_status pc_session_request(pc_session *session, const uint8_t *message, size_t bytes) {
    (void)session;
    if (message == NULL) abort();
    for (size_t at = 0; at < bytes; at++) printf("%02x", message[at]);
    return PC_OK;
}

static void write_order(const char *cl_ord_id) {
    pc_msg_new_order order = pc_msg_new_order_init();
    snprintf(order.cl_ord_id, sizeof order.cl_ord_id, "%s", cl_ord_id);
    order.instrument = 1;
    order.side = PC_MSG_SIDE_BUY;
    order.ord_type = PC_MSG_ORD_TYPE_LIMIT;
    order.time_in_force = PC_MSG_TIME_IN_FORCE_DAY;
    order.price = 100 * PC_ONE;
    order.order_qty = PC_ONE;
    order.capacity = 'A';
#if IS_GROWN
    order.appended = 0x0102030405060708;
#endif
    pc_msg_new_order_queue(NULL, &order);
}

static void read_report(const char *hex) {
    // As in a report from the library, zeros follow the message.
    pc_report report = {0};
    assert(strlen(hex) / 2 <= sizeof report.message);
    for (; sscanf(hex, "%2hhx", &report.message[report.message_bytes]) == 1; hex += 2) report.message_bytes++;

    const pc_msg_execution_report_new *message = pc_msg_execution_report_new_of(&report);
    assert(message != NULL);
    printf("clOrdId=%.36s price=%" PRId64 " capacity=%d", message->cl_ord_id, message->price, message->capacity);
#if IS_GROWN
    printf(" appended=%" PRIu64, message->appended);
#else
    printf(" appended=unknown");
#endif
}

int main(int count, char **arguments) {
    if (count != 3) return 2;
    if (strcmp(arguments[1], "write") == 0) {
        write_order(arguments[2]);
    } else {
        read_report(arguments[2]);
    }
    return 0;
}
