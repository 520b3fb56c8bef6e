"""The structures and functions of portcullis.h, under their C names. A test compares the layouts."""

from __future__ import annotations

from ctypes import (
    CDLL,
    POINTER,
    Structure,
    c_bool,
    c_char,
    c_char_p,
    c_int,
    c_int64,
    c_size_t,
    c_uint8,
    c_uint16,
    c_uint32,
    c_uint64,
    c_void_p,
)
from pathlib import Path
from typing import Any

from .errors import DisconnectedError, InternalError, RejectedError, SystemCallError


class pc_feed_options(Structure):
    _fields_ = [
        ("line_a", c_char_p),
        ("line_b", c_char_p),
        ("snapshot", c_char_p),
        ("interface", c_char_p),
        ("replay", c_char_p),
    ]


class pc_feed_direct_options(Structure):
    _fields_ = [
        ("tcp", c_char_p),
        ("lease", c_char_p),
        ("unicast", c_char_p),
        ("replay", c_char_p),
    ]


class pc_feed_event(Structure):
    _fields_ = [
        ("kind", c_int),
        ("instrument", c_uint32),
        ("time", c_uint64),
        ("trade_id", c_uint64),
        ("price", c_int64),
        ("quantity", c_int64),
    ]


class pc_tick_band(Structure):
    _fields_ = [
        ("from_price", c_int64),
        ("tick", c_int64),
    ]


class pc_instrument(Structure):
    _fields_ = [
        ("number", c_uint32),
        ("status", c_uint8),
        ("partition", c_uint8),
        ("band_count", c_uint8),
        ("symbol", c_char * 17),
        ("base", c_char * 25),
        ("quote", c_char * 25),
        ("tick", c_int64),
        ("lot", c_int64),
        ("quantity_max", c_int64),
        ("price_min", c_int64),
        ("price_max", c_int64),
        ("notional_min", c_int64),
        ("notional_max", c_int64),
        ("expires_at", c_uint64),
        ("bands", pc_tick_band * 24),
    ]


class pc_book(Structure):
    _fields_ = [
        ("is_live", c_bool),
        ("phase", c_char * 23),
        ("rpt_seq", c_uint64),
        ("checksum", c_uint64),
        ("orders", c_uint64),
    ]


class pc_level(Structure):
    _fields_ = [
        ("price", c_int64),
        ("quantity", c_int64),
        ("quantity_high", c_uint32),
        ("orders", c_uint32),
    ]


class pc_book_order(Structure):
    _fields_ = [
        ("order_id", c_uint64),
        ("price", c_int64),
        ("quantity", c_int64),
    ]


class pc_feed_statistics(Structure):
    _fields_ = [
        ("messages", c_uint64),
        ("messages_replayed", c_uint64),
        ("messages_lost", c_uint64),
        ("checksums_verified", c_uint64),
        ("checksums_failed", c_uint64),
        ("unreadable", c_uint64),
    ]


class pc_feed_details(Structure):
    _fields_ = [
        ("imbalance_quantity", c_int64),
        ("imbalance_side", c_uint8),
        ("aggressor", c_uint8),
    ]


class pc_bands(Structure):
    _fields_ = [
        ("low", c_int64),
        ("high", c_int64),
        ("static_low", c_int64),
        ("static_high", c_int64),
    ]


class pc_notice(Structure):
    _fields_ = [
        ("is_warning", c_bool),
        ("text", c_char * 255),
    ]


class pc_memory(Structure):
    _fields_ = [
        ("version", c_uint64),
        ("next_request", c_uint64),
        ("next_report", c_uint64),
    ]


class pc_session_options(Structure):
    _fields_ = [
        ("hosts", c_char_p),
        ("comp_id", c_char_p),
        ("hmac_key", c_char_p),
        ("ed25519_key", c_char_p),
        ("memory", pc_memory),
        ("timeout_ms", c_uint32),
        ("keepalive_ms", c_uint32),
        ("repeat_ms", c_uint32),
        ("dead_man_ms", c_uint32),
        ("cancel_window_ms", c_uint32),
        ("cancel_on_disconnect", c_uint8),
    ]


class pc_connect_options(Structure):
    _fields_ = [
        ("ca_file", c_char_p),
        ("server_name", c_char_p),
        ("certificate_file", c_char_p),
        ("key_file", c_char_p),
        ("response_ms", c_uint32),
        ("tls", c_bool),
        ("wide_frames", c_bool),
        ("lost_as_not_applied", c_bool),
    ]


class pc_order(Structure):
    _fields_ = [
        ("cl_ord_id", c_char_p),
        ("orig_cl_ord_id", c_char_p),
        ("account", c_char_p),
        ("order_id", c_uint64),
        ("price", c_int64),
        ("quantity", c_int64),
        ("stop_price", c_int64),
        ("display_quantity", c_int64),
        ("min_quantity", c_int64),
        ("expire_time", c_uint64),
        ("instrument", c_uint32),
        ("side", c_uint8),
        ("order_type", c_uint8),
        ("time_in_force", c_uint8),
        ("conditions", c_uint8),
        ("self_trade", c_uint8),
    ]


class pc_report(Structure):
    _fields_ = [
        ("kind", c_int),
        ("instrument", c_uint32),
        ("number", c_uint64),
        ("time", c_uint64),
        ("order_id", c_uint64),
        ("exec_id", c_uint64),
        ("trade_id", c_uint64),
        ("request", c_uint64),
        ("count", c_uint64),
        ("price", c_int64),
        ("quantity", c_int64),
        ("last_price", c_int64),
        ("last_quantity", c_int64),
        ("filled_quantity", c_int64),
        ("open_quantity", c_int64),
        ("fee", c_int64),
        ("is_fee_in_base", c_bool),
        ("side", c_uint8),
        ("message_bytes", c_uint16),
        ("cl_ord_id", c_char * 37),
        ("orig_cl_ord_id", c_char * 37),
        ("reason", c_char * 48),
        ("message", c_uint8 * 304),
        ("symbols_revision", c_uint16),
    ]


class pc_symbol(Structure):
    _fields_ = [("text", c_char * 17)]


# The arguments of the functions that return a `pc_status`.
ARGUMENTS: dict[str, list[Any]] = {
    "pc_feed_open": [POINTER(pc_feed_options), POINTER(c_void_p)],
    "pc_feed_open_direct": [POINTER(pc_feed_direct_options), POINTER(c_void_p)],
    "pc_feed_work": [c_void_p, c_uint32],
    "pc_feed_is_whole": [c_void_p],
    "pc_feed_time": [c_void_p, POINTER(c_uint64)],
    "pc_feed_open_reader": [c_void_p, c_uint8, POINTER(c_char_p), c_size_t, POINTER(c_uint64)],
    "pc_feed_read": [c_void_p, c_uint64, POINTER(pc_feed_event)],
    "pc_feed_close_reader": [c_void_p, c_uint64],
    "pc_feed_next_ready_reader": [c_void_p, c_uint64, POINTER(c_uint64)],
    "pc_feed_next_notice": [c_void_p, POINTER(pc_notice)],
    "pc_feed_put_packet": [c_void_p, c_uint8, c_char_p, c_size_t, c_uint64],
    "pc_feed_instrument": [c_void_p, c_char_p, POINTER(pc_instrument)],
    "pc_feed_symbol": [c_void_p, c_uint32, POINTER(pc_symbol)],
    "pc_feed_next_instrument": [c_void_p, c_uint32, POINTER(pc_instrument)],
    "pc_feed_book": [c_void_p, c_uint32, POINTER(pc_book)],
    "pc_feed_levels": [c_void_p, c_uint32, c_uint8, POINTER(pc_level), POINTER(c_size_t)],
    "pc_feed_orders": [c_void_p, c_uint32, c_uint8, POINTER(pc_book_order), POINTER(c_size_t)],
    "pc_feed_get_statistics": [c_void_p, POINTER(pc_feed_statistics)],
    "pc_feed_event_details": [c_void_p, POINTER(pc_feed_details)],
    "pc_feed_bands": [c_void_p, c_uint32, POINTER(pc_bands)],
    "pc_feed_set_stale_after": [c_void_p, c_uint32],
    "pc_session_start": [POINTER(pc_session_options), POINTER(pc_connect_options), POINTER(c_void_p)],
    "pc_session_wait_ready": [c_void_p, c_uint32],
    "pc_session_wait_logout": [c_void_p, c_uint32],
    "pc_session_wait_cancels": [c_void_p, c_uint32],
    "pc_session_abandon_cancels": [c_void_p],
    "pc_session_next_notice": [c_void_p, POINTER(pc_notice)],
    "pc_session_explain_timeout": [c_void_p],
    "pc_session_memory": [c_void_p, POINTER(pc_memory)],
    "pc_session_symbol": [c_void_p, c_uint32, POINTER(pc_symbol)],
    "pc_session_next_instrument": [c_void_p, c_uint32, POINTER(pc_instrument)],
    "pc_session_new_order": [c_void_p, POINTER(pc_order)],
    "pc_session_replace": [c_void_p, POINTER(pc_order)],
    "pc_session_cancel": [c_void_p, POINTER(pc_order)],
    "pc_session_mass_cancel": [c_void_p, c_char_p, c_uint32],
    "pc_session_request": [c_void_p, c_char_p, c_size_t],
    "pc_session_send": [c_void_p],
    "pc_session_work": [c_void_p],
    "pc_session_query": [c_void_p, c_uint8, c_uint32, c_char_p, POINTER(c_uint64)],
    "pc_session_wait_query": [c_void_p, c_uint64, c_uint32],
    "pc_session_query_row": [c_void_p, c_uint64, c_size_t, POINTER(pc_report)],
    "pc_session_end_query": [c_void_p, c_uint64],
    "pc_session_poll": [c_void_p, c_uint32, POINTER(pc_report)],
}
ERRORS = {-1: ValueError, -2: DisconnectedError, -3: RejectedError, -4: SystemCallError}


def load() -> CDLL:
    path = Path(__file__).with_name("libportcullis_client.so.0")
    try:
        loaded = CDLL(str(path))
    except OSError as error:
        raise ImportError(f"{error}; install a wheel for this platform from scripts/package-python") from error
    for name, arguments in ARGUMENTS.items():
        getattr(loaded, name).argtypes = arguments
    for close in loaded.pc_feed_close, loaded.pc_session_close:
        close.argtypes = [c_void_p]
        close.restype = None
    for name in "feed_fd", "feed_deadline_ms", "feed_work_deadline_ms", "session_fd", "session_deadline_ms":
        getattr(loaded, f"pc_{name}").argtypes = [c_void_p]
    loaded.pc_last_error.restype = c_char_p
    return loaded


library = load()


def check(status: int) -> bool:
    """True for `PC_OK`, false for `PC_NOTHING`. Raises the error of any other status."""
    if status < 0:
        raise ERRORS.get(status, InternalError)(library.pc_last_error().decode(errors="replace"))
    return status == 0
