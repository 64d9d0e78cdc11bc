//! The account's quotas: which parameters fit them, and what to ask AWS for.

use anyhow::Context;
use serde_json::json;

use crate::account::Account;
use crate::parameters::{Parameters, Worker};

/// Executions that Lambda lets no function reserve.
const UNRESERVED_MIN: u64 = 100;
/// Executions of a shared pool that are left to `dispatch` and `sweeper`.
const FOR_EFFECTS: u64 = 2;
/// What a large account gets as `ScorerConcurrency`: some four submissions a second.
const SCORERS_PROPOSED_MAX: u64 = 16;
/// Miners that the template lets wait where they share their executions with the scorer, unless `WaitingMiners` is set.
const WAITING_MINERS: u64 = 2;
/// Executions of a shared pool that are then left to `gateway`.
const FOR_GATEWAY: u64 = 2;
/// Each event source is proposed one of this many shared executions.
const EXECUTIONS_PER_SHARE: u64 = 20;
/// The caps of the other event sources, each with the lowest value that AWS accepts and the highest value that is proposed.
const SOURCE_CAPS: [(&str, u64, u64); 3] =
    [("TimerConcurrency", 2, 20), ("DispatchConcurrency", 1, 10), ("GeneratorConcurrency", 2, 4)];
/// The parameters that depend on Lambda's concurrency.
const FITTED: [&str; 6] = [
    "GatewayConcurrency",
    "MinerConcurrency",
    "ScorerConcurrency",
    "TimerConcurrency",
    "DispatchConcurrency",
    "GeneratorConcurrency",
];
/// Processors of one container worker, on Fargate and on the smallest instance with a GPU.
const WORKER_VCPU: f64 = 4.0;
const ASK_FOR_CONCURRENCY: &str =
    "ask for more \"Concurrent executions\" of AWS Lambda in the Service Quotas console";

/// A quota of processors, as Service Quotas knows it.
struct Quota {
    service: &'static str,
    code: &'static str,
    name: &'static str,
}

const FARGATE: Quota =
    Quota { service: "fargate", code: "L-3032A538", name: "Fargate On-Demand vCPU resource count" };
const GPU: Quota = Quota { service: "ec2", code: "L-DB2E81BA", name: "Running On-Demand G and VT instances" };
const GPU_SPOT: Quota =
    Quota { service: "ec2", code: "L-3819A6DF", name: "All G and VT Spot Instance Requests" };

/// What a deployment asks for beside its parameters.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct FitOptions {
    /// Whether the values that the stack already has are fitted again.
    pub(crate) anew: bool,
    /// Whether the command line names generators. Their parameters are set only after the quotas are checked.
    pub(crate) names_generators: bool,
}

/// Sets the open parameters to what fits the account. Returns what the operator should know. An error says what to ask for.
pub(crate) fn fit(
    account: &Account,
    parameters: &mut Parameters,
    options: FitOptions,
) -> anyhow::Result<Vec<String>> {
    let mut notes = fit_concurrency(unreserved(account)?, parameters, options)?;
    let quotas: &[Quota] = match parameters.worker() {
        Worker::Cpu => &[FARGATE],
        Worker::Gpu if parameters.get("Spot") == "false" => &[GPU],
        Worker::Gpu => &[GPU, GPU_SPOT],
        Worker::Lambda | Worker::None => &[],
    };
    let is_running = parameters.before().is_some_and(|before| before.worker() == parameters.worker());
    for quota in quotas {
        let input = json!({ "ServiceCode": quota.service, "QuotaCode": quota.code });
        let answer = account.sdk.call("service-quotas", "get_service_quota", input).unwrap_or_default();
        notes.push(quota.check(answer["Quota"]["Value"].as_f64(), is_running)?);
    }
    Ok(notes)
}

/// Executions that no function of the account has reserved.
pub(crate) fn unreserved(account: &Account) -> anyhow::Result<u64> {
    let settings = account.sdk.call("lambda", "get_account_settings", json!({}))?;
    settings["AccountLimit"]["UnreservedConcurrentExecutions"]
        .as_u64()
        .context("Lambda did not report its quota")
}

/// Executions that a stack reserves.
fn reserved(parameters: &Parameters) -> u64 {
    let [gateway, miner, each] =
        ["GatewayConcurrency", "MinerConcurrency", "ReservedConcurrency"].map(|name| parameters.number(name));
    gateway.saturating_add(miner).saturating_add(each.saturating_mul(2))
}

/// `unreserved` is what the account has left now, with the stack as it is.
fn fit_concurrency(
    unreserved: u64,
    parameters: &mut Parameters,
    options: FitOptions,
) -> anyhow::Result<Vec<String>> {
    let FitOptions { anew, names_generators } = options;
    let has_generators = names_generators || parameters.has_generator_function();
    let before = parameters.before();
    if anew {
        parameters.forget(&FITTED);
    }
    let reserved_before = before.as_ref().map_or(0, reserved);
    let available = unreserved + reserved_before;
    let reservable = available.saturating_sub(UNRESERVED_MIN).max(reserved_before);
    if reserved(parameters) > reservable {
        parameters.propose("GatewayConcurrency", 0);
        parameters.propose("MinerConcurrency", 0);
    }
    let wanted = reserved(parameters);
    anyhow::ensure!(
        wanted <= reservable,
        "the stack would reserve {wanted} executions of Lambda, and this account can spare {reservable}: lower \
         GatewayConcurrency, MinerConcurrency and ReservedConcurrency (0 reserves none), or {ASK_FOR_CONCURRENCY}"
    );
    let shared = available - wanted;
    if parameters.has_scoring_function() {
        parameters
            .propose("ScorerConcurrency", (shared / EXECUTIONS_PER_SHARE).clamp(2, SCORERS_PROPOSED_MAX));
        let needed = shared_needed(parameters);
        anyhow::ensure!(
            needed <= shared.max(before.as_ref().map_or(0, shared_needed)),
            "Lambda has {shared} concurrent executions for this stack, and it needs {needed}: {ASK_FOR_CONCURRENCY}, or lower \
             WaitingMiners or ScorerConcurrency"
        );
    }
    fit_event_sources(shared, parameters, before.as_ref(), has_generators)?;
    if anew {
        // SAM would keep the stack's values in place of the defaults.
        for name in FITTED {
            parameters.propose(name, parameters.get(name));
        }
    }
    let chosen = FITTED.map(|name| format!("{name}={}", parameters.get(name)));
    let mut notes = vec![format!("Lambda has {available} concurrent executions: {}", chosen.join(" "))];
    if shared < UNRESERVED_MIN {
        notes.push(format!(
            "that serves a few miners; for more, {ASK_FOR_CONCURRENCY}, and deploy with --fit-quota"
        ));
    } else if wanted == 0 && before.is_some() && !anew {
        notes.push("if that quota has been raised, --fit-quota lets the stack use it".to_owned());
    }
    notes.extend(peak_note(shared, parameters, has_generators));
    Ok(notes)
}

/// Proposes the [`SOURCE_CAPS`]. Rejects only a cap that the operator raises, so that every stack can still be updated.
fn fit_event_sources(
    shared: u64,
    parameters: &mut Parameters,
    before: Option<&Parameters>,
    has_generators: bool,
) -> anyhow::Result<()> {
    let mut raised = Vec::new();
    for (name, least, most) in SOURCE_CAPS {
        let old = before.map_or(least, |before| before.number(name));
        if parameters.set.contains_key(name) && parameters.number(name) > old {
            raised.push(name);
        }
        parameters.propose(name, (shared / EXECUTIONS_PER_SHARE).clamp(least, most));
    }
    let background = background_peak(parameters, has_generators);
    anyhow::ensure!(
        raised.is_empty() || background < shared,
        "Lambda has {shared} concurrent executions for this stack, and its background work could take {background}, which \
         leaves none for requests: {ASK_FOR_CONCURRENCY}, or lower {}",
        raised.join(" and ")
    );
    Ok(())
}

/// Shared executions that the event sources can use at once, while the table's stream has one busy shard.
fn background_peak(parameters: &Parameters, has_generators: bool) -> u64 {
    let scorer_queues = match (parameters.has_scoring_function(), has_generators) {
        // A stack with generators is on demand, and so does not use the clients' queues.
        (true, true) => 2,
        (true, false) => parameters.scorer_queues(),
        (false, _) => 0,
    };
    let effects = match parameters.number("ReservedConcurrency") {
        0 => parameters.number("TimerConcurrency") + parameters.number("DispatchConcurrency"),
        _ => 0,
    };
    let generators = if has_generators { parameters.number("GeneratorConcurrency") } else { 0 };
    scorer_queues * parameters.number("ScorerConcurrency") + effects + generators
}

/// Says how tight the shared executions can get.
fn peak_note(shared: u64, parameters: &Parameters, has_generators: bool) -> Option<String> {
    let background = background_peak(parameters, has_generators);
    if has_generators {
        let rest = if background < shared { "requests get the rest" } else { "requests may be throttled" };
        return (shared < UNRESERVED_MIN.max(background + 1)).then(|| {
            format!("generators and other background work can take {background} of {shared} shared executions; {rest}")
        });
    }
    let peak = background + for_requests(parameters);
    (parameters.has_scoring_function() && peak > shared).then(|| {
        format!(
            "a busy competition can need {peak} shared executions; with {shared}, requests may be throttled"
        )
    })
}

/// Shared executions that are set aside for waiting miners and the gateway.
fn for_requests(parameters: &Parameters) -> u64 {
    match (parameters.number("MinerConcurrency"), parameters.number("WaitingMiners")) {
        (0, 0) => WAITING_MINERS + FOR_GATEWAY,
        (0, named) => named,
        _ => 0,
    }
}

/// Executions that a stack needs beside those it reserves, so that waiting miners do not keep their verdicts from being made.
fn shared_needed(parameters: &Parameters) -> u64 {
    if !parameters.has_scoring_function() {
        return 0;
    }
    // The scoring function's two regular queues. Counting the clients' queues too would exclude a new account's quota of 10.
    2 * parameters.number("ScorerConcurrency") + for_requests(parameters) + FOR_EFFECTS
}

impl Quota {
    /// A note on the quota. One that holds no worker is an error, unless the stack has such workers already.
    fn check(&self, vcpu: Option<f64>, is_running: bool) -> anyhow::Result<String> {
        let name = self.name;
        let Some(vcpu) = vcpu else {
            return Ok(format!(
                "\"{name}\" cannot be read; a worker needs {WORKER_VCPU} of it, so look in the Service Quotas console"
            ));
        };
        let workers = (vcpu / WORKER_VCPU).floor();
        let note = format!("\"{name}\" is {vcpu}, and a worker needs {WORKER_VCPU}");
        let ask = "ask for more in the Service Quotas console";
        // Workers beyond the first run on Spot.
        let is_needed = self.code != GPU_SPOT.code && !is_running;
        anyhow::ensure!(
            workers >= 1.0 || !is_needed,
            "{note}: {ask}, or score in a function with Worker=Lambda"
        );
        Ok(if workers < 2.0 { format!("{note}; for several workers, {ask}") } else { note })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::parameters::tests::parameters;

    const WITH_GENERATORS: FitOptions = FitOptions { anew: false, names_generators: true };
    /// What a release without the event sources' caps has deployed to a new account.
    const RELEASED: &str = "GatewayConcurrency=0 MinerConcurrency=0 ScorerConcurrency=2 Generators=meshy";

    /// The event sources' caps and the last note, or the error.
    fn with_generators(unreserved: u64, present: &str, named: &str) -> Result<([u64; 3], String), String> {
        let mut parameters = parameters(present, named).unwrap();
        let options = if present.is_empty() { WITH_GENERATORS } else { FitOptions::default() };
        let mut notes =
            fit_concurrency(unreserved, &mut parameters, options).map_err(|error| error.to_string())?;
        Ok((SOURCE_CAPS.map(|(name, ..)| parameters.number(name)), notes.pop().unwrap()))
    }

    /// What is set beside the event sources' caps, or the error.
    fn fitted(unreserved: u64, present: &str, named: &str) -> String {
        let mut parameters = parameters(present, named).unwrap();
        if let Err(error) = fit_concurrency(unreserved, &mut parameters, FitOptions::default()) {
            return error.to_string();
        }
        parameters.set.retain(|name, _| SOURCE_CAPS.iter().all(|(cap, ..)| cap != name));
        parameters.set.iter().map(|(name, value)| format!("{name}={value}")).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn a_new_stack_fits_its_account() {
        assert_eq!(fitted(10, "", ""), "GatewayConcurrency=0 MinerConcurrency=0 ScorerConcurrency=2");
        assert!(fitted(7, "", "WaitingMiners=1").ends_with("ScorerConcurrency=2 WaitingMiners=1"));
        assert!(
            fitted(499, "", "").starts_with("GatewayConcurrency=0 MinerConcurrency=0 ScorerConcurrency=16")
        );
        assert_eq!(fitted(500, "", ""), "ScorerConcurrency=5");
        assert_eq!(fitted(1000, "", ""), "ScorerConcurrency=16");
        assert_eq!(fitted(5, "", "Worker=none"), "GatewayConcurrency=0 MinerConcurrency=0 Worker=none");
    }

    #[test]
    fn what_does_not_fit_is_refused_with_what_to_do() {
        assert!(
            fitted(9, "", "")
                .starts_with("Lambda has 9 concurrent executions for this stack, and it needs 10: ask")
        );
        assert!(fitted(10, "", "ScorerConcurrency=3").contains("it needs 12"));
        assert!(
            fitted(10, "", "MinerConcurrency=5")
                .contains("reserve 5 executions of Lambda, and this account can spare 0")
        );
        assert!(fitted(110, "", "ReservedConcurrency=6").contains("reserve 12 executions"));
    }

    #[test]
    fn a_stack_keeps_what_it_has_and_its_own_reservations_count_for_it() {
        let large = "GatewayConcurrency=100 MinerConcurrency=300 ScorerConcurrency=3 WaitingMiners=0";
        assert_eq!(fitted(100, large, ""), "");
        assert_eq!(fitted(150, large, "MinerConcurrency=350"), "MinerConcurrency=350");
        assert!(fitted(150, large, "MinerConcurrency=351").contains("can spare 450"));
        let small = "GatewayConcurrency=0 MinerConcurrency=0 ScorerConcurrency=2 WaitingMiners=2";
        assert_eq!((fitted(1000, small, ""), fitted(5, small, "")), (String::new(), String::new()));
    }

    #[test]
    fn a_raised_quota_is_used_when_that_is_asked_for() {
        let small = "GatewayConcurrency=0 MinerConcurrency=0 ScorerConcurrency=2 TimerConcurrency=2 DispatchConcurrency=1";
        let mut parameters = parameters(small, "GatewayConcurrency=50").unwrap();
        fit_concurrency(1000, &mut parameters, FitOptions { anew: true, ..FitOptions::default() }).unwrap();
        assert_eq!(FITTED.map(|name| parameters.set[name].as_str()), ["50", "300", "16", "20", "10", "4"]);
    }

    #[test]
    fn generators_leave_requests_an_execution_of_a_new_account() {
        for present in ["", RELEASED] {
            let (caps, note) = with_generators(10, present, "").unwrap();
            assert_eq!(caps, [2, 1, 2]);
            assert!(note.ends_with("can take 9 of 10 shared executions; requests get the rest"), "{note}");
        }
        assert_eq!(with_generators(1000, "", "").unwrap().0, [20, 10, 4]);
    }

    #[test]
    fn the_proposed_caps_fit_every_larger_account() {
        for unreserved in 10..=1000 {
            let (_, note) = with_generators(unreserved, "", "").unwrap();
            assert!(!note.contains("throttled"), "{unreserved}: {note}");
        }
    }

    #[test]
    fn a_cap_that_leaves_requests_nothing_is_refused_only_when_it_is_raised() {
        let error = with_generators(10, "", "GeneratorConcurrency=3").unwrap_err();
        assert!(error.contains("could take 10") && error.ends_with("lower GeneratorConcurrency"), "{error}");
        assert_eq!(with_generators(11, "", "GeneratorConcurrency=3").unwrap().0, [2, 1, 3]);
        let overbooked = format!("{RELEASED} TimerConcurrency=5");
        assert!(with_generators(10, &overbooked, "").unwrap().1.ends_with("requests may be throttled"));
        assert!(with_generators(10, &overbooked, "TimerConcurrency=6").is_err());
    }

    #[test]
    fn containers_need_their_processors() {
        let error = GPU.check(Some(0.0), false).unwrap_err().to_string();
        assert!(
            error.starts_with("\"Running On-Demand G and VT instances\" is 0, and a worker needs 4: ask")
        );
        assert!(FARGATE.check(Some(6.0), false).unwrap().contains("for several workers"));
        assert!(!FARGATE.check(Some(8.0), false).unwrap().contains("for several workers"));
        assert!(GPU.check(Some(0.0), true).is_ok() && GPU_SPOT.check(Some(0.0), false).is_ok());
        assert!(FARGATE.check(None, false).unwrap().contains("cannot be read"));
    }
}
