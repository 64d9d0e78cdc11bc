//! Reads a user's object and prompt as a network would get them.

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use clap::Args;
use sn17_app::LoadedPrompt;
use sn17_core::policy::TaskRules;
use sn17_environment::file::{PICTURE_BYTES_MAX, read_within};
use sn17_import::Up;
use sn17_lists::prompt_set::pictures::fitted;
use sn17_program::terminal::printable;
use sn17_splat::{Limits, Normals, transcode_to_ply};

#[derive(Args, Debug)]
pub(crate) struct PromptArgs {
    /// The text prompt that the object was generated from.
    #[arg(long = "prompt", value_name = "TEXT", required_unless_present = "image", conflicts_with = "image")]
    pub(crate) text: Option<String>,
    /// The image that the object was generated from (PNG, JPEG, WebP).
    #[arg(long, value_name = "FILE")]
    pub(crate) image: Option<PathBuf>,
}

impl PromptArgs {
    pub(crate) fn load(&self, rules: &TaskRules) -> anyhow::Result<LoadedPrompt> {
        if let Some(file) = self.text.as_deref().filter(|text| Path::new(text).is_file()) {
            let file = printable(file);
            eprintln!(
                "warning: --prompt takes text, so the file {file} is not read; for an image, use --image {file}"
            );
        }
        match (&self.text, &self.image) {
            (Some(text), _) => Ok(LoadedPrompt::Text(text.clone())),
            (None, Some(path)) => Ok(LoadedPrompt::Image(picture_as_miners_get_it(path, rules)?.into())),
            (None, None) => anyhow::bail!("give --prompt or --image"),
        }
    }
}

fn picture_as_miners_get_it(file: &Path, rules: &TaskRules) -> anyhow::Result<Vec<u8>> {
    let bytes = read_within(file, PICTURE_BYTES_MAX)?;
    let picture = fitted(&bytes, rules);
    Ok(picture.with_context(|| format!("{} cannot be used as a prompt", file.display()))?.into_owned())
}

/// The file as a miner would submit it.
pub(crate) fn submission(file: &Path, is_upside_down: bool, up: Option<Up>) -> anyhow::Result<Vec<u8>> {
    let splat = if is_upside_down || up.is_some() {
        let mut splats = sn17_import::read_upright_and_tell(file, up)?.splats;
        if is_upside_down {
            splats.turn_upside_down();
        }
        sn17_import::encode_for_network(&splats)?
    } else {
        sn17_import::read_for_network(file)?
    };
    if splat.len() as u64 <= Limits::default().compressed_bytes_max {
        return Ok(splat);
    }
    // Nobody could submit it, but the same splats in PLY can be measured, whatever their size.
    let mut ply = Vec::new();
    transcode_to_ply(&splat[..], &sn17_import::own_limits(), Normals::Omit, &mut ply)?;
    Ok(ply)
}

#[cfg(test)]
mod tests {
    use sn17_splat::{Splats, decode, encode_ply};

    use super::*;

    #[test]
    fn a_scan_can_be_turned_before_it_is_scored() {
        let folder = tempfile::tempdir().unwrap();
        let scan = folder.path().join("scan.ply");
        let splats = Splats {
            positions: vec![[1.0, 2.0, 3.0]],
            scales: vec![[-3.0; 3]],
            rotations: vec![[1.0, 0.0, 0.0, 0.0]],
            opacities: vec![2.0],
            colors: vec![[0.0; 3]],
            ..Splats::default()
        };
        std::fs::write(&scan, encode_ply(&splats).unwrap()).unwrap();
        for (is_upside_down, position) in [(false, [1.0, 2.0, 3.0]), (true, [1.0, -2.0, -3.0])] {
            let submitted = submission(&scan, is_upside_down, None).unwrap();
            assert_eq!(decode(&submitted, &Limits::default()).unwrap().positions, [position]);
        }
    }
}
