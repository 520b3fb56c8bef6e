//! Creates and funds a member for every CompID and API key that appears.
//!
//! A member is a firm with one account and one session, made by ordinary admin commands.

use crate::controls::Access;
use crate::venue::{MEMBER_SECRET, PASSWORD_HASH, Venue};
use admin::entity::{Fields, Kind};
use admin::request::{Command, Operation, Paging, Query};
use admin::response::Page;
use anyhow::{Context, bail, ensure};
use serde_json::{Value, json};
use std::collections::{BTreeMap, VecDeque};

/// The session of the web gateway.
pub(crate) const WEB_SESSION: &str = "SANDBOX-WEB";
/// The member whose key the trading page offers.
pub(crate) const DEMO: &str = "DEMO";
/// Lower numbers are left to `--apply`.
const FIRST_FIRM: usize = 1001;
/// What a member gets of every asset.
const FUNDS: &str = "100000000";
const TRADES_KEPT: usize = 1000;
const COMP_ID_BYTES_MAX: usize = 24;
const ACCOUNT_BYTES_MAX: usize = 16;

pub(crate) struct Member {
    pub(crate) comp_id: String,
    /// `FIRM/NAME`
    pub(crate) account: String,
    /// How it has first connected.
    pub(crate) access: Access,
    has_api_key: bool,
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
}

/// By CompID or API key.
#[derive(Default)]
pub(crate) struct Members(BTreeMap<String, Member>);

impl Members {
    /// Creates the member with this name, unless it exists.
    pub(crate) fn admit(
        &mut self,
        venue: &Venue,
        name: &str,
        access: Access,
    ) -> anyhow::Result<()> {
        if !self.0.contains_key(name) {
            let member = create(venue, name, access, FIRST_FIRM + self.0.len())
                .with_context(|| format!("cannot create the member `{name}`"))?;
            self.0.insert(name.into(), member);
        }
        let member = self.0.get_mut(name).expect("inserted above");
        if access != Access::Web {
            ensure!(
                (member.access == Access::Sbe) == (access == Access::Sbe),
                "`{name}` is in use over another protocol; choose another CompID, or reset"
            );
            member.access = access;
        } else if !member.has_api_key {
            let key = json!({"key": name, "session": member.comp_id, "secret": MEMBER_SECRET});
            venue.command(Command::Create(Kind::ApiKey, fields(key)))?;
            member.has_api_key = true;
        }
        Ok(())
    }

    /// Creates [`DEMO`]. Its key is in the web gateway's file.
    pub(crate) fn add_demo(&mut self, venue: &Venue) -> anyhow::Result<()> {
        let member = create(venue, DEMO, Access::Web, FIRST_FIRM + self.0.len())?;
        self.0.insert(DEMO.into(), Member { has_api_key: true, ..member });
        Ok(())
    }

    /// The member with this name, or else the only one. [`DEMO`] counts only if it is alone.
    pub(crate) fn find(&mut self, name: Option<&str>) -> anyhow::Result<&mut Member> {
        let is_counted = |known: &&str| *known != DEMO || self.0.len() == 1;
        let known: Vec<&str> = self.0.keys().map(String::as_str).filter(is_counted).collect();
        let (list, advice) = (known.join(", "), "log on first, or create it with `member NAME`");
        let name = match (name, &known[..]) {
            (_, []) => bail!("there is no session yet; {advice}"),
            (Some(name), _) | (None, &[name]) => name.to_owned(),
            (None, _) => bail!("name the session: {list}"),
        };
        let member = self.0.get_mut(&name);
        member.with_context(|| format!("there is no session `{name}`, only {list}; {advice}"))
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&String, &Member)> {
        self.0.iter()
    }

    pub(crate) fn note_trade(&mut self, comp_id: &str, trade_id: u64) {
        if let Some(member) = self.0.get_mut(comp_id) {
            member.note_trade(Some(trade_id));
        }
    }

    pub(crate) fn forget_trade(&mut self, trade_id: u64) {
        self.0.values_mut().for_each(|member| member.trade_ids.retain(|id| *id != trade_id));
    }
}

fn create(venue: &Venue, name: &str, access: Access, firm: usize) -> anyhow::Result<Member> {
    let is_plain = |bytes_max: usize| {
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte);
        (1..=bytes_max).contains(&name.len()) && name.bytes().all(is_allowed)
    };
    ensure!(!name.starts_with("SANDBOX-"), "names that begin with SANDBOX- are reserved");
    let comp_id = match access {
        Access::Web if !is_plain(COMP_ID_BYTES_MAX) => format!("SANDBOX-KEY-{firm}"),
        _ => name.to_owned(),
    };
    let account = if is_plain(ACCOUNT_BYTES_MAX) { name } else { "MAIN" };
    let mut session = json!({"comp_id": comp_id, "firm": firm, "account": account});
    if access == Access::Sbe {
        (session["protocol"], session["hmac_key"]) = (json!("sbe"), json!(MEMBER_SECRET));
    } else {
        session["password_hash"] = json!(*PASSWORD_HASH);
    }
    let deposit: Fields = assets(venue)?.into_iter().map(|asset| (asset, json!(FUNDS))).collect();
    // An import also raises the venue's limits if they are reached.
    venue.command(Command::Import(fields(json!({
        "firm": [{"number": firm}],
        "account": [{"name": account, "firm": firm, "funded": true, "deposit": deposit}],
        "session": [session],
    }))))?;
    let account = format!("{firm}/{account}");
    Ok(Member { comp_id, account, access, has_api_key: false, trade_ids: VecDeque::new() })
}

fn assets(venue: &Venue) -> anyhow::Result<Vec<String>> {
    let (mut assets, mut after) = (Vec::new(), None);
    loop {
        let query = Query::List(Kind::Asset, Paging { after, limit: None });
        let data = venue.admin(Operation::Query(query))?.data.unwrap_or_default();
        let page: Page<Fields> = serde_json::from_value(data)?;
        assets.extend(page.items.iter().map(|asset| admin::Key::of(Kind::Asset, asset).id));
        after = page.next;
        if after.is_none() {
            return Ok(assets);
        }
    }
}

fn fields(object: Value) -> Fields {
    serde_json::from_value(object).expect("written as an object")
}
