//! `sn17 keys list`.

use clap::Args;
use sn17_app::{ListedKey, TeamList};
use sn17_program::table::{Column, table_lines};
use sn17_program::terminal::{print_json, printable};
use sn17_teams::model::cost::lower_bound_prefix;
use sn17_wire::v1::Cost;

use super::advice::Advice;
use crate::admin::Admin;

#[derive(Args, Debug)]
pub(super) struct ListArgs {
    /// Print JSON, in the response format of `GET /admin/keys`.
    #[arg(long)]
    json: bool,
    /// List only teams and their unused login links. With --json, use the response format of `GET /admin/teams`.
    #[arg(long)]
    teams: bool,
}

pub(super) async fn run(admin: &Admin, args: ListArgs, advice: &Advice) -> anyhow::Result<()> {
    if args.json {
        return if args.teams { print_json(&admin.teams().await?) } else { print_json(&admin.keys().await?) };
    }
    let keys = admin.keys().await?;
    let teams = admin.teams().await?;
    let team_lines = team_lines(&keys, &teams, advice);
    if args.teams {
        for line in team_lines {
            println!("{line}");
        }
        return Ok(());
    }
    print_table(&keys);
    // Scripts read the table, whose last column takes the rest of each line. So nothing else goes to standard output.
    for lines in [cost_lines(&keys, &teams.revoked), team_lines] {
        if !lines.is_empty() {
            eprintln!("\n{}", lines.join("\n"));
        }
    }
    Ok(())
}

fn print_table(keys: &[ListedKey]) {
    let columns = [
        Column::left("KEY", 10).gap(1),
        Column::right("HOURLY", 8).gap(1),
        Column::right("DAILY", 8),
        Column::auto("OWNER"),
    ];
    let rows = keys
        .iter()
        .map(|key| [key.prefix.clone(), limit_cell(key.hourly), limit_cell(key.daily), key.owner.clone()]);
    println!("{}", table_lines(columns, rows).join("\n"));
}

fn limit_cell(limit: Option<u32>) -> String {
    limit.map_or_else(|| "-".to_owned(), |limit| limit.to_string())
}

fn cost_lines(valid: &[ListedKey], revoked: &[ListedKey]) -> Vec<String> {
    let has_lower_bound =
        valid.iter().chain(revoked).filter_map(|key| key.cost).any(|cost| cost.unpriced_calls > 0);
    let columns = [
        Column::left("KEY", 10).gap(1),
        Column::right("PAID CALLS", 10).gap(1),
        Column::right("ESTIMATE", if has_lower_bound { 18 } else { 9 }),
        Column::auto("OWNER"),
    ];
    let mut rows = Vec::new();
    for (key, note) in valid.iter().map(|key| (key, "")).chain(revoked.iter().map(|key| (key, " (revoked)")))
    {
        let Some(cost @ Cost { calls, usd, .. }) = key.cost else { continue };
        let usd = usd.map_or_else(|| "-".to_owned(), |usd| format!("{}${usd:.2}", lower_bound_prefix(cost)));
        rows.push([key.prefix.clone(), calls.to_string(), usd, format!("{}{note}", key.owner)]);
    }
    if rows.is_empty() { Vec::new() } else { table_lines(columns, rows) }
}

fn team_lines(keys: &[ListedKey], list: &TeamList, advice: &Advice) -> Vec<String> {
    let member = |id: &str, who: &str| printable(&format!("  {id:<13}  {who}")).into_owned();
    let mut lines = Vec::new();
    for team in &list.teams {
        let mut members = Vec::new();
        for key in keys.iter().filter(|key| key.team.as_ref() == Some(&team.name)) {
            members.push(member(&key.prefix, &key.owner));
        }
        for link in list.links.iter().filter(|link| link.team == team.name) {
            let hours = link.expires_in_secs.div_ceil(3600);
            members.push(member(&link.id, &format!("{} (invited, {hours} h left)", link.owner)));
        }
        if !members.is_empty() {
            lines.push(format!("Team {}", printable(&team.name)));
            lines.extend(members);
        }
    }
    lines.extend(list.unreachable.iter().map(|tasks| advice.to_reach(tasks)));
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_keys_with_paid_calls_have_a_cost() {
        let keys = serde_json::json!([
            { "owner": "ann", "prefix": "aaaaaaaa", "created": 0, "cost": { "calls": 3, "usd": 1.2 } },
            { "owner": "bo", "prefix": "bbbbbbbb", "created": 0, "cost": { "calls": 1 } },
            { "owner": "cy", "prefix": "cccccccc", "created": 0 },
        ]);
        let keys: Vec<ListedKey> = serde_json::from_value(keys).unwrap();
        let table = [
            "KEY        PAID CALLS  ESTIMATE  OWNER",
            "aaaaaaaa            3     $1.20  ann",
            "bbbbbbbb            1         -  bo",
        ];
        assert_eq!(cost_lines(&keys, &[]), table);
        assert!(cost_lines(&keys[2..], &[]).is_empty());
    }
}
