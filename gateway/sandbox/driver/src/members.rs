//! The members that controls can name: one for every CompID and API key that has appeared.
//!
//! One that the venue has, as from `--apply`, stays as it is defined. Any other becomes a firm
//! with a session and funded accounts, by ordinary admin commands.

use crate::controls::{Access, Port};
use crate::venue::{MEMBER_SECRET, PASSWORD_HASH, Venue};
use admin::command::Command;
use admin::entity::{Fields, Key, Kind};
use admin::request::Operation;
use admin::request::{Funds, Paging, Query};
use admin::response::Page;
use anyhow::{Context, bail, ensure};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// The session of the web gateway.
pub(crate) const WEB_SESSION: &str = "SANDBOX-WEB";
/// The member whose key the trading page offers.
pub(crate) const DEMO: &str = "DEMO";
/// Lower numbers are left to `--apply`.
const FIRST_FIRM: usize = 1001;
/// What an account gets of every asset.
const FUNDS: &str = "100000000";
const AMPLE_FUNDS: &str = "1000000000000";
const TRADES_KEPT: usize = 1000;
/// Of one member. A client that puts something else than an account into tag 1 reaches it.
const ACCOUNTS_MAX: usize = 10_000;
const COMP_ID_BYTES_MAX: usize = 24;
const ACCOUNT_BYTES_MAX: usize = 16;

#[derive(Default)]
pub(crate) struct Member {
    pub(crate) comp_id: String,
    /// `FIRM/NAME`
    pub(crate) account: String,
    /// How it has first connected.
    pub(crate) access: Access,
    /// The ports at which it has logged on.
    pub(crate) ports: BTreeSet<Port>,
    /// The venue checks its own password or key.
    pub(crate) has_credentials: bool,
    /// If the sandbox has created it: its firm, and the accounts that its requests have named.
    created: Option<(usize, BTreeSet<String>)>,
    has_api_key: bool,
    /// An API key without a session: it shares its CompID with the firm's other customers.
    pub(crate) is_customer: bool,
    /// Its last trades that are not busted, oldest first.
    pub(crate) trade_ids: VecDeque<u64>,
}

impl Member {
    pub(crate) fn note_trade(&mut self, trade_id: Option<u64>) {
        self.trade_ids.extend(trade_id.filter(|id| self.trade_ids.back() < Some(id)));
        if self.trade_ids.len() > TRADES_KEPT {
            self.trade_ids.pop_front();
        }
    }

    /// Creates and funds an account on its first use, if the sandbox has created the member.
    pub(crate) fn use_account(&mut self, venue: &Venue, name: &str) -> anyhow::Result<()> {
        let Some((firm, accounts)) = self.created.as_mut().filter(|it| !it.1.contains(name)) else {
            return Ok(());
        };
        ensure!(accounts.len() < ACCOUNTS_MAX, "a member has at most {ACCOUNTS_MAX} accounts");
        accounts.insert(name.into());
        if venue.get(Kind::Account, &format!("{firm}/{name}"))?.is_none() {
            venue.command(Command::Import(fields(
                json!({"account": [account(venue, *firm, name)?]}),
            )))?;
        }
        Ok(())
    }
}

pub(crate) struct Members {
    /// By CompID or API key.
    all: BTreeMap<String, Member>,
    /// No member is created, and none gets the sandbox's credentials.
    is_strict: bool,
    /// Sessions of `--apply` that have no credentials of their own.
    open_sessions: BTreeSet<String>,
    next_firm: usize,
}

impl Members {
    pub(crate) fn new(is_strict: bool) -> Self {
        Self {
            all: BTreeMap::new(),
            is_strict,
            open_sessions: BTreeSet::new(),
            next_firm: FIRST_FIRM,
        }
    }

    /// Gives the sessions in these tables that have no credentials those of the sandbox.
    pub(crate) fn complete(&mut self, tables: &mut Fields) {
        let sessions =
            tables.get_mut("session").and_then(Value::as_array_mut).into_iter().flatten();
        if !self.is_strict {
            for session in sessions.filter_map(Value::as_object_mut) {
                let credentials = ["password", "password_hash", "hmac_key", "ed25519_key"];
                let logs_on = session.get("customers").is_none_or(|is| is != true);
                if logs_on && !credentials.iter().any(|field| session.contains_key(*field)) {
                    session
                        .extend(credential(session.get("protocol").is_some_and(|it| it == "sbe")));
                    self.open_sessions
                        .extend(session.get("comp_id").and_then(Value::as_str).map(Into::into));
                }
            }
        }
    }

    /// The member with this name, which is created unless it exists.
    pub(crate) fn admit(
        &mut self,
        venue: &Venue,
        name: &str,
        access: Access,
    ) -> anyhow::Result<&mut Member> {
        ensure!(!name.starts_with("SANDBOX-"), "names that begin with SANDBOX- are reserved");
        if !self.adopt(venue, name)? {
            ensure!(!self.is_strict, "`{name}` is unknown; with --strict, --apply defines members");
            let member = self.create(venue, name, access);
            let member = member.with_context(|| format!("cannot create the member `{name}`"))?;
            self.all.insert(name.into(), member);
        }
        let member = self.all.get_mut(name).expect("inserted above");
        if access != Access::Web {
            ensure!(
                (member.access == Access::Sbe) == (access == Access::Sbe),
                "`{name}` is in use over another protocol; choose another CompID, or reset"
            );
            member.access = access;
        } else if !member.has_api_key && venue.get(Kind::ApiKey, name)?.is_none() {
            ensure!(!self.is_strict, "`{name}` is no API key; with --strict, --apply defines them");
            let key = json!({"key": name, "session": member.comp_id, "secret": MEMBER_SECRET});
            venue.command(Command::Create(Kind::ApiKey, fields(key)))?;
            member.has_api_key = true;
        }
        Ok(member)
    }

    /// Makes a member of the venue's session or API key with this name. `false`: it has none.
    pub(crate) fn adopt(&mut self, venue: &Venue, name: &str) -> anyhow::Result<bool> {
        if self.all.contains_key(name) {
            return Ok(true);
        }
        let text = |value: &Value| value.as_str().map(str::to_owned);
        let member = if let Some(session) = venue.get(Kind::Session, name)? {
            let is_sbe = session["protocol"] == "sbe";
            let has_credentials = !self.open_sessions.contains(name);
            let account = text(&session["account"]).unwrap_or_default();
            let account = format!("{}/{account}", session["firm"]);
            let access = if is_sbe { Access::Sbe } else { Access::Fix };
            Member { comp_id: name.into(), account, access, has_credentials, ..Member::default() }
        } else if let Some(key) = venue.get(Kind::ApiKey, name)? {
            let account = text(&key["account"]).unwrap_or_default();
            let customers =
                || format!("CUSTOMERS-{}", account.split('/').next().unwrap_or_default());
            let comp_id = text(&key["session"]).unwrap_or_else(customers);
            let access = Access::Web;
            let has_credentials = true;
            let has_api_key = true;
            let is_customer = !key["session"].is_string();
            Member {
                comp_id,
                account,
                access,
                has_credentials,
                has_api_key,
                is_customer,
                ..Member::default()
            }
        } else {
            return Ok(false);
        };
        self.all.insert(name.into(), member);
        Ok(true)
    }

    /// Creates [`DEMO`]. Its key is in the web gateway's file.
    pub(crate) fn add_demo(&mut self, venue: &Venue) -> anyhow::Result<()> {
        if !self.adopt(venue, DEMO)? {
            let member = self.create(venue, DEMO, Access::Web)?;
            self.all.insert(DEMO.into(), Member { has_api_key: true, ..member });
        }
        Ok(())
    }

    /// The name of a member, or else that of the only one. [`DEMO`] counts only if it is alone.
    pub(crate) fn name(&self, name: Option<&str>) -> anyhow::Result<String> {
        let is_counted = |known: &&str| *known != DEMO || self.all.len() == 1;
        let known: Vec<&str> = self.all.keys().map(String::as_str).filter(is_counted).collect();
        let list = known.join(", ");
        let advice = "log on first, or create it with `member NAME`";
        match (name, &known[..]) {
            (_, []) => bail!("there is no session yet; {advice}"),
            (Some(name), _) if !self.all.contains_key(name) => {
                bail!("there is no session `{name}`, only {list}; {advice}")
            }
            (Some(name), _) | (None, &[name]) => Ok(name.into()),
            (None, _) => bail!("name the session: {list}"),
        }
    }

    /// The member of [`Self::name`].
    pub(crate) fn find(&mut self, name: Option<&str>) -> anyhow::Result<&mut Member> {
        let name = self.name(name)?;
        Ok(self.all.get_mut(&name).expect("it was found"))
    }

    pub(crate) fn get_mut(&mut self, name: &str) -> Option<&mut Member> {
        self.all.get_mut(name)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&String, &Member)> {
        self.all.iter()
    }

    /// Gives the accounts that the sandbox has created their funds in a new asset.
    pub(crate) fn fund(&self, venue: &Venue, asset: &str) -> anyhow::Result<()> {
        for (firm, names) in self.all.values().filter_map(|member| member.created.as_ref()) {
            for account in names.iter().map(|name| format!("{firm}/{name}")) {
                // A request may have named one that could not be created.
                if venue.get(Kind::Account, &account)?.is_some() {
                    venue.command(Command::Deposit(Funds {
                        amount: funds(venue, asset).into(),
                        asset: asset.into(),
                        account,
                    }))?;
                }
            }
        }
        Ok(())
    }

    pub(crate) fn forget_trade(&mut self, trade_id: u64) {
        self.all.values_mut().for_each(|member| member.trade_ids.retain(|id| *id != trade_id));
    }

    fn create(&mut self, venue: &Venue, name: &str, access: Access) -> anyhow::Result<Member> {
        let is_plain = |bytes_max: usize| {
            let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte);
            (1..=bytes_max).contains(&name.len()) && name.bytes().all(is_allowed)
        };
        while venue.get(Kind::Firm, &self.next_firm.to_string())?.is_some() {
            self.next_firm += 1;
        }
        let firm = self.next_firm;
        let comp_id = match access {
            Access::Web if !is_plain(COMP_ID_BYTES_MAX) => format!("SANDBOX-KEY-{firm}"),
            _ => name.to_owned(),
        };
        let first = if is_plain(ACCOUNT_BYTES_MAX) { name } else { "MAIN" };
        let mut session = fields(json!({"comp_id": comp_id, "firm": firm, "account": first}));
        session.extend(credential(access == Access::Sbe));
        if access == Access::Sbe {
            session.insert("protocol".into(), json!("sbe"));
        }
        // An import also raises the venue's limits if they are reached.
        venue.command(Command::Import(fields(json!({
            "firm": [{"number": firm}],
            "account": [account(venue, firm, first)?],
            "session": [session],
        }))))?;
        self.next_firm += 1;
        let account = format!("{firm}/{first}");
        let created = Some((firm, [first.into()].into()));
        Ok(Member { comp_id, account, access, created, ..Member::default() })
    }
}

/// The field of a session with the secret that the proxy signs with.
fn credential(is_sbe: bool) -> Fields {
    match is_sbe {
        true => fields(json!({"hmac_key": MEMBER_SECRET})),
        false => fields(json!({"password_hash": *PASSWORD_HASH})),
    }
}

/// The table of a funded account that every session of its firm can use.
fn account(venue: &Venue, firm: usize, name: &str) -> anyhow::Result<Value> {
    let deposit: Fields =
        assets(venue)?.iter().map(|asset| (asset.clone(), json!(funds(venue, asset)))).collect();
    Ok(json!({"name": name, "firm": firm, "funded": true, "shared": true, "deposit": deposit}))
}

fn funds(venue: &Venue, asset: &str) -> &'static str {
    if venue.ample_assets.contains(asset) { AMPLE_FUNDS } else { FUNDS }
}

fn assets(venue: &Venue) -> anyhow::Result<Vec<String>> {
    let mut assets = Vec::new();
    let mut after = None;
    loop {
        let query = Query::List(Kind::Asset, Paging { after, limit: None });
        let data = venue.admin(Operation::Query(query))?.data.unwrap_or_default();
        let page: Page<Fields> = serde_json::from_value(data)?;
        assets.extend(page.items.iter().map(|asset| Key::of(Kind::Asset, asset).id));
        after = page.next;
        if after.is_none() {
            return Ok(assets);
        }
    }
}

fn fields(object: Value) -> Fields {
    serde_json::from_value(object).expect("written as an object")
}
