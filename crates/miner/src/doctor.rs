//! The checks of everything a miner depends on. A miner runs them before its first pull, and `sn17 miner doctor` shows
//! what each of them has found. None of them takes a task.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use clap::Args;
use secrecy::ExposeSecret as _;
use sn17_app::{LoadedPrompt, ScoringJob};
use sn17_chain::wallet::address;
use sn17_core::acceptance::{Assessment, UNCHECKED};
use sn17_core::bans::REFUSAL_PREFIX;
use sn17_core::policy::Policy;
use sn17_core::settle::Finding;
use sn17_core::{Hotkey, ss58};
use sn17_generator::{ConsentArgs, Generator};
use sn17_jobs::measure;
use sn17_models::Choice;
use sn17_program::failure::describe;
use sn17_program::terminal::printable;
use sn17_render::{CpuRenderer, RenderBudget};
use sn17_score::{Scorer, ScorerOptions};
use sn17_wire::sr25519::Keypair;
use sn17_wire::synapse::{AnswerError, Axon};

use super::chat::Webhook;
use super::link::{Link, LinkError};
use super::network::{Found, Subnet, Validator};
use super::rules::Rules;
use super::sample::{paid_calls, sample};
use super::troubles::{Banned, Unregistered};
use super::{Opened, RunArgs, precheck, scorer};

/// Maximum difference between the clocks of miner and validator, in seconds. Validators refuse requests beyond it.
const SKEW_SECS_MAX: u64 = 4;
/// The id of a task that does not exist. A submission for it changes nothing.
const NO_TASK: &str = "00000000-0000-0000-0000-000000000000";
/// Size of a large result in bytes. nginx takes requests of 1 MB unless it is told otherwise, and AWS Lambda takes 6 MB.
const LARGE_BYTES: usize = 2 << 20;

#[derive(Args, Debug)]
pub(super) struct DoctorArgs {
    #[command(flatten)]
    miner: RunArgs,
    /// Also score this splat file locally, as the network would.
    #[arg(long, requires = "prompt")]
    splat: Option<PathBuf>,
    /// The text prompt that the --splat file was generated from.
    #[arg(long, requires = "splat")]
    prompt: Option<String>,
    /// Save an image of the object generated during the check to this PNG file. With several generators, the additional
    /// files are numbered.
    #[arg(long = "save-image", value_name = "FILE", default_value = "sn17-doctor.png")]
    picture: PathBuf,
    #[command(flatten)]
    consent: ConsentArgs,
    /// Print one line of JSON as each check finishes.
    #[arg(long)]
    json: bool,
}

pub(super) async fn run(args: &DoctorArgs) -> anyhow::Result<()> {
    let miner = &args.miner;
    let mut troubles = 0;
    let mut line = |what: &str, finding: anyhow::Result<String>| {
        let (is_ok, words) = match finding {
            Ok(words) => (true, words),
            Err(error) => {
                troubles += 1;
                (false, describe(&error))
            }
        };
        if args.json {
            println!("{}", serde_json::json!({ "check": what, "ok": is_ok, "finding": words }));
        } else {
            // Further lines are indented, so that none can pose as a check.
            let lines: Vec<_> = words.lines().map(printable).collect();
            println!(
                "{} {what:<14} {}",
                if is_ok { "ok  " } else { "BAD " },
                lines.join(&format!("\n{:20}", ""))
            );
        }
    };
    // These can be checked alone.
    let is_alone = miner.has_source() || miner.notify.is_some() || args.splat.is_some();
    let mut links = Vec::new();
    match miner.identity.open() {
        Ok(opened) => links = check_validators(&opened, &mut line).await?,
        Err(error) if !is_alone => return Err(error),
        Err(_) if !miner.identity.is_given() => {
            eprintln!("     validator      not checked: no hotkey, and no --validator or --network given");
        }
        Err(error) => {
            line(if miner.identity.names_validators() { "hotkey" } else { "validator" }, Err(error));
        }
    }
    let looks_for_tricks = !are_all_on_demand(&links).await;
    let largest = check_source(args, looks_for_tricks, &mut line).await?;
    for link in &links {
        line("large result", large_result(link, largest.max(LARGE_BYTES)).await);
    }
    if let Some(url) = &miner.notify {
        line("notify", async { Webhook::new(url.expose_secret())?.test().await }.await);
    }
    if let (Some(file), Some(prompt)) = (&args.splat, &args.prompt) {
        line("splat", local_score(file, prompt, miner.models.as_ref(), looks_for_tricks).await);
    }
    anyhow::ensure!(troubles == 0, "{troubles} of these must be fixed before mining");
    Ok(())
}

/// False without a validator, since the miner may be meant for a competition.
async fn are_all_on_demand(links: &[Link]) -> bool {
    for link in links {
        let is_on_demand = link.rules().await.is_ok() && link.heartbeat_interval().is_some();
        if !is_on_demand {
            return false;
        }
    }
    !links.is_empty()
}

/// Asks each source of splats for one object, and loads the models that are named for scoring them. Returns the bytes of the
/// largest object.
async fn check_source(
    args: &DoctorArgs,
    looks_for_tricks: bool,
    line: &mut impl FnMut(&str, anyhow::Result<String>),
) -> anyhow::Result<usize> {
    let miner = &args.miner;
    let options = miner.generating.for_each(miner.generator.len())?;
    let named = miner.generator.iter().zip(&options).map(|(name, options)| Generator::named(name, options));
    let built_in = miner.procedural.then(|| Ok(miner.built_in(Hotkey([0; 32]))));
    let generators: Vec<_> = named.chain(miner.folder()).chain(built_in).collect();
    let calls = generators.iter().flatten().map(paid_calls).sum();
    let consent = args
        .consent
        .confirm(calls, generators.iter().flatten().filter_map(Generator::calls_left).min())
        .await;
    let mut largest = 0;
    for (number, generator) in (1..).zip(generators) {
        let picture = if number == 1 {
            args.picture.clone()
        } else {
            args.picture.with_extension(format!("{number}.png"))
        };
        let tried = async {
            let generator = generator?;
            if let (Err(refusal), 1..) = (&consent, paid_calls(&generator)) {
                generator.check().await?;
                anyhow::bail!("it responds, but no object was requested: {refusal}");
            }
            let sample = sample(&generator, &picture, looks_for_tricks).await?;
            largest = largest.max(sample.spz.len());
            Ok(sample.words)
        };
        line("generator", tried.await);
    }
    if miner.has_source() && miner.models.is_some() && !miner.no_score && !miner.procedural {
        let words = |is_used| {
            if is_used { "they score each object" } else { "they are synthetic, so no object is scored" }
        };
        line("models", scorer(miner).await.map(|scorer| words(scorer.is_some()).to_owned()));
    }
    Ok(largest)
}

/// Checks the validators that were named, one thing a line, and those found on the chain, one a line each. Returns the
/// named ones that accept the miner.
async fn check_validators(
    opened: &Opened,
    line: &mut impl FnMut(&str, anyhow::Result<String>),
) -> anyhow::Result<Vec<Link>> {
    let mut accepting = Vec::new();
    line("hotkey", Ok(address(&opened.keypair)));
    opened.join().await?;
    for axon in &opened.validators {
        let link = opened.link(axon.clone())?;
        line("validator", Ok(place(axon)));
        line("clock", clock(&link).await);
        let (signature, registration) = registration(&link).await;
        let is_accepted = signature.is_ok() && registration.is_ok();
        line("signature", signature);
        line("registration", registration);
        accepting.extend(is_accepted.then_some(link));
    }
    if let Some(subnet) = &opened.subnet {
        check_subnet(subnet, &opened.keypair, line).await?;
    }
    Ok(accepting)
}

/// Looks for the hotkey and for validators on the chain, and checks each of these.
async fn check_subnet(
    subnet: &Subnet,
    keypair: &Arc<Keypair>,
    line: &mut impl FnMut(&str, anyhow::Result<String>),
) -> anyhow::Result<()> {
    let Found { block, registration, validators } = match subnet.look(None).await {
        Ok(found) => found,
        Err(error) => {
            line("chain", Err(error));
            return Ok(());
        }
    };
    line("chain", Ok(format!("read at block {}", block.number)));
    let is_registered = registration.is_ok();
    line("registration", registration.map(|uid| format!("registered with uid {uid}")));
    let validators = match validators {
        Ok(validators) => validators,
        Err(error) => {
            line("validator", Err(error));
            return Ok(());
        }
    };
    let name = |validator: &Validator| format!("{}, uid {}", place(&validator.axon), validator.uid);
    if !is_registered {
        for validator in &validators {
            eprintln!("     validator      {}: checked when the hotkey is registered", name(validator));
        }
        return Ok(());
    }
    let link = |validator: &Validator| Link::new(validator.axon.clone(), Arc::clone(keypair));
    let links = validators.iter().map(link).collect::<anyhow::Result<Vec<_>>>()?;
    let checks = futures_util::future::join_all(links.iter().map(check)).await;
    let is_any_ready = checks.iter().any(Result::is_ok);
    for (validator, checked) in validators.iter().zip(checks) {
        let name = name(validator);
        match checked {
            Ok(()) => line("validator", Ok(format!("{name}: ready"))),
            // Mining needs one of them only; the miner checks this one again and again.
            Err(error) if is_any_ready => {
                eprintln!("away validator      {}", printable(&format!("{name}: {error:#}")));
            }
            Err(error) => line("validator", Err(error.context(name))),
        }
    }
    Ok(())
}

fn place(axon: &Axon) -> String {
    format!("{} at {}:{}", ss58::encode(&axon.hotkey), axon.ip, axon.port)
}

/// Fails if a pull from this validator would be refused; the error says what to do about it.
pub(super) async fn check(link: &Link) -> anyhow::Result<()> {
    clock(link).await?;
    let (signature, registration) = registration(link).await;
    signature?;
    registration?;
    Ok(())
}

async fn clock(link: &Link) -> anyhow::Result<String> {
    let skew = link.clock_skew_secs().await.map_err(unreached)?;
    let Some(skew) = skew else {
        return Ok("not compared: the validator does not report its time".to_owned());
    };
    let side = if skew < 0 { "ahead of" } else { "behind" };
    anyhow::ensure!(
        skew.unsigned_abs() <= SKEW_SECS_MAX,
        "this machine's clock is {} s {side} the validator's; set it, for example with: timedatectl set-ntp true",
        skew.unsigned_abs()
    );
    Ok(format!("{skew} s apart"))
}

fn unreached(error: LinkError) -> anyhow::Error {
    anyhow::anyhow!("{error}; check that the validator runs, and its HOST:PORT")
}

/// Submits an empty result for a task that does not exist. The answer shows whether the validator accepts our
/// signature, and whether the hotkey is registered.
async fn registration(link: &Link) -> (anyhow::Result<String>, anyhow::Result<String>) {
    let accepted = || {
        let note = if link.is_signed_in_url() {
            ", though a proxy in front of the validator drops headers with underscores in their names (nginx passes them on \
             with: underscores_in_headers on)"
        } else {
            ""
        };
        Ok(format!("accepted{note}"))
    };
    let unknown = |why: &str| Err(anyhow::anyhow!("unknown, as {why}"));
    match link.submit(NO_TASK, "", &[]).await {
        Ok(_) => (accepted(), Ok("registered, a task is assigned".to_owned())),
        // This comes first, because a ban's reason may contain any words.
        Err(LinkError::Answer(AnswerError::Refused { status: 403, message }))
            if message.contains(REFUSAL_PREFIX) =>
        {
            let (_, reason) = message.split_once(REFUSAL_PREFIX).unwrap_or_default();
            (accepted(), Err(Banned(reason.to_owned()).into()))
        }
        Err(LinkError::Answer(AnswerError::Refused { status: 403, message }))
            if message.contains("no task") =>
        {
            (accepted(), Ok("registered, no task is assigned".to_owned()))
        }
        Err(LinkError::Answer(AnswerError::Refused { status: 403, .. })) if link.is_invited => (
            accepted(),
            Err(Unregistered(
                "the operator has removed this miner or replaced its key; ask for a new invitation"
                    .to_owned(),
            )
            .into()),
        ),
        Err(LinkError::Answer(AnswerError::Refused { status: 403, message })) => {
            let hotkey = address(&link.keypair);
            let advice = format!(
                "the hotkey is not registered with this validator. \
                 On a private network, its operator runs `sn17 miners add NAME {hotkey}`. \
                 On the chain, run `BT_WALLET=WALLET btcli subnets register --netuid 17 --wallet-hotkey HOTKEY` \
                 (the validator's response: {message})"
            );
            (accepted(), Err(Unregistered(advice).into()))
        }
        Err(LinkError::Answer(AnswerError::Refused { status: 401, message })) => {
            let advice =
                format!("{} (the validator's response: {message})", signature_advice(link, &message));
            (Err(anyhow::anyhow!(advice)), unknown("the signature was rejected"))
        }
        Err(error @ (LinkError::Answer(AnswerError::Malformed(_)) | LinkError::Foreign { .. })) => {
            let advice = format!(
                "{error}; if this is not a validator of the subnet, correct the HOST:PORT of --validator"
            );
            (Err(anyhow::anyhow!(advice)), unknown("no validator responds"))
        }
        Err(error @ LinkError::Answer(AnswerError::Refused { .. })) => {
            let advice =
                format!("{error}; the validator may be at fault: try again later, or try another validator");
            (Err(anyhow::anyhow!(advice)), unknown("the validator does not respond as expected"))
        }
        Err(error) => (Err(unreached(error)), unknown("the validator cannot be reached")),
    }
}

/// The remedy that fits the validator's reason for rejecting a signature.
fn signature_advice(link: &Link, reason: &str) -> &'static str {
    let mentions = |words: &[&str]| words.iter().any(|word| reason.contains(word));
    if mentions(&["No SS58", "Missing"]) {
        "the signature did not reach the validator; its proxy must forward headers with underscores in their names \
         (nginx: underscores_in_headers on)"
    } else if mentions(&["a newer one"]) {
        "another miner seems to use this hotkey; stop it, or give each miner its own hotkey"
    } else if mentions(&["Nonce"]) {
        "this machine's clock differs from the validator's; set it, for example with: timedatectl set-ntp true"
    } else if link.is_invited {
        "the network rejects this miner's signature; ask its operator for a new invitation"
    } else if link.axon.hotkey == link.keypair.hotkey() {
        "--validator has this miner's own hotkey; pass the validator's hotkey, which its operator can give you"
    } else {
        "the validator rejects the signature; correct the HOTKEY of --validator, which the validator's operator can give you"
    }
}

/// Submits a large result for a task that does not exist. Proxies limit the size of requests, and a miner would learn that
/// only from its first good result.
async fn large_result(link: &Link, bytes: usize) -> anyhow::Result<String> {
    let mut rules = Rules::default();
    if let Ok(Some(published)) = link.rules().await {
        rules.note_published(&published);
    }
    let inline_max = link.inline_bytes_max();
    let sent = bytes.min(inline_max.unwrap_or(rules.submissions.splat_bytes_max).try_into()?);
    let size = format!("{:.1} MB", sent as f64 / 1e6);
    let note = match inline_max {
        _ if sent == bytes => "",
        Some(_) => "; the miner uploads larger ones to the validator's bucket",
        None => "; the validator takes no more, so the miner thins larger ones",
    };
    let error = match link.submit(NO_TASK, "", &vec![0; sent]).await {
        Ok(_) | Err(LinkError::Answer(AnswerError::Refused { status: 403, .. })) => {
            return Ok(format!("one of {size} arrives{note}"));
        }
        Err(error) => error,
    };
    let advice = if error.is_too_large() {
        "; a proxy in front of the validator must take larger requests, nginx with: client_max_body_size 64m"
    } else {
        ""
    };
    Err(anyhow::anyhow!("one of {size} does not arrive: {error}{advice}"))
}

async fn local_score(
    file: &Path,
    prompt: &str,
    models: Option<&Choice>,
    looks_for_tricks: bool,
) -> anyhow::Result<String> {
    let folder = sn17_models::for_scoring(models).await?;
    let bytes = sn17_import::read_for_network(file)?;
    let policy = Policy::default();
    let mut scorer = Scorer::load(&folder, &ScorerOptions::default())?;
    let prompt = LoadedPrompt::Text(prompt.to_owned());
    let budget = RenderBudget { splats_max: policy.submissions.splats_max, ..RenderBudget::default() };
    let job = ScoringJob { looks_for_tricks, ..precheck::job(&bytes, prompt, policy.metrics, false) };
    let scored = measure(&job, budget, &mut CpuRenderer, &mut scorer)?;
    match scored.finding {
        Finding::Invalid { reason } | Finding::Failed { reason } => anyhow::bail!("{reason}"),
        Finding::Measured { .. } if looks_for_tricks && scored.remarks.is_unchecked => {
            anyhow::bail!(UNCHECKED)
        }
        Finding::Measured { metrics, synthetic, .. } => {
            let threshold = policy.submissions.threshold;
            let Assessment { score, fault, diagnosis, .. } =
                Assessment::new(&metrics, &scored.remarks, &policy.metrics, threshold);
            let label = if synthetic { " (SYNTHETIC weights, it means nothing)" } else { "" };
            let words = format!("score {score:.3}, {threshold} is required{label}");
            if let Some((fault, diagnosis)) = fault.zip(diagnosis) {
                anyhow::bail!("{words}; {fault}; remedy: {}", diagnosis.remedy());
            }
            Ok(words)
        }
    }
}

#[cfg(test)]
mod tests;
