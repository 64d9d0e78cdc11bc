//! Trains the layers that find the subject of a picture, on cut-outs before backgrounds.

use std::path::Path;

use sn17_score::subject::{Patches, PictureLayers};
use sn17_score::{VIEW_SIZE_PX, mean};
use sn17_specimens::{Picture, Staged, Staging, snapshot};

use super::fit::fit_labelled;
use super::workers::on_all_cores;
use crate::objects::Object;

/// A patch is the subject's if that covers this share of it. Thin legs would be lost with a half.
const COVERED: f32 = 0.4;

pub(super) fn train(
    objects: &[Object],
    photos: &[(String, Picture)],
    backgrounds: &[Picture],
    models: &Path,
) -> anyhow::Result<PictureLayers> {
    let snapshots: Vec<Picture> =
        (0..).zip(objects).map(|(seed, object)| snapshot(&object.splats, seed)).collect();
    let cut_outs =
        snapshots.iter().flat_map(|snapshot| [snapshot; 4]).chain(photos.iter().map(|(_, photo)| photo));
    let stagings = Staging::ALL.into_iter().chain([Staging::Scene]).cycle();
    let staged = on_all_cores(
        "pictures",
        models,
        &cut_outs.zip(stagings).collect::<Vec<_>>(),
        |scorer, (cut_out, staging), mut random| {
            let picture = staging.of(cut_out, backgrounds, random.u64(..));
            let (patches, features) = scorer.patches(&picture.rgb, [picture.width, picture.height])?;
            Ok((labelled(&patches, &picture), (features, f32::from(*staging == Staging::Sketch))))
        },
    )?;
    let on_white = on_all_cores("views", models, &snapshots, |scorer, snapshot, _| {
        let view = Staged::on_white(snapshot, VIEW_SIZE_PX, false);
        let (patches, features) = scorer.patches(&view.rgb, [VIEW_SIZE_PX; 2])?;
        let rows = labelled(&patches, &view);
        Ok((patches.mean_of(|at| rows[at].1 > 0.5), (rows, (features, 0.0))))
    })?;
    let (vectors, on_white): (Vec<_>, Vec<_>) = on_white.into_iter().unzip();
    let mean_patch = mean(vectors.iter().map(Vec::as_slice).filter(|vector| !vector.is_empty()));
    let (patches, pictures): (Vec<_>, Vec<_>) = staged.into_iter().chain(on_white).unzip();
    Ok(PictureLayers {
        patch: fit_labelled(&patches.concat(), 3e-3),
        drawing: fit_labelled(&pictures, 0.1),
        mean_patch,
    })
}

fn labelled(patches: &Patches, picture: &Staged) -> Vec<(Vec<f32>, f32)> {
    let mut sums = vec![[0.0_f32; 2]; patches.side().pow(2)];
    for (pixel, covered) in picture.mask.iter().enumerate() {
        let [own, all] = &mut sums[patches.at_pixel(pixel, [picture.width, picture.height])];
        (*own, *all) = (*own + f32::from(*covered), *all + 255.0);
    }
    patches
        .features()
        .into_iter()
        .zip(sums.into_iter().map(|[own, all]| (own / all / COVERED).min(1.0)))
        .collect()
}
