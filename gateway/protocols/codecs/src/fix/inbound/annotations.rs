//! Reads the regulatory fields of an order, which its reports return (docs/fix/orders.md).
//!
//! A client whose dictionary lacks a field would reject a report that has it. So an order gets an
//! annotation only if it has a field of MiFID II, and then with all of its parties.

use super::Request;
use super::reader::objection;
use crate::fix::decimal::parse_uint;
use crate::fix::fields::Fields;
use crate::fix::tables::{msg_type, tag};
use engine::log::annotation::{TAGS, TOO_LONG, encode, is_of_mifid, pack};
use sbe_schemas::header::Message;
use sbe_schemas::journal::{Annotation, OrderDetails};
use sbe_schemas::types::{FieldFault, Objection};

const PARTY_ROLE_QUALIFIER: u16 = 2376;
const NO_ORDER_ATTRIBUTES: u16 = 2593;
const ORDER_ATTRIBUTE_TYPE: u16 = 2594;
const ORDER_ATTRIBUTE_VALUE: u16 = 2595;
const ORDER_ORIGINATION: u16 = 1724;
const TRADING_CAPACITY: u16 = 1815;
const CLEARING_ACCOUNT_TYPE: u16 = 1816;
const SHORT_CODE: &[u8] = b"P";

const PARTY: [u16; 5] =
    [tag::NO_PARTY_IDS, tag::PARTY_ID, tag::PARTY_ID_SOURCE, tag::PARTY_ROLE, PARTY_ROLE_QUALIFIER];
const ATTRIBUTE: [u16; 3] = [NO_ORDER_ATTRIBUTES, ORDER_ATTRIBUTE_TYPE, ORDER_ATTRIBUTE_VALUE];
const NUMBERS: [u16; 6] = [
    PARTY_ROLE_QUALIFIER,
    NO_ORDER_ATTRIBUTES,
    ORDER_ATTRIBUTE_TYPE,
    ORDER_ORIGINATION,
    TRADING_CAPACITY,
    CLEARING_ACCOUNT_TYPE,
];

/// The annotation of the order at `position` in a request. A fault becomes the objection in `details`,
/// unless they have one.
pub(super) fn read(
    request: &Request<'_>,
    position: usize,
    details: &mut OrderDetails,
) -> Option<Annotation> {
    let is_list = request.kind == msg_type::NEW_ORDER_LIST;
    if !(is_list
        || request.fields.has_borrowed()
        || request.fields.get(tag::NO_PARTY_IDS).is_some())
    {
        return None;
    }
    let own = || fields_of(&request.fields, is_list.then_some(position));

    // The scan gives these tags no level, so the groups are put together here.
    let grouped = || {
        let parties = own().filter(|(tag, _)| PARTY.contains(tag));
        let attributes = own().filter(|(tag, _)| ATTRIBUTE.contains(tag));
        parties
            .chain(attributes)
            .chain(own().filter(|(tag, _)| !PARTY.contains(tag) && !ATTRIBUTE.contains(tag)))
    };
    if !own().any(|(tag, value)| is_of_mifid(tag, value)) {
        // An empty annotation lets the engine reject short codes that would leave stored ones stale.
        let has_short_codes = request.kind == msg_type::ORDER_CANCEL_REPLACE_REQUEST
            && own().any(|field| field == (tag::PARTY_ID_SOURCE, SHORT_CODE));
        return has_short_codes.then_some(Annotation::ZERO);
    }
    let fits = |annotation: &Annotation| pack(details, annotation).is_some();
    let read = check(grouped()).and_then(|()| encode(grouped()).filter(fits).ok_or(TOO_LONG));
    if let (Err(objection), 0) = (read, details.objection.tag.get()) {
        details.objection = objection;
    }
    read.ok()
}

/// The fields that an annotation can have. In a list, those of one order and those before the first.
fn fields_of<'a>(
    fields: &Fields<'a>,
    position: Option<usize>,
) -> impl Iterator<Item = (u16, &'a [u8])> {
    let mut orders = 0;
    fields.iter().filter_map(move |field| {
        orders += usize::from(field.tag == tag::CL_ORD_ID);
        let is_own = orders == 0 || position.is_none_or(|position| position + 1 == orders);
        (is_own && TAGS.contains(&field.tag)).then_some((field.tag, field.value))
    })
}

/// Checks what the dictionary does not, so that no report or drop copy is malformed.
fn check<'a>(fields: impl Iterator<Item = (u16, &'a [u8])>) -> Result<(), Objection> {
    let mut previous = 0;
    let mut seen = 0_u32;
    let mut attributes_left = 0_u64;
    for (tag, value) in fields {
        let number = parse_uint(value).ok();
        if number.is_none() && NUMBERS.contains(&tag) {
            return Err(objection(tag, FieldFault::UnsupportedValue));
        }
        let bit = 1 << TAGS.iter().take_while(|known| **known != tag).count();
        let is_in_place = match tag {
            tag::PARTY_ID | tag::PARTY_ID_SOURCE | tag::PARTY_ROLE => true,
            PARTY_ROLE_QUALIFIER => {
                matches!(previous, tag::PARTY_ID | tag::PARTY_ID_SOURCE | tag::PARTY_ROLE)
            }
            ORDER_ATTRIBUTE_TYPE => attributes_left != 0,
            ORDER_ATTRIBUTE_VALUE => previous == ORDER_ATTRIBUTE_TYPE,
            _ => seen & bit == 0,
        };
        if !is_in_place {
            return Err(objection(tag, FieldFault::Conflict));
        }
        match tag {
            NO_ORDER_ATTRIBUTES => attributes_left = number.unwrap_or(0),
            ORDER_ATTRIBUTE_TYPE => attributes_left -= 1,
            _ => {}
        }
        seen |= bit;
        previous = tag;
    }
    if attributes_left == 0 {
        Ok(())
    } else {
        Err(objection(ORDER_ATTRIBUTE_TYPE, FieldFault::Missing))
    }
}
