//! `sn17 prompts generate`: writes prompts by language models, or from the bundled grammar.

mod sink;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use clap::{Args, ValueEnum};
use secrecy::SecretString;
use sn17_core::prompts::{Batch, Origin, PromptRules, Seen, Style, grammar};
use sn17_llm::generators::{Generator, Harvest, Method, Settings};
use sn17_llm::{Chat, Endpoint, ExtraBody};
use sn17_program::apart::keep_apart;
use sn17_program::host::{self, SystemClock};
use sn17_program::output::check_file;
use sn17_program::stop_signal;

use sink::Sink;
use sn17_environment::file::{TextFile, WRITTEN_BYTES_MAX};
use sn17_lists::{Kind, ListFile};

/// The models that the original generator's documentation names.
const DEFAULT_MODELS: [&str; 3] =
    ["Qwen/Qwen2.5-7B-Instruct-1M", "microsoft/phi-4", "zai-org/glm-4-9b-chat-1m"];
/// Maximum number of earlier prompts that are remembered, to recognise repeated ones.
const SEEN_MAX: usize = 1_000_000;
/// Size limit in bytes for the file that prompts are appended to.
const EARLIER_BYTES_MAX: u64 = 1 << 30;

#[derive(Args, Debug)]
pub(super) struct GenerateArgs {
    /// The base URL of an OpenAI-compatible API, including /v1. The API's language model writes the prompts. May be
    /// repeated.
    #[arg(long = "endpoint", value_name = "URL", required_unless_present = "bundled")]
    endpoints: Vec<String>,
    /// The language model to use. Repeat the option to rotate between models. With a single --endpoint, you can pass
    /// any number of models. With several endpoints, pass one model per endpoint [default: the three models that
    /// 404-GEN uses].
    #[arg(long = "model", value_name = "MODEL", requires = "endpoints")]
    models: Vec<String>,
    /// The API key for the language model endpoints.
    #[arg(long, env = "SN17_LLM_API_KEY", value_name = "KEY", hide_env_values = true)]
    api_key: Option<SecretString>,
    /// Allow unencrypted HTTP to endpoints on other machines, for example in a private network.
    #[arg(long)]
    plain_http: bool,
    /// The timeout for each request to a language model, in seconds.
    #[arg(long, value_name = "SECS", default_value_t = 600)]
    timeout_secs: u64,
    /// A JSON object with extra fields for every request to a language model. A `null` value removes a field.
    #[arg(long, env = "SN17_LLM_EXTRA_BODY", value_name = "JSON")]
    extra_body: Option<ExtraBody>,
    /// How the language model writes prompts. `lists` requests a list of short phrases for each object category.
    /// `sentences` requests one sentence at a time.
    #[arg(long, value_enum, default_value_t = MethodChoice::Lists)]
    method: MethodChoice,
    /// A text file of object categories for `--method lists`, one per line [default: 404-GEN's 30 categories].
    #[arg(long, value_name = "FILE", conflicts_with = "bundled")]
    categories: Option<PathBuf>,
    /// Generate prompts from the built-in grammar instead of a language model. The grammar yields 33,600 prompts.
    #[arg(long, conflicts_with_all = ["endpoints", "models", "method"])]
    bundled: bool,
    /// The random seed for --bundled. The same seed produces the same prompts.
    #[arg(long, value_name = "SEED", default_value_t = 0, requires = "bundled")]
    seed: u64,
    /// The number of prompts to generate. A language model may produce a few extra prompts.
    #[arg(long, value_name = "N", default_value_t = 1_000, value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    count: u64,
    /// Run until interrupted (Ctrl-C).
    #[arg(long, conflicts_with_all = ["count", "bundled"])]
    forever: bool,
    /// Stop after this many seconds and keep the prompts generated so far.
    #[arg(long, value_name = "SECS", conflicts_with = "bundled")]
    within: Option<u64>,
    /// Append the prompts to this file, one per line, skipping duplicates. Without --out or --submit, the prompts go to
    /// standard output.
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// Write statistics on prompt quality to this JSON file.
    #[arg(long, value_name = "FILE")]
    report: Option<PathBuf>,
    /// Print the statistics on prompt quality as JSON instead of a table.
    #[arg(long)]
    json: bool,
    /// Submit the prompts to the prompt collector at this base URL.
    #[arg(long, value_name = "URL", requires = "key")]
    submit: Option<String>,
    /// The API key for --submit. The key's owner, as set by `sn17 keys add --owner`, must be `prompts` or start with
    /// `prompts:`.
    #[arg(long, env = "SN17_PROMPTS_KEY", value_name = "KEY", hide_env_values = true)]
    key: Option<SecretString>,
}

/// The methods of generating prompts, by name or by the original's number.
#[derive(Clone, Copy, Debug, ValueEnum)]
enum MethodChoice {
    /// Lists of short phrases, one category at a time (404-GEN's method 1).
    #[value(alias = "1")]
    Lists,
    /// One natural sentence per request. Each request specifies random initial letters for variety (404-GEN's method
    /// 2).
    #[value(alias = "2")]
    Sentences,
}

pub(super) async fn run(args: GenerateArgs) -> anyhow::Result<()> {
    let files = [&args.out, &args.report, &args.categories].map(Option::as_deref);
    let [out, report, categories] = files;
    if let Some(out) = out {
        keep_apart(out, categories)?;
    }
    if let Some(report) = report {
        keep_apart(report, out.into_iter().chain(categories))?;
        check_file(report)?;
    }
    let earlier = out.filter(|file| file.exists()).map(earlier).transpose()?;
    let mut seen = Seen::new(SEEN_MAX);
    for prompt in earlier.iter().flat_map(lines) {
        seen.insert(prompt);
    }
    let mut sink = Sink::open(&args)?;
    let taken = if args.bundled {
        sink.take(bundled(args.seed, args.count, seen)?)
    } else {
        let mut generator = generator(&args, seen)?;
        earlier.iter().flat_map(lines).for_each(|prompt| generator.avoid(prompt));
        ask(&args, &mut generator, &mut sink).await
    };
    // Whatever has failed, the prompts in hand go somewhere.
    taken.and(sink.finish(&args).await)
}

/// Takes `count` new prompts from the grammar, from a position that the seed selects.
fn bundled(seed: u64, count: u64, mut seen: Seen) -> anyhow::Result<Harvest> {
    // Fibonacci hashing spreads seeds over the whole of the grammar.
    let spread = u128::from(seed.wrapping_mul(0x9e37_79b9_7f4a_7c15));
    let first = usize::try_from((spread * grammar::COUNT as u128) >> 64)?;
    let (mut batch, rules) = (Batch::default(), PromptRules::default());
    for n in first..first + grammar::COUNT {
        if batch.prompts().len() as u64 == count {
            break;
        }
        let origin = Origin { category: grammar::category(n), model: "grammar" };
        batch.offer(&grammar::nth(n), Style::Phrase, origin, &rules, &mut seen);
    }
    let (prompts, statistics) = batch.finish();
    anyhow::ensure!(
        prompts.len() as u64 == count,
        "the grammar has {} prompts in all, of which {} are new: ask for no more with --count",
        grammar::COUNT,
        prompts.len()
    );
    Ok(Harvest { prompts, statistics, ..Harvest::default() })
}

/// Asks the models until there are enough prompts, time is up, or the user stops the command.
async fn ask(args: &GenerateArgs, generator: &mut Generator, sink: &mut Sink) -> anyhow::Result<()> {
    let time_is_up = async {
        match args.within {
            Some(secs) => tokio::time::sleep(Duration::from_secs(secs)).await,
            None => std::future::pending().await,
        }
    };
    let stop = stop_signal();
    tokio::pin!(time_is_up, stop);
    eprintln!("asking the models; Ctrl-C keeps what they have written");
    while args.forever || (sink.written as u64) < args.count {
        let step = async {
            sink.submit_if_due().await?;
            generator.step().await;
            anyhow::Ok(())
        };
        let is_over = tokio::select! {
            done = step => { done?; false }
            () = &mut time_is_up => true,
            told = &mut stop => { told?; true }
        };
        sink.take(generator.take())?;
        if is_over {
            break;
        }
    }
    anyhow::ensure!(sink.written > 0, "no model wrote a prompt{}", sink.why_none());
    Ok(())
}

fn generator(args: &GenerateArgs, seen: Seen) -> anyhow::Result<Generator> {
    let host = host::host(&SystemClock::default());
    let chat = |(url, model): (&str, &str)| {
        let endpoint = Endpoint {
            plain_http: args.plain_http,
            api_key: args.api_key.clone(),
            timeout: Duration::from_secs(args.timeout_secs),
            extra_body: args.extra_body.clone(),
            ..Endpoint::new(url, model)
        };
        Ok(Arc::new(Chat::new(endpoint, host.clone()).with_context(|| format!("--model {model}"))?))
    };
    let chats = pairs(&args.endpoints, &args.models)?.into_iter().map(chat);
    let chats = chats.collect::<anyhow::Result<Vec<_>>>()?;
    let mut settings = Settings::default();
    if let Some(file) = &args.categories {
        let categories = ListFile::read(file, WRITTEN_BYTES_MAX)?.entries(Kind::Categories)?;
        settings.categories = categories.into_iter().map(|(_, category)| category).collect();
    }
    let method = match args.method {
        MethodChoice::Lists => Method::Lists,
        MethodChoice::Sentences => Method::Sentences,
    };
    Ok(Generator::new(method, chats, settings, seen, host)?)
}

/// Pairs of an endpoint and the model that it is asked for.
fn pairs<'a>(endpoints: &'a [String], models: &'a [String]) -> anyhow::Result<Vec<(&'a str, &'a str)>> {
    let models: Vec<&str> =
        if models.is_empty() { DEFAULT_MODELS.to_vec() } else { models.iter().map(String::as_str).collect() };
    let endpoints: Vec<&str> = endpoints.iter().map(String::as_str).collect();
    match (&endpoints[..], &models[..]) {
        ([endpoint], models) => Ok(models.iter().map(|model| (*endpoint, *model)).collect()),
        (endpoints, [model]) => Ok(endpoints.iter().map(|endpoint| (*endpoint, *model)).collect()),
        (endpoints, models) if endpoints.len() == models.len() => {
            Ok(endpoints.iter().copied().zip(models.iter().copied()).collect())
        }
        (endpoints, models) => anyhow::bail!(
            "there are {} endpoints for {} models: name one --model for each --endpoint, or one for all",
            endpoints.len(),
            models.len()
        ),
    }
}

/// The prompts that the output file already has.
fn earlier(file: &Path) -> anyhow::Result<TextFile> {
    let text = TextFile::read_list(file, EARLIER_BYTES_MAX, "a list of prompts")?;
    text.ensure_utf8()?;
    Ok(text)
}

fn lines(text: &TextFile) -> impl Iterator<Item = &str> {
    text.as_str().lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'))
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;

    use super::sink::open_to_append;
    use super::*;

    fn paired(endpoints: &[&str], models: &[&str]) -> anyhow::Result<Vec<String>> {
        let owned = |texts: &[&str]| texts.iter().map(|text| (*text).to_owned()).collect::<Vec<_>>();
        let (endpoints, models) = (owned(endpoints), owned(models));
        Ok(pairs(&endpoints, &models)?.iter().map(|(url, model)| format!("{model}@{url}")).collect())
    }

    #[test]
    fn models_and_endpoints_go_together_one_by_one_or_all_with_one() {
        assert_eq!(paired(&["u"], &["a", "b"]).unwrap(), ["a@u", "b@u"]);
        assert_eq!(paired(&["u", "v"], &["a"]).unwrap(), ["a@u", "a@v"]);
        assert_eq!(paired(&["u", "v"], &["a", "b"]).unwrap(), ["a@u", "b@v"]);
        assert_eq!(paired(&["u"], &[]).unwrap().len(), 3);
        let error = paired(&["u", "v"], &["a", "b", "c"]).unwrap_err();
        assert!(error.to_string().contains("2 endpoints for 3 models"), "{error}");
    }

    #[test]
    fn prompts_are_appended_on_lines_of_their_own() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("prompts.txt");
        for (content, expected) in
            [("a fox", "a fox\nan owl\n"), ("a fox\n", "a fox\nan owl\n"), ("", "an owl\n")]
        {
            std::fs::write(&file, content).unwrap();
            open_to_append(&file).unwrap().write_all(b"an owl\n").unwrap();
            assert_eq!(std::fs::read_to_string(&file).unwrap(), expected);
        }
        std::fs::write(&file, b"\xff\xfea\0").unwrap();
        assert!(earlier(&file).unwrap_err().to_string().contains("save it as UTF-8 first"));
    }

    #[test]
    fn seeds_pick_different_prompts_and_all_of_them_are_there() {
        let prompts = |seed, count| bundled(seed, count, Seen::new(SEEN_MAX)).map(|harvest| harvest.prompts);
        assert_eq!(prompts(0, 100).unwrap()[0], grammar::nth(0));
        assert_eq!(prompts(7, 100).unwrap(), prompts(7, 100).unwrap());
        assert_ne!(prompts(7, 1).unwrap(), prompts(8, 1).unwrap());
        let all = prompts(u64::MAX, grammar::COUNT as u64).unwrap();
        assert_eq!(all.len(), grammar::COUNT);
        let more = prompts(0, 1 + grammar::COUNT as u64).unwrap_err();
        assert!(more.to_string().contains("33600 prompts in all"), "{more}");
    }
}
