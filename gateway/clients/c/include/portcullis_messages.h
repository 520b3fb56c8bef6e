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

#define PC_MSG_SCHEMA_ID 1
#define PC_MSG_SCHEMA_VERSION 11

// What is asked about an account
enum pc_msg_account_part {
  PC_MSG_ACCOUNT_PART_POSITIONS = 0,
  PC_MSG_ACCOUNT_PART_BALANCES = 1,
  // Of the trading day
  PC_MSG_ACCOUNT_PART_TRADES = 2,
  // Positions now, and each one again when it changes, while the client is connected
  PC_MSG_ACCOUNT_PART_POSITIONS_SUBSCRIBE = 3,
  // Balances in the same way
  PC_MSG_ACCOUNT_PART_BALANCES_SUBSCRIBE = 4,
  PC_MSG_ACCOUNT_PART_POSITIONS_UNSUBSCRIBE = 5,
  PC_MSG_ACCOUNT_PART_BALANCES_UNSUBSCRIBE = 6,
};

static inline const char *pc_msg_account_part_name(uint8_t value) {
  switch (value) {
    case PC_MSG_ACCOUNT_PART_POSITIONS: return "Positions";
    case PC_MSG_ACCOUNT_PART_BALANCES: return "Balances";
    case PC_MSG_ACCOUNT_PART_TRADES: return "Trades";
    case PC_MSG_ACCOUNT_PART_POSITIONS_SUBSCRIBE: return "PositionsSubscribe";
    case PC_MSG_ACCOUNT_PART_BALANCES_SUBSCRIBE: return "BalancesSubscribe";
    case PC_MSG_ACCOUNT_PART_POSITIONS_UNSUBSCRIBE: return "PositionsUnsubscribe";
    case PC_MSG_ACCOUNT_PART_BALANCES_UNSUBSCRIBE: return "BalancesUnsubscribe";
    default: return "Unknown";
  }
}

// PosReqResult (728)
enum pc_msg_account_result {
  PC_MSG_ACCOUNT_RESULT_FOUND = 0,
  // Not an account of the session's firm
  PC_MSG_ACCOUNT_RESULT_UNKNOWN_ACCOUNT = 1,
  // The account has none
  PC_MSG_ACCOUNT_RESULT_NOTHING = 2,
  // Told because it has changed since the last report
  PC_MSG_ACCOUNT_RESULT_CHANGED = 3,
  // Changes are not told any more
  PC_MSG_ACCOUNT_RESULT_UNSUBSCRIBED = 4,
  // Changes will not be told
  PC_MSG_ACCOUNT_RESULT_TOO_MANY_SUBSCRIPTIONS = 5,
  // Earlier trades of the requested time are no longer kept
  PC_MSG_ACCOUNT_RESULT_INCOMPLETE = 6,
};

static inline const char *pc_msg_account_result_name(uint8_t value) {
  switch (value) {
    case PC_MSG_ACCOUNT_RESULT_FOUND: return "Found";
    case PC_MSG_ACCOUNT_RESULT_UNKNOWN_ACCOUNT: return "UnknownAccount";
    case PC_MSG_ACCOUNT_RESULT_NOTHING: return "Nothing";
    case PC_MSG_ACCOUNT_RESULT_CHANGED: return "Changed";
    case PC_MSG_ACCOUNT_RESULT_UNSUBSCRIBED: return "Unsubscribed";
    case PC_MSG_ACCOUNT_RESULT_TOO_MANY_SUBSCRIPTIONS: return "TooManySubscriptions";
    case PC_MSG_ACCOUNT_RESULT_INCOMPLETE: return "Incomplete";
    default: return "Unknown";
  }
}

// The names for the reason of a BusinessReject, which is a plain number
enum pc_msg_business_reject_reason {
  // With refField: that field is invalid
  PC_MSG_BUSINESS_REJECT_REASON_OTHER = 0,
  // Unknown request template
  PC_MSG_BUSINESS_REJECT_REASON_UNSUPPORTED_MESSAGE = 3,
  // New orders are suspended, because the disk is nearly full
  PC_MSG_BUSINESS_REJECT_REASON_NOT_AVAILABLE = 4,
  // A drop copy session cannot enter orders
  PC_MSG_BUSINESS_REJECT_REASON_NOT_AUTHORIZED = 6,
  // The sequence number was already used
  PC_MSG_BUSINESS_REJECT_REASON_SEQUENCE_USED = 100,
  // A direct session names an instrument of another partition
  PC_MSG_BUSINESS_REJECT_REASON_OTHER_PARTITION = 101,
  // New orders are suspended during a long outage of partition 1
  PC_MSG_BUSINESS_REJECT_REASON_LINK_CONGESTED = 102,
  // A partition that the request needs is down
  PC_MSG_BUSINESS_REJECT_REASON_PARTITION_DOWN = 103,
  // A partition does not have the session or the instrument yet
  PC_MSG_BUSINESS_REJECT_REASON_NOT_IN_PARTITION = 104,
  // The instruments of the request are in several partitions
  PC_MSG_BUSINESS_REJECT_REASON_SEVERAL_PARTITIONS = 105,
  // The request has waited for a partition that was down, and was not executed
  PC_MSG_BUSINESS_REJECT_REASON_DELAYED = 106,
  // A cancel for all partitions may have missed one. Send it again
  PC_MSG_BUSINESS_REJECT_REASON_PARTLY_EXECUTED = 107,
  // A possible resend was not executed, but its original may be
  PC_MSG_BUSINESS_REJECT_REASON_RESEND_UNCHECKED = 108,
  // Some reports were not carried over a scheduled reset
  PC_MSG_BUSINESS_REJECT_REASON_REPORTS_DROPPED = 109,
  // A cancel has covered the request while it waited for funds
  PC_MSG_BUSINESS_REJECT_REASON_CANCELLED_WHILE_WAITING = 110,
  // The venue was restored from a backup. Query the open orders, positions and balances
  PC_MSG_BUSINESS_REJECT_REASON_VENUE_RESTORED = 112,
};

static inline const char *pc_msg_business_reject_reason_name(uint8_t value) {
  switch (value) {
    case PC_MSG_BUSINESS_REJECT_REASON_OTHER: return "Other";
    case PC_MSG_BUSINESS_REJECT_REASON_UNSUPPORTED_MESSAGE: return "UnsupportedMessage";
    case PC_MSG_BUSINESS_REJECT_REASON_NOT_AVAILABLE: return "NotAvailable";
    case PC_MSG_BUSINESS_REJECT_REASON_NOT_AUTHORIZED: return "NotAuthorized";
    case PC_MSG_BUSINESS_REJECT_REASON_SEQUENCE_USED: return "SequenceUsed";
    case PC_MSG_BUSINESS_REJECT_REASON_OTHER_PARTITION: return "OtherPartition";
    case PC_MSG_BUSINESS_REJECT_REASON_LINK_CONGESTED: return "LinkCongested";
    case PC_MSG_BUSINESS_REJECT_REASON_PARTITION_DOWN: return "PartitionDown";
    case PC_MSG_BUSINESS_REJECT_REASON_NOT_IN_PARTITION: return "NotInPartition";
    case PC_MSG_BUSINESS_REJECT_REASON_SEVERAL_PARTITIONS: return "SeveralPartitions";
    case PC_MSG_BUSINESS_REJECT_REASON_DELAYED: return "Delayed";
    case PC_MSG_BUSINESS_REJECT_REASON_PARTLY_EXECUTED: return "PartlyExecuted";
    case PC_MSG_BUSINESS_REJECT_REASON_RESEND_UNCHECKED: return "ResendUnchecked";
    case PC_MSG_BUSINESS_REJECT_REASON_REPORTS_DROPPED: return "ReportsDropped";
    case PC_MSG_BUSINESS_REJECT_REASON_CANCELLED_WHILE_WAITING: return "CancelledWhileWaiting";
    case PC_MSG_BUSINESS_REJECT_REASON_VENUE_RESTORED: return "VenueRestored";
    default: return "Unknown";
  }
}

// Why an order ended without a trade
enum pc_msg_cancel_cause {
  // An OrderCancelRequest
  PC_MSG_CANCEL_CAUSE_CLIENT = 0,
  // Rest of an IOC order, or of a market order that has emptied the other side
  PC_MSG_CANCEL_CAUSE_IMMEDIATE_OR_CANCEL = 1,
  // Not enough on the other side
  PC_MSG_CANCEL_CAUSE_FILL_OR_KILL = 2,
  // Cancel on disconnect
  PC_MSG_CANCEL_CAUSE_DISCONNECT = 3,
  // DAY order at the end of the day
  PC_MSG_CANCEL_CAUSE_DAY_END = 4,
  // GTD order at its time
  PC_MSG_CANCEL_CAUSE_EXPIRE_TIME = 5,
  // Not enough at once
  PC_MSG_CANCEL_CAUSE_MIN_QTY = 6,
  PC_MSG_CANCEL_CAUSE_SELF_TRADE = 7,
  // The next trade would have left the band, or a moved band has left the order beyond it
  PC_MSG_CANCEL_CAUSE_PRICE_BAND = 8,
  // Not filled in the auction it was for
  PC_MSG_CANCEL_CAUSE_AUCTION_OVER = 9,
  PC_MSG_CANCEL_CAUSE_MASS_CANCEL = 10,
  PC_MSG_CANCEL_CAUSE_OPERATOR = 11,
  // No room for its price
  PC_MSG_CANCEL_CAUSE_CAPACITY_REACHED = 12,
  // The client was silent for as long as it had said
  PC_MSG_CANCEL_CAUSE_DEAD_MAN = 13,
  // Another order of its list has traded, was triggered or has ended
  PC_MSG_CANCEL_CAUSE_OTHER_ORDER = 14,
  // When it became active, in a list or without a price, limits or balance did not permit it; or a
  // reversal has taken its funds
  PC_MSG_CANCEL_CAUSE_NOT_COVERED = 15,
  // Its price or quantity does not exist any more: the instrument has another tick or lot
  PC_MSG_CANCEL_CAUSE_INSTRUMENT_CHANGED = 16,
  // The iceberg exceeds a slice limit that the venue has introduced or lowered
  PC_MSG_CANCEL_CAUSE_TOO_MANY_SLICES = 17,
  // It has reached the venue's limit of fills on arrival, or needs more for its minimum quantity
  PC_MSG_CANCEL_CAUSE_TOO_MANY_FILLS = 18,
  // An order without a price: the next opposite price is beyond its protection
  PC_MSG_CANCEL_CAUSE_PRICE_PROTECTION = 19,
};

static inline const char *pc_msg_cancel_cause_name(uint8_t value) {
  switch (value) {
    case PC_MSG_CANCEL_CAUSE_CLIENT: return "Client";
    case PC_MSG_CANCEL_CAUSE_IMMEDIATE_OR_CANCEL: return "ImmediateOrCancel";
    case PC_MSG_CANCEL_CAUSE_FILL_OR_KILL: return "FillOrKill";
    case PC_MSG_CANCEL_CAUSE_DISCONNECT: return "Disconnect";
    case PC_MSG_CANCEL_CAUSE_DAY_END: return "DayEnd";
    case PC_MSG_CANCEL_CAUSE_EXPIRE_TIME: return "ExpireTime";
    case PC_MSG_CANCEL_CAUSE_MIN_QTY: return "MinQty";
    case PC_MSG_CANCEL_CAUSE_SELF_TRADE: return "SelfTrade";
    case PC_MSG_CANCEL_CAUSE_PRICE_BAND: return "PriceBand";
    case PC_MSG_CANCEL_CAUSE_AUCTION_OVER: return "AuctionOver";
    case PC_MSG_CANCEL_CAUSE_MASS_CANCEL: return "MassCancel";
    case PC_MSG_CANCEL_CAUSE_OPERATOR: return "Operator";
    case PC_MSG_CANCEL_CAUSE_CAPACITY_REACHED: return "CapacityReached";
    case PC_MSG_CANCEL_CAUSE_DEAD_MAN: return "DeadMan";
    case PC_MSG_CANCEL_CAUSE_OTHER_ORDER: return "OtherOrder";
    case PC_MSG_CANCEL_CAUSE_NOT_COVERED: return "NotCovered";
    case PC_MSG_CANCEL_CAUSE_INSTRUMENT_CHANGED: return "InstrumentChanged";
    case PC_MSG_CANCEL_CAUSE_TOO_MANY_SLICES: return "TooManySlices";
    case PC_MSG_CANCEL_CAUSE_TOO_MANY_FILLS: return "TooManyFills";
    case PC_MSG_CANCEL_CAUSE_PRICE_PROTECTION: return "PriceProtection";
    default: return "Unknown";
  }
}

// Conditions of an order: ExecInst (18) and venue terms
enum pc_msg_conditions {
  // 18=6: rejected if it would trade at once
  PC_MSG_CONDITIONS_POST_ONLY = 1,
  // One tick behind the other side instead
  PC_MSG_CONDITIONS_POST_ONLY_SLIDE = 2,
  // 18=G
  PC_MSG_CONDITIONS_ALL_OR_NONE = 4,
  // Never shown
  PC_MSG_CONDITIONS_HIDDEN = 8,
  // CashOrderQty (152): orderQty is an amount of the quote asset; market orders only
  PC_MSG_CONDITIONS_BY_AMOUNT = 16,
  // stopPx is a distance: StopPx follows the market at it; stop and stop-limit orders only
  PC_MSG_CONDITIONS_TRAILING = 32,
  // With Trailing: the distance is in basis points, 1 to 9999
  PC_MSG_CONDITIONS_TRAILING_BPS = 64,
  // The best opposite price triggers the order, not the last trade; stop and stop-limit orders only
  PC_MSG_CONDITIONS_BY_QUOTE = 128,
};

// CxlRejReason (102)
enum pc_msg_cxl_rej_reason {
  PC_MSG_CXL_REJ_REASON_TOO_LATE_TO_CANCEL = 0,
  PC_MSG_CXL_REJ_REASON_UNKNOWN_ORDER = 1,
  PC_MSG_CXL_REJ_REASON_DUPLICATE_CL_ORD_ID = 6,
  // New quantity is no positive multiple of the lot
  PC_MSG_CXL_REJ_REASON_INCORRECT_QUANTITY = 100,
  PC_MSG_CXL_REJ_REASON_INVALID_PRICE_INCREMENT = 101,
  // A term that a replace may not change
  PC_MSG_CXL_REJ_REASON_NOT_CHANGEABLE = 102,
  PC_MSG_CXL_REJ_REASON_CAPACITY_REACHED = 103,
  PC_MSG_CXL_REJ_REASON_QUANTITY_TOO_LARGE = 104,
  PC_MSG_CXL_REJ_REASON_EXCHANGE_CLOSED = 105,
  PC_MSG_CXL_REJ_REASON_HALTED = 106,
  PC_MSG_CXL_REJ_REASON_BLOCKED_SESSION = 107,
  PC_MSG_CXL_REJ_REASON_BLOCKED_USER = 108,
  PC_MSG_CXL_REJ_REASON_BLOCKED_ACCOUNT = 109,
  PC_MSG_CXL_REJ_REASON_BLOCKED_FIRM = 110,
  PC_MSG_CXL_REJ_REASON_PRICE_ABOVE_MAX = 111,
  PC_MSG_CXL_REJ_REASON_INVALID_DISPLAY_QTY = 112,
  PC_MSG_CXL_REJ_REASON_PRICE_OUTSIDE_BAND = 113,
  PC_MSG_CXL_REJ_REASON_PRICE_THROUGH_COLLAR = 114,
  PC_MSG_CXL_REJ_REASON_POST_ONLY_WOULD_TRADE = 115,
  PC_MSG_CXL_REJ_REASON_NOTIONAL_TOO_LARGE = 116,
  PC_MSG_CXL_REJ_REASON_ACCOUNT_OPEN_NOTIONAL = 117,
  PC_MSG_CXL_REJ_REASON_FIRM_OPEN_NOTIONAL = 118,
  PC_MSG_CXL_REJ_REASON_ACCOUNT_POSITION = 119,
  PC_MSG_CXL_REJ_REASON_FIRM_POSITION = 120,
  PC_MSG_CXL_REJ_REASON_INSUFFICIENT_BALANCE = 121,
  // Not for this session or its firm
  PC_MSG_CXL_REJ_REASON_NOT_PERMITTED_INSTRUMENT = 122,
  // Type, time in force or condition: not for this session or its firm
  PC_MSG_CXL_REJ_REASON_NOT_PERMITTED_ORDER_TYPE = 123,
  // The last trade has reached the new StopPx
  PC_MSG_CXL_REJ_REASON_STOP_PX_REACHED = 124,
  // The order, or the other order of its list, would exceed the venue's iceberg slice limit
  PC_MSG_CXL_REJ_REASON_TOO_MANY_SLICES = 125,
  // Price x quantity is below the instrument's minimum
  PC_MSG_CXL_REJ_REASON_NOTIONAL_TOO_SMALL = 126,
  // The venue is nearly full, and the rest is reserved for accounts that hold less
  PC_MSG_CXL_REJ_REASON_CAPACITY_RESERVED = 127,
  // The price is below the instrument's lowest
  PC_MSG_CXL_REJ_REASON_PRICE_BELOW_MIN = 128,
};

static inline const char *pc_msg_cxl_rej_reason_name(uint8_t value) {
  switch (value) {
    case PC_MSG_CXL_REJ_REASON_TOO_LATE_TO_CANCEL: return "TooLateToCancel";
    case PC_MSG_CXL_REJ_REASON_UNKNOWN_ORDER: return "UnknownOrder";
    case PC_MSG_CXL_REJ_REASON_DUPLICATE_CL_ORD_ID: return "DuplicateClOrdId";
    case PC_MSG_CXL_REJ_REASON_INCORRECT_QUANTITY: return "IncorrectQuantity";
    case PC_MSG_CXL_REJ_REASON_INVALID_PRICE_INCREMENT: return "InvalidPriceIncrement";
    case PC_MSG_CXL_REJ_REASON_NOT_CHANGEABLE: return "NotChangeable";
    case PC_MSG_CXL_REJ_REASON_CAPACITY_REACHED: return "CapacityReached";
    case PC_MSG_CXL_REJ_REASON_QUANTITY_TOO_LARGE: return "QuantityTooLarge";
    case PC_MSG_CXL_REJ_REASON_EXCHANGE_CLOSED: return "ExchangeClosed";
    case PC_MSG_CXL_REJ_REASON_HALTED: return "Halted";
    case PC_MSG_CXL_REJ_REASON_BLOCKED_SESSION: return "BlockedSession";
    case PC_MSG_CXL_REJ_REASON_BLOCKED_USER: return "BlockedUser";
    case PC_MSG_CXL_REJ_REASON_BLOCKED_ACCOUNT: return "BlockedAccount";
    case PC_MSG_CXL_REJ_REASON_BLOCKED_FIRM: return "BlockedFirm";
    case PC_MSG_CXL_REJ_REASON_PRICE_ABOVE_MAX: return "PriceAboveMax";
    case PC_MSG_CXL_REJ_REASON_INVALID_DISPLAY_QTY: return "InvalidDisplayQty";
    case PC_MSG_CXL_REJ_REASON_PRICE_OUTSIDE_BAND: return "PriceOutsideBand";
    case PC_MSG_CXL_REJ_REASON_PRICE_THROUGH_COLLAR: return "PriceThroughCollar";
    case PC_MSG_CXL_REJ_REASON_POST_ONLY_WOULD_TRADE: return "PostOnlyWouldTrade";
    case PC_MSG_CXL_REJ_REASON_NOTIONAL_TOO_LARGE: return "NotionalTooLarge";
    case PC_MSG_CXL_REJ_REASON_ACCOUNT_OPEN_NOTIONAL: return "AccountOpenNotional";
    case PC_MSG_CXL_REJ_REASON_FIRM_OPEN_NOTIONAL: return "FirmOpenNotional";
    case PC_MSG_CXL_REJ_REASON_ACCOUNT_POSITION: return "AccountPosition";
    case PC_MSG_CXL_REJ_REASON_FIRM_POSITION: return "FirmPosition";
    case PC_MSG_CXL_REJ_REASON_INSUFFICIENT_BALANCE: return "InsufficientBalance";
    case PC_MSG_CXL_REJ_REASON_NOT_PERMITTED_INSTRUMENT: return "NotPermittedInstrument";
    case PC_MSG_CXL_REJ_REASON_NOT_PERMITTED_ORDER_TYPE: return "NotPermittedOrderType";
    case PC_MSG_CXL_REJ_REASON_STOP_PX_REACHED: return "StopPxReached";
    case PC_MSG_CXL_REJ_REASON_TOO_MANY_SLICES: return "TooManySlices";
    case PC_MSG_CXL_REJ_REASON_NOTIONAL_TOO_SMALL: return "NotionalTooSmall";
    case PC_MSG_CXL_REJ_REASON_CAPACITY_RESERVED: return "CapacityReserved";
    case PC_MSG_CXL_REJ_REASON_PRICE_BELOW_MIN: return "PriceBelowMin";
    default: return "Unknown";
  }
}

// CxlRejResponseTo (434)
enum pc_msg_cxl_rej_response_to {
  PC_MSG_CXL_REJ_RESPONSE_TO_CANCEL = 49,
  PC_MSG_CXL_REJ_RESPONSE_TO_REPLACE = 50,
};

static inline const char *pc_msg_cxl_rej_response_to_name(uint8_t value) {
  switch (value) {
    case PC_MSG_CXL_REJ_RESPONSE_TO_CANCEL: return "Cancel";
    case PC_MSG_CXL_REJ_RESPONSE_TO_REPLACE: return "Replace";
    default: return "Unknown";
  }
}

enum pc_msg_event_flags {
  // Replaced by a gap fill when resent
  PC_MSG_EVENT_FLAGS_ADMIN = 1,
  // 97=Y: the state of an order, told again
  PC_MSG_EVENT_FLAGS_POSS_RESEND = 2,
  // FIX clients only: massStatusReqId is the OrdStatusReqID (790) of a request for one order
  PC_MSG_EVENT_FLAGS_SINGLE_STATUS = 4,
  // The fee of this trade is in the base asset
  PC_MSG_EVENT_FLAGS_FEE_IN_BASE = 8,
};

// Whether an instrument can trade, whatever its phase
enum pc_msg_instrument_status {
  PC_MSG_INSTRUMENT_STATUS_ACTIVE = 0,
  // Halted until the operator activates it
  PC_MSG_INSTRUMENT_STATUS_SUSPENDED = 1,
  // Closed until the operator activates it
  PC_MSG_INSTRUMENT_STATUS_DELISTED = 2,
  // Closed permanently
  PC_MSG_INSTRUMENT_STATUS_EXPIRED = 3,
  // Archived: forget it. Its number is not used again
  PC_MSG_INSTRUMENT_STATUS_DELETED = 4,
};

static inline const char *pc_msg_instrument_status_name(uint8_t value) {
  switch (value) {
    case PC_MSG_INSTRUMENT_STATUS_ACTIVE: return "Active";
    case PC_MSG_INSTRUMENT_STATUS_SUSPENDED: return "Suspended";
    case PC_MSG_INSTRUMENT_STATUS_DELISTED: return "Delisted";
    case PC_MSG_INSTRUMENT_STATUS_EXPIRED: return "Expired";
    case PC_MSG_INSTRUMENT_STATUS_DELETED: return "Deleted";
    default: return "Unknown";
  }
}

// ContingencyType (1385) of an order list
enum pc_msg_list_type {
  // Two orders
  PC_MSG_LIST_TYPE_ONE_CANCELS_OTHER = 1,
  // An entry, and one or two exits that wait for it
  PC_MSG_LIST_TYPE_ONE_TRIGGERS_OTHER = 2,
};

static inline const char *pc_msg_list_type_name(uint8_t value) {
  switch (value) {
    case PC_MSG_LIST_TYPE_ONE_CANCELS_OTHER: return "OneCancelsOther";
    case PC_MSG_LIST_TYPE_ONE_TRIGGERS_OTHER: return "OneTriggersOther";
    default: return "Unknown";
  }
}

// Whose orders
enum pc_msg_mass_action_scope {
  PC_MSG_MASS_ACTION_SCOPE_SESSION = 1,
  PC_MSG_MASS_ACTION_SCOPE_USER = 2,
  PC_MSG_MASS_ACTION_SCOPE_ACCOUNT = 3,
  PC_MSG_MASS_ACTION_SCOPE_FIRM = 4,
  // Operator only
  PC_MSG_MASS_ACTION_SCOPE_EVERYONE = 5,
};

static inline const char *pc_msg_mass_action_scope_name(uint8_t value) {
  switch (value) {
    case PC_MSG_MASS_ACTION_SCOPE_SESSION: return "Session";
    case PC_MSG_MASS_ACTION_SCOPE_USER: return "User";
    case PC_MSG_MASS_ACTION_SCOPE_ACCOUNT: return "Account";
    case PC_MSG_MASS_ACTION_SCOPE_FIRM: return "Firm";
    case PC_MSG_MASS_ACTION_SCOPE_EVERYONE: return "Everyone";
    default: return "Unknown";
  }
}

// MassActionType of a mass action
enum pc_msg_mass_action_type {
  PC_MSG_MASS_ACTION_TYPE_CANCEL = 1,
  // New orders and replaces are refused
  PC_MSG_MASS_ACTION_TYPE_BLOCK = 2,
  // Block and cancel
  PC_MSG_MASS_ACTION_TYPE_KILL = 3,
  PC_MSG_MASS_ACTION_TYPE_UNBLOCK = 4,
};

static inline const char *pc_msg_mass_action_type_name(uint8_t value) {
  switch (value) {
    case PC_MSG_MASS_ACTION_TYPE_CANCEL: return "Cancel";
    case PC_MSG_MASS_ACTION_TYPE_BLOCK: return "Block";
    case PC_MSG_MASS_ACTION_TYPE_KILL: return "Kill";
    case PC_MSG_MASS_ACTION_TYPE_UNBLOCK: return "Unblock";
    default: return "Unknown";
  }
}

// MassCancelRejectReason (532)
enum pc_msg_mass_rej_reason {
  PC_MSG_MASS_REJ_REASON_NONE = 0,
  // Not a scope for this client
  PC_MSG_MASS_REJ_REASON_INVALID_SCOPE = 99,
  PC_MSG_MASS_REJ_REASON_UNKNOWN_INSTRUMENT = 1,
  PC_MSG_MASS_REJ_REASON_UNKNOWN_TARGET = 100,
};

static inline const char *pc_msg_mass_rej_reason_name(uint8_t value) {
  switch (value) {
    case PC_MSG_MASS_REJ_REASON_NONE: return "None";
    case PC_MSG_MASS_REJ_REASON_INVALID_SCOPE: return "InvalidScope";
    case PC_MSG_MASS_REJ_REASON_UNKNOWN_INSTRUMENT: return "UnknownInstrument";
    case PC_MSG_MASS_REJ_REASON_UNKNOWN_TARGET: return "UnknownTarget";
    default: return "Unknown";
  }
}

// OrdRejReason (103) of a rejected order; docs/fix/reasons.md has the texts
enum pc_msg_ord_rej_reason {
  PC_MSG_ORD_REJ_REASON_UNKNOWN_SYMBOL = 1,
  // The instrument is closed
  PC_MSG_ORD_REJ_REASON_EXCHANGE_CLOSED = 2,
  // OrderQty above the instrument's quantityMax
  PC_MSG_ORD_REJ_REASON_ORDER_EXCEEDS_LIMIT = 3,
  // At the open or close, and that is over
  PC_MSG_ORD_REJ_REASON_TOO_LATE_TO_ENTER = 4,
  // ClOrdID already used
  PC_MSG_ORD_REJ_REASON_DUPLICATE_ORDER = 6,
  PC_MSG_ORD_REJ_REASON_UNSUPPORTED_ORDER_CHARACTERISTIC = 11,
  // Not a positive multiple of the lot
  PC_MSG_ORD_REJ_REASON_INCORRECT_QUANTITY = 13,
  // Not an account of the session's firm
  PC_MSG_ORD_REJ_REASON_UNKNOWN_ACCOUNT = 15,
  // Not a positive multiple of the tick; 99 with text in FIX 4.4
  PC_MSG_ORD_REJ_REASON_INVALID_PRICE_INCREMENT = 100,
  // A limit order without a price
  PC_MSG_ORD_REJ_REASON_PRICE_MISSING = 101,
  // A market order with a price
  PC_MSG_ORD_REJ_REASON_PRICE_NOT_ALLOWED = 102,
  // No room for another order, price or ClOrdID
  PC_MSG_ORD_REJ_REASON_CAPACITY_REACHED = 104,
  PC_MSG_ORD_REJ_REASON_HALTED = 105,
  // IOC, FOK, post-only, minimum quantity and market-to-limit need continuous trading
  PC_MSG_ORD_REJ_REASON_NOT_IN_AUCTION = 106,
  PC_MSG_ORD_REJ_REASON_BLOCKED_SESSION = 107,
  PC_MSG_ORD_REJ_REASON_BLOCKED_USER = 108,
  PC_MSG_ORD_REJ_REASON_BLOCKED_ACCOUNT = 109,
  PC_MSG_ORD_REJ_REASON_BLOCKED_FIRM = 110,
  PC_MSG_ORD_REJ_REASON_STOP_PX_MISSING = 111,
  PC_MSG_ORD_REJ_REASON_STOP_PX_NOT_ALLOWED = 112,
  PC_MSG_ORD_REJ_REASON_PRICE_ABOVE_MAX = 113,
  // Not a lot multiple from 1 lot to OrderQty
  PC_MSG_ORD_REJ_REASON_INVALID_DISPLAY_QTY = 114,
  // Not a lot multiple from 1 lot to OrderQty
  PC_MSG_ORD_REJ_REASON_INVALID_MIN_QTY = 115,
  // Terms that exclude each other
  PC_MSG_ORD_REJ_REASON_CONDITIONS_CONFLICT = 116,
  PC_MSG_ORD_REJ_REASON_EXPIRE_TIME_MISSING = 117,
  PC_MSG_ORD_REJ_REASON_EXPIRE_TIME_NOT_ALLOWED = 118,
  PC_MSG_ORD_REJ_REASON_EXPIRE_TIME_PAST = 119,
  PC_MSG_ORD_REJ_REASON_PRICE_OUTSIDE_BAND = 120,
  PC_MSG_ORD_REJ_REASON_PRICE_THROUGH_COLLAR = 121,
  // Market-to-limit, or an order by amount, with an empty other side
  PC_MSG_ORD_REJ_REASON_NO_OPPOSITE_PRICE = 122,
  PC_MSG_ORD_REJ_REASON_POST_ONLY_WOULD_TRADE = 123,
  PC_MSG_ORD_REJ_REASON_NOTIONAL_TOO_LARGE = 124,
  PC_MSG_ORD_REJ_REASON_ACCOUNT_OPEN_ORDERS = 125,
  PC_MSG_ORD_REJ_REASON_FIRM_OPEN_ORDERS = 126,
  PC_MSG_ORD_REJ_REASON_ACCOUNT_OPEN_NOTIONAL = 127,
  PC_MSG_ORD_REJ_REASON_FIRM_OPEN_NOTIONAL = 128,
  PC_MSG_ORD_REJ_REASON_ACCOUNT_POSITION = 129,
  PC_MSG_ORD_REJ_REASON_FIRM_POSITION = 130,
  PC_MSG_ORD_REJ_REASON_INSUFFICIENT_BALANCE = 131,
  // Not for this session or its firm
  PC_MSG_ORD_REJ_REASON_NOT_PERMITTED_INSTRUMENT = 132,
  // Type, time in force or condition: not for this session or its firm
  PC_MSG_ORD_REJ_REASON_NOT_PERMITTED_ORDER_TYPE = 133,
  // A party is not the session's firm or user
  PC_MSG_ORD_REJ_REASON_PARTY_NOT_OWN = 134,
  // The last trade has reached StopPx: it would trigger at once
  PC_MSG_ORD_REJ_REASON_STOP_PX_REACHED = 135,
  // These orders cannot form a list
  PC_MSG_ORD_REJ_REASON_LIST_CONFLICT = 136,
  // Another order of the list was refused
  PC_MSG_ORD_REJ_REASON_OTHER_ORDER_REFUSED = 137,
  // Quotes: too much was traded in too little time; a QuoteCancel permits them again
  PC_MSG_ORD_REJ_REASON_QUOTE_PROTECTION = 138,
  // OrderQty divided by DisplayQty exceeds the venue's iceberg slice limit
  PC_MSG_ORD_REJ_REASON_TOO_MANY_SLICES = 139,
  // Price x quantity is below the instrument's minimum
  PC_MSG_ORD_REJ_REASON_NOTIONAL_TOO_SMALL = 140,
  // The venue is nearly full, and the rest is reserved for accounts that hold less
  PC_MSG_ORD_REJ_REASON_CAPACITY_RESERVED = 141,
  // The price is below the instrument's lowest
  PC_MSG_ORD_REJ_REASON_PRICE_BELOW_MIN = 142,
  // Market-to-limit, or an order by amount: the best opposite price is below half of the market, or
  // above twice
  PC_MSG_ORD_REJ_REASON_OPPOSITE_PRICE_TOO_FAR = 143,
};

static inline const char *pc_msg_ord_rej_reason_name(uint8_t value) {
  switch (value) {
    case PC_MSG_ORD_REJ_REASON_UNKNOWN_SYMBOL: return "UnknownSymbol";
    case PC_MSG_ORD_REJ_REASON_EXCHANGE_CLOSED: return "ExchangeClosed";
    case PC_MSG_ORD_REJ_REASON_ORDER_EXCEEDS_LIMIT: return "OrderExceedsLimit";
    case PC_MSG_ORD_REJ_REASON_TOO_LATE_TO_ENTER: return "TooLateToEnter";
    case PC_MSG_ORD_REJ_REASON_DUPLICATE_ORDER: return "DuplicateOrder";
    case PC_MSG_ORD_REJ_REASON_UNSUPPORTED_ORDER_CHARACTERISTIC: return "UnsupportedOrderCharacteristic";
    case PC_MSG_ORD_REJ_REASON_INCORRECT_QUANTITY: return "IncorrectQuantity";
    case PC_MSG_ORD_REJ_REASON_UNKNOWN_ACCOUNT: return "UnknownAccount";
    case PC_MSG_ORD_REJ_REASON_INVALID_PRICE_INCREMENT: return "InvalidPriceIncrement";
    case PC_MSG_ORD_REJ_REASON_PRICE_MISSING: return "PriceMissing";
    case PC_MSG_ORD_REJ_REASON_PRICE_NOT_ALLOWED: return "PriceNotAllowed";
    case PC_MSG_ORD_REJ_REASON_CAPACITY_REACHED: return "CapacityReached";
    case PC_MSG_ORD_REJ_REASON_HALTED: return "Halted";
    case PC_MSG_ORD_REJ_REASON_NOT_IN_AUCTION: return "NotInAuction";
    case PC_MSG_ORD_REJ_REASON_BLOCKED_SESSION: return "BlockedSession";
    case PC_MSG_ORD_REJ_REASON_BLOCKED_USER: return "BlockedUser";
    case PC_MSG_ORD_REJ_REASON_BLOCKED_ACCOUNT: return "BlockedAccount";
    case PC_MSG_ORD_REJ_REASON_BLOCKED_FIRM: return "BlockedFirm";
    case PC_MSG_ORD_REJ_REASON_STOP_PX_MISSING: return "StopPxMissing";
    case PC_MSG_ORD_REJ_REASON_STOP_PX_NOT_ALLOWED: return "StopPxNotAllowed";
    case PC_MSG_ORD_REJ_REASON_PRICE_ABOVE_MAX: return "PriceAboveMax";
    case PC_MSG_ORD_REJ_REASON_INVALID_DISPLAY_QTY: return "InvalidDisplayQty";
    case PC_MSG_ORD_REJ_REASON_INVALID_MIN_QTY: return "InvalidMinQty";
    case PC_MSG_ORD_REJ_REASON_CONDITIONS_CONFLICT: return "ConditionsConflict";
    case PC_MSG_ORD_REJ_REASON_EXPIRE_TIME_MISSING: return "ExpireTimeMissing";
    case PC_MSG_ORD_REJ_REASON_EXPIRE_TIME_NOT_ALLOWED: return "ExpireTimeNotAllowed";
    case PC_MSG_ORD_REJ_REASON_EXPIRE_TIME_PAST: return "ExpireTimePast";
    case PC_MSG_ORD_REJ_REASON_PRICE_OUTSIDE_BAND: return "PriceOutsideBand";
    case PC_MSG_ORD_REJ_REASON_PRICE_THROUGH_COLLAR: return "PriceThroughCollar";
    case PC_MSG_ORD_REJ_REASON_NO_OPPOSITE_PRICE: return "NoOppositePrice";
    case PC_MSG_ORD_REJ_REASON_POST_ONLY_WOULD_TRADE: return "PostOnlyWouldTrade";
    case PC_MSG_ORD_REJ_REASON_NOTIONAL_TOO_LARGE: return "NotionalTooLarge";
    case PC_MSG_ORD_REJ_REASON_ACCOUNT_OPEN_ORDERS: return "AccountOpenOrders";
    case PC_MSG_ORD_REJ_REASON_FIRM_OPEN_ORDERS: return "FirmOpenOrders";
    case PC_MSG_ORD_REJ_REASON_ACCOUNT_OPEN_NOTIONAL: return "AccountOpenNotional";
    case PC_MSG_ORD_REJ_REASON_FIRM_OPEN_NOTIONAL: return "FirmOpenNotional";
    case PC_MSG_ORD_REJ_REASON_ACCOUNT_POSITION: return "AccountPosition";
    case PC_MSG_ORD_REJ_REASON_FIRM_POSITION: return "FirmPosition";
    case PC_MSG_ORD_REJ_REASON_INSUFFICIENT_BALANCE: return "InsufficientBalance";
    case PC_MSG_ORD_REJ_REASON_NOT_PERMITTED_INSTRUMENT: return "NotPermittedInstrument";
    case PC_MSG_ORD_REJ_REASON_NOT_PERMITTED_ORDER_TYPE: return "NotPermittedOrderType";
    case PC_MSG_ORD_REJ_REASON_PARTY_NOT_OWN: return "PartyNotOwn";
    case PC_MSG_ORD_REJ_REASON_STOP_PX_REACHED: return "StopPxReached";
    case PC_MSG_ORD_REJ_REASON_LIST_CONFLICT: return "ListConflict";
    case PC_MSG_ORD_REJ_REASON_OTHER_ORDER_REFUSED: return "OtherOrderRefused";
    case PC_MSG_ORD_REJ_REASON_QUOTE_PROTECTION: return "QuoteProtection";
    case PC_MSG_ORD_REJ_REASON_TOO_MANY_SLICES: return "TooManySlices";
    case PC_MSG_ORD_REJ_REASON_NOTIONAL_TOO_SMALL: return "NotionalTooSmall";
    case PC_MSG_ORD_REJ_REASON_CAPACITY_RESERVED: return "CapacityReserved";
    case PC_MSG_ORD_REJ_REASON_PRICE_BELOW_MIN: return "PriceBelowMin";
    case PC_MSG_ORD_REJ_REASON_OPPOSITE_PRICE_TOO_FAR: return "OppositePriceTooFar";
    default: return "Unknown";
  }
}

// OrdStatus (39)
enum pc_msg_ord_status {
  PC_MSG_ORD_STATUS_NEW = 48,
  PC_MSG_ORD_STATUS_PARTIALLY_FILLED = 49,
  PC_MSG_ORD_STATUS_FILLED = 50,
  PC_MSG_ORD_STATUS_CANCELED = 52,
  PC_MSG_ORD_STATUS_REJECTED = 56,
  PC_MSG_ORD_STATUS_EXPIRED = 67,
};

static inline const char *pc_msg_ord_status_name(uint8_t value) {
  switch (value) {
    case PC_MSG_ORD_STATUS_NEW: return "New";
    case PC_MSG_ORD_STATUS_PARTIALLY_FILLED: return "PartiallyFilled";
    case PC_MSG_ORD_STATUS_FILLED: return "Filled";
    case PC_MSG_ORD_STATUS_CANCELED: return "Canceled";
    case PC_MSG_ORD_STATUS_REJECTED: return "Rejected";
    case PC_MSG_ORD_STATUS_EXPIRED: return "Expired";
    default: return "Unknown";
  }
}

// OrdType (40)
enum pc_msg_ord_type {
  PC_MSG_ORD_TYPE_MARKET = 1,
  PC_MSG_ORD_TYPE_LIMIT = 2,
  // Market once the last trade reaches StopPx (99)
  PC_MSG_ORD_TYPE_STOP = 3,
  // Limit once the last trade reaches StopPx (99)
  PC_MSG_ORD_TYPE_STOP_LIMIT = 4,
  // K: limit at the best opposite price
  PC_MSG_ORD_TYPE_MARKET_TO_LIMIT = 5,
  // J: a stop in the other direction, such as take-profit; market once triggered
  PC_MSG_ORD_TYPE_MARKET_IF_TOUCHED = 6,
  // J with Price (44): the same, limit once triggered
  PC_MSG_ORD_TYPE_LIMIT_IF_TOUCHED = 7,
};

static inline const char *pc_msg_ord_type_name(uint8_t value) {
  switch (value) {
    case PC_MSG_ORD_TYPE_MARKET: return "Market";
    case PC_MSG_ORD_TYPE_LIMIT: return "Limit";
    case PC_MSG_ORD_TYPE_STOP: return "Stop";
    case PC_MSG_ORD_TYPE_STOP_LIMIT: return "StopLimit";
    case PC_MSG_ORD_TYPE_MARKET_TO_LIMIT: return "MarketToLimit";
    case PC_MSG_ORD_TYPE_MARKET_IF_TOUCHED: return "MarketIfTouched";
    case PC_MSG_ORD_TYPE_LIMIT_IF_TOUCHED: return "LimitIfTouched";
    default: return "Unknown";
  }
}

// Parties that an order names, by PartyRole (452)
enum pc_msg_party_roles {
  // 452=1
  PC_MSG_PARTY_ROLES_EXECUTING_FIRM = 1,
  // 452=11
  PC_MSG_PARTY_ROLES_ORIGINATION_TRADER = 2,
  // 452=12
  PC_MSG_PARTY_ROLES_EXECUTING_TRADER = 4,
  // 452=24
  PC_MSG_PARTY_ROLES_CUSTOMER_ACCOUNT = 8,
  // 452=36
  PC_MSG_PARTY_ROLES_ENTERING_TRADER = 16,
};

// Phase of an instrument (docs/rulebook.md)
enum pc_msg_phase {
  PC_MSG_PHASE_CLOSED = 0,
  PC_MSG_PHASE_PRE_OPEN = 1,
  PC_MSG_PHASE_OPENING_AUCTION = 2,
  PC_MSG_PHASE_CONTINUOUS = 3,
  PC_MSG_PHASE_VOLATILITY_AUCTION = 4,
  PC_MSG_PHASE_CLOSING_AUCTION = 5,
  PC_MSG_PHASE_HALTED = 6,
};

static inline const char *pc_msg_phase_name(uint8_t value) {
  switch (value) {
    case PC_MSG_PHASE_CLOSED: return "Closed";
    case PC_MSG_PHASE_PRE_OPEN: return "PreOpen";
    case PC_MSG_PHASE_OPENING_AUCTION: return "OpeningAuction";
    case PC_MSG_PHASE_CONTINUOUS: return "Continuous";
    case PC_MSG_PHASE_VOLATILITY_AUCTION: return "VolatilityAuction";
    case PC_MSG_PHASE_CLOSING_AUCTION: return "ClosingAuction";
    case PC_MSG_PHASE_HALTED: return "Halted";
    default: return "Unknown";
  }
}

// Why the venue changed an order
enum pc_msg_restate_cause {
  // 378=99: the stop price was reached
  PC_MSG_RESTATE_CAUSE_TRIGGERED = 0,
  // 378=5: less quantity
  PC_MSG_RESTATE_CAUSE_SELF_TRADE_DECREMENT = 1,
  // 378=99: the entry of its list has traded, and the order is in the market now
  PC_MSG_RESTATE_CAUSE_ENTERED = 2,
  // 378=99: the other order of its list has another quantity now
  PC_MSG_RESTATE_CAUSE_LIST_QUANTITY = 3,
  // 378=99: the rest of a triggered stop is in the book, with this type and price
  PC_MSG_RESTATE_CAUSE_STOP_RESTS = 4,
};

static inline const char *pc_msg_restate_cause_name(uint8_t value) {
  switch (value) {
    case PC_MSG_RESTATE_CAUSE_TRIGGERED: return "Triggered";
    case PC_MSG_RESTATE_CAUSE_SELF_TRADE_DECREMENT: return "SelfTradeDecrement";
    case PC_MSG_RESTATE_CAUSE_ENTERED: return "Entered";
    case PC_MSG_RESTATE_CAUSE_LIST_QUANTITY: return "ListQuantity";
    case PC_MSG_RESTATE_CAUSE_STOP_RESTS: return "StopRests";
    default: return "Unknown";
  }
}

// What happens when an order meets one of its own
enum pc_msg_self_trade {
  PC_MSG_SELF_TRADE_SESSION_DEFAULT = 0,
  // They trade
  PC_MSG_SELF_TRADE_ALLOW = 1,
  PC_MSG_SELF_TRADE_CANCEL_NEWEST = 2,
  PC_MSG_SELF_TRADE_CANCEL_OLDEST = 3,
  PC_MSG_SELF_TRADE_CANCEL_BOTH = 4,
  // Both lose the smaller quantity; nothing trades
  PC_MSG_SELF_TRADE_DECREMENT = 5,
};

static inline const char *pc_msg_self_trade_name(uint8_t value) {
  switch (value) {
    case PC_MSG_SELF_TRADE_SESSION_DEFAULT: return "SessionDefault";
    case PC_MSG_SELF_TRADE_ALLOW: return "Allow";
    case PC_MSG_SELF_TRADE_CANCEL_NEWEST: return "CancelNewest";
    case PC_MSG_SELF_TRADE_CANCEL_OLDEST: return "CancelOldest";
    case PC_MSG_SELF_TRADE_CANCEL_BOTH: return "CancelBoth";
    case PC_MSG_SELF_TRADE_DECREMENT: return "Decrement";
    default: return "Unknown";
  }
}

// Side (54)
enum pc_msg_side {
  PC_MSG_SIDE_BUY = 1,
  PC_MSG_SIDE_SELL = 2,
};

static inline const char *pc_msg_side_name(uint8_t value) {
  switch (value) {
    case PC_MSG_SIDE_BUY: return "Buy";
    case PC_MSG_SIDE_SELL: return "Sell";
    default: return "Unknown";
  }
}

// TimeInForce (59)
enum pc_msg_time_in_force {
  PC_MSG_TIME_IN_FORCE_DAY = 0,
  PC_MSG_TIME_IN_FORCE_GOOD_TILL_CANCEL = 1,
  PC_MSG_TIME_IN_FORCE_AT_THE_OPENING = 2,
  PC_MSG_TIME_IN_FORCE_IMMEDIATE_OR_CANCEL = 3,
  PC_MSG_TIME_IN_FORCE_FILL_OR_KILL = 4,
  PC_MSG_TIME_IN_FORCE_GOOD_TILL_DATE = 6,
  PC_MSG_TIME_IN_FORCE_AT_THE_CLOSE = 7,
};

static inline const char *pc_msg_time_in_force_name(uint8_t value) {
  switch (value) {
    case PC_MSG_TIME_IN_FORCE_DAY: return "Day";
    case PC_MSG_TIME_IN_FORCE_GOOD_TILL_CANCEL: return "GoodTillCancel";
    case PC_MSG_TIME_IN_FORCE_AT_THE_OPENING: return "AtTheOpening";
    case PC_MSG_TIME_IN_FORCE_IMMEDIATE_OR_CANCEL: return "ImmediateOrCancel";
    case PC_MSG_TIME_IN_FORCE_FILL_OR_KILL: return "FillOrKill";
    case PC_MSG_TIME_IN_FORCE_GOOD_TILL_DATE: return "GoodTillDate";
    case PC_MSG_TIME_IN_FORCE_AT_THE_CLOSE: return "AtTheClose";
    default: return "Unknown";
  }
}

typedef struct PC_MSG_LAYOUT pc_msg_request_head {
  // From 1, rising by one
  uint64_t msg_seq_num;
  // When the client sent it, nanoseconds since 1970-01-01 UTC; 0: not said. Not checked
  uint64_t sending_time;
} pc_msg_request_head;

typedef struct PC_MSG_LAYOUT pc_msg_report_head {
  // From 1, rising by one
  uint64_t msg_seq_num;
  // Log sequence of what caused it; the feed has the same
  uint64_t seq;
  // Engine time, nanoseconds since 1970-01-01 UTC
  uint64_t time;
  // When the gateway had the bytes that caused it; 0: no client did
  uint64_t received;
  uint8_t flags;  // enum pc_msg_event_flags
} pc_msg_report_head;

typedef struct PC_MSG_LAYOUT pc_msg_new_order {
  pc_msg_header header;
  pc_msg_request_head head;
  // 1 to 36 printable characters
  char cl_ord_id[36];
  // Empty: the session's own
  char account[16];
  // Number of the instrument, as in InstrumentInfo and in the feed
  uint32_t instrument;
  // Side (54)
  uint8_t side;  // enum pc_msg_side
  // OrdType (40)
  uint8_t ord_type;  // enum pc_msg_ord_type
  // TimeInForce (59)
  uint8_t time_in_force;  // enum pc_msg_time_in_force
  // What happens when an order meets one of its own
  uint8_t self_trade;  // enum pc_msg_self_trade
  // A price or a quantity that may be absent
  int64_t price;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t order_qty;
  // A price or a quantity that may be absent
  int64_t stop_px;
  // Shown at a time
  int64_t display_qty;
  // At least this at once
  int64_t min_qty;
  // 0: none
  uint64_t expire_time;
  // Conditions of an order: ExecInst (18) and venue terms
  uint8_t conditions;  // enum pc_msg_conditions
  // OrderCapacity (528), an ASCII letter; 0: not said
  uint8_t capacity;
} pc_msg_new_order;
static_assert(sizeof(pc_msg_new_order) == 134, "packed");

static inline pc_msg_new_order pc_msg_new_order_init(void) {
  pc_msg_new_order message;
  memset(&message, 0, sizeof message);
  message.header.block_length = 126;
  message.header.template_id = 20;
  message.header.schema_id = PC_MSG_SCHEMA_ID;
  message.header.version = PC_MSG_SCHEMA_VERSION;
  message.price = PC_NO_PRICE;
  message.stop_px = PC_NO_PRICE;
  message.display_qty = PC_NO_PRICE;
  message.min_qty = PC_NO_PRICE;
  return message;
}

static inline pc_status pc_msg_new_order_queue(
    pc_session *session, const pc_msg_new_order *message) {
  return pc_session_request(session, (const uint8_t *)message, sizeof *message);
}

// The same in 59 bytes on the wire: ClOrdID is the number in decimal, the account the session's own
typedef struct PC_MSG_LAYOUT pc_msg_new_order_short {
  pc_msg_header header;
  pc_msg_request_head head;
  uint64_t cl_ord_id;
  // Absent: a market order
  int64_t price;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t order_qty;
  uint32_t instrument;
  // Side (54)
  uint8_t side;  // enum pc_msg_side
  // TimeInForce (59)
  uint8_t time_in_force;  // enum pc_msg_time_in_force
  // Conditions of an order: ExecInst (18) and venue terms
  uint8_t conditions;  // enum pc_msg_conditions
} pc_msg_new_order_short;
static_assert(sizeof(pc_msg_new_order_short) == 55, "packed");

static inline pc_msg_new_order_short pc_msg_new_order_short_init(void) {
  pc_msg_new_order_short message;
  memset(&message, 0, sizeof message);
  message.header.block_length = 47;
  message.header.template_id = 21;
  message.header.schema_id = PC_MSG_SCHEMA_ID;
  message.header.version = PC_MSG_SCHEMA_VERSION;
  message.price = PC_NO_PRICE;
  return message;
}

static inline pc_status pc_msg_new_order_short_queue(
    pc_session *session, const pc_msg_new_order_short *message) {
  return pc_session_request(session, (const uint8_t *)message, sizeof *message);
}

typedef struct PC_MSG_LAYOUT pc_msg_cancel_replace {
  pc_msg_header header;
  pc_msg_request_head head;
  // ClOrdID (11), NUL padded
  char cl_ord_id[36];
  // May be empty where orderId is given
  char orig_cl_ord_id[36];
  // 0: by origClOrdId
  uint64_t order_id;
  uint32_t instrument;
  // Side (54)
  uint8_t side;  // enum pc_msg_side
  // OrdType (40)
  uint8_t ord_type;  // enum pc_msg_ord_type
  // TimeInForce (59)
  uint8_t time_in_force;  // enum pc_msg_time_in_force
  // A price or a quantity that may be absent
  int64_t price;
  // New total, filled part included
  int64_t order_qty;
  // A price or a quantity that may be absent
  int64_t stop_px;
  // A price or a quantity that may be absent
  int64_t display_qty;
} pc_msg_cancel_replace;
static_assert(sizeof(pc_msg_cancel_replace) == 143, "packed");

static inline pc_msg_cancel_replace pc_msg_cancel_replace_init(void) {
  pc_msg_cancel_replace message;
  memset(&message, 0, sizeof message);
  message.header.block_length = 135;
  message.header.template_id = 22;
  message.header.schema_id = PC_MSG_SCHEMA_ID;
  message.header.version = PC_MSG_SCHEMA_VERSION;
  message.price = PC_NO_PRICE;
  message.stop_px = PC_NO_PRICE;
  message.display_qty = PC_NO_PRICE;
  return message;
}

static inline pc_status pc_msg_cancel_replace_queue(
    pc_session *session, const pc_msg_cancel_replace *message) {
  return pc_session_request(session, (const uint8_t *)message, sizeof *message);
}

typedef struct PC_MSG_LAYOUT pc_msg_cancel {
  pc_msg_header header;
  pc_msg_request_head head;
  // ClOrdID (11), NUL padded
  char cl_ord_id[36];
  // May be empty where orderId is given
  char orig_cl_ord_id[36];
  // 0: by origClOrdId
  uint64_t order_id;
  uint32_t instrument;
  // Side (54)
  uint8_t side;  // enum pc_msg_side
} pc_msg_cancel;
static_assert(sizeof(pc_msg_cancel) == 109, "packed");

static inline pc_msg_cancel pc_msg_cancel_init(void) {
  pc_msg_cancel message;
  memset(&message, 0, sizeof message);
  message.header.block_length = 101;
  message.header.template_id = 23;
  message.header.schema_id = PC_MSG_SCHEMA_ID;
  message.header.version = PC_MSG_SCHEMA_VERSION;
  return message;
}

static inline pc_status pc_msg_cancel_queue(
    pc_session *session, const pc_msg_cancel *message) {
  return pc_session_request(session, (const uint8_t *)message, sizeof *message);
}

// Cancel, block or unblock what is the client's own
typedef struct PC_MSG_LAYOUT pc_msg_mass_action {
  pc_msg_header header;
  pc_msg_request_head head;
  // ClOrdID (11), NUL padded
  char cl_ord_id[36];
  // With scope Account; empty: the session's own
  char account[16];
  // 0: all; blocks are for all
  uint32_t instrument;
  // 1 buy, 2 sell, 0 both
  uint8_t side;
  // MassActionType of a mass action
  uint8_t action;  // enum pc_msg_mass_action_type
  // Whose orders
  uint8_t scope;  // enum pc_msg_mass_action_scope
} pc_msg_mass_action;
static_assert(sizeof(pc_msg_mass_action) == 83, "packed");

static inline pc_msg_mass_action pc_msg_mass_action_init(void) {
  pc_msg_mass_action message;
  memset(&message, 0, sizeof message);
  message.header.block_length = 75;
  message.header.template_id = 24;
  message.header.schema_id = PC_MSG_SCHEMA_ID;
  message.header.version = PC_MSG_SCHEMA_VERSION;
  return message;
}

static inline pc_status pc_msg_mass_action_queue(
    pc_session *session, const pc_msg_mass_action *message) {
  return pc_session_request(session, (const uint8_t *)message, sizeof *message);
}

typedef struct PC_MSG_LAYOUT pc_msg_order_status_request {
  pc_msg_header header;
  pc_msg_request_head head;
  // May be empty where orderId is given
  char cl_ord_id[36];
  // 0: by clOrdId
  uint64_t order_id;
  uint32_t instrument;
  // Side (54)
  uint8_t side;  // enum pc_msg_side
} pc_msg_order_status_request;
static_assert(sizeof(pc_msg_order_status_request) == 73, "packed");

static inline pc_msg_order_status_request pc_msg_order_status_request_init(void) {
  pc_msg_order_status_request message;
  memset(&message, 0, sizeof message);
  message.header.block_length = 65;
  message.header.template_id = 25;
  message.header.schema_id = PC_MSG_SCHEMA_ID;
  message.header.version = PC_MSG_SCHEMA_VERSION;
  return message;
}

static inline pc_status pc_msg_order_status_request_queue(
    pc_session *session, const pc_msg_order_status_request *message) {
  return pc_session_request(session, (const uint8_t *)message, sizeof *message);
}

// The state of every open order of the session
typedef struct PC_MSG_LAYOUT pc_msg_mass_status_request {
  pc_msg_header header;
  pc_msg_request_head head;
  // Given back
  char mass_status_req_id[36];
  // 0: all
  uint32_t instrument;
} pc_msg_mass_status_request;
static_assert(sizeof(pc_msg_mass_status_request) == 64, "packed");

static inline pc_msg_mass_status_request pc_msg_mass_status_request_init(void) {
  pc_msg_mass_status_request message;
  memset(&message, 0, sizeof message);
  message.header.block_length = 56;
  message.header.template_id = 26;
  message.header.schema_id = PC_MSG_SCHEMA_ID;
  message.header.version = PC_MSG_SCHEMA_VERSION;
  return message;
}

static inline pc_status pc_msg_mass_status_request_queue(
    pc_session *session, const pc_msg_mass_status_request *message) {
  return pc_session_request(session, (const uint8_t *)message, sizeof *message);
}

// What can be traded
typedef struct PC_MSG_LAYOUT pc_msg_instrument_list_request {
  pc_msg_header header;
  pc_msg_request_head head;
  // Given back
  uint64_t request_id;
  // 0: all
  uint32_t instrument;
} pc_msg_instrument_list_request;
static_assert(sizeof(pc_msg_instrument_list_request) == 36, "packed");

static inline pc_msg_instrument_list_request pc_msg_instrument_list_request_init(void) {
  pc_msg_instrument_list_request message;
  memset(&message, 0, sizeof message);
  message.header.block_length = 28;
  message.header.template_id = 27;
  message.header.schema_id = PC_MSG_SCHEMA_ID;
  message.header.version = PC_MSG_SCHEMA_VERSION;
  return message;
}

static inline pc_status pc_msg_instrument_list_request_queue(
    pc_session *session, const pc_msg_instrument_list_request *message) {
  return pc_session_request(session, (const uint8_t *)message, sizeof *message);
}

// Bids and offers for at most 16 instruments: each is what the session's quote shall be from now on
typedef struct PC_MSG_LAYOUT pc_msg_mass_quote {
  pc_msg_header header;
  pc_msg_request_head head;
  // The orders are called quoteId/instrument and B or S: new for every request
  uint64_t quote_id;
  // Empty: the session's own
  char account[16];
  // What happens when an order meets one of its own
  uint8_t self_trade;  // enum pc_msg_self_trade
  // Conditions of an order: ExecInst (18) and venue terms
  uint8_t conditions;  // enum pc_msg_conditions
} pc_msg_mass_quote;
static_assert(sizeof(pc_msg_mass_quote) == 50, "packed");

static inline pc_msg_mass_quote pc_msg_mass_quote_init(void) {
  pc_msg_mass_quote message;
  memset(&message, 0, sizeof message);
  message.header.block_length = 42;
  message.header.template_id = 28;
  message.header.schema_id = PC_MSG_SCHEMA_ID;
  message.header.version = PC_MSG_SCHEMA_VERSION;
  return message;
}

typedef struct PC_MSG_LAYOUT pc_msg_mass_quote_quotes {
  uint32_t instrument;
  // Absent: no bid
  int64_t bid_price;
  // To be open from now on, whatever has been filled
  int64_t bid_qty;
  // Absent: no offer
  int64_t offer_price;
  // To be open from now on, whatever has been filled
  int64_t offer_qty;
} pc_msg_mass_quote_quotes;
static_assert(sizeof(pc_msg_mass_quote_quotes) == 36, "packed");

static inline pc_msg_mass_quote_quotes pc_msg_mass_quote_quotes_init(void) {
  pc_msg_mass_quote_quotes message;
  memset(&message, 0, sizeof message);
  message.bid_price = PC_NO_PRICE;
  message.offer_price = PC_NO_PRICE;
  return message;
}

static inline pc_status pc_msg_mass_quote_queue(
    pc_session *session, const pc_msg_mass_quote *message,
    const pc_msg_mass_quote_quotes *quotes, size_t count) {
  return pc_msg_queue_with_group(
      session, message, sizeof *message, quotes, sizeof *quotes, count);
}

// Ends bids and offers of the session's quotes
typedef struct PC_MSG_LAYOUT pc_msg_quote_cancel {
  pc_msg_header header;
  pc_msg_request_head head;
  // Given back
  uint64_t quote_id;
  // 0: all
  uint32_t instrument;
} pc_msg_quote_cancel;
static_assert(sizeof(pc_msg_quote_cancel) == 36, "packed");

static inline pc_msg_quote_cancel pc_msg_quote_cancel_init(void) {
  pc_msg_quote_cancel message;
  memset(&message, 0, sizeof message);
  message.header.block_length = 28;
  message.header.template_id = 29;
  message.header.schema_id = PC_MSG_SCHEMA_ID;
  message.header.version = PC_MSG_SCHEMA_VERSION;
  return message;
}

static inline pc_status pc_msg_quote_cancel_queue(
    pc_session *session, const pc_msg_quote_cancel *message) {
  return pc_session_request(session, (const uint8_t *)message, sizeof *message);
}

// Positions or balances of an account of the session's firm
typedef struct PC_MSG_LAYOUT pc_msg_account_request {
  pc_msg_header header;
  pc_msg_request_head head;
  // Given back
  char request_id[36];
  // Empty: the session's own
  char account[16];
  // What is asked about an account
  uint8_t part;  // enum pc_msg_account_part
} pc_msg_account_request;
static_assert(sizeof(pc_msg_account_request) == 77, "packed");

static inline pc_msg_account_request pc_msg_account_request_init(void) {
  pc_msg_account_request message;
  memset(&message, 0, sizeof message);
  message.header.block_length = 69;
  message.header.template_id = 30;
  message.header.schema_id = PC_MSG_SCHEMA_ID;
  message.header.version = PC_MSG_SCHEMA_VERSION;
  return message;
}

static inline pc_status pc_msg_account_request_queue(
    pc_session *session, const pc_msg_account_request *message) {
  return pc_session_request(session, (const uint8_t *)message, sizeof *message);
}

// Two or three orders that depend on each other (docs/rulebook.md, order lists). Each has reports
// of its own
typedef struct PC_MSG_LAYOUT pc_msg_new_order_list {
  pc_msg_header header;
  pc_msg_request_head head;
  // Empty: the session's own
  char account[16];
  uint32_t instrument;
  // ContingencyType (1385) of an order list
  uint8_t list_type;  // enum pc_msg_list_type
  // What happens when an order meets one of its own
  uint8_t self_trade;  // enum pc_msg_self_trade
  // OrderCapacity (528), an ASCII letter; 0: none
  uint8_t capacity;
} pc_msg_new_order_list;
static_assert(sizeof(pc_msg_new_order_list) == 47, "packed");

static inline pc_msg_new_order_list pc_msg_new_order_list_init(void) {
  pc_msg_new_order_list message;
  memset(&message, 0, sizeof message);
  message.header.block_length = 39;
  message.header.template_id = 31;
  message.header.schema_id = PC_MSG_SCHEMA_ID;
  message.header.version = PC_MSG_SCHEMA_VERSION;
  return message;
}

typedef struct PC_MSG_LAYOUT pc_msg_new_order_list_orders {
  // ClOrdID (11), NUL padded
  char cl_ord_id[36];
  // Side (54)
  uint8_t side;  // enum pc_msg_side
  // OrdType (40)
  uint8_t ord_type;  // enum pc_msg_ord_type
  // TimeInForce (59)
  uint8_t time_in_force;  // enum pc_msg_time_in_force
  // Conditions of an order: ExecInst (18) and venue terms
  uint8_t conditions;  // enum pc_msg_conditions
  // A price or a quantity that may be absent
  int64_t price;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t order_qty;
  // A price or a quantity that may be absent
  int64_t stop_px;
  // A price or a quantity that may be absent
  int64_t display_qty;
  // Nanoseconds since 1970-01-01 UTC; 0: none
  uint64_t expire_time;
} pc_msg_new_order_list_orders;
static_assert(sizeof(pc_msg_new_order_list_orders) == 80, "packed");

static inline pc_msg_new_order_list_orders pc_msg_new_order_list_orders_init(void) {
  pc_msg_new_order_list_orders message;
  memset(&message, 0, sizeof message);
  message.price = PC_NO_PRICE;
  message.stop_px = PC_NO_PRICE;
  message.display_qty = PC_NO_PRICE;
  return message;
}

static inline pc_status pc_msg_new_order_list_queue(
    pc_session *session, const pc_msg_new_order_list *message,
    const pc_msg_new_order_list_orders *orders, size_t count) {
  return pc_msg_queue_with_group(
      session, message, sizeof *message, orders, sizeof *orders, count);
}

// Accepted: 150=0
typedef struct PC_MSG_LAYOUT pc_msg_execution_report_new {
  pc_msg_header header;
  pc_msg_report_head head;
  uint64_t order_id;
  uint64_t exec_id;
  // ClOrdID (11), NUL padded
  char cl_ord_id[36];
  // Account (1), NUL padded
  char account[16];
  uint32_t instrument;
  uint32_t user;
  // A price or a quantity that may be absent
  int64_t price;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t order_qty;
  // Side (54)
  uint8_t side;  // enum pc_msg_side
  // OrdType (40)
  uint8_t ord_type;  // enum pc_msg_ord_type
  // TimeInForce (59)
  uint8_t time_in_force;  // enum pc_msg_time_in_force
  // A price or a quantity that may be absent
  int64_t stop_px;
  // A price or a quantity that may be absent
  int64_t display_qty;
  // A price or a quantity that may be absent
  int64_t min_qty;
  // Nanoseconds since 1970-01-01 UTC; 0: none
  uint64_t expire_time;
  // Conditions of an order: ExecInst (18) and venue terms
  uint8_t conditions;  // enum pc_msg_conditions
  // On a drop copy: the session that was told; 0: this is no copy
  uint32_t copy_of;
  // OrderCapacity (528), an ASCII letter; 0: not said
  uint8_t capacity;
  // Those that the order named
  uint8_t parties;  // enum pc_msg_party_roles
  uint32_t firm;
} pc_msg_execution_report_new;
static_assert(sizeof(pc_msg_execution_report_new) == 179, "packed");
static_assert(sizeof(pc_msg_execution_report_new) <= sizeof(((pc_report *)0)->message), "it fits");

static inline const pc_msg_execution_report_new *pc_msg_execution_report_new_of(const pc_report *report) {
  return (const pc_msg_execution_report_new *)pc_msg_of_template(report, 40);
}

// Filled in part or in full: 150=F
typedef struct PC_MSG_LAYOUT pc_msg_execution_report_trade {
  pc_msg_header header;
  pc_msg_report_head head;
  uint64_t order_id;
  uint64_t exec_id;
  // The same for both sides
  uint64_t trade_id;
  // ClOrdID (11), NUL padded
  char cl_ord_id[36];
  // Account (1), NUL padded
  char account[16];
  uint32_t instrument;
  uint32_t user;
  // A price or a quantity that may be absent
  int64_t price;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t order_qty;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t last_px;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t last_qty;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t cum_qty;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t leaves_qty;
  // Rounded half to even
  int64_t avg_px;
  // Side (54)
  uint8_t side;  // enum pc_msg_side
  // OrdType (40)
  uint8_t ord_type;  // enum pc_msg_ord_type
  // TimeInForce (59)
  uint8_t time_in_force;  // enum pc_msg_time_in_force
  // OrdStatus (39)
  uint8_t ord_status;  // enum pc_msg_ord_status
  // 1: this order took, 0: it was resting
  uint8_t aggressor;
  // 1: uncrossed
  uint8_t auction;
  // Commission (12), in the quote asset unless the head has FeeInBase; negative: a rebate
  int64_t fee;
  // On a drop copy: the session that was told; 0: this is no copy
  uint32_t copy_of;
  // OrderCapacity (528), an ASCII letter; 0: not said
  uint8_t capacity;
  // Those that the order named
  uint8_t parties;  // enum pc_msg_party_roles
  uint32_t firm;
} pc_msg_execution_report_trade;
static_assert(sizeof(pc_msg_execution_report_trade) == 205, "packed");
static_assert(sizeof(pc_msg_execution_report_trade) <= sizeof(((pc_report *)0)->message), "it fits");

static inline const pc_msg_execution_report_trade *pc_msg_execution_report_trade_of(const pc_report *report) {
  return (const pc_msg_execution_report_trade *)pc_msg_of_template(report, 41);
}

// Replaced: 150=5
typedef struct PC_MSG_LAYOUT pc_msg_execution_report_replaced {
  pc_msg_header header;
  pc_msg_report_head head;
  uint64_t order_id;
  uint64_t exec_id;
  // ClOrdID (11), NUL padded
  char cl_ord_id[36];
  // ClOrdID (11), NUL padded
  char orig_cl_ord_id[36];
  // Account (1), NUL padded
  char account[16];
  uint32_t instrument;
  uint32_t user;
  // A price or a quantity that may be absent
  int64_t price;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t order_qty;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t cum_qty;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t leaves_qty;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t avg_px;
  // Side (54)
  uint8_t side;  // enum pc_msg_side
  // OrdType (40)
  uint8_t ord_type;  // enum pc_msg_ord_type
  // TimeInForce (59)
  uint8_t time_in_force;  // enum pc_msg_time_in_force
  // OrdStatus (39)
  uint8_t ord_status;  // enum pc_msg_ord_status
  // A price or a quantity that may be absent
  int64_t stop_px;
  // A price or a quantity that may be absent
  int64_t display_qty;
  // On a drop copy: the session that was told; 0: this is no copy
  uint32_t copy_of;
  // OrderCapacity (528), an ASCII letter; 0: not said
  uint8_t capacity;
  // Those that the order named
  uint8_t parties;  // enum pc_msg_party_roles
  uint32_t firm;
} pc_msg_execution_report_replaced;
static_assert(sizeof(pc_msg_execution_report_replaced) == 223, "packed");
static_assert(sizeof(pc_msg_execution_report_replaced) <= sizeof(((pc_report *)0)->message), "it fits");

static inline const pc_msg_execution_report_replaced *pc_msg_execution_report_replaced_of(const pc_report *report) {
  return (const pc_msg_execution_report_replaced *)pc_msg_of_template(report, 42);
}

// Canceled: 150=4
typedef struct PC_MSG_LAYOUT pc_msg_execution_report_canceled {
  pc_msg_header header;
  pc_msg_report_head head;
  uint64_t order_id;
  uint64_t exec_id;
  // Of the request; of the order when nobody asked
  char cl_ord_id[36];
  // Empty when nobody asked
  char orig_cl_ord_id[36];
  // Account (1), NUL padded
  char account[16];
  uint32_t instrument;
  uint32_t user;
  // A price or a quantity that may be absent
  int64_t price;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t order_qty;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t cum_qty;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t avg_px;
  // Side (54)
  uint8_t side;  // enum pc_msg_side
  // OrdType (40)
  uint8_t ord_type;  // enum pc_msg_ord_type
  // TimeInForce (59)
  uint8_t time_in_force;  // enum pc_msg_time_in_force
  // OrdStatus (39)
  uint8_t ord_status;  // enum pc_msg_ord_status
  // Why an order ended without a trade
  uint8_t cause;  // enum pc_msg_cancel_cause
  // On a drop copy: the session that was told; 0: this is no copy
  uint32_t copy_of;
  // OrderCapacity (528), an ASCII letter; 0: not said
  uint8_t capacity;
  // Those that the order named
  uint8_t parties;  // enum pc_msg_party_roles
  uint32_t firm;
} pc_msg_execution_report_canceled;
static_assert(sizeof(pc_msg_execution_report_canceled) == 200, "packed");
static_assert(sizeof(pc_msg_execution_report_canceled) <= sizeof(((pc_report *)0)->message), "it fits");

static inline const pc_msg_execution_report_canceled *pc_msg_execution_report_canceled_of(const pc_report *report) {
  return (const pc_msg_execution_report_canceled *)pc_msg_of_template(report, 43);
}

// Not accepted: 150=8
typedef struct PC_MSG_LAYOUT pc_msg_execution_report_rejected {
  pc_msg_header header;
  pc_msg_report_head head;
  uint64_t exec_id;
  // ClOrdID (11), NUL padded
  char cl_ord_id[36];
  // Account (1), NUL padded
  char account[16];
  // Symbol (55), NUL padded
  char symbol[16];
  // A price or a quantity that may be absent
  int64_t price;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t order_qty;
  // 255, the null value: the client asked for something else
  uint8_t side;  // enum pc_msg_side
  // 255: as above
  uint8_t ord_type;  // enum pc_msg_ord_type
  // 255: as above
  uint8_t time_in_force;  // enum pc_msg_time_in_force
  // OrdRejReason (103) of a rejected order; docs/fix/reasons.md has the texts
  uint8_t reason;  // enum pc_msg_ord_rej_reason
  // On a drop copy: the session that was told; 0: this is no copy
  uint32_t copy_of;
  // OrderCapacity (528), an ASCII letter; 0: not said
  uint8_t capacity;
  // Those that the order named
  uint8_t parties;  // enum pc_msg_party_roles
  // That the order named; 0: none
  uint32_t firm;
  // That the order named; 0: none
  uint32_t user;
} pc_msg_execution_report_rejected;
static_assert(sizeof(pc_msg_execution_report_rejected) == 151, "packed");
static_assert(sizeof(pc_msg_execution_report_rejected) <= sizeof(((pc_report *)0)->message), "it fits");

static inline const pc_msg_execution_report_rejected *pc_msg_execution_report_rejected_of(const pc_report *report) {
  return (const pc_msg_execution_report_rejected *)pc_msg_of_template(report, 44);
}

// The state of an order: 150=I
typedef struct PC_MSG_LAYOUT pc_msg_execution_report_status {
  pc_msg_header header;
  pc_msg_report_head head;
  uint64_t order_id;
  // ClOrdID (11), NUL padded
  char cl_ord_id[36];
  // Account (1), NUL padded
  char account[16];
  uint32_t instrument;
  uint32_t user;
  // A price or a quantity that may be absent
  int64_t price;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t order_qty;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t cum_qty;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t leaves_qty;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t avg_px;
  // Side (54)
  uint8_t side;  // enum pc_msg_side
  // OrdType (40)
  uint8_t ord_type;  // enum pc_msg_ord_type
  // TimeInForce (59)
  uint8_t time_in_force;  // enum pc_msg_time_in_force
  // OrdStatus (39)
  uint8_t ord_status;  // enum pc_msg_ord_status
  // One of the answers to a mass status request; empty: not one
  char mass_status_req_id[36];
  // 1: the last of them
  uint8_t is_last;
  // This and what follows: of an open order
  int64_t stop_px;
  // A price or a quantity that may be absent
  int64_t display_qty;
  // Nanoseconds since 1970-01-01 UTC; 0: none
  uint64_t expire_time;
  // Conditions of an order: ExecInst (18) and venue terms
  uint8_t conditions;  // enum pc_msg_conditions
} pc_msg_execution_report_status;
static_assert(sizeof(pc_msg_execution_report_status) == 215, "packed");
static_assert(sizeof(pc_msg_execution_report_status) <= sizeof(((pc_report *)0)->message), "it fits");

static inline const pc_msg_execution_report_status *pc_msg_execution_report_status_of(const pc_report *report) {
  return (const pc_msg_execution_report_status *)pc_msg_of_template(report, 45);
}

// A status request for an order that is not known: 150=I, 39=8, 103=5
typedef struct PC_MSG_LAYOUT pc_msg_status_unknown_order {
  pc_msg_header header;
  pc_msg_report_head head;
  // ClOrdID (11), NUL padded
  char cl_ord_id[36];
  // Symbol (55), NUL padded
  char symbol[16];
  // 1 buy, 2 sell; 0: it was a mass status request
  uint8_t side;
  // No order is open for this mass status request; empty: it was not one
  char mass_status_req_id[36];
} pc_msg_status_unknown_order;
static_assert(sizeof(pc_msg_status_unknown_order) == 130, "packed");
static_assert(sizeof(pc_msg_status_unknown_order) <= sizeof(((pc_report *)0)->message), "it fits");

static inline const pc_msg_status_unknown_order *pc_msg_status_unknown_order_of(const pc_report *report) {
  return (const pc_msg_status_unknown_order *)pc_msg_of_template(report, 46);
}

// OrderCancelReject (9)
typedef struct PC_MSG_LAYOUT pc_msg_cancel_reject {
  pc_msg_header header;
  pc_msg_report_head head;
  // 0: unknown, FIX says NONE
  uint64_t order_id;
  // ClOrdID (11), NUL padded
  char cl_ord_id[36];
  // ClOrdID (11), NUL padded
  char orig_cl_ord_id[36];
  // OrdStatus (39)
  uint8_t ord_status;  // enum pc_msg_ord_status
  // CxlRejResponseTo (434)
  uint8_t response_to;  // enum pc_msg_cxl_rej_response_to
  // CxlRejReason (102)
  uint8_t reason;  // enum pc_msg_cxl_rej_reason
} pc_msg_cancel_reject;
static_assert(sizeof(pc_msg_cancel_reject) == 124, "packed");
static_assert(sizeof(pc_msg_cancel_reject) <= sizeof(((pc_report *)0)->message), "it fits");

static inline const pc_msg_cancel_reject *pc_msg_cancel_reject_of(const pc_report *report) {
  return (const pc_msg_cancel_reject *)pc_msg_of_template(report, 47);
}

// BusinessMessageReject (j)
typedef struct PC_MSG_LAYOUT pc_msg_business_reject {
  pc_msg_header header;
  pc_msg_report_head head;
  uint64_t ref_seq_num;
  // MsgType (35), NUL padded
  char ref_msg_type[8];
  // BusinessRejectRefID (379); empty: none
  char ref_id[36];
  // BusinessRejectReason (380)
  uint8_t reason;  // enum pc_msg_business_reject_reason
  // 1: above the session's rate
  uint8_t throttled;
  // Template of the request; 0: it came as FIX
  uint16_t ref_template;
  // Id of the field that is wrong; 0: none is
  uint16_t ref_field;
} pc_msg_business_reject;
static_assert(sizeof(pc_msg_business_reject) == 99, "packed");
static_assert(sizeof(pc_msg_business_reject) <= sizeof(((pc_report *)0)->message), "it fits");

static inline const pc_msg_business_reject *pc_msg_business_reject_of(const pc_report *report) {
  return (const pc_msg_business_reject *)pc_msg_of_template(report, 48);
}

// The venue changed an order: 150=D
typedef struct PC_MSG_LAYOUT pc_msg_execution_report_restated {
  pc_msg_header header;
  pc_msg_report_head head;
  uint64_t order_id;
  uint64_t exec_id;
  // ClOrdID (11), NUL padded
  char cl_ord_id[36];
  // Account (1), NUL padded
  char account[16];
  uint32_t instrument;
  uint32_t user;
  // A price or a quantity that may be absent
  int64_t price;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t order_qty;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t cum_qty;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t leaves_qty;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t avg_px;
  // Side (54)
  uint8_t side;  // enum pc_msg_side
  // OrdType (40)
  uint8_t ord_type;  // enum pc_msg_ord_type
  // TimeInForce (59)
  uint8_t time_in_force;  // enum pc_msg_time_in_force
  // OrdStatus (39)
  uint8_t ord_status;  // enum pc_msg_ord_status
  // Why the venue changed an order
  uint8_t cause;  // enum pc_msg_restate_cause
  // On a drop copy: the session that was told; 0: this is no copy
  uint32_t copy_of;
  // OrderCapacity (528), an ASCII letter; 0: not said
  uint8_t capacity;
  // Those that the order named
  uint8_t parties;  // enum pc_msg_party_roles
  uint32_t firm;
} pc_msg_execution_report_restated;
static_assert(sizeof(pc_msg_execution_report_restated) == 172, "packed");
static_assert(sizeof(pc_msg_execution_report_restated) <= sizeof(((pc_report *)0)->message), "it fits");

static inline const pc_msg_execution_report_restated *pc_msg_execution_report_restated_of(const pc_report *report) {
  return (const pc_msg_execution_report_restated *)pc_msg_of_template(report, 49);
}

// OrderMassCancelReport (r), after the cancels
typedef struct PC_MSG_LAYOUT pc_msg_mass_action_report {
  pc_msg_header header;
  pc_msg_report_head head;
  // ClOrdID (11), NUL padded
  char cl_ord_id[36];
  // Account (1), NUL padded
  char account[16];
  uint32_t target;
  uint32_t instrument;
  // TotalAffectedOrders (533)
  uint32_t affected;
  uint8_t side;
  // MassActionType of a mass action
  uint8_t action;  // enum pc_msg_mass_action_type
  // Whose orders
  uint8_t scope;  // enum pc_msg_mass_action_scope
  // MassCancelRejectReason (532)
  uint8_t reason;  // enum pc_msg_mass_rej_reason
} pc_msg_mass_action_report;
static_assert(sizeof(pc_msg_mass_action_report) == 109, "packed");
static_assert(sizeof(pc_msg_mass_action_report) <= sizeof(((pc_report *)0)->message), "it fits");

static inline const pc_msg_mass_action_report *pc_msg_mass_action_report_of(const pc_report *report) {
  return (const pc_msg_mass_action_report *)pc_msg_of_template(report, 50);
}

// These numbers of the client never came; those above them are taken
typedef struct PC_MSG_LAYOUT pc_msg_not_applied {
  pc_msg_header header;
  pc_msg_report_head head;
  uint64_t from_seq_no;
  uint64_t count;
} pc_msg_not_applied;
static_assert(sizeof(pc_msg_not_applied) == 57, "packed");
static_assert(sizeof(pc_msg_not_applied) <= sizeof(((pc_report *)0)->message), "it fits");

static inline const pc_msg_not_applied *pc_msg_not_applied_of(const pc_report *report) {
  return (const pc_msg_not_applied *)pc_msg_of_template(report, 51);
}

// One answer to an InstrumentListRequest
typedef struct PC_MSG_LAYOUT pc_msg_instrument_info {
  pc_msg_header header;
  pc_msg_report_head head;
  uint64_t request_id;
  // 0: there is none such
  uint32_t instrument;
  // Symbol (55), NUL padded
  char symbol[16];
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t tick_size;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t lot_size;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t quantity_max;
  // Highest price
  int64_t price_max;
  // Phase of an instrument (docs/rulebook.md)
  uint8_t phase;  // enum pc_msg_phase
  // True: the last of them
  uint8_t is_last;
  // What is bought and sold; empty: not held in accounts
  char base_asset[8];
  // What it is paid with; empty: as above
  char quote[8];
  // Lowest price; 0 or below for spreads and the like
  int64_t price_min;
  // Full name of an asset, NUL padded
  char base_name[24];
  // Full name of an asset, NUL padded
  char quote_name[24];
  // When it closes permanently; 0: never
  uint64_t expires_at;
  // Smallest price x quantity of an order; 0: no limit
  int64_t notional_min;
  // Largest price x quantity of an order; 0: no limit
  int64_t notional_max;
  // Whether an instrument can trade, whatever its phase
  uint8_t status;  // enum pc_msg_instrument_status
  // Where it trades; 0: the venue has only one
  uint8_t partition;
  // Bands of its tick table. Unless 0, a TickTable precedes this report
  uint8_t tick_bands;
} pc_msg_instrument_info;
static_assert(sizeof(pc_msg_instrument_info) == 202, "packed");
static_assert(sizeof(pc_msg_instrument_info) <= sizeof(((pc_report *)0)->message), "it fits");

static inline const pc_msg_instrument_info *pc_msg_instrument_info_of(const pc_report *report) {
  return (const pc_msg_instrument_info *)pc_msg_of_template(report, 52);
}

// One for each entry of a MassQuote, before what its orders do; one for a QuoteCancel, after it
typedef struct PC_MSG_LAYOUT pc_msg_quote_ack {
  pc_msg_header header;
  pc_msg_report_head head;
  uint64_t quote_id;
  // OrderID of the bid; 0: there is none now
  uint64_t bid_order_id;
  // OrderID of the offer; 0: there is none now
  uint64_t offer_order_id;
  // As asked; 0: all, or there is none such
  uint32_t instrument;
  // Bids and offers that have ended with this, without a report of their own
  uint32_t withdrawn;
  // Why there is no such bid: an OrdRejReason; 0: it is not refused
  uint8_t bid_reason;  // enum pc_msg_ord_rej_reason
  // Why there is no such offer: an OrdRejReason; 0: it is not refused
  uint8_t offer_reason;  // enum pc_msg_ord_rej_reason
  // True: the last of the answers to this request
  uint8_t is_last;
} pc_msg_quote_ack;
static_assert(sizeof(pc_msg_quote_ack) == 76, "packed");
static_assert(sizeof(pc_msg_quote_ack) <= sizeof(((pc_report *)0)->message), "it fits");

static inline const pc_msg_quote_ack *pc_msg_quote_ack_of(const pc_report *report) {
  return (const pc_msg_quote_ack *)pc_msg_of_template(report, 53);
}

// A trade is taken back: 150=H. What the report of the trade said, under an ExecID of its own; the
// order stays as it is
typedef struct PC_MSG_LAYOUT pc_msg_execution_report_trade_bust {
  pc_msg_header header;
  pc_msg_report_head head;
  uint64_t order_id;
  uint64_t exec_id;
  // The same for both sides
  uint64_t trade_id;
  // ClOrdID (11), NUL padded
  char cl_ord_id[36];
  // Account (1), NUL padded
  char account[16];
  uint32_t instrument;
  uint32_t user;
  // A price or a quantity that may be absent
  int64_t price;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t order_qty;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t last_px;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t last_qty;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t cum_qty;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t leaves_qty;
  // Rounded half to even
  int64_t avg_px;
  // Side (54)
  uint8_t side;  // enum pc_msg_side
  // OrdType (40)
  uint8_t ord_type;  // enum pc_msg_ord_type
  // TimeInForce (59)
  uint8_t time_in_force;  // enum pc_msg_time_in_force
  // OrdStatus (39)
  uint8_t ord_status;  // enum pc_msg_ord_status
  // 1: this order took, 0: it was resting
  uint8_t aggressor;
  // 1: uncrossed
  uint8_t auction;
  // Commission (12), in the quote asset unless the head has FeeInBase; negative: a rebate
  int64_t fee;
  // On a drop copy: the session that was told; 0: this is no copy
  uint32_t copy_of;
  // OrderCapacity (528), an ASCII letter; 0: not said
  uint8_t capacity;
  // Those that the order named
  uint8_t parties;  // enum pc_msg_party_roles
  uint32_t firm;
  // ExecID of the report of the trade
  uint64_t exec_ref_id;
} pc_msg_execution_report_trade_bust;
static_assert(sizeof(pc_msg_execution_report_trade_bust) == 213, "packed");
static_assert(sizeof(pc_msg_execution_report_trade_bust) <= sizeof(((pc_report *)0)->message), "it fits");

static inline const pc_msg_execution_report_trade_bust *pc_msg_execution_report_trade_bust_of(const pc_report *report) {
  return (const pc_msg_execution_report_trade_bust *)pc_msg_of_template(report, 54);
}

// Its time was over: 150=C. The fields of ExecutionReportCanceled
typedef struct PC_MSG_LAYOUT pc_msg_execution_report_expired {
  pc_msg_header header;
  pc_msg_report_head head;
  uint64_t order_id;
  uint64_t exec_id;
  // Of the request; of the order when nobody asked
  char cl_ord_id[36];
  // Empty when nobody asked
  char orig_cl_ord_id[36];
  // Account (1), NUL padded
  char account[16];
  uint32_t instrument;
  uint32_t user;
  // A price or a quantity that may be absent
  int64_t price;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t order_qty;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t cum_qty;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t avg_px;
  // Side (54)
  uint8_t side;  // enum pc_msg_side
  // OrdType (40)
  uint8_t ord_type;  // enum pc_msg_ord_type
  // TimeInForce (59)
  uint8_t time_in_force;  // enum pc_msg_time_in_force
  // OrdStatus (39)
  uint8_t ord_status;  // enum pc_msg_ord_status
  // Why an order ended without a trade
  uint8_t cause;  // enum pc_msg_cancel_cause
  // On a drop copy: the session that was told; 0: this is no copy
  uint32_t copy_of;
  // OrderCapacity (528), an ASCII letter; 0: not said
  uint8_t capacity;
  // Those that the order named
  uint8_t parties;  // enum pc_msg_party_roles
  uint32_t firm;
} pc_msg_execution_report_expired;
static_assert(sizeof(pc_msg_execution_report_expired) == 200, "packed");
static_assert(sizeof(pc_msg_execution_report_expired) <= sizeof(((pc_report *)0)->message), "it fits");

static inline const pc_msg_execution_report_expired *pc_msg_execution_report_expired_of(const pc_report *report) {
  return (const pc_msg_execution_report_expired *)pc_msg_of_template(report, 55);
}

// One answer to an AccountRequest for positions: an instrument in which the account has a position
// or open orders
typedef struct PC_MSG_LAYOUT pc_msg_position_report {
  pc_msg_header header;
  pc_msg_report_head head;
  // ClOrdID (11), NUL padded
  char request_id[36];
  // Account (1), NUL padded
  char account[16];
  // 0: there is none, see result
  uint32_t instrument;
  // Bought less sold; negative: short
  int64_t net_position;
  // Of open orders
  int64_t open_buy_qty;
  // Of open orders
  int64_t open_sell_qty;
  // Of the last trade, else the reference price; 0: neither
  int64_t last_px;
  // PosReqResult (728)
  uint8_t result;  // enum pc_msg_account_result
  // True: the last of them
  uint8_t is_last;
  // The same as netPosition, which is -2^63 if the value does not fit it
  pc_msg_wide_decimal wide_position;
  // The same as openBuyQty, which is -2^63 if the value does not fit it
  pc_msg_wide_decimal wide_open_buy_qty;
  // The same as openSellQty, which is -2^63 if the value does not fit it
  pc_msg_wide_decimal wide_open_sell_qty;
} pc_msg_position_report;
static_assert(sizeof(pc_msg_position_report) == 179, "packed");
static_assert(sizeof(pc_msg_position_report) <= sizeof(((pc_report *)0)->message), "it fits");

static inline const pc_msg_position_report *pc_msg_position_report_of(const pc_report *report) {
  return (const pc_msg_position_report *)pc_msg_of_template(report, 56);
}

// One answer to an AccountRequest for balances: an asset that the account has
typedef struct PC_MSG_LAYOUT pc_msg_balance_report {
  pc_msg_header header;
  pc_msg_report_head head;
  // ClOrdID (11), NUL padded
  char request_id[36];
  // Account (1), NUL padded
  char account[16];
  // Empty: there is none, see result
  char asset[8];
  // In all; negative: owed
  int64_t balance;
  // Part of it that open orders may need
  int64_t reserved;
  // Fee of resting orders, millionths of price x quantity; negative: a rebate
  int64_t maker_ppm;
  // Fee of arriving orders
  int64_t taker_ppm;
  // PosReqResult (728)
  uint8_t result;  // enum pc_msg_account_result
  // True: the last of them
  uint8_t is_last;
  // The same as balance, which is -2^63 if the value does not fit it
  pc_msg_wide_decimal wide_balance;
  // The same as reserved, which is -2^63 if the value does not fit it
  pc_msg_wide_decimal wide_reserved;
  // If it has more than 8 characters, asset is a unique abbreviation
  char asset_name[24];
  // The partition of the connection; 0 or absent: the venue has only one
  uint8_t partition;
} pc_msg_balance_report;
static_assert(sizeof(pc_msg_balance_report) == 192, "packed");
static_assert(sizeof(pc_msg_balance_report) <= sizeof(((pc_report *)0)->message), "it fits");

static inline const pc_msg_balance_report *pc_msg_balance_report_of(const pc_report *report) {
  return (const pc_msg_balance_report *)pc_msg_of_template(report, 57);
}

// One answer to an AccountRequest for trades: one side of a trade of the current trading day
typedef struct PC_MSG_LAYOUT pc_msg_trade_report {
  pc_msg_header header;
  pc_msg_report_head head;
  // ClOrdID (11), NUL padded
  char request_id[36];
  // Account (1), NUL padded
  char account[16];
  // 0: there is none, see result
  uint32_t instrument;
  uint64_t trade_id;
  uint64_t order_id;
  // Of the report of the trade
  uint64_t exec_id;
  // As in that report
  char cl_ord_id[36];
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t last_px;
  // A price or a quantity: mantissa x 10^-8, exact
  int64_t last_qty;
  // In the quote asset unless the head has FeeInBase; negative: a rebate
  int64_t fee;
  // Nanoseconds since 1970-01-01 UTC
  uint64_t time;
  // Side (54)
  uint8_t side;  // enum pc_msg_side
  // 1: this order arrived, the other one rested
  uint8_t aggressor;
  // PosReqResult (728)
  uint8_t result;  // enum pc_msg_account_result
  // True: the last of them
  uint8_t is_last;
} pc_msg_trade_report;
static_assert(sizeof(pc_msg_trade_report) == 193, "packed");
static_assert(sizeof(pc_msg_trade_report) <= sizeof(((pc_report *)0)->message), "it fits");

static inline const pc_msg_trade_report *pc_msg_trade_report_of(const pc_report *report) {
  return (const pc_msg_trade_report *)pc_msg_of_template(report, 58);
}

#endif  // PORTCULLIS_MESSAGES_H
