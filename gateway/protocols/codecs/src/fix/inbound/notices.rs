//! A Heartbeat of a web gateway that carries a `WebNotice` for the other instances, or a `FundsMove`.

use super::{Expected, Violation, number, reject, text};
use crate::fix::fields::{Fields, Reason};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{CommandHead, Decimal8};

/// The venue's own tags for `kind`, `value`, `requestHigh`, `requestLow` and `expiresMs`.
pub const NOTICE_TAGS: [u16; 5] = [5031, 5032, 5033, 5034, 5035];

/// The same for firm, account, asset, the mantissa of the amount, and `toPartition`.
pub const MOVE_TAGS: [u16; 5] = [5036, 5037, 5038, 5039, 5040];

/// Only a session that acts for others can have verified a signature. Readers of the log rely on it.
pub(super) fn is_notice(fields: &Fields<'_>, expected: &Expected<'_>) -> bool {
    expected.acts_for_others && fields.get(NOTICE_TAGS[0]).is_some()
}

pub(super) fn notice(fields: &Fields<'_>, head: CommandHead) -> Result<j::WebNotice, Violation> {
    let [kind, value, high, low, expires] = NOTICE_TAGS;
    let too_large = |tag| move |_| reject(Reason::ValueIsIncorrect, tag);
    Ok(j::WebNotice {
        head,
        request_high: number(fields, high)?.into(),
        request_low: number(fields, low)?.into(),
        expires_ms: number(fields, expires)?.into(),
        value: u32::try_from(number(fields, value)?).map_err(too_large(value))?.into(),
        kind: number(fields, kind)?.try_into().map_err(too_large(kind))?,
    })
}

pub(super) fn is_move(fields: &Fields<'_>, expected: &Expected<'_>) -> bool {
    expected.acts_for_others && fields.get(MOVE_TAGS[0]).is_some()
}

pub(super) fn funds_move(
    fields: &Fields<'_>,
    head: CommandHead,
) -> Result<j::FundsMove, Violation> {
    let [firm, account, asset, amount, partition] = MOVE_TAGS;
    let too_large = |tag| move |_| reject(Reason::ValueIsIncorrect, tag);
    let mut command = j::FundsMove { head, ..Message::ZERO };
    command.balance.firm = u32::try_from(number(fields, firm)?).map_err(too_large(firm))?.into();
    command.balance.account = text(fields, account)?;
    command.balance.asset_name = text(fields, asset)?;
    command.amount = Decimal8::new(number(fields, amount)?.try_into().map_err(too_large(amount))?);
    command.to_partition = number(fields, partition)?.try_into().map_err(too_large(partition))?;
    Ok(command)
}
