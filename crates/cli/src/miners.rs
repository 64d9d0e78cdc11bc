//! `sn17 miners`: a network's miners by name, on this machine or deployed.

mod bans;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;

use anyhow::Context as _;
use clap::{Args, Subcommand};
use hex::FromHex;
use sn17_app::{MinerCost, MinerList, PaidJobs, PublicUrl};
use sn17_client::ratings::{Rated, Ratings, with_margin};
use sn17_core::miner::activity::MinerActivity;
use sn17_core::{Hotkey, TaskId, ss58};
use sn17_program::network_url::network_url;
use sn17_program::runtime;
use sn17_program::table::{Column, table_lines};
use sn17_program::terminal::{print_json, printable};
use sn17_teams::model::cost::lower_bound_prefix;
use sn17_teams::model::spending::MicroUsd;
use sn17_wire::leaderboard::{FailedAttempts, LeaderboardReply, LeaderboardRow, WorkFigures};
use sn17_wire::members::{JoinLink, read_name};
use sn17_wire::v1::MinerState;

use crate::admin::{Admin, Target};
use crate::price::{Price, dollars};

#[derive(Args, Debug)]
struct NetworkArgs {
    /// The network's data folder.
    #[arg(long, default_value = "data", env = "SN17_DATA")]
    data: PathBuf,
    #[command(flatten)]
    target: Target,
}

impl NetworkArgs {
    fn open(self) -> anyhow::Result<Admin> {
        self.target.open(&self.data)
    }
}

#[derive(Args, Debug)]
struct InviteArgs {
    /// The miner's name on the leaderboard.
    #[arg(value_parser = read_name)]
    name: String,
    /// Invite an existing miner again, for a new machine or after its hotkey was lost. The miner keeps its ratings, price
    /// and queued tasks. Its old key stops working when the link is used.
    #[arg(long)]
    again: bool,
    /// The number of hours until an unused invitation expires.
    #[arg(long, value_name = "N", default_value_t = 48, value_parser = clap::value_parser!(u64).range(1..=720))]
    hours: u64,
    /// The network's host and TLS port, for the invited miner to connect to. Defaults to --url. Without --url, the
    /// default is the network's public URL. If the network has no public URL, its listen address is used.
    #[arg(long, value_name = "HOST:PORT", value_parser = read_address)]
    address: Option<String>,
    #[command(flatten)]
    network: NetworkArgs,
}

#[derive(Args, Debug)]
pub(crate) struct MinersArgs {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Invite a miner: print a single-use command that someone runs to join your network.
    Invite(InviteArgs),
    /// List miners in ranking order, and unused invitations.
    List {
        /// Print JSON, in the response format of `GET /admin/miners`.
        #[arg(long)]
        json: bool,
        #[command(flatten)]
        network: NetworkArgs,
    },
    /// Register a miner by its hotkey, if the miner cannot use an invitation link.
    Add {
        /// The miner's name on the leaderboard.
        #[arg(value_parser = read_new_name)]
        name: String,
        /// The SS58 address of the miner's hotkey.
        #[arg(value_parser = read_hotkey)]
        hotkey: Hotkey,
        /// Replace the key of an existing miner. The miner keeps its ratings, price and queued tasks. Its old key stops
        /// working at once.
        #[arg(long)]
        again: bool,
        #[command(flatten)]
        network: NetworkArgs,
    },
    /// Set the price per call of a miner's generator, for an on-demand network's cost estimates.
    Price {
        /// The miner's name, as shown by `sn17 miners list`.
        #[arg(value_parser = read_name_or_address)]
        name: String,
        /// The price of each future call in US dollars, such as 0.25, or `none` to remove the price.
        #[arg(allow_negative_numbers = true)]
        usd: Price,
        #[command(flatten)]
        network: NetworkArgs,
    },
    /// Remove a miner and its rating, or revoke an invitation.
    Remove {
        /// The miner's name, as shown by `sn17 miners list`.
        #[arg(value_parser = read_name_to_remove)]
        name: String,
        #[command(flatten)]
        network: NetworkArgs,
    },
    /// Ban a hotkey, or all hotkeys of a coldkey. A banned miner gets no tasks, duels or weight.
    Ban {
        /// The SS58 address of a hotkey or a coldkey, or a miner's name.
        address: String,
        /// The reason, in at most 200 ASCII characters. The miner sees the reason, and so does anyone who opens the
        /// miner's page.
        #[arg(long, value_name = "TEXT")]
        reason: String,
        #[command(flatten)]
        network: NetworkArgs,
    },
    /// Lift a ban.
    Unban {
        /// The banned address, as shown by `sn17 miners bans`, or a miner's name.
        address: String,
        #[command(flatten)]
        network: NetworkArgs,
    },
    /// List the bans, with the number of registered hotkeys that each ban covers.
    Bans {
        /// Print JSON, in the response format of `GET /admin/bans`.
        #[arg(long)]
        json: bool,
        #[command(flatten)]
        network: NetworkArgs,
    },
}

fn read_name_to_remove(text: &str) -> Result<String, String> {
    if ss58::decode(text).is_ok() {
        return Err(format!(
            "only a named miner can be removed; to exclude this hotkey, run `sn17 miners ban {text} --reason TEXT`"
        ));
    }
    read_name(text)
}

fn read_new_name(text: &str) -> Result<String, String> {
    if ss58::decode(text).is_ok() {
        return Err(format!("put a name for the miner before its hotkey: `sn17 miners add NAME {text}`"));
    }
    read_name(text)
}

fn read_hotkey(text: &str) -> Result<Hotkey, String> {
    ss58::decode(text).map_err(|error| {
        format!("{error}; ask the miner for its hotkey's SS58 address (48 characters), or use `sn17 miners invite`")
    })
}

fn read_name_or_address(text: &str) -> Result<String, String> {
    ss58::decode(text).map(|hotkey| ss58::encode(&hotkey)).or_else(|_| read_name(text))
}

fn read_address(text: &str) -> Result<String, &'static str> {
    let url = PublicUrl::new(true, text.trim_start_matches("https://").trim_end_matches('/'));
    url.map(|url| url.as_str().to_owned())
        .ok_or("give a name or an IP address with its port, such as studio.example:4443")
}

async fn invite(InviteArgs { name, again, hours, address, network }: InviteArgs) -> anyhow::Result<()> {
    let named = address.or_else(|| network.target.url.as_deref().map(network_url));
    let invitation = match network.open()? {
        Admin::Server(server) if again => server.invite_again(&name, hours * 3600).await?,
        Admin::Server(server) => server.invite(&name, hours * 3600).await?,
        Admin::Store(_) => anyhow::bail!("a link needs the network's URL: start `sn17 serve` first"),
    };
    let url = named
        .or(invitation.url.filter(|url| url.starts_with("https:")))
        .or_else(|| own_url(invitation.listen?));
    let url =
        url.context("pass --address with the HOST:PORT at which the invited miner reaches this network")?;
    let mut link = JoinLink::new(
        url,
        ss58::decode(&invitation.validator)?,
        name,
        FromHex::from_hex(invitation.secret).map_err(anyhow::Error::msg)?,
    );
    link.certificate =
        invitation.certificate_sha256.map(FromHex::from_hex).transpose().map_err(anyhow::Error::msg)?;
    println!("sn17 miner --join {link}");
    eprintln!("Send this to {}, who adds --generator. It admits one miner, within {hours} hours.", link.name);
    if again {
        eprintln!(
            "The miner keeps its ratings, price and queued tasks. Its old key works until the link is used."
        );
    }
    warn_of_paid_jobs(&link.name, invitation.paid_jobs);
    Ok(())
}

async fn replace_key(name: &str, hotkey: Hotkey, network: NetworkArgs) -> anyhow::Result<()> {
    let address = ss58::encode(&hotkey);
    let paid_jobs = match network.open()? {
        Admin::Server(server) => server.replace_miner_key(name, &address).await?,
        Admin::Store(app) => app.replace_member_key(name, hotkey).await?,
    };
    println!("only {address} signs for {name} from now on");
    warn_of_paid_jobs(name, paid_jobs);
    Ok(())
}

async fn remove(name: &str, network: NetworkArgs) -> anyhow::Result<()> {
    let paid_jobs = match network.open()? {
        Admin::Server(server) => server.remove_miner(name).await?,
        Admin::Store(app) => app.remove_member(name).await?,
    };
    println!("removed {name}");
    let Some(PaidJobs { tasks, in_stack }) = paid_jobs else { return Ok(()) };
    eprintln!("warning: {name} had open paid jobs for these tasks: {}.", listed(&tasks));
    let cause = if in_stack {
        "The stack's function stops the generator without finishing these jobs."
    } else {
        "A removed miner cannot deliver their results, and no other miner can fetch them."
    };
    eprintln!("{cause} The tasks may be paid for again, by another generator or by a retry.");
    Ok(())
}

async fn miner_list(admin: &Admin) -> anyhow::Result<MinerList> {
    match admin {
        Admin::Server(server) => server.miners().await,
        Admin::Store(app) => Ok(app.miner_list().await?),
    }
}

fn listed(tasks: &[TaskId]) -> String {
    tasks.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
}

fn warn_of_paid_jobs(name: &str, paid_jobs: Option<PaidJobs>) {
    let Some(PaidJobs { tasks, in_stack }) = paid_jobs else { return };
    eprintln!("{name} has open paid jobs for these tasks: {}.", listed(&tasks));
    if in_stack {
        eprintln!(
            "Only the stack's function can finish them. Let the tasks end before the new miner starts, or they are paid for again."
        );
    } else {
        eprintln!(
            "The paid-jobs folder must move with the miner, or these tasks are paid for again: stop the old miner, and copy its \
             --paid-jobs folder (by default ~/.local/state/sn17/paid-jobs) before the new miner starts."
        );
    }
}

fn own_url(listen: SocketAddr) -> Option<String> {
    if listen.ip().is_loopback() {
        eprintln!(
            "Only this machine can reach the network; `sn17 serve --listen 0.0.0.0:{}` accepts other machines.",
            listen.port()
        );
    }
    listening_url(listen)
}

/// Where others reach a server that listens there, as far as this machine can tell.
pub(crate) fn listening_url(listen: SocketAddr) -> Option<String> {
    if !listen.ip().is_unspecified() {
        return Some(format!("https://{listen}"));
    }
    let output = std::process::Command::new("uname").arg("-n").output().ok()?;
    read_address(&format!("{}:{}", str::from_utf8(&output.stdout).ok()?.trim(), listen.port())).ok()
}

pub(crate) fn run(args: MinersArgs) -> anyhow::Result<()> {
    runtime()?.block_on(async {
        match args.action {
            Action::Invite(invitation) => invite(invitation).await?,
            Action::List { json, network } => {
                let list = miner_list(&network.open()?).await?;
                if json {
                    return print_json(&list);
                }
                println!("{}", list_lines(&list).join("\n"));
            }
            Action::Add { name, hotkey, again: true, network } => replace_key(&name, hotkey, network).await?,
            Action::Add { name, hotkey, again: false, network } => {
                match network.open()? {
                    Admin::Server(server) => server.add_miner(&name, &ss58::encode(&hotkey)).await?,
                    Admin::Store(app) => app.add_member(&name, hotkey).await?,
                }
                println!("added {name}");
            }
            Action::Price { name, usd: Price(price), network } => {
                let usd = price.map(MicroUsd::usd);
                match network.open()? {
                    Admin::Server(server) => server.set_price(&name, usd).await?,
                    Admin::Store(app) => app.set_price(&name, price).await?,
                }
                match usd {
                    Some(usd) => println!("a call of {name} costs {} from now on", dollars(usd)),
                    None => println!("{name} has no price from now on"),
                }
            }
            Action::Remove { name, network } => remove(&name, network).await?,
            Action::Ban { address, reason, network } => {
                bans::ban(&network.open()?, &address, &reason).await?;
            }
            Action::Unban { address, network } => bans::unban(&network.open()?, &address).await?,
            Action::Bans { json, network } => bans::list(&network.open()?, json).await?,
        }
        Ok(())
    })
}

/// A table, and below it what keeps miners from working. A cause is too long for a column.
fn list_lines(MinerList { ranking, invited, states, activity, costs, banned }: &MinerList) -> Vec<String> {
    let ratings = ratings_of(ranking);
    // Scripts read these columns by position, so later additions go into tables of their own.
    let columns = [
        Column::left("STATE", 8).gap(1),
        Column::right("RATING", 10).gap(1),
        Column::right("COMPARED", 9).gap(1),
        Column::right("ACCEPTED", 12).gap(1),
        Column::right("MEDIAN", 8),
        Column::auto("NAME"),
    ];
    let mut rows = Vec::new();
    let mut causes = Vec::new();
    for row @ LeaderboardRow { name, work, .. } in &ranking.rows {
        let work = work.as_ref();
        let [presence, accepted, time] = match (work, activity.get(&row.hotkey)) {
            (Some(work), _) => work_cells(work),
            (None, Some(activity)) => activity_cells(activity, row.accepted),
            (None, None) => [None, None, None],
        }
        .map(|cell| cell.unwrap_or_else(|| "-".to_owned()));
        let state = states.get(&row.hotkey);
        causes.extend(state.filter(|state| state.detail().is_some()).map(MinerState::words));
        let ban = banned.get(&row.hotkey);
        causes.extend(
            ban.map(|reason| format!("{} is banned: {reason}", name.as_ref().unwrap_or(&row.hotkey))),
        );
        if let Some(FailedAttempts { failed, of }) = work.and_then(|work| work.attempts) {
            let name = name.as_ref().unwrap_or(&row.hotkey);
            causes.push(format!("{name} returned no object in {failed} of its last {of} attempts"));
        }
        rows.push([
            if ban.is_some() { "banned".to_owned() } else { presence },
            with_margin(row.rating, Some(row.deviation)),
            row.duels.to_string(),
            accepted,
            time,
            name.as_ref().unwrap_or(&row.hotkey).clone(),
        ]);
    }
    rows.extend(invited.keys().map(|name| ["invited", "-", "-", "-", "-", name].map(str::to_owned)));
    let mut lines = table_lines(columns, rows);
    if !states.is_empty() {
        lines.push(String::new());
        lines.extend(activity_lines(&ranking.rows, states, &ratings));
    }
    lines.extend(ratings.explanation());
    if !costs.is_empty() {
        lines.push(String::new());
        lines.extend(cost_lines(&ranking.rows, costs));
    }
    if !causes.is_empty() {
        lines.push(String::new());
        lines.extend(causes);
    }
    if ranking.synthetic {
        lines.push("SYNTHETIC models have scored, so the ratings mean nothing.".to_owned());
    }
    lines.iter().map(|line| printable(line).into_owned()).collect()
}

/// The columns `STATE`, `ACCEPTED` and `MEDIAN` on an on-demand network.
fn work_cells(work: &WorkFigures) -> [Option<String>; 3] {
    [
        Some(presence(work.present)),
        work.accepted_share.map(|share| format!("{:.0} % of {}", 100.0 * share, work.tasks)),
        work.median_secs.map(|secs| format!("{secs:.1} s")),
    ]
}

/// The same columns in a competition. Each has always been one word there, and scripts count the words.
fn activity_cells(activity: &MinerActivity, accepted: u32) -> [Option<String>; 3] {
    let time = activity.generation_secs.map(|secs| format!("{secs:.1}s"));
    [Some(presence(activity.state.is_online())), Some(accepted.to_string()), time]
}

fn presence(is_online: bool) -> String {
    if is_online { "present" } else { "absent" }.to_owned()
}

/// A table of what each miner is doing, and of its ratings with their margins of error.
fn activity_lines(
    miners: &[LeaderboardRow],
    states: &BTreeMap<String, MinerState>,
    ratings: &Ratings,
) -> Vec<String> {
    let columns = [
        Column::left("NOW", 8).gap(1),
        Column::right("BY JUDGE", 10).gap(1),
        Column::right("BY PEOPLE", 11),
        Column::auto("NAME"),
    ];
    let rows = miners.iter().map(|row @ LeaderboardRow { name, .. }| {
        [
            states.get(&row.hotkey).map_or("-", |state| &state.state).to_owned(),
            with_margin(row.rating, ratings.of(&row.hotkey).and_then(|rated| rated.margin)),
            ratings.by_people(&row.hotkey).unwrap_or_else(|| "-".to_owned()),
            name.as_ref().unwrap_or(&row.hotkey).clone(),
        ]
    });
    let mut lines = table_lines(columns, rows);
    lines.push("± is one deviation in the first table, and the margin of error in the second.".to_owned());
    lines
}

fn ratings_of(ranking: &LeaderboardReply) -> Ratings {
    // A competition has none of this.
    let Some(people) = ranking.people.clone() else { return Ratings::default() };
    let rated = |row @ LeaderboardRow { name, work, .. }: &LeaderboardRow| {
        let work = work.as_ref()?;
        Some(Rated {
            hotkey: row.hotkey.clone(),
            name: name.clone(),
            margin: Some(work.margin),
            level_with: work.level_with.clone(),
            people: work.people.clone(),
        })
    };
    Ratings {
        rows: ranking.rows.iter().filter_map(rated).collect(),
        people: Some(people),
        synthetic: ranking.synthetic,
    }
}

/// A table of the miners that have a price or have made paid calls.
fn cost_lines(miners: &[LeaderboardRow], costs: &BTreeMap<String, MinerCost>) -> Vec<String> {
    let has_lower_bound = costs.values().filter_map(|miner| miner.cost).any(|cost| cost.unpriced_calls > 0);
    let columns = [
        Column::left("PRICE", 9).gap(1),
        Column::right("PAID CALLS", 10).gap(1),
        Column::right("ESTIMATED COST", if has_lower_bound { 24 } else { 15 }),
        Column::auto("NAME"),
    ];
    let amount = |usd: Option<f64>| usd.map_or_else(|| "-".to_owned(), dollars);
    let mut rows = Vec::new();
    for row @ LeaderboardRow { name, .. } in miners {
        let Some(MinerCost { usd_per_call, cost }) = costs.get(&row.hotkey) else { continue };
        let cost = cost.unwrap_or_default();
        let name = name.as_ref().unwrap_or(&row.hotkey);
        let total = format!("{}{}", lower_bound_prefix(cost), amount(cost.usd));
        rows.push([amount(*usd_per_call), cost.calls.to_string(), total, name.clone()]);
    }
    table_lines(columns, rows)
}
