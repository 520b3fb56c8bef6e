//! FIX messages as lists of fields. Validation is left to the venue.

use crate::proxy::rejects::Reason;
use crate::values::timestamp;
use crate::venue::MEMBER_SECRET;
use crate::wire::{Kind, Message, OrderKind};
use codecs::fix::frame::{self, Frame};
use jiff::SignedDuration;
use jiff::civil::DateTime;
use std::str::FromStr;
use std::time::Duration;

const SOH: u8 = 1;
/// Above the venue's limit, so that the venue is the one that rejects.
const MESSAGE_BYTES_MAX: usize = 1 << 16;
/// Fields whose length is given by the field before them, and that may contain SOH.
const DATA_TAGS: [u32; 5] = [89, 91, 96, 213, 355];
/// Password, NewPassword and RawData.
const SECRET_TAGS: [u32; 3] = [554, 925, 96];

/// A UTCTimestamp without its fraction.
const SECONDS: (&str, usize) = ("%Y%m%d-%H:%M:%S", 17);

/// The fields of a well-framed message, from BeginString to CheckSum.
pub(crate) struct Fields(Vec<(u32, Vec<u8>)>);

impl Fields {
    pub(crate) fn parse(mut bytes: &[u8]) -> Option<Self> {
        let framed = frame::next(bytes, MESSAGE_BYTES_MAX);
        if !matches!(framed, Frame::Message { .. } | Frame::OtherVersion { .. }) {
            return None;
        }
        let mut fields: Vec<(u32, Vec<u8>)> = Vec::new();
        while !bytes.is_empty() {
            let (tag, rest) = bytes.split_at(bytes.iter().position(|byte| *byte == b'=')?);
            let tag = parse(tag)?;
            let rest = &rest[1..];
            let stated = fields.last().filter(|_| DATA_TAGS.contains(&tag));
            let stated = stated.and_then(|(_, length)| parse::<usize>(length));
            let length = (stated.filter(|length| rest.get(*length) == Some(&SOH)))
                .or_else(|| rest.iter().position(|byte| *byte == SOH))?;
            fields.push((tag, rest[..length].to_vec()));
            bytes = &rest[length + 1..];
        }
        Some(Self(fields))
    }

    pub(crate) fn get(&self, tag: u32) -> Option<&[u8]> {
        self.0.iter().find(|(found, _)| *found == tag).map(|(_, value)| &value[..])
    }

    pub(crate) fn parsed<T: FromStr>(&self, tag: u32) -> Option<T> {
        parse(self.get(tag)?)
    }

    /// The runs of fields that begin with this tag.
    pub(crate) fn entries(&self, tag: u32) -> impl Iterator<Item = Self> {
        let runs = self.0.chunk_by(move |_, (next, _)| *next != tag);
        runs.filter(move |run| run[0].0 == tag).map(|run| Self(run.to_vec()))
    }

    pub(crate) fn add_if_missing(&mut self, tag: u32, value: Option<&[u8]>) {
        if let (None, Some(value)) = (self.get(tag), value) {
            self.0.insert(self.0.len() - 1, (tag, value.to_vec()));
        }
    }

    /// Says that its content may have been sent under another sequence number.
    pub(crate) fn mark_poss_resend(&mut self) {
        if let Some(at) = self.0.iter().position(|(tag, _)| *tag == 52) {
            self.0.insert(at, (97, b"Y".to_vec()));
        }
    }

    /// Changes a field that is there.
    pub(crate) fn replace(&mut self, tag: u32, value: &[u8]) {
        if let Some((_, old)) = self.0.iter_mut().find(|(found, _)| *found == tag) {
            *old = value.to_vec();
        }
    }

    /// Replaces the credentials of a Logon with those that every member has.
    pub(crate) fn sign(&mut self) {
        self.0.retain(|(tag, _)| ![553, 95].contains(tag) && !SECRET_TAGS.contains(tag));
        let secret = MEMBER_SECRET.as_bytes().to_vec();
        let credentials = match self.get(8) {
            Some(b"FIX.4.2") => vec![(95, secret.len().to_string().into_bytes()), (96, secret)],
            _ => vec![(554, secret)],
        };
        let trailer = self.0.len() - 1;
        self.0.splice(trailer..trailer, credentials);
    }

    pub(crate) fn remove(&mut self, tag: u32) {
        self.0.retain(|(found, _)| *found != tag);
    }

    /// Makes it a possible duplicate of itself.
    pub(crate) fn mark_resent(&mut self) {
        if let Some(at) = self.0.iter().position(|(tag, _)| *tag == 52) {
            let original = self.0[at].1.clone();
            self.0.splice(at..at, [(43, b"Y".to_vec()), (122, original)]);
        }
    }

    /// Sets SendingTime with the precision that it has. OrigSendingTime may not be later.
    pub(crate) fn set_sending_time(&mut self, time_ns: u64) {
        let text = timestamp(time_ns).strftime("%Y%m%d-%H:%M:%S%.9f").to_string();
        let length = self.get(52).map_or(0, <[u8]>::len).min(text.len());
        let time = &text.as_bytes()[..length];
        self.replace(52, time);
        if self.get(122).is_some_and(|original| original > time) {
            self.replace(122, time);
        }
    }

    /// Adds seconds to SendingTime and OrigSendingTime. A malformed one stays as it is.
    pub(crate) fn shift_times(&mut self, seconds: i64) {
        let (format, length) = SECONDS;
        let shifted = |value: &[u8]| {
            let time = DateTime::strptime(format, value.get(..length)?).ok()?;
            let time = time.checked_add(SignedDuration::from_secs(seconds)).ok()?;
            Some([time.strftime(format).to_string().as_bytes(), &value[length..]].concat())
        };
        for (_, value) in self.0.iter_mut().filter(|(tag, _)| matches!(tag, 52 | 122)) {
            *value = shifted(value).unwrap_or_else(|| value.clone());
        }
    }

    pub(super) fn reverse_side(&mut self) {
        self.replace(54, if self.get(54) == Some(b"1") { b"2" } else { b"1" });
    }

    /// With the codes that the venue has for a reason which the FIX version does not list.
    pub(super) fn set_reason(&mut self, reason: Reason) {
        let is_fix42 = self.get(8) == Some(b"FIX.4.2");
        let (tag, code) = match (reason, reason.code()) {
            (Reason::Order(_), 9..) if is_fix42 => (103, 0),
            (Reason::Cancel(_), 4..) if is_fix42 => (102, 2),
            (Reason::Order(_), code) => (103, code.min(99)),
            (Reason::Cancel(_), code) => (102, code.min(99)),
        };
        self.replace(tag, code.to_string().as_bytes());
        self.replace(58, reason.text());
    }

    /// The message with a new BodyLength and CheckSum.
    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut body = Vec::new();
        for (tag, value) in self.0.get(2..self.0.len() - 1).unwrap_or_default() {
            body.extend([tag.to_string().as_bytes(), b"=", value, &[SOH]].concat());
        }
        let length = format!("\x019={}\x01", body.len());
        let mut bytes = [b"8=", self.get(8).unwrap_or_default(), length.as_bytes(), &body].concat();
        bytes.extend(format!("10={:03}\x01", frame::checksum(&bytes)).bytes());
        bytes
    }

    fn kind(&self) -> Kind {
        match (self.get(35).unwrap_or_default(), self.get(150).unwrap_or_default()) {
            (b"A", _) => Kind::Logon,
            (b"5", _) => Kind::Logout,
            (b"0", _) => Kind::Heartbeat,
            (b"1", _) => Kind::TestRequest,
            (b"2", _) => Kind::ResendRequest,
            (b"4", _) => Kind::SequenceReset,
            (b"3" | b"j", _) => Kind::SessionReject,
            (b"D", _) => Kind::NewOrder,
            (b"F", _) => Kind::Cancel,
            (b"G", _) => Kind::Replace,
            (b"9", _) => Kind::CancelReject,
            // FIX 4.2 has ExecTransType for busts, and two values of ExecType for trades.
            (b"8", _) if self.get(20) == Some(b"1") => Kind::Bust,
            (b"8", _) if self.get(20) == Some(b"3") => Kind::Other,
            (b"8", b"H") => Kind::Bust,
            (b"8", b"F" | b"1" | b"2") => Kind::Trade,
            (b"8", b"0") => Kind::Accepted,
            (b"8", b"4") => Kind::Canceled,
            (b"8", b"5") => Kind::Replaced,
            (b"8", b"8") => Kind::Rejected,
            (b"8", b"C") => Kind::Expired,
            _ => Kind::Other,
        }
    }

    fn text(&self) -> String {
        let field = |(tag, value): &(u32, Vec<u8>)| match SECRET_TAGS.contains(tag) {
            true => format!("{tag}=***|"),
            false => format!("{tag}={}|", value.escape_ascii()),
        };
        self.0.iter().map(field).collect()
    }
}

pub(super) fn frame_length(bytes: &[u8]) -> Option<usize> {
    match frame::next(bytes, MESSAGE_BYTES_MAX) {
        Frame::Incomplete { .. } => None,
        Frame::Message { len, .. } | Frame::OtherVersion { len } => Some(len),
        Frame::Garbled { skip, .. } => Some(skip),
        Frame::Lost { .. } => Some(bytes.len()),
    }
}

pub(super) fn read(frame: &[u8]) -> Option<Message> {
    let fields = Fields::parse(frame)?;
    let kind = fields.kind();
    let has_orders = matches!(fields.get(35), Some(b"D" | b"E" | b"S" | b"i"));
    let accounts = fields.0.iter().filter(|(tag, _)| *tag == 1 && has_orders);
    Some(Message {
        kind,
        text: fields.text(),
        seq: fields.parsed(34),
        is_resent: fields.get(43) == Some(b"Y"),
        is_reset: fields.get(141) == Some(b"Y"),
        comp_id: fields.parsed(if kind == Kind::Logon { 49 } else { 115 }),
        heartbeat_interval: fields.parsed(108).map(Duration::from_secs),
        accounts: accounts.filter_map(|(_, name)| parse(name)).collect(),
        test_req_id: fields.parsed(112),
        cl_ord_id: fields.parsed(11),
        orig_cl_ord_id: fields.parsed(41),
        order_id: fields.parsed(37),
        trade_id: fields.parsed(527),
        instrument: fields.parsed(55),
        is_buy: fields.get(54).map(|side| side == b"1"),
        quantity: fields.parsed(38),
        price: fields.parsed(44),
        order_kinds: if kind == Kind::NewOrder {
            OrderKind::all_of_fix(&fields)
        } else {
            Vec::new()
        },
        last_qty: fields.parsed(32),
        last_px: fields.parsed(31),
        next_seq: None,
    })
}

/// Changes the last digit of the checksum.
pub(crate) fn garble(frame: &mut [u8]) {
    if let [.., digit, SOH] = frame {
        *digit ^= 1;
    }
}

/// Changes the fields of a message.
pub(crate) fn edit(frame: &mut Vec<u8>, change: impl FnOnce(&mut Fields)) {
    if let Some(mut fields) = Fields::parse(frame) {
        change(&mut fields);
        *frame = fields.encode();
    }
}

fn parse<T: FromStr>(bytes: &[u8]) -> Option<T> {
    std::str::from_utf8(bytes).ok()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn message(version: &str, body: &str) -> Vec<u8> {
        let start = format!("8={version}|9={}|{body}", body.len()).replace('|', "\x01");
        format!("{start}10={:03}\x01", frame::checksum(start.as_bytes())).into_bytes()
    }

    #[test]
    fn a_logon_gets_the_members_secret_whatever_it_had() {
        let mut logon =
            Fields::parse(&message("FIX.4.4", "35=A|95=3|96=a|b|553=me|98=0|")).unwrap();
        assert!(logon.text().contains("|96=***|553=me|"), "{}", logon.text());
        logon.sign();
        assert_eq!(logon.encode(), message("FIX.4.4", &format!("35=A|98=0|554={MEMBER_SECRET}|")));
    }

    #[test]
    fn an_original_sending_time_is_never_after_the_sending_time() {
        let mut fields =
            Fields::parse(&message("FIX.4.2", "35=8|52=20990101-00:00:00.000|")).unwrap();
        fields.mark_resent();
        fields.set_sending_time(1_500_000_000);
        let body = "35=8|43=Y|122=19700101-00:00:01.500|52=19700101-00:00:01.500|";
        assert_eq!(fields.encode(), message("FIX.4.2", body));
    }
}
