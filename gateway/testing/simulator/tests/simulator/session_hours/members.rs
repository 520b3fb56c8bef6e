//! A member that begins new sequence numbers in each window, and collects its fills.

use net::stream::sim::SimClient;
use sbe_client::{Key, Memory, Received, Session, Wants, Width};
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{Decimal8, Decimal8Null, EventFlags, OrdType, Side, TimeInForce};
use simulator::venue::fake::Fake;
use simulator::venue::world::World;
use testkit::fix::{Reader, Route};
use testkit::fix_rules::cast::VENUE;

pub const KEY: &str = "a key of thirty-two bytes or more";
const ONE: i64 = 100_000_000;

#[derive(Clone, Copy, PartialEq)]
pub enum Style {
    Fix,
    /// Its first Logon of a window has ResetSeqNumFlag (141).
    FixWithResetFlag,
    Binary,
}

pub struct Fill {
    pub cum_qty: u64,
    pub is_poss_resend: bool,
}

pub struct Member {
    pub fills: Vec<Fill>,
    /// It neither reads nor writes until its next connection.
    pub is_silent: bool,
    /// It logs out instead of requesting a gap.
    pub is_hasty: bool,
    /// It does not confirm the venue's Logout.
    pub is_curt: bool,
    /// It never requests a gap, as if it recovered by mass status.
    pub skips_gaps: bool,
    /// It sees a gap, but does not get to request it.
    pub delays_gaps: bool,
    style: Style,
    pub window: Option<u64>,
    /// With the life of the venue that it belongs to.
    connection: Option<(SimClient, usize)>,
    is_logged_on: bool,
    route: Route,
    reader: Reader,
    next_in: u64,
    next_out: u64,
    session: Session,
    unread: Vec<u8>,
}

impl Member {
    pub fn new(number: usize, style: Style) -> Self {
        let comp_id = Self::comp_id(number);
        let wants = Wants { keepalive_ms: 60_000, ..Wants::default() };
        Self {
            fills: Vec::new(),
            is_silent: false,
            is_hasty: false,
            is_curt: false,
            skips_gaps: false,
            delays_gaps: false,
            style,
            window: None,
            connection: None,
            is_logged_on: false,
            route: Route::new(&comp_id, VENUE),
            reader: Reader::default(),
            next_in: 1,
            next_out: 1,
            session: Session::new(
                &comp_id,
                Key::Hmac(KEY.into()),
                Width::Narrow,
                wants,
                Memory::default(),
            ),
            unread: Vec::new(),
        }
    }

    pub fn comp_id(number: usize) -> String {
        format!("M{number}")
    }

    pub fn memory(&self) -> Memory {
        self.session.memory()
    }

    /// Returns whether this is its first logon of the window.
    pub fn log_on(&mut self, world: &mut World<Fake>, window: u64) -> bool {
        let client = world.net().unwrap().connect(u8::from(self.style == Style::Binary)).unwrap();
        self.connection = Some((client, world.lives()));
        let is_first = self.window.replace(window) != Some(window);
        let mut out = Vec::new();
        if is_first {
            self.next_in = 1;
            self.next_out = 1;
        }
        match (self.style, is_first) {
            (Style::Binary, true) => self.session.negotiate(world.now(), &mut out),
            (Style::Binary, false) => self.session.open(world.now(), &mut out),
            (style, _) => {
                let reset =
                    if is_first && style == Style::FixWithResetFlag { "141=Y|" } else { "" };
                self.send_fix(world, "A", &format!("98=0|108=60|{reset}554=secret|"));
            }
        }
        self.write(world, &out);
        for _ in 0..1000 {
            world.step_on();
            self.read(world);
            if self.is_logged_on {
                return is_first;
            }
        }
        panic!("{} cannot log on in window {window}", self.route.sender);
    }

    pub fn hang_up(&mut self, world: &World<Fake>) {
        self.is_silent = false;
        if let Some(client) = self.client(world) {
            world.net().unwrap().client_reset(client);
        }
        self.connection = None;
        self.is_logged_on = false;
        self.reader.clear();
        self.unread.clear();
    }

    pub fn log_out(&mut self, world: &World<Fake>) {
        self.send_fix(world, "5", "");
    }

    pub fn heartbeat(&mut self, world: &World<Fake>) {
        if !self.is_logged_on {
            return;
        }
        if self.style != Style::Binary {
            return self.send_fix(world, "0", "");
        }
        let mut out = Vec::new();
        self.session.write_sequence(world.now(), &mut out);
        self.write(world, &out);
    }

    /// A good-till-cancel order at 10. `side` is as in FIX.
    pub fn order(&mut self, world: &World<Fake>, instrument: usize, side: u8, qty: i64) {
        let id = world.now().to_string();
        if self.style != Style::Binary {
            let fields =
                format!("11={id}|55=I{instrument}|54={side}|60=NOW|38={qty}|40=2|44=10|59=1|");
            return self.send_fix(world, "D", &fields);
        }
        let order = oe::NewOrder {
            cl_ord_id: fill_text(id.as_bytes()).unwrap(),
            instrument: (instrument as u32 + 1).into(),
            side: if side == 1 { Side::Buy } else { Side::Sell }.into(),
            ord_type: OrdType::Limit.into(),
            time_in_force: TimeInForce::GoodTillCancel.into(),
            price: Decimal8Null::new(Some(10 * ONE)),
            order_qty: Decimal8::new(qty * ONE),
            stop_px: Decimal8Null::NULL,
            display_qty: Decimal8Null::NULL,
            min_qty: Decimal8Null::NULL,
            ..Message::ZERO
        };
        let mut out = Vec::new();
        self.session.send(world.now(), order, &mut out);
        self.write(world, &out);
    }

    pub fn read(&mut self, world: &World<Fake>) {
        let Some(client) = self.client(world) else { return };
        let bytes = world.net().unwrap().client_recv(client);
        if self.style == Style::Binary {
            self.read_binary(world, &bytes)
        } else {
            self.read_fix(world, &bytes)
        }
    }

    fn read_fix(&mut self, world: &World<Fake>, bytes: &[u8]) {
        self.reader.push(bytes);
        while let Some(message) = self.reader.message() {
            let is_next = message.seq() == self.next_in;
            self.next_in += u64::from(is_next);
            match message.kind() {
                "A" => {
                    self.is_logged_on = true;
                    if !is_next && self.is_hasty {
                        self.send_fix(world, "5", "");
                    } else if self.skips_gaps {
                        self.next_in = message.seq() + 1;
                    } else if !is_next && !self.delays_gaps {
                        self.send_fix(world, "2", &format!("7={}|16=0|", self.next_in));
                    }
                }
                "1" if is_next => {
                    self.send_fix(world, "0", &format!("112={}|", message.number("112")))
                }
                "5" if self.is_curt => self.is_logged_on = false,
                "2" => self.send_fix(world, "4", &format!("36={}|", self.next_out + 1)),
                "4" if is_next => self.next_in = message.number("36"),
                "5" => {
                    self.is_logged_on = false;
                    self.send_fix(world, "5", "");
                }
                "8" if is_next && message.has("150=F") => {
                    self.fills.push(Fill {
                        cum_qty: message.number("14"),
                        is_poss_resend: message.has("97=Y"),
                    });
                }
                _ => {}
            }
        }
    }

    fn read_binary(&mut self, world: &World<Fake>, bytes: &[u8]) {
        self.unread.extend(bytes);
        let mut out = Vec::new();
        loop {
            let (used, received) =
                self.session.on_bytes(world.now(), &self.unread, &mut out).unwrap();
            self.unread.drain(..used);
            match received {
                None if used == 0 => return self.write(world, &out),
                Some(Received::Established { .. }) => self.is_logged_on = true,
                Some(Received::Terminated(_)) => self.is_logged_on = false,
                Some(Received::Report(report)) => {
                    self.fills.extend(report.get::<oe::ExecutionReportTrade>().map(|trade| Fill {
                        cum_qty: (trade.cum_qty.get() / ONE) as u64,
                        is_poss_resend: report.head.flags.has(EventFlags::POSS_RESEND),
                    }));
                }
                _ => {}
            }
        }
    }

    fn client(&self, world: &World<Fake>) -> Option<SimClient> {
        let (client, life) = self.connection?;
        (life == world.lives() && world.net().is_some() && !self.is_silent).then_some(client)
    }

    fn send_fix(&mut self, world: &World<Fake>, kind: &str, fields: &str) {
        self.write(world, &self.route.message(kind, self.next_out, world.now(), fields));
        self.next_out += 1;
    }

    fn write(&self, world: &World<Fake>, bytes: &[u8]) {
        if let Some(client) = self.client(world) {
            world.net().unwrap().client_send(client, bytes);
        }
    }
}
