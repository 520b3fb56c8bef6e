//! Catches panics that are expected: a process that must stop does so, and the simulation
//! continues.

use std::cell::RefCell;
use std::panic::{AssertUnwindSafe, catch_unwind, set_hook, take_hook};
use std::sync::Once;

thread_local! {
    /// Inside [`caught`]: message and place of the panic.
    static SAID: RefCell<Option<String>> = const { RefCell::new(None) };
}

static HOOK: Once = Once::new();

/// Calls `work`. A panic in it is not printed but returned as an error with its message and place.
pub(crate) fn caught(work: impl FnOnce() -> Result<(), String>) -> Result<(), String> {
    HOOK.call_once(|| {
        let usual = take_hook();
        set_hook(Box::new(move |info| {
            let quiet = SAID.with_borrow_mut(|printed| {
                printed.as_mut().map(|printed| {
                    let text = info.payload().downcast_ref::<String>().map(String::as_str);
                    let text = text.or(info.payload().downcast_ref::<&str>().copied());
                    let text = text.unwrap_or("");
                    *printed = format!("{text} ({})", info.location().expect("always there"));
                })
            });
            if quiet.is_none() {
                usual(info);
            }
        }));
    });
    let outside = SAID.replace(Some(String::new()));
    let done = catch_unwind(AssertUnwindSafe(work));
    let printed = SAID.replace(outside);
    // A hook that another test has installed later may have kept the panic from ours.
    let printed = printed.filter(|printed| !printed.is_empty());
    done.unwrap_or_else(|panic| Err(printed.or(panic.downcast_ref().cloned()).unwrap_or_default()))
}
