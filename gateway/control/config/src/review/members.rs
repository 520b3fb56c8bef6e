//! Reviews accounts and sessions.

use super::{Doubt, Setup, likewise, listed, shell_word};
use crate::planning::funding::{self, Unchecked, fund_command};
use crate::planning::member_index::NamedAccount;
use admin::{Key, Kind};
use std::collections::{BTreeMap, BTreeSet};

pub(super) fn unchecked_accounts(setup: &Setup<'_>) -> Option<Doubt> {
    let unchecked = funding::unchecked_accounts(setup.store, setup.engine);
    let first = unchecked.first()?;
    if setup.listed_instruments().all(|it| it.base.is_none()) || !has_funded_account(setup) {
        return None;
    }
    let name = |account: &Unchecked<'_>| match account {
        Unchecked::Account(id) => format!("account {id}"),
        Unchecked::Implicit(comp_id, _) => format!("session {comp_id}"),
    };
    let commands = match first {
        Unchecked::Implicit(comp_id, account) if account.firm == 0 || account.name.is_empty() => {
            commands_for_own_account(setup, comp_id, account)
        }
        named => commands_to_fund(setup, &named.id()),
    };
    Some(Doubt {
        count: unchecked.len(),
        problem: format!(
            "unfunded beside funded accounts: {}. They can sell what they do not have, and the \
             buyer can withdraw it",
            listed(unchecked.iter().map(name))
        ),
        fix: format!(
            "{commands}{}; or give each an [[account]] that states `funded`",
            likewise(unchecked.len())
        ),
    })
}

/// Open orders would prevent it, and can have come since the review.
fn commands_to_fund(setup: &Setup<'_>, id: &str) -> String {
    let fund = fund_command(id, setup.store);
    format!("`portcullis operate cancel account {}`, `{fund}`", shell_word(id))
}

fn has_funded_account(setup: &Setup<'_>) -> bool {
    let accounts = setup.engine.risk().accounts();
    if (0..accounts.count()).any(|at| accounts.get(at).funded) {
        return true;
    }
    // The tables of a file are reviewed before the engine has them.
    let is_pending = !setup.store.is_of(setup.engine);
    let is_funded = |(id, stored): (&str, &[u8])| {
        let account = crate::planning::store::entity(Kind::Account, id, stored);
        account.get("funded").map_or_else(|| funding::has_deposit(&account), |is| is == true)
    };
    is_pending && setup.store.range(Kind::Account, "").any(is_funded)
}

/// The commands that give a session a new account, and if need be a firm. Its orders would stay with
/// the old account, so they are cancelled: at once, and again if it has sent more in between.
fn commands_for_own_account(setup: &Setup<'_>, comp_id: &str, account: &NamedAccount) -> String {
    let is_free = |kind, id: &String| !setup.store.has(&Key::new(kind, id));
    let session = shell_word(comp_id);
    let cancel = format!("cancel session {session}");
    let mut commands = vec![cancel.clone()];
    let mut firm = account.firm;
    if firm == 0 {
        firm = (1..).find(|it: &u32| is_free(Kind::Firm, &it.to_string())).expect("some are free");
        commands.push(format!("create firm {firm}"));
    }
    let mut names = std::iter::once("MAIN".into()).chain((2..).map(|n| format!("MAIN{n}")));
    let name = names.find(|name| is_free(Kind::Account, &format!("{firm}/{name}")));
    let name = name.expect("some are free");
    commands.push(format!("create account {firm}/{name}"));
    commands.push(format!("set session {session} firm={firm} account={name}"));
    commands.push(cancel);
    Vec::from_iter(commands.iter().map(|it| format!("`portcullis operate {it}`"))).join(", ")
}

pub(super) fn shared_users(setup: &Setup<'_>) -> Option<Doubt> {
    let users = &setup.store.member_index.users;
    let mut first_firms = BTreeMap::new();
    let mut strangers = Vec::new();
    for (comp_id, user) in users {
        let (first, firm) = *first_firms.entry(user.number).or_insert((comp_id, user.firm));
        if firm != user.firm {
            strangers.push((user.number, first, comp_id));
        }
    }
    let (_, _, comp_id) = strangers.first()?;
    let taken = BTreeSet::from_iter(first_firms.keys());
    let free = (1..).find(|number| !taken.contains(number)).expect("some are free");
    let pair = |(number, a, b): &(u32, &String, &String)| format!("{number} ({a} and {b})");
    Some(Doubt {
        count: strangers.len(),
        problem: format!(
            "sessions of different firms have one user number: {}. A mass cancel or a block of \
             that user hits both firms",
            listed(strangers.iter().map(pair))
        ),
        fix: format!(
            "`portcullis operate set session {} user={free}`{}",
            shell_word(comp_id),
            likewise(strangers.len())
        ),
    })
}
