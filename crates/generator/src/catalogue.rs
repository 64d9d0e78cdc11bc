//! The presets that come with sn17, and the values of `--generator` that name one.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};
use reqwest::Url;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use sn17_environment::file::TextFile;
use sn17_import::UpAxes;

use crate::preset::{Checked, Preset};

/// A workflow may hold pictures in base64.
const FILE_BYTES_MAX: u64 = 64 << 20;
/// Stands for a preset in a file.
const OWN: &str = "preset";

/// The model of `fal` without an argument. It is cheap, and makes a textured mesh.
const FAL_MODEL: &str = "fal-ai/trellis";

/// Each with its name, and what must follow that.
const PRESETS: [(&str, &str, &str); 16] = [
    ("triposplat", ":URL", include_str!("../presets/triposplat.json")),
    ("trellis", ":URL", include_str!("../presets/trellis.json")),
    ("trellis-text", ":URL", include_str!("../presets/trellis-text.json")),
    ("trellis2", ":URL", include_str!("../presets/trellis2.json")),
    ("trellis-cpp", "", include_str!("../presets/trellis-cpp.json")),
    ("triposr", ":URL", include_str!("../presets/triposr.json")),
    ("hunyuan3d", ":URL", include_str!("../presets/hunyuan3d.json")),
    ("hunyuan3d-2mv", ":URL", include_str!("../presets/hunyuan3d-2mv.json")),
    ("nim", ":URL", include_str!("../presets/nim.json")),
    ("cog", ":URL", include_str!("../presets/cog.json")),
    ("comfyui", ":WORKFLOW", include_str!("../presets/comfyui.json")),
    ("fal", ":MODEL", include_str!("../presets/fal.json")),
    ("fal-hunyuan3d", "", include_str!("../presets/fal-hunyuan3d.json")),
    ("replicate", ":MODEL", include_str!("../presets/replicate.json")),
    ("meshy", "", include_str!("../presets/meshy.json")),
    ("tripo", "", include_str!("../presets/tripo.json")),
];

/// `NAME[:ARGUMENT][@URL]`, or `NAME:URL`.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Spec<'a> {
    pub(crate) name: &'a str,
    pub(crate) argument: Option<&'a str>,
    pub(crate) url: Option<&'a str>,
}

impl<'a> Spec<'a> {
    /// `None` if it names no preset. A host may be called like one, so `cog:5000` and `nim` are addresses.
    pub(crate) fn parse(text: &'a str) -> Option<Self> {
        let text = text.trim();
        let (name, rest) = text.split_at(text.find([':', '@']).unwrap_or(text.len()));
        let needs = if name == OWN { ":FILE" } else { find(name)?.0 };
        // As addresses, these would have an empty port, or a file's name as their password.
        let is_argument = rest == ":" || rest.starts_with(":/") || rest.contains(".json@");
        let is_address =
            !is_argument && !text.contains("://") && Url::parse(&format!("http://{text}")).is_ok();
        let default_argument = (name == "fal").then_some(FAL_MODEL);
        if is_address && !(rest.is_empty() && (needs.is_empty() || default_argument.is_some())) {
            return None;
        }
        let rest = rest.strip_prefix(':').unwrap_or(rest);
        let (argument, url) = match rest.find("@http://").or_else(|| rest.find("@https://")) {
            _ if needs == ":URL" => ("", rest.trim_start_matches('@')),
            Some(at) => (&rest[..at], &rest[at + 1..]),
            None if rest.contains("://") => ("", rest),
            None => rest.split_once('@').filter(|_| !Path::new(rest).exists()).unwrap_or((rest, "")),
        };
        let [argument, url] = [argument, url].map(|part| Some(part).filter(|part| !part.is_empty()));
        Some(Self { name, argument: argument.or(default_argument), url })
    }

    fn path(&self) -> Option<PathBuf> {
        self.argument.map(|file| sn17_environment::from_home(Path::new(file)).unwrap_or_else(|_| file.into()))
    }

    /// The JSON of [`Self::preset`], with these axes.
    pub(crate) fn source(&self, preset: &Preset, up: UpAxes) -> anyhow::Result<Value> {
        let mut source: Value = match find(self.name) {
            Some((_, text)) => serde_json::from_str(text)?,
            None => read_json(&self.path().unwrap_or_default())?,
        };
        let [splats, meshes] = [up.splats, up.meshes].map(|axis| axis.map(|axis| axis.to_string()));
        source["up"] =
            json!({ "splats": splats, "meshes": meshes, "turn": up.turn.to_string().parse::<i16>()? });
        source["model"] = json!(preset.model);
        if let Some(workflow) = preset.comfyui.as_ref().and_then(|comfyui| comfyui.workflow.as_ref()) {
            source["comfyui"]["workflow"] = std::path::absolute(workflow)?.to_string_lossy().into();
        }
        Ok(source)
    }

    pub(crate) fn preset(&self) -> anyhow::Result<Preset> {
        let name = self.name;
        let mut preset = match find(name) {
            Some((needs, text)) => {
                let is_complete =
                    needs.is_empty() || if needs == ":URL" { self.url } else { self.argument }.is_some();
                ensure!(is_complete, "--generator {name} is incomplete: write {name}{needs}");
                let mut preset: Preset = serde_json::from_str(text)?;
                match (&mut preset.comfyui, self.argument) {
                    (Some(comfyui), _) => comfyui.workflow = self.path(),
                    (None, Some(model)) => {
                        // Otherwise an address without its scheme would be ignored, and the real service paid.
                        let is_model =
                            text.contains("{model}") && (text.contains("{version}") || !model.contains(':'));
                        ensure!(
                            is_model,
                            "{name} has no such model; for another URL, write {name}{needs}@http://HOST:PORT"
                        );
                        preset.model = Some(model.to_owned());
                    }
                    (None, None) => {}
                }
                preset.apply_model_settings();
                preset.validate().map(|()| preset)?
            }
            None => read_own(&self.path().context("--generator preset is incomplete: write preset:FILE")?)?,
        };
        preset.url = self.url.map(str::to_owned).or(preset.url);
        Ok(preset)
    }
}

fn find(name: &str) -> Option<(&'static str, &'static str)> {
    PRESETS.iter().find(|(known, ..)| *known == name).map(|(_, needs, text)| (*needs, *text))
}

fn read_own(file: &Path) -> anyhow::Result<Preset> {
    let mut preset: Preset = read_json(file)?;
    preset.apply_model_settings();
    preset.validate().with_context(|| format!("the preset {} is invalid", file.display()))?;
    if let Some(comfyui) = &mut preset.comfyui {
        comfyui.workflow =
            comfyui.workflow.take().map(|workflow: PathBuf| file.with_file_name("").join(workflow));
    }
    Ok(preset)
}

pub(crate) fn read_json<T: DeserializeOwned>(file: &Path) -> anyhow::Result<T> {
    TextFile::read_as(file, FILE_BYTES_MAX, "a preset or a workflow")?.json()
}

/// What to write if a value of `--generator` that is taken as an address was meant otherwise.
pub(crate) fn advice(text: &str) -> Option<String> {
    let name = text.split([':', '@']).next()?;
    if name.ends_with(".json") {
        return Some(
            "for a preset in a file, write preset:FILE; for a workflow, write comfyui:FILE".to_owned(),
        );
    }
    if text.starts_with(['.', '/']) {
        return Some(format!(
            "to run a program, give its arguments too: --generator '{text} {{prompt}} {{out}}'"
        ));
    }
    let needs = if name == OWN { ":FILE" } else { find(name)?.0 };
    let form =
        if needs == ":URL" { ":http://HOST:PORT".to_owned() } else { format!("{needs}[@http://HOST:PORT]") };
    Some(format!("to use the preset, write --generator {name}{form}"))
}

/// A preset as lists show it.
#[derive(Debug, Serialize)]
pub struct Listed {
    pub name: &'static str,
    /// The form of the value of `--generator`.
    pub usage: String,
    pub about: String,
    pub checked: Option<Checked>,
}

pub fn list_presets() -> anyhow::Result<Vec<Listed>> {
    let listed = |(name, needs, text)| {
        let Preset { about, checked, .. } = serde_json::from_str(text)?;
        Ok(Listed { name, usage: [name, needs].concat(), about, checked })
    };
    PRESETS.into_iter().map(listed).collect()
}

/// A preset's JSON, with the model or workflow that `name` may have after a colon.
pub fn preset_text(name: &str) -> anyhow::Result<String> {
    let spec = Spec::parse(name).unwrap_or(Spec { name, argument: None, url: None });
    let (_, text) = find(spec.name).with_context(|| {
        format!("unknown preset; use one of {}", PRESETS.map(|(name, ..)| name).join(", "))
    })?;
    // Only the member that the argument sets is `null`.
    Ok(text.replacen("\": null", &format!("\": {}", json!(spec.argument)), 1))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_preset_or_program_that_is_read_as_a_url_gets_advice() {
        assert!(advice("triposplat").unwrap().ends_with("--generator triposplat:http://HOST:PORT"));
        assert!(advice("./make.sh").unwrap().ends_with("--generator './make.sh {prompt} {out}'"));
        assert_eq!(advice("gpu:8093"), None);
    }

    #[test]
    fn released_values_still_name_servers_and_commands() {
        for text in [
            "cog:5000",
            "nim",
            "trellis:8000/generate",
            "meshy:80",
            "fal:secret@gpu:1",
            "http://meshy",
            "cog run {image}",
        ] {
            assert_eq!(Spec::parse(text), None, "{text}");
        }
    }

    #[test]
    fn a_name_takes_an_argument_and_an_address() {
        for (text, argument, url) in [
            ("meshy", None, None),
            ("fal", Some(FAL_MODEL), None),
            ("fal@http://127.0.0.1:1", Some(FAL_MODEL), Some("http://127.0.0.1:1")),
            ("meshy:http://127.0.0.1:1", None, Some("http://127.0.0.1:1")),
            ("meshy@http://127.0.0.1:1", None, Some("http://127.0.0.1:1")),
            ("cog:gpu:5000", None, Some("gpu:5000")),
            ("nim:https://me:secret@gpu", None, Some("https://me:secret@gpu")),
            ("replicate:a/b:12ef@http://127.0.0.1:1", Some("a/b:12ef"), Some("http://127.0.0.1:1")),
            ("fal:a/b@127.0.0.1:1", Some("a/b"), Some("127.0.0.1:1")),
            ("preset:/etc/mine.json", Some("/etc/mine.json"), None),
            ("comfyui:flow.json@gpu:8188", Some("flow.json"), Some("gpu:8188")),
            ("comfyui:my flow.json", Some("my flow.json"), None),
        ] {
            let spec = Spec::parse(text).unwrap();
            assert_eq!((spec.argument, spec.url), (argument, url), "{text}");
        }
        for mistaken in ["meshy:localhost:1", "tripo:127.0.0.1:1", "replicate:http://127.0.0.1:1"] {
            assert!(
                Spec::parse(mistaken).unwrap().preset().unwrap_err().to_string().contains("write"),
                "{mistaken}"
            );
        }
    }

    #[test]
    fn every_preset_can_be_printed_and_read_from_a_file() {
        let file = tempfile::NamedTempFile::new().unwrap();
        for Listed { usage, about, checked, .. } in list_presets().unwrap() {
            assert!(checked.is_some(), "{usage} does not say what it was checked against");
            let printed = preset_text(&usage).unwrap();
            std::fs::write(&file, format!("\u{feff}{printed}")).unwrap();
            assert_eq!(read_own(file.path()).unwrap().about, about);
        }
    }

    #[test]
    fn a_mistake_in_views_or_options_is_named() {
        let file = tempfile::NamedTempFile::new().unwrap();
        for (preset, right, wrong, words) in [
            ("meshy", "[\"front\", ", "[", "must include `front`"),
            ("meshy", "\"left\"", "\"top\"", "unknown variant `top`"),
            ("meshy", "\"default\": true", "\"default\": 1", "the option `pbr`: 1 is not of its `type`"),
            ("meshy", "\"pbr\": {", "\"seed\": {", "{seed} is a built-in placeholder"),
            ("meshy", "\"choices\": [\"triangle\", \"quad\"], ", "", "needs `choices`"),
            ("meshy", "{polycount}", "{polygons}", "unknown placeholder {polygons}"),
            ("meshy", "Generate PBR", &"long ".repeat(800), "shorten the descriptions"),
            ("tripo", "\"view\": \"left\"", "\"view\": \"left\", \"paid\": true", "`view` needs"),
            ("trellis-cpp", "\"upload\": \"image\", ", "", "`form` needs `upload`"),
        ] {
            std::fs::write(&file, preset_text(preset).unwrap().replace(right, wrong)).unwrap();
            let said = format!("{:#}", read_own(file.path()).unwrap_err());
            assert!(said.contains(words), "{said}");
        }
    }

    #[test]
    fn a_mistake_in_a_preset_is_named_with_its_place() {
        let file = tempfile::NamedTempFile::new().unwrap();
        for (right, wrong, words) in [
            ("\"paid\"", "\"payed\"", "unknown field `payed`"),
            ("{status_url}", "{status}", "step 2 of `picture`: unknown placeholder {status}"),
            ("/model_mesh/url", "model_mesh.url", "write `/model_mesh/url`"),
            ("\"repeat_while\"", "\"paid\": true, \"repeat_while\"", "cannot be repeated"),
            ("\"a/b\"", "null", "no model is named"),
            ("\"-y\"", "\"down\"", "unknown up axis"),
            ("570", "86401", "from 1 to 86400"),
            ("POST /", "/", "a method and a path"),
        ] {
            std::fs::write(&file, preset_text("fal:a/b").unwrap().replace(right, wrong)).unwrap();
            let said = format!("{:#}", read_own(file.path()).unwrap_err());
            assert!(said.contains(words), "{said}");
        }
    }
}
