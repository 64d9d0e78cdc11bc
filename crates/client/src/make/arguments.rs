//! The options of `sn17 make`.

use std::ffi::OsString;
use std::path::PathBuf;

use clap::{ArgGroup, Args, ValueHint};
use serde_json::Value;
use sn17_program::output::Output;

use super::options::{self, Options};
use crate::follow::Terms;
use crate::login::AccessArgs;
use crate::mesh::MeshArgs;
use crate::miner_start::MinerStart;
use crate::numbers;
use crate::saved::{FORMATS, Saved};
use crate::spz::Target;

const INPUTS: [&str; 9] = ["prompt", "words", "image", "front", "left", "back", "right", "task", "again"];

#[derive(Args, Debug)]
#[command(group = ArgGroup::new("wish"))]
// A side view alone passes here, so that `make` can say that the front is missing.
#[command(group = ArgGroup::new("input").required(true).multiple(true).args(INPUTS))]
pub struct MakeArgs {
    /// A text prompt, an image, or a list of prompts. An image is a file path or a URL, as for --image. A list is a CSV
    /// file, an Excel workbook, a text file or a folder of images.
    #[arg(group = "wish")]
    pub(super) prompt: Option<String>,
    /// A text prompt. Unlike the positional argument, this value is never treated as a file name.
    #[arg(long = "prompt", value_name = "TEXT", group = "wish")]
    pub(super) words: Option<String>,
    /// Generate the object from this PNG, JPEG or WebP image. Accepts a file path, an HTTPS or `data:` URL, or `-` for
    /// standard input.
    #[arg(long, value_name = "FILE", group = "wish", value_hint = ValueHint::FilePath)]
    pub(super) image: Option<OsString>,
    /// An image of the object from the front, as for --image. With --left, --back or --right, the task goes only to
    /// generators that accept those views.
    #[arg(long, value_name = "IMAGE", group = "wish", value_hint = ValueHint::FilePath)]
    pub(super) front: Option<OsString>,
    /// An image of the object from the left. Requires --front.
    #[arg(long, value_name = "IMAGE", conflicts_with_all = ["task", "again"], value_hint = ValueHint::FilePath)]
    pub(super) left: Option<OsString>,
    /// An image of the object from the back. Requires --front.
    #[arg(long, value_name = "IMAGE", conflicts_with_all = ["task", "again"], value_hint = ValueHint::FilePath)]
    pub(super) back: Option<OsString>,
    /// An image of the object from the right. Requires --front.
    #[arg(long, value_name = "IMAGE", conflicts_with_all = ["task", "again"], value_hint = ValueHint::FilePath)]
    pub(super) right: Option<OsString>,
    /// Download an existing object instead of creating a task. The command waits for an open task, and does not cancel
    /// the task if it stops early. An object's name or an asset's ID selects the current version, which is saved as a
    /// mesh under the asset's file name. Every version of an asset gets the asset's size and other mesh settings.
    #[arg(long, value_name = "NAME|ID", group = "wish")]
    pub(super) task: Option<String>,
    /// Repeat the task with this ID, using a new random seed. The new task has the same prompt, settings, name and
    /// tags. An object's name or an asset's ID repeats the current version, and applies the asset's mesh settings.
    #[arg(long, value_name = "NAME|ID", group = "wish", conflicts_with_all = ["name", "tags", "generators", "results", "seed", "webhook", "wait_for"])]
    pub(super) again: Option<String>,
    /// With --again, reuse the seed of the earlier task's best result.
    #[arg(long, conflicts_with_all = ["prompt", "words", "image", "front", "left", "back", "right", "task"])]
    pub(super) same_seed: bool,
    /// With --again, replace the earlier task's prompt or image with this text. The result is the next version of the
    /// same asset.
    #[arg(long, value_name = "TEXT", conflicts_with_all = ["prompt", "words", "image", "front", "left", "back", "right", "task"])]
    pub(super) new_prompt: Option<String>,
    /// A name for the object. Without --out, the object is saved as a mesh under this name, such as Chair.glb.
    /// With --task, the name applies only to the saved file.
    #[arg(long)]
    pub(super) name: Option<String>,
    /// Add this tag to the object. May be repeated.
    #[arg(long = "tag", value_name = "TAG", conflicts_with = "task")]
    pub(super) tags: Vec<String>,
    /// Use only this generator. May be repeated. `sn17 generators` lists the available names. If you have no network,
    /// pass a generator as for `sn17 serve`, such as `fal`. The command then runs a local network until it ends.
    #[arg(long = "generator", value_name = "NAME", value_delimiter = ',', conflicts_with = "task")]
    pub(super) generators: Vec<String>,
    /// Set a generator option, such as pbr=true. May be repeated. `sn17 generators` lists each generator's options. The
    /// task goes only to generators that have all of the options.
    #[arg(long = "option", value_name = "NAME=VALUE", value_parser = options::parse, conflicts_with_all = ["task", "again"])]
    pub(super) options: Vec<(String, Value)>,
    /// The output file, or the output folder for a list of prompts. The extension selects the format: .glb, .obj,
    /// .stl, .3mf or .usdz for a mesh, and .spz, .sog, .splat or .ply for splats. Use `-` for standard output. By default,
    /// a single object is saved to a new .spz file named after the task. A list's default folder is named after the list,
    /// such as props-3d for props.csv.
    #[arg(long, short, value_name = "FILE", value_parser = Output::parser(), value_hint = ValueHint::FilePath)]
    pub(super) out: Option<Output>,
    /// The output format when --out gives no file name. `glb`, `obj`, `stl`, `3mf` and `usdz` are saved as meshes. If
    /// you pass a list of prompts or --name, the default format is `glb`.
    #[arg(long, value_parser = FORMATS, ignore_case = true, conflicts_with = "to")]
    pub(super) format: Option<String>,
    /// The splat format to write, overriding the file extension. `glb` saves splats in a GLB file.
    /// `network` is the SPZ variant that miners submit. `v2`,
    /// `v3` and `v4` are versions of Niantic's standard SPZ format.
    #[arg(long, conflicts_with_all = ["mesh", "triangles", "size", "height", "origin", "texture_size", "texture_format", "rebuild"])]
    pub(super) to: Option<Target>,
    /// Save a mesh instead of splats. The mesh is a textured GLB unless the extension of --out selects another format.
    /// Every mesh is exported from the generator's source mesh if there is one, and rebuilt from the splats otherwise.
    #[arg(long)]
    pub(super) mesh: bool,
    #[command(flatten)]
    pub(super) shape: MeshArgs,
    /// Request results from N miners and save all of them. The additional files get numbered names, such as chair-2.spz
    /// after chair.spz, and never replace an existing file. For a list of prompts, only each task's best result is saved. Without this option, only the
    /// best result is saved.
    #[arg(long, short = 'n', value_name = "N", value_parser = clap::value_parser!(u8).range(1..))]
    pub(super) results: Option<u8>,
    /// The random seed for the generators, or -1 for any seed. Accepts a 64-bit integer, but only the low 32 bits are
    /// used.
    #[arg(long, conflicts_with = "task", allow_negative_numbers = true, value_parser = numbers::seed)]
    pub(super) seed: Option<i64>,
    /// A URL that receives a signed POST request when the task finishes.
    #[arg(long, value_name = "URL", conflicts_with = "task")]
    pub(super) webhook: Option<String>,
    /// Keep waiting while no miner is available or the network is unreachable. The wait ends when the task expires, by
    /// default after a week on an on-demand network. With a list of prompts, the command also waits while your API
    /// key's hourly or daily task limit is reached, or the storage quota is used up. Without --wait, the command gives
    /// up after two minutes, and cancels the task if no miner can run it. A task that may already have cost money is
    /// not cancelled. For a single object, the command gives up at once if a hosted generator rejects its API key or
    /// has no credit.
    #[arg(long)]
    pub(super) wait: bool,
    /// Like --wait, but fail the task after this much time in the queue, such as 90s, 30m or 8h. The maximum is 30d.
    /// Requires an on-demand network.
    #[arg(long, value_name = "TIME", conflicts_with = "task", value_parser = numbers::queue_secs)]
    pub(super) wait_for: Option<u64>,
    /// If the network rejects every result, save the highest-scoring result anyway. For a list, this accepts the result
    /// for your team. Requires an on-demand network. Without this option, a single object fails, and the result is saved
    /// under a name such as chair.rejected.glb.
    #[arg(long, conflicts_with_all = ["keep", "share", "json"])]
    pub(super) refused: bool,
    /// Keep the task on the network instead of letting it expire after a day. Tasks in a team's library are always
    /// kept.
    #[arg(long)]
    pub(super) keep: bool,
    /// Make the best result public and print its URL.
    #[arg(long)]
    pub(super) share: bool,
    /// Do not ask for confirmation when a list of prompts needs paid calls.
    #[arg(long, short = 'y')]
    pub(super) yes: bool,
    /// Show a list's rows and possible cost, without creating tasks.
    #[arg(long)]
    pub(super) dry_run: bool,
    /// When resuming a list of prompts, regenerate objects that expired or were deleted before they were downloaded.
    #[arg(long)]
    pub(super) remake_missing: bool,
    /// Add a list of prompts to the batch with this name or ID. By default, the network finds the batch from the list's
    /// rows.
    #[arg(long, value_name = "NAME|ID")]
    pub(super) batch: Option<String>,
    /// Start a new batch for a list of prompts, even if an existing batch has the same rows.
    #[arg(long)]
    pub(super) new_batch: bool,
    /// Apply a list's values even where a colleague or another list has replaced them since.
    #[arg(long)]
    pub(super) overwrite: bool,
    /// The worksheet to read, if the list of prompts is an Excel workbook.
    #[arg(long, value_name = "NAME")]
    pub(super) sheet: Option<String>,
    /// Print the task as JSON. The extra field `files` lists the saved files, and `shared` contains the URL from
    /// --share. For a list of prompts, the JSON has the outcome of each row.
    #[arg(long)]
    pub(super) json: bool,
    #[command(flatten)]
    pub(super) access: AccessArgs,
    /// Use the local network in this data folder instead of the network that you are logged in to. The network is
    /// created or started if needed.
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    pub(super) data: Option<PathBuf>,
    /// The folder in which an interrupted command records its task. Set only for a local network.
    #[arg(skip)]
    pub(super) markers: Option<PathBuf>,
    /// Set only for a network that runs as long as `make` commands use it.
    #[arg(skip)]
    pub(super) miner_start: Option<MinerStart>,
}

impl MakeArgs {
    /// The format of a file that is named after its object.
    pub(super) fn format_of_named(&self) -> anyhow::Result<Saved> {
        Saved::of_named(self.format.as_deref(), self.to, self.mesh, self.shape)
    }

    /// The values of `--option`. Fails if an option is given twice with different values.
    pub(super) fn generator_options(&self) -> anyhow::Result<Options> {
        options::collect(&self.options)
    }

    pub(super) fn side_views(&self) -> impl Iterator<Item = (&'static str, &OsString)> {
        let views = [("left", &self.left), ("back", &self.back), ("right", &self.right)];
        views.into_iter().filter_map(|(view, image)| Some((view, image.as_ref()?)))
    }

    pub(super) const fn terms(&self) -> Terms {
        Terms {
            waits: self.wait || self.wait_for.is_some(),
            is_own: self.task.is_none(),
            takes_refused: self.refused,
        }
    }
}
