//! Each mutant of the manual's clients fails the case for its bug, and each case has a mutant.

use crate::sandbox::certify::{CLIENT, FIX_BOOK, SBE_BOOK, SBE_CLIENT, certify};
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};

/// Its case, the correct code, the wrong code, and a part of the failure.
type Mutant = (&'static str, &'static str, &'static str, &'static str);

const OPEN: &str = "order.open = Decimal(message[151])";
const IN_ORDER: &str = "        if number < self";

/// The venue sees their bugs.
#[rustfmt::skip]
const SEEN: &[Mutant] = &[
    ("logon", "time.gmtime()", "time.gmtime(time.time() + 3600)", "SendingTime accuracy problem"),
    ("logon", "client.log_on()", "sys.exit()", "the client has exited"),
    ("logout", "client.log_out()", "client.log_out(); sys.exit()", "before the venue confirmed"),
    ("order-lifecycle", "52: now()} | fields)", "52: now() if fields[35] == 'A' else '20200101-00:00:00'} | fields)", "SendingTime accuracy problem"),
    ("order-lifecycle", "35: \"D\", 38: quantity", "35: \"D\", 38: \"1\"", "wrong quantity"),
    ("order-lifecycle", "order.cl_ord_id = message[11]", "pass", "`cancel A`: the request has the wrong order"),
    ("order-lifecycle", "35: \"D\", 38: quantity, 40: \"2\", 44: price", "35: 'D', 38: quantity, 40: '2', 44: '%.1f' % float(price)", "wrong price"),
    ("bust", "order.filled -= Decimal(message[32])", "raise SystemExit('no busts')", "stderr no busts"),
    ("lost-order", "elif message[35] == \"2\":", "elif False:", "repeat its resend request"),
    ("lost-order", "int(message[16]) or None]", "int(message[7])]", "repeat its resend request"),
    ("random", "client.log_on()", "client.log_on(); [client.request(client.orders[it[11]], {35: 'D', 38: it[38], 40: '2', 44: it[44]}) for it in client.sent[-3:] if it[35] == 'D' and not client.orders[it[11]].open]", "a request of its own"),
];

/// Their bugs show when a step times out.
#[rustfmt::skip]
const TIMED_OUT: &[Mutant] = &[
    ("heartbeat", "        self.keep_alive()", "        pass", "no heartbeat"),
    ("heartbeat", "self.unread += data", "self.unread += data; self.last_sent = time.monotonic()", "no heartbeat"),
    ("test-request", "112: message[112]", "112: \"other\"", "no response to the test request"),
    ("venue-logout", "            self.log_out()", "            pass", "not confirmed the logout"),
    ("order-reject", OPEN, "order.open = Decimal(message[38 if message[150] == '8' else 151])", "reports filled=0 open=1"),
    ("cancel-reject", "elif message[35] == \"8\":", "elif message[35] == '9':\n            self.orders[message[11]].open = 0\n        elif message[35] == \"8\":", "reports filled=0 open=0"),
    ("cancel-race", "self.request(order, {35: \"F\"", "order.open = 0; self.request(order, {35: \"F\"", "reports filled=0 open=0"),
    ("cancel-race", "== \"F\":", "== \"F\" and self.sent[-1][35] != \"F\":", "reports filled=0 open=6"),
    ("replace-race", "self.request(order, {35: \"G\"", "order.open = quantity; self.request(order, {35: \"G\"", "reports filled=0 open=7"),
    ("venue-cancel", OPEN, "order.open = order.open if message[150] == '4' and 41 not in message else message[151]", "reports filled=4 open=6"),
    ("expiry", OPEN, "order.open = order.open if message[150] == 'C' else message[151]", "reports filled=4 open=6"),
    ("bust", "order.filled -= Decimal(message[32])", "pass", "reports filled=7 open=3"),
    ("split-packets", "self.unread += data", "self.unread = data", "the client "),
    ("merged-packets", "self.unread = self.unread[end + 8 :]", "self.unread = b''", "reports filled=1"),
    ("gap-recovery", IN_ORDER, "        self.next_in = max(self.next_in, number)\n        if number < self", "no resend-request"),
    ("gap-recovery", "self.requested_to = number - 1", "self.requested_to = 999", "no resend-request"),
    ("duplicate", "return  # A duplicate.", "return self.apply(message)", "reports filled=12"),
    ("reconnect", "self.send({35: \"A\",", "self.sent, self.next_in = [], 1\n        self.send({35: \"A\", 141: \"Y\",", "has reset its sequence numbers"),
    ("garbled", "if sum(start) % 256 == int(checksum):", "if checksum:", "no resend-request"),
    ("restart", "vars(self).update(pickle.loads(store.read_bytes()))", "pass", "the "),
    ("restart", "store.read_bytes()))", "store.read_bytes())); [setattr(it, 'value', 0) for it in self.orders.values()]", "the client reports quantity=8"),
    ("restart", "store.read_bytes()))", "store.read_bytes())); [setattr(it, 'cl_ord_id', name) for name, it in reversed(self.orders.items())]", "wrong order"),
    ("random", "order.filled += Decimal(message[32])", "order.filled += int(float(message[32]))", "with fractional quantities"),
    ("random", "order.value -= Decimal(message[32]) * Decimal(message[31])", "order.value -= Decimal(message[32]) * Decimal(message.get(44, message[31]))", "with busts"),
    ("silence", "silence_s >= 2.4 * HEARTBEAT_S", "False", "not closed the silent connection"),
    ("random", "== \"F\":", "== \"F\" and message.get(851) != \"2\":", "|851=2|"),
    ("random", "order.value += Decimal(message[32]) * Decimal(message[31])", "order.value += Decimal(message[32]) * Decimal(message.get(44, message[31]))", "seed 1, first wrong report"),
    ("random", "client.log_on()", "client.log_on(); client.orders |= {name: Order('', '', '') for name, it in client.orders.items() if not it.open}", "with a disconnect"),
    ("random", "= b\"\", 0, False", "= b'', self.requested_to, False", "with a disconnect during a resend"),
    ("random", "\"buy\" else \"2\")", "'buy' else '2', open=Decimal(quantity))", "that the sandbox has made invalid"),
    ("random", "elif message[35] == \"8\":", "elif message[35] == '8' and 97 not in message:", "PossResend"),
    ("gap-fill", "int(following[36]) if following[35] == \"4\" else ", "", "reports filled=0 open=0"),
];

#[rustfmt::skip]
const SBE_SEEN: &[Mutant] = &[
    ("logon", "timestamp = time.time_ns()", "timestamp = time.time_ns() // 1000", "reason=Timestamp"),
    ("logon", "HEARTBEAT_S * 1000", "HEARTBEAT_S", "reason=KeepaliveInterval"),
    ("logout", "client.log_out()", "client.log_out(); sys.exit()", "before the venue confirmed"),
    // A query that crosses the Terminate is sent again, which would use up a single skipped number.
    ("venue-logout", "\"<QIIBI\", len(self.sent) + 1", "\"<QIIBI\", len(self.sent) + 10", "reason=100"),
    ("order-lifecycle", "terms = mantissa(price), mantissa(quantity)", "terms = mantissa(quantity), mantissa(price)", "wrong quantity"),
    ("order-lifecycle", "int(Decimal(decimal).scaleb(8))", "int(float(decimal) * 1e8)", "`buy C 1 ACME 70.10`"),
    ("order-lifecycle", "1), order.id,", "1), 0,", "wrong order"),
];

#[rustfmt::skip]
const SBE_TIMED_OUT: &[Mutant] = &[
    ("heartbeat", ">= HEARTBEAT_S:", ">= HEARTBEAT_S * 1000:", "no heartbeat"),
    ("heartbeat", "self.unread += data", "self.unread += data; self.last_sent = time.monotonic()", "no heartbeat"),
    ("test-request", "if is_lapsed:", "if False:", "no response to the test request"),
    ("venue-logout", "            self.log_out()", "            pass", "not confirmed the logout"),
    ("order-lifecycle", ".filled += last_qty", ".filled = last_qty", "reports filled=2 open=6"),
    ("order-reject", "else 2)", "else 2, open=mantissa(quantity))", "reports filled=0 open=1"),
    ("cancel-reject", "pass  # A rejected", "self.by_id[struct.unpack_from('<Q', body)[0]].open = 0  #", "reports filled=0 open=0"),
    ("cancel-race", "self.send(CANCEL, ", "order.open = 0; self.send(CANCEL, ", "reports filled=0 open=0"),
    ("replace-race", "self.send(CANCEL_REPLACE, ", "order.open = mantissa(quantity); self.send(CANCEL_REPLACE, ", "reports filled=0 open=7"),
    ("replace-race", "<Q128xq", "<Q112xq", "reports filled=2 open=7"),
    ("venue-cancel", "in (CANCELED, EXPIRED):", "== EXPIRED or template == CANCELED and self.sent[-1][0] == CANCEL:", "reports filled=4 open=6"),
    ("expiry", "in (CANCELED, EXPIRED):", "== CANCELED:", "reports filled=4 open=6"),
    ("bust", "else -last_qty", "else 0", "reports filled=7 open=3"),
    ("split-packets", "self.unread += data", "self.unread = data", "the client "),
    ("merged-packets", "self.unread[length:]", "b'' if template == TRADE else self.unread[length:]", "reports filled=1"),
    ("gap-recovery", "self.known_end = max(self.known_end, end)", "self.next_in = max(self.next_in, end)", "no resend-request"),
    ("gap-recovery", "self.requested_end = self.next_in + count", "self.requested_end = 999", "no resend-request"),
    ("gap-recovery", "self.recover(next_number)", "pass", "reports filled=37"),
    ("duplicate", "return  # A duplicate.", "return self.apply(template, block[REPORT_HEAD_BYTES:])", "reports filled=12"),
    ("restart", "vars(self).update(pickle.loads(store.read_bytes()))", "pass", "the "),
    ("silence", "> 2 * HEARTBEAT_S", "> 2000 * HEARTBEAT_S", "not closed the silent connection"),
    ("random", "elif template == RESTATED:", "elif False:", "first wrong report [ExecutionReportRestated"),
    ("lost-order", "self.send(*request)", "self.by_cl_ord_id[first].open = mantissa('1')", "reports filled=0 open=1"),
    ("reconnect", "        if self.version_id:", "        self.sent, self.next_in, self.known_end, self.version_id = [], 1, 0, 0\n        if self.version_id:", "has reset its sequence numbers"),
    ("reconnect", "self.recover(struct.unpack_from(\"<16xQ\", block)[0])", "self.next_in = struct.unpack_from(\"<16xQ\", block)[0]", "reports filled=0 open=10"),
];

#[rustfmt::skip]
const FIX_BOOK_TIMED_OUT: &[Mutant] = &[
    ("market-data", "book.pop(level, None)", "pass", "reports bid=100."),
    ("market-data", "in group(fields, 279):", "in group(fields, 279)[-1:]:", "the client reports bid="),
    ("market-data", "book[level] = Decimal(entry[271])", "book[level] = book.get(level, 0) + Decimal(entry[271])", "reports bid_size="),
    ("market-data", "if entry[279] == DELETE:", "if entry[279] != '0':", "the client reports bid"),
    ("market-data-gap", "if number > self.next_in:", "if False:", "reports bid=100."),
    ("market-data-gap", "self.send(\"2\", [(7, str(self.next_in)), (16, \"0\")])", "pass", "reports bid=0 ask=0"),
    ("market-data-reconnect", "self.subscribed.clear()", "pass", "reports bid=0 ask=0"),
];

#[rustfmt::skip]
const SBE_BOOK_TIMED_OUT: &[Mutant] = &[
    ("market-data", "elif template == ORDER_DELETE:", "elif False:", "reports bid=100."),
    ("market-data", "elif template == ORDER_EXECUTE and", "elif False and", "reports bid=100."),
    ("market-data", "\"<30xq\"", "\"<38xq\"", "the client reports bid="),
    // The prices become wrong between the response about them and the one about their sizes.
    ("market-data", "            case []:", "                if bid > 100: subscriber.books[subscriber.instruments[symbol]].orders[0] = Order(BUY, 200 * 10**8, 1)\n            case []:", "reports bid=200"),
    ("market-data-gap", "elif sequence > self.next_sequence:", "elif not self.next_sequence:", "reports bid=100."),
    ("market-data-gap", "self.books, self.buffered, self.snapshot, self.complete_from = {}, {},", "self.snapshot, self.complete_from =", "reports bid=100."),
];

/// Limit on the mutants that run at once, shared by the tests of this file. Each mutant starts a
/// venue and Python; without a limit, they starve other tests of CPU time.
const RUNNING_MAX: usize = 12;

fn each_fails(client: &str, protocol: &str, mutants: &[Mutant], timeout: &str) {
    static TURNS: [Mutex<()>; RUNNING_MAX] = [const { Mutex::new(()) }; RUNNING_MAX];
    static STARTED: AtomicUsize = AtomicUsize::new(0);
    std::thread::scope(|scope| {
        for (case, right, wrong, cause) in mutants {
            assert_eq!(client.matches(right).count(), 1, "{right}");
            scope.spawn(move || {
                let _turn = TURNS[STARTED.fetch_add(1, Ordering::Relaxed) % RUNNING_MAX].lock();
                let options = ["--protocol", protocol, "--case", case, "--timeout", timeout];
                let (code, text) = certify(&options, &client.replace(right, wrong));
                let is_found = text.starts_with(&format!("FAIL {case}")) && text.contains(cause);
                assert!(code == Some(1) && is_found, "{wrong}: {text}");
            });
        }
    });
}

#[test]
fn each_bug_that_the_venue_sees_fails_its_case() {
    each_fails(CLIENT, "fix", SEEN, "120s");
    each_fails(SBE_CLIENT, "sbe", SBE_SEEN, "120s");
}

#[test]
#[ignore = "full tier: real timers"]
fn each_omission_times_out_in_its_case() {
    each_fails(CLIENT, "fix", TIMED_OUT, "20s");
}

#[test]
#[ignore = "full tier: real timers"]
fn each_omission_in_sbe_times_out_in_its_case() {
    each_fails(SBE_CLIENT, "sbe", SBE_TIMED_OUT, "20s");
}

#[test]
#[ignore = "full tier: real timers"]
fn each_omission_in_market_data_times_out_in_its_case() {
    std::thread::scope(|scope| {
        scope.spawn(|| each_fails(FIX_BOOK, "fix", FIX_BOOK_TIMED_OUT, "10s"));
        each_fails(SBE_BOOK, "sbe", SBE_BOOK_TIMED_OUT, "10s");
    });
}

#[test]
fn every_case_has_a_mutant_and_says_what_its_failure_means() {
    for (options, count, mutants) in [
        ("--print", 24, [SEEN, TIMED_OUT].concat()),
        ("--print --protocol sbe", 22, [SBE_SEEN, SBE_TIMED_OUT].concat()),
        ("--print --market-data", 3, FIX_BOOK_TIMED_OUT.into()),
        ("--print --market-data --protocol sbe", 2, SBE_BOOK_TIMED_OUT.into()),
    ] {
        let (_, printed) = certify(&options.split(' ').collect::<Vec<_>>(), "");
        let cases: Vec<&str> = printed.split("\n\n# ").collect();
        assert_eq!(cases.len(), count);
        for case in cases {
            let (name, text) = case.trim_start_matches("# ").split_once('\n').unwrap();
            assert!(mutants.iter().any(|mutant| mutant.0 == name), "{options}: {name}");
            assert!(text.starts_with("# The "), "{name}");
        }
    }
}
