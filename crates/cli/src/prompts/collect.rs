//! `sn17 prompts collect`: fetches a batch of prompts for a validator.

use std::path::PathBuf;

use clap::Args;
use serde_json::json;
use sn17_core::policy::Policy;
use sn17_core::prompts::clean_sentence;
use sn17_program::apart::keep_apart;
use sn17_program::terminal::print;
use sn17_program::whole_file::write_whole;

use super::collector::Collector;

#[derive(Args, Debug)]
pub(super) struct CollectArgs {
    /// The base URL of the prompt collector. Every network includes a collector, so you can pass a network's URL.
    #[arg(long, value_name = "URL", env = "SN17_COLLECTOR", hide_env_values = true)]
    url: String,
    /// The validator's hotkey file, which signs the request (~/.bittensor/wallets/NAME/hotkeys/NAME).
    #[arg(long, value_name = "FILE")]
    hotkey: PathBuf,
    /// Write the prompts to this file, one per line, replacing its contents [default: standard output].
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// Write JSON instead of plain text, in the response format of the collector's `POST /get`.
    #[arg(long)]
    json: bool,
}

pub(super) async fn run(args: &CollectArgs) -> anyhow::Result<()> {
    if let Some(out) = &args.out {
        keep_apart(out, [args.hotkey.as_path()])?;
        sn17_program::output::check_folder(out.parent().unwrap_or(out))?;
    }
    let keypair = sn17_chain::wallet::hotkey(&args.hotkey)?;
    let prompts = Collector::new(&args.url).fetch(&keypair).await?;
    let rules = Policy::default();
    let received = prompts.len();
    // The collector is not trusted: lines that are not valid prompts are dropped.
    let prompts: Vec<String> =
        prompts.into_iter().filter_map(|text| clean_sentence(&text, &rules.prompts).ok()).collect();
    anyhow::ensure!(!prompts.is_empty(), "none of the {received} prompts received can be used");
    eprintln!("{} of {received} prompts can be used", prompts.len());
    if !rules.collector.takes(prompts.len()) {
        eprintln!(
            "validators keep their current batch if a new batch has fewer than {}",
            rules.collector.batch_prompts_min
        );
    }
    let mut text = if args.json { json!({ "prompts": prompts }).to_string() } else { prompts.join("\n") };
    text.push('\n');
    match &args.out {
        Some(file) => write_whole(file, text.as_bytes()),
        None => print(&text),
    }
}
