//! What `sn17 demo` shows without options: a text, a refusal, a picture, a judged duel, and the rewards that follow.
//!
//! A miner that pulls when nothing waits for it gets a synthetic task. So each miner here pulls only when its task is known to
//! wait, and stops after one submission. No step depends on how long another takes.

mod duel;
mod miner;
mod rules;

use std::path::Path;

use anyhow::Context as _;
use sn17_core::Hotkey;
use sn17_generator::Generator;
use sn17_program::terminal::printable;
use sn17_serve::{Scoring, Server};
use sn17_splat::procedural::Quality;
use sn17_wire::leaderboard::LeaderboardReply;
use sn17_wire::v1::TaskReply;

use super::client::Client;
use super::folder::{self, DUEL_PICTURE, IMAGE_RESULT, SHEET, TEXT_RESULT};
use super::network::{new_keypair, register};
use super::pictures::{PICTURE_OF, draw_sheet, write_picture};
use super::waiting::until;
use super::{DemoArgs, MINERS, check_prompt, models};
use duel::Matched;
use miner::Miner;

/// Seeds the objects in place of the miners' hotkeys, which are new in each run, so that every run has the same scores.
const SEED: Hotkey = Hotkey([1; 32]);
const SYNTHETIC_WARNING: &str =
    "The scores come from SYNTHETIC models: they show the mechanism, not quality.";
const FOR_TRYING: &str = "This is a debug build. To run a network, use the release archive or a release build:\n   cargo install --locked \
     --path crates/cli";

/// Who takes part.
struct Story {
    network: Server,
    client: Client,
    careful: Miner,
    careless: Miner,
}

pub(super) async fn tell(args: &DemoArgs) -> anyhow::Result<()> {
    check_prompt(args)?;
    // A wrong `--splats` is told before the models are fetched.
    let for_text = careful_generator(args)?;
    let for_picture = careful_generator(args)?;
    let story = Story::begin(args).await?;

    // Matchmaking runs meanwhile, because miners get clients' tasks before a duel.
    let tasks = async {
        story.ask_in_words(args, for_text).await?;
        story.ask_by_picture(&args.out, for_picture).await
    };
    let (matched, ()) = tokio::try_join!(Matched::wait(&story.network), Box::pin(tasks))?;
    story.fight(&matched, &args.out).await?;
    story.show_rewards().await?;

    if story.is_synthetic() {
        println!("\n{SYNTHETIC_WARNING}");
    }
    // Only the unoptimised build has debug assertions.
    if cfg!(debug_assertions) {
        println!("\n{FOR_TRYING}");
    }
    story.network.stop().await;
    Ok(())
}

/// What the careful miner answers the client with.
fn careful_generator(args: &DemoArgs) -> anyhow::Result<Generator> {
    match &args.splats {
        Some(folder) => Generator::folder(folder, None),
        None => Ok(Generator::procedural(Quality::Intact, SEED, Some(PICTURE_OF))),
    }
}

impl Story {
    async fn begin(args: &DemoArgs) -> anyhow::Result<Self> {
        let models = models::choose(args.models.as_ref()).await?;
        let data = folder::fresh_data(&args.out)?;
        let keypairs = MINERS.map(|_| new_keypair());
        register(&data, &keypairs, 0.0)?;
        let network = Server::start(&rules::config(&data, models)).await?;
        let client = Client::new(&network).await?;
        let careful = Miner::new(MINERS[0], &keypairs[0]);
        let careless = Miner::new(MINERS[1], &keypairs[1]);
        println!("network    {}", client.base);
        println!("scoring    {}", network.scoring);
        println!("miners     {} and {}", careful.name, careless.name);
        Ok(Self { network, client, careful, careless })
    }

    /// Both miners answer, the careless one with noise.
    async fn ask_in_words(&self, args: &DemoArgs, generator: Generator) -> anyhow::Result<()> {
        println!("\n1. A client requests \"{}\"", printable(&args.prompt));
        let task = self.client.ask_in_words(&args.prompt).await?;
        let noise = Generator::procedural(Quality::Noisy, SEED, None);
        self.answer(&task, vec![(&self.careful, generator), (&self.careless, noise)]).await?;

        let result = args.out.join(TEXT_RESULT);
        if self.deliver(&task, &result).await? {
            let sheet = args.out.join(SHEET);
            draw_sheet(&result, &sheet)?;
            println!("   See it from all sides: {}", sheet.display());
        }
        Ok(())
    }

    /// One miner is enough here, since scoring is what takes the demo's time.
    async fn ask_by_picture(&self, out: &Path, generator: Generator) -> anyhow::Result<()> {
        let picture = write_picture(out)?;
        println!("\n2. A client requests the object in an image: {}", picture.display());
        let task = self.client.ask_one_miner_by_picture(std::fs::read(&picture)?).await?;
        self.answer(&task, vec![(&self.careful, generator)]).await?;
        self.deliver(&task, &out.join(IMAGE_RESULT)).await?;
        Ok(())
    }

    /// Both results are good enough to be accepted, so the judge has to compare them.
    async fn fight(&self, matched: &Matched, out: &Path) -> anyhow::Result<()> {
        println!("\n3. The two miners compete in a duel: \"{}\"", duel::PROMPT);
        let before = self.standings().await?;
        let entries = vec![(&self.careful, duel::whole()), (&self.careless, duel::flawed())];
        self.answer(&matched.task, entries).await?;

        let miners = [&self.careful, &self.careless];
        let judged = matched.judged(&self.network, &self.client, miners, &before).await?;
        judged.print();
        let file = out.join(DUEL_PICTURE);
        folder::write(&file, &judged.picture()?)?;
        println!("   See the duel: {}", file.display());
        Ok(())
    }

    async fn show_rewards(&self) -> anyhow::Result<()> {
        println!("\n4. Rewards: rating × results accepted in the last four hours");
        for row in self.standings().await?.rows {
            println!(
                "   {:<10} {:.0} × {} ≈ {:.0}   {:>3.0} % of the weights",
                self.name_of(&row.hotkey)?,
                row.rating,
                row.accepted,
                row.reward,
                100.0 * row.weight
            );
        }
        Ok(())
    }

    /// Has these miners submit for a task that waits for them, and prints their verdicts.
    async fn answer(&self, task: &str, entries: Vec<(&Miner, Generator)>) -> anyhow::Result<()> {
        // All submit before any verdict is waited for, so that one object is rendered while the models look at another.
        let mut submissions = Vec::new();
        for (miner, generator) in entries {
            submissions.push(miner.submit(&self.network, &self.client, task, generator).await?);
        }
        for submission in submissions {
            println!("   {}", submission.verdict(&self.client).await?);
        }
        Ok(())
    }

    /// Waits for a task's end, and saves its best result. Returns whether it has one: the files of `--splats` may be refused.
    async fn deliver(&self, task: &str, file: &Path) -> anyhow::Result<bool> {
        let ended = async || {
            let task: TaskReply = self.client.get(&format!("/v1/tasks/{task}")).await?;
            Ok(task.ended_at.is_some().then_some(task))
        };
        let task = until("the client's task has ended", ended).await?;
        let Some(best) = task.results.first() else {
            println!("   The client gets nothing, because no result was accepted.");
            return Ok(false);
        };
        let splats = best.splats.as_ref().context("the task has ended, but its result has no file")?;
        folder::write(file, &self.client.file(&splats.spz).await?)?;
        println!("   The client gets {}'s object: {}", self.name_of(&best.hotkey)?, file.display());
        Ok(true)
    }

    /// The leaderboard as of now. By itself the network computes it only once a minute.
    async fn standings(&self) -> anyhow::Result<LeaderboardReply> {
        self.network.app.note_leaderboard().await?;
        self.client.get("/leaderboard").await
    }

    fn name_of(&self, address: &str) -> anyhow::Result<&'static str> {
        let miner = [&self.careful, &self.careless].into_iter().find(|miner| miner.address == address);
        Ok(miner.with_context(|| format!("{address} is not one of the demo's miners"))?.name)
    }

    const fn is_synthetic(&self) -> bool {
        matches!(self.network.scoring, Scoring::Models { synthetic: true, .. })
    }
}
