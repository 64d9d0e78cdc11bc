//! Compares a generator's own mesh with the splat that was scored, from six sides.

use std::error::Error;

use sn17_import::{Shading, encode_for_network, splats_of_glb};
use sn17_render::{BBOX_DEFAULT, Camera, CpuRenderer, RenderBudget, Renderer as _, Views, WHITE};
use sn17_splat::{Limits, Splats};

/// Azimuth and elevation of each view, in degrees.
const SIDES: [(f32, f32); 6] =
    [(0.0, 35.0), (60.0, -35.0), (120.0, 35.0), (180.0, -35.0), (240.0, 35.0), (300.0, -35.0)];
const DISTANCE: f32 = 2.5;
/// Coarse, since a miner may have thinned the splat.
const SIZE_PX: u32 = 96;
/// A reader's error may quote the file.
const REASON_CHARS_MAX: usize = 300;

/// The error is for the miner.
pub fn check_original(glb: &[u8], splat: &[u8], budget: &RenderBudget) -> Result<(), String> {
    compare(glb, splat, budget).map_err(|error| error.to_string().chars().take(REASON_CHARS_MAX).collect())
}

fn compare(glb: &[u8], splat: &[u8], budget: &RenderBudget) -> Result<(), Box<dyn Error>> {
    let converted = splats_of_mesh(glb, Shading::WhereNeeded)?;
    // Our own miner has made the same file, unless it has turned or thinned the object.
    if encode_for_network(&converted).is_ok_and(|file| file == splat) {
        return Ok(());
    }
    let mesh = views(&converted, &RenderBudget::default())?;
    let limits = Limits::default().with_splats_max(u32::try_from(budget.splats_max).unwrap_or(u32::MAX));
    let splat = views(&sn17_splat::decode(splat, &limits)?, budget)?;
    let Likeness { overlap, mut colour_difference } = likeness(&mesh, &splat);
    // Other converters ignore emission, and bake no light into pale meshes and metal.
    if check_likeness(overlap, 0.0).is_ok() && check_likeness(overlap, colour_difference).is_err() {
        let unlit = views_of_mesh(glb, Shading::BareShapesOnly)?;
        colour_difference = colour_difference.min(likeness(&unlit, &splat).colour_difference);
    }
    Ok(check_likeness(overlap, colour_difference)?)
}

struct Likeness {
    overlap: f32,
    colour_difference: f32,
}

fn likeness(mesh: &Views, splat: &Views) -> Likeness {
    let (mut both, mut either, mut difference) = (0.0, 0.0, 0.0);
    for (pixel, (one, other)) in mesh.coverage.iter().zip(&splat.coverage).enumerate() {
        let channels = (3 * pixel..3 * pixel + 3).map(|at| mesh.pixels[at].abs_diff(splat.pixels[at]));
        difference += one.min(*other) * f32::from(channels.max().unwrap_or(0)) / 255.0;
        (both, either) = (both + one.min(*other), either + one.max(*other));
    }
    Likeness { overlap: both / either, colour_difference: difference / both }
}

fn views_of_mesh(glb: &[u8], shading: Shading) -> Result<Views, Box<dyn Error>> {
    views(&splats_of_mesh(glb, shading)?, &RenderBudget::default())
}

fn splats_of_mesh(glb: &[u8], shading: Shading) -> Result<Splats, String> {
    splats_of_glb(glb, shading).map_err(|error| format!("{error:#}"))
}

/// Centred by its bounding box, which does not depend on where the splats are dense.
fn views(splats: &Splats, budget: &RenderBudget) -> Result<Views, Box<dyn Error>> {
    let mut scene = sn17_render::normalise(splats, BBOX_DEFAULT)?;
    let centre = [0, 1, 2].map(|axis| {
        let along = scene.gaussians.iter().map(|gaussian| gaussian.mean[axis]);
        along.clone().fold(f32::MAX, f32::min).midpoint(along.fold(f32::MIN, f32::max))
    });
    for (gaussian, logit) in scene.gaussians.iter_mut().zip(&splats.opacities) {
        gaussian.mean = [0, 1, 2].map(|axis| gaussian.mean[axis] - centre[axis]);
        // `normalise` scales opacities with the size, as the original validator does.
        gaussian.opacity = 1.0 / (1.0 + (-logit).exp());
    }
    let cameras = SIDES.map(|(azimuth, elevation)| Camera::orbit(azimuth, elevation, DISTANCE, SIZE_PX));
    Ok(CpuRenderer.views(&scene, &cameras, WHITE, budget)?)
}

/// The least intersection over union of the outlines of mesh and splat.
const OVERLAP_MIN: f32 = 0.8;

/// The largest mean difference of their colours, where black to white is 1.
const COLOUR_DIFFERENCE_MAX: f32 = 0.1;

/// Whether a mesh looks like the splat that was scored. The error is for its miner.
fn check_likeness(overlap: f32, colour_difference: f32) -> Result<(), String> {
    if overlap.is_nan() || overlap < OVERLAP_MIN {
        return Err(format!(
            "it does not have the shape of the splat (outlines overlap by {overlap:.2}, at least {OVERLAP_MIN} is needed); send the mesh that the splat was made of, with y up"
        ));
    }
    if colour_difference > COLOUR_DIFFERENCE_MAX {
        return Err(format!(
            "it does not have the colours of the splat (they differ by {colour_difference:.2}, at most {COLOUR_DIFFERENCE_MAX} is allowed); send it with its materials"
        ));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::io::Cursor;

    use sn17_export::mesh::{Mesh, Options};
    use sn17_import::{Turn, Up, UpAxes, import_upright, upright_glb};
    use sn17_splat::MeshFormat;
    use sn17_splat::procedural::{Quality, object};

    use super::*;

    fn glb_of(prompt: &str) -> Vec<u8> {
        let mesh = Mesh::of(object(prompt, Quality::Intact, 1), Options::default().with_triangles_max(1000));
        mesh.unwrap().encode(MeshFormat::Glb).unwrap()
    }

    #[test]
    #[ignore = "makes and renders meshes; `cargo xtask ci long` runs it"]
    fn only_the_whole_and_self_contained_mesh_of_a_splat_passes() {
        let (robot, budget) = (glb_of("a red robot"), RenderBudget::default());
        let mut splats = splats_of_glb(&robot, Shading::WhereNeeded).unwrap();
        let splat = encode_for_network(&splats).unwrap();
        let lying = upright_glb(&robot, Some(Up::Z).into()).unwrap();
        assert_eq!(
            check_original(&upright_glb(&lying, Some(Up::MinusZ).into()).unwrap(), &splat, &budget),
            Ok(())
        );

        let mut linking = robot.clone();
        let at = linking.windows(10).position(|bytes| bytes == br#""mimeType""#).unwrap();
        linking[at..at + 10].copy_from_slice(br#""uri"     "#);
        for (glb, words) in [
            (&glb_of("a red chair")[..], "the shape"),
            (&lying, "the shape"),
            (&robot[..robot.len() / 2], "its header says"),
            (&linking, "outside of itself"),
            (&splat, "not a GLB"),
        ] {
            let reason = check_original(glb, &splat, &budget).unwrap_err();
            assert!(reason.contains(words), "{reason}");
        }
        splats.colors.iter_mut().for_each(|colour| colour.reverse());
        assert!(
            check_original(&robot, &encode_for_network(&splats).unwrap(), &budget)
                .unwrap_err()
                .contains("the colours")
        );
    }

    fn overwrite(glb: &mut [u8], old: &str, new: &str) {
        let at = glb.windows(old.len()).position(|bytes| bytes == old.as_bytes()).unwrap();
        glb[at..at + old.len()].copy_from_slice(new.as_bytes());
    }

    #[test]
    #[ignore = "makes and renders meshes; `cargo xtask ci long` runs it"]
    fn a_metal_mesh_passes_with_and_without_shading() {
        let mut robot = glb_of("a yellow robot");
        overwrite(&mut robot, r#""metallicFactor":0"#, r#""metallicFactor":1"#);
        overwrite(&mut robot, r#""roughnessFactor":1"#, r#""roughnessFactor":0"#);
        let shadings = [Shading::WhereNeeded, Shading::BareShapesOnly];

        let [lit, unlit] = shadings.map(|shading| views_of_mesh(&robot, shading).unwrap());
        let difference = likeness(&lit, &unlit).colour_difference;
        assert!(check_likeness(1.0, difference).is_err(), "one shading would do for {difference}");

        for shading in shadings {
            let splat = encode_for_network(&splats_of_glb(&robot, shading).unwrap()).unwrap();
            assert_eq!(check_original(&robot, &splat, &RenderBudget::default()), Ok(()), "{shading:?}");
        }
    }

    #[test]
    #[ignore = "makes and renders meshes; `cargo xtask ci long` runs it"]
    fn a_glowing_metal_mesh_passes_with_and_without_its_glow() {
        let robot = glb_of("a yellow robot");
        let length = u32::from_le_bytes(robot[12..16].try_into().unwrap()) as usize;
        let mut document: serde_json::Value = serde_json::from_slice(&robot[20..20 + length]).unwrap();
        let material = &mut document["materials"][0];
        material["emissiveFactor"] = serde_json::json!([0, 0, 1]);
        material["pbrMetallicRoughness"]["metallicFactor"] = 1.into();
        material["pbrMetallicRoughness"]["roughnessFactor"] = 0.into();
        let robot = with_json(&robot[20 + length..], &document.to_string());

        let shadings = [Shading::WhereNeeded, Shading::BareShapesOnly];
        let [lit, unlit] = shadings.map(|shading| views_of_mesh(&robot, shading).unwrap());
        assert!(check_likeness(1.0, likeness(&lit, &unlit).colour_difference).is_err());
        for shading in shadings {
            let splat = encode_for_network(&splats_of_glb(&robot, shading).unwrap()).unwrap();
            assert_eq!(check_original(&robot, &splat, &RenderBudget::default()), Ok(()), "{shading:?}");
        }
    }

    fn with_json(binary_chunk: &[u8], json: &str) -> Vec<u8> {
        let json = format!("{json:0$}", json.len().next_multiple_of(4));
        let [whole, first] = [20 + json.len() + binary_chunk.len(), json.len()]
            .map(|bytes| u32::try_from(bytes).unwrap().to_le_bytes());
        [&b"glTF\x02\0\0\0"[..], &whole, &first, b"JSON", json.as_bytes(), binary_chunk].concat()
    }

    #[test]
    #[ignore = "makes and renders meshes; `cargo xtask ci long` runs it"]
    fn a_mesh_is_turned_like_its_splat() {
        let chair = glb_of("a red chair");
        let up = UpAxes { turn: Turn::QUARTER, ..UpAxes::from(Some(Up::Z)) };
        let (turned, _) = import_upright(Cursor::new(&chair), None, &Limits::default(), up).unwrap();
        let splat = encode_for_network(&turned.splats).unwrap();
        let check = |up| check_original(&upright_glb(&chair, up).unwrap(), &splat, &RenderBudget::default());

        assert_eq!(check(up), Ok(()));
        assert!(check(UpAxes { turn: Turn::NONE, ..up }).is_err());
    }
}
