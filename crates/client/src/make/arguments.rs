//! The options of `sn17 make`.

use std::ffi::OsString;

use clap::{ArgGroup, Args, ValueHint};
use sn17_program::output::Output;

use crate::follow::Terms;
use crate::login::AccessArgs;
use crate::mesh::MeshArgs;
use crate::numbers;
use crate::saved::Saved;
use crate::spz::Target;

const FORMATS: [&str; 9] = ["glb", "obj", "stl", "3mf", "usdz", "spz", "sog", "splat", "ply"];

#[derive(Args, Debug)]
#[command(group = ArgGroup::new("wish").required(true))]
pub struct MakeArgs {
    /// What to make: words, or a list as a CSV, a text file or a folder of pictures. The name or address of a picture is taken for --image.
    #[arg(group = "wish")]
    pub(super) prompt: Option<String>,
    /// What to make, in words that are never taken for the name of a file.
    #[arg(long = "prompt", value_name = "WORDS", group = "wish")]
    pub(super) words: Option<String>,
    /// A picture of what to make: PNG, JPEG or WebP, as a file, an https or `data:` address, or `-` for standard input.
    #[arg(long, value_name = "FILE", group = "wish", value_hint = ValueHint::FilePath)]
    pub(super) image: Option<OsString>,
    /// Resume this task instead of creating one. It is never cancelled.
    #[arg(long, value_name = "ID", group = "wish")]
    pub(super) task: Option<String>,
    /// Repeat this task with its settings, name and tags, and a new seed.
    #[arg(long, value_name = "ID", group = "wish", conflicts_with_all = ["name", "tags", "generators", "results", "seed", "webhook", "wait_for"])]
    pub(super) again: Option<String>,
    /// With --again, use the seed of the task's best result.
    #[arg(long, conflicts_with_all = ["prompt", "words", "image", "task"])]
    pub(super) same_seed: bool,
    /// What the object is called. Without --out it is saved as a mesh of this name, such as green-chair.glb. With --task only the file is named.
    #[arg(long)]
    pub(super) name: Option<String>,
    /// A tag to find it by. May be repeated.
    #[arg(long = "tag", value_name = "TAG", conflicts_with = "task")]
    pub(super) tags: Vec<String>,
    /// Let only this generator make it. May be repeated; `sn17 generators` lists them.
    #[arg(long = "generator", value_name = "NAME", value_delimiter = ',', conflicts_with = "task")]
    pub(super) generators: Vec<String>,
    /// The file to write, or the folder for a list. A file is .spz, .glb, .sog, .splat or .ply, or a mesh as .obj, .stl, .3mf or .usdz; `-` is standard output [default: a new .spz, named after the task; for props.csv the folder props-3d].
    #[arg(long, short, value_name = "FILE", value_parser = Output::parser(), value_hint = ValueHint::FilePath)]
    pub(super) out: Option<Output>,
    /// The format of files that --out does not name, such as a list's; the first five are meshes [default: glb for a list or a name].
    #[arg(long, value_parser = FORMATS, ignore_case = true, conflicts_with = "to")]
    pub(super) format: Option<String>,
    /// The format, if not that of the extension.
    #[arg(long, conflicts_with_all = ["mesh", "triangles", "size", "origin"])]
    pub(super) to: Option<Target>,
    /// Save a mesh instead of splats: a textured GLB, the generator's own if there is one, unless the extension names another format.
    #[arg(long)]
    pub(super) mesh: bool,
    #[command(flatten)]
    pub(super) shape: MeshArgs,
    /// Ask this number of miners, and save all their results: FILE, FILE-2 and so on. A list saves only the best [default: the best of all].
    #[arg(long, short = 'n', value_name = "N", value_parser = clap::value_parser!(u8).range(1..))]
    pub(super) results: Option<u8>,
    /// The seed for the miners' generators: a whole number of up to 64 bits, of which the last 32 count; -1 for any.
    #[arg(long, conflicts_with = "task", allow_negative_numbers = true, value_parser = numbers::seed)]
    pub(super) seed: Option<i64>,
    /// Have the network post a signed message to this address when the task has ended.
    #[arg(long, value_name = "URL", conflicts_with = "task")]
    pub(super) webhook: Option<String>,
    /// Wait while every miner is paused or away, or the network is off, for as long as it keeps the task: on demand a week. A list also waits for its quota and for room in the library [default: give up after two minutes, and cancel a task that no miner can serve unless it may be paid for].
    #[arg(long)]
    pub(super) wait: bool,
    /// The same, but the task fails if it has waited this long for a miner: 90s, 30m, 8h, up to 30d. Only on demand.
    #[arg(long, value_name = "TIME", conflicts_with = "task", value_parser = numbers::queue_secs)]
    pub(super) wait_for: Option<u64>,
    /// If every result is refused, save the one with the highest score all the same. Only a network on demand hands it out.
    #[arg(long, conflicts_with_all = ["keep", "share", "json"])]
    pub(super) refused: bool,
    /// Have the network keep the task beyond a day. A library keeps it anyway.
    #[arg(long)]
    pub(super) keep: bool,
    /// Make the best result public, and print its address.
    #[arg(long)]
    pub(super) share: bool,
    /// Make a list's paid calls without asking first.
    #[arg(long)]
    pub(super) yes: bool,
    /// Show how a list is read and what it can cost, and ask for nothing.
    #[arg(long)]
    pub(super) dry_run: bool,
    /// Ask anew for those rows of a list whose tasks have expired or were deleted before their files were saved.
    #[arg(long)]
    pub(super) remake_missing: bool,
    /// Print the task as one JSON object, with `files` and `shared`; for a list, its rows.
    #[arg(long)]
    pub(super) json: bool,
    #[command(flatten)]
    pub(super) access: AccessArgs,
}

impl MakeArgs {
    /// The format of a file that is named after its object.
    pub(super) fn format_of_named(&self) -> anyhow::Result<Saved> {
        Saved::of_named(self.format.as_deref(), self.to, self.mesh, self.shape)
    }

    pub(super) const fn terms(&self) -> Terms {
        Terms {
            waits: self.wait || self.wait_for.is_some(),
            is_own: self.task.is_none(),
            takes_refused: self.refused,
        }
    }
}
