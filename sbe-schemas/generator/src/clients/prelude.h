/* The requests and reports of binary order entry: docs/clients.md. Written by
 * `cargo run -p sbe-generator`; do not edit.
 *
 *   pc_msg_REQUEST_init()          a request with zeros, and with absent prices and quantities
 *   pc_msg_REQUEST_queue(s, &m)    queues it; the next flush or poll sends it
 *   pc_msg_REPORT_of(&report)      the message inside a pc_report; NULL if it has another one
 *   pc_msg_ENUM_name(value)        the schema's name of a value
 *
 * Prices and quantities are multiples of 1 / PC_ONE, and PC_NO_PRICE means absent. A text is padded
 * with NUL, and has none if it fills its field. The structures are packed: copy a field instead of
 * taking its address. */

#ifndef PORTCULLIS_MESSAGES_H
#define PORTCULLIS_MESSAGES_H

#include <assert.h>
#include <string.h>

#include "portcullis.h"

#if __BYTE_ORDER__ != __ORDER_LITTLE_ENDIAN__
#error "these structures need a little-endian machine"
#endif

#define PC_MSG_LAYOUT __attribute__((packed, may_alias))

// The longest request that the library takes.
#define PC_MSG_REQUEST_BYTES_MAX 768

typedef struct PC_MSG_LAYOUT pc_msg_header {
  uint16_t block_length;
  uint16_t template_id;
  uint16_t schema_id;
  uint16_t version;
} pc_msg_header;

// An amount of 128 bits: (high x 2^64 + low) / PC_ONE.
typedef struct PC_MSG_LAYOUT pc_msg_wide_decimal {
  uint64_t low;
  int64_t high;
} pc_msg_wide_decimal;

static inline const void *pc_msg_of_template(const pc_report *report, uint16_t template_id) {
  if (report == NULL || report->message_bytes < sizeof(pc_msg_header)) return NULL;
  const pc_msg_header *header = (const pc_msg_header *)report->message;
  return header->template_id == template_id ? report->message : NULL;
}

static inline pc_status pc_msg_queue_with_group(
    pc_session *session, const void *block, size_t block_bytes,
    const void *entries, size_t entry_bytes, size_t count) {
  uint8_t message[PC_MSG_REQUEST_BYTES_MAX + 1] = {0};
  const uint16_t dimensions[2] = {(uint16_t)entry_bytes, (uint16_t)count};
  const size_t start = block_bytes + sizeof dimensions;
  // In both cases the library rejects the call, and sets pc_last_error.
  if (block == NULL || (entries == NULL && count > 0)) return pc_session_request(session, NULL, start);
  memcpy(message, block, block_bytes);
  if (count > (PC_MSG_REQUEST_BYTES_MAX - start) / entry_bytes) {
    return pc_session_request(session, message, sizeof message);
  }
  memcpy(message + block_bytes, dimensions, sizeof dimensions);
  if (count > 0) memcpy(message + start, entries, count * entry_bytes);
  return pc_session_request(session, message, start + count * entry_bytes);
}
