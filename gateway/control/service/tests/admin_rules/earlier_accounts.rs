//! A file gives no balance checks to an account that an earlier release has made.

use crate::added_tables::{HEAD, file_of};
use crate::venue::Venue;
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{AdminResult, Boolean};

#[test]
fn only_a_new_account_is_funded() {
    let mut venue = Venue::new(None);
    let [old, new] = [b"OLD", b"NEW"].map(|name| fill_text(name).unwrap());
    venue.send(&j::FirmDefine { firm: 1.into(), ..Message::ZERO });
    let funded = Boolean::False.into();
    venue.send(&j::AccountDefine { firm: 1.into(), account: old, funded, ..Message::ZERO });
    for deposit in ["{}", "{ USD = '5' }"] {
        let account = |name| format!("{{ firm = 1, name = '{name}', deposit = {deposit} }}");
        let accounts = ["OLD", "NEW"].map(account).join(", ");
        let tables = "asset = [{ name = 'USD' }]\nfirm = [{ number = 1 }]\n";
        let file = file_of(&format!("{HEAD}{tables}account = [{accounts}]"));
        assert_eq!(venue.restart_with(&file), Ok(AdminResult::Done), "{}", venue.problems);
    }
    let risk = venue.engine.risk();
    let is_funded = |name| risk.accounts().get(risk.find_account(1, &name).unwrap()).funded;
    assert_eq!([old, new].map(is_funded), [false, true]);
}
