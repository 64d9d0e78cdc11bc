//! From what a generator answers to a file that the network reads.

use std::io::Cursor;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context as _;
use bytes::Bytes;
use sn17_environment::Scratch;
use sn17_environment::file::read_within;
use sn17_import::{BadMesh, Turn, Up, UpAxes, encode_for_network, import_upright, source_glb_with_notes};
use sn17_splat::{Container, Dialect, Format, Limits};
use sn17_teams::decisions::warnings::SOURCE_MESH_MISSING;
use sn17_wire::originals;
use sn17_wire::v1::Warning;

use crate::formats::ANSWER_BYTES_MAX;
use crate::order::Order;
use crate::storage::StateFolder;
use crate::{archive, bare_spz, kept};

/// Maximum number of bytes of log lines before a file.
const LOG_BYTES_MAX: usize = 64 << 10;
/// How files begin: PLY, GLB, and SPZ in zstd, in gzip and in version 4.
const BEGINNINGS: [&[u8]; 6] =
    [b"ply\n", b"ply\r", b"glTF\x02", b"\x28\xb5\x2f\xfd", b"\x1f\x8b\x08", b"NGSP"];

/// What a generator has made. Neither file has the generator's metadata, which may hold its keys.
#[derive(Debug, PartialEq, Eq)]
pub struct Made {
    /// In the network's format.
    pub spz: Vec<u8>,
    /// The source mesh, as a self-contained and uncompressed GLB.
    pub original: Option<Vec<u8>>,
    /// From the request to the answer's last byte.
    pub took: Duration,
}

/// A generator's file after its conversion.
pub(crate) struct Converted {
    spz: Vec<u8>,
    /// `None` if the generator has made splats. The error says why the mesh cannot be sent.
    source_mesh: Option<anyhow::Result<Vec<u8>>>,
    /// What the conversion has changed or left out.
    notes: Vec<String>,
}

impl Converted {
    /// Reports what is lost as warnings. `keep_file` stores the generator's file, and says where.
    pub(crate) fn into_made(
        self,
        took: Duration,
        order: &Order<'_>,
        keep_file: impl FnOnce() -> String,
    ) -> Made {
        let original = self.source_mesh.transpose().unwrap_or_else(|error| {
            let mut message = format!("clients will not get the source mesh: {error:#}");
            if order.is_on_demand() {
                message = format!("the source mesh is not in the library: {error:#}; {}", keep_file());
            }
            order.warn(Warning::new(SOURCE_MESH_MISSING, message));
            None
        });
        for note in self.notes {
            order.warn(Warning::new("conversion", format!("while converting the generator's file: {note}")));
        }
        Made { spz: self.spz, original, took }
    }
}

/// A generator's file, which is empty if it has nothing to offer.
#[derive(Debug)]
pub(crate) struct Answer {
    pub(crate) file: Bytes,
    /// Where the file was read. The files that it refers to, such as textures, are in the same folder.
    path: Option<PathBuf>,
    /// Keeps that folder until the file is converted or kept.
    _scratch: Option<Scratch>,
}

impl From<Vec<u8>> for Answer {
    fn from(file: Vec<u8>) -> Self {
        Self { file: file.into(), path: None, _scratch: None }
    }
}

impl Answer {
    pub(crate) async fn read(path: PathBuf, scratch: Option<Scratch>) -> anyhow::Result<Self> {
        let source = path.clone();
        let file =
            tokio::task::spawn_blocking(move || read_within(&source, ANSWER_BYTES_MAX as u64)).await??;
        Ok(Self { file: file.into(), path: Some(path), _scratch: scratch })
    }

    /// Stores the file for the miner's operator, and returns the part of a message that says where.
    pub(crate) fn keep(&self, state_folder: Option<&StateFolder>, task_id: &str) -> String {
        kept::location(&match &self.path {
            Some(path) => kept::store_with_side_files(state_folder, task_id, &self.file, path),
            None => kept::store(state_folder, task_id, &self.file),
        })
    }

    pub(crate) async fn convert(&self, up: UpAxes) -> anyhow::Result<Converted> {
        let file = self.file.clone();
        let folder = self.path.as_deref().and_then(Path::parent).map(Path::to_owned);
        let convert = move || {
            if !archive::is_to_unpack(&file) {
                return upright_splat(&file, folder.as_deref(), up);
            }
            let unpacked = tempfile::tempdir().context("cannot make a folder for its ZIP archive")?;
            let object = archive::unpack(&file, unpacked.path(), ANSWER_BYTES_MAX as u64).context(BadMesh)?;
            upright_splat(&read_within(&object, ANSWER_BYTES_MAX as u64)?, object.parent(), up)
        };
        match tokio::task::spawn_blocking(convert).await {
            // The process is exiting. An error would discard a paid file as unusable.
            Err(error) if error.is_cancelled() => std::future::pending().await,
            converted => converted?,
        }
    }
}

/// Converts any splat file or mesh to the network's SPZ format. A file that has this format already is returned unchanged,
/// except for what follows its splats.
pub fn network_splat(bytes: &[u8]) -> anyhow::Result<Vec<u8>> {
    Ok(upright_splat(bytes, None, UpAxes::default())?.spz)
}

fn upright_splat(bytes: &[u8], folder: Option<&Path>, up: UpAxes) -> anyhow::Result<Converted> {
    let bytes = without_log(bytes);
    let is_upright = matches!(up.splats, None | Some(Up::Y));
    if is_upright
        && up.turn == Turn::NONE
        && let Ok(info) = sn17_splat::inspect(bytes)
        && info.format == Format::Spz(Container::Network)
    {
        return Ok(Converted {
            spz: bare_spz::without_metadata(bytes, &info)?,
            source_mesh: None,
            notes: Vec::new(),
        });
    }
    let limits = Limits { compressed_bytes_max: ANSWER_BYTES_MAX as u64, ..Limits::default() };
    let (imported, mut notes) = import_upright(Cursor::new(bytes), folder, &limits, up)?;
    let source_mesh = (imported.dialect == Dialect::Mesh).then(|| for_clients(bytes, folder, up, &mut notes));
    Ok(Converted { spz: encode_for_network(&imported.splats)?, source_mesh, notes })
}

/// The source mesh that the miner uploads. Adds to `notes` what the mesh lacks.
fn for_clients(
    file: &[u8],
    folder: Option<&Path>,
    up: UpAxes,
    notes: &mut Vec<String>,
) -> anyhow::Result<Vec<u8>> {
    let (glb, mut new_notes) = source_glb_with_notes(file, folder, up)?;
    check_size(glb.len())?;
    new_notes.retain(|note| !notes.contains(note));
    notes.append(&mut new_notes);
    Ok(glb)
}

fn check_size(glb_bytes: usize) -> anyhow::Result<()> {
    anyhow::ensure!(
        glb_bytes as u64 <= originals::BYTES_MAX,
        "it has {} MiB as an uncompressed GLB, and the limit is {} MiB; use fewer triangles or smaller textures",
        glb_bytes.div_ceil(1 << 20),
        originals::BYTES_MAX >> 20
    );
    Ok(())
}

/// The file after the lines that a generator, or a library in it, has printed to the same stream. Progress bars end theirs
/// with a carriage return.
fn without_log(answer: &[u8]) -> &[u8] {
    let mut rest = answer;
    let start = &answer[..answer.len().min(LOG_BYTES_MAX)];
    for line in start.split_inclusive(|byte| matches!(byte, b'\n' | b'\r')) {
        if BEGINNINGS.iter().any(|beginning| rest.starts_with(beginning)) {
            return rest;
        }
        if line.contains(&0) || str::from_utf8(line).is_err() {
            break;
        }
        rest = &rest[line.len()..];
    }
    answer
}

#[cfg(test)]
mod tests {
    use sn17_splat::procedural::{Quality, object};
    use sn17_splat::{encode_ply, encode_spz};

    use super::*;

    #[test]
    fn log_lines_before_a_file_are_left_out() {
        let lamp = object("a lamp", Quality::Intact, 1);
        let spz = encode_spz(&lamp, sn17_splat::SpzDialect::Network, 1).unwrap();
        for file in [encode_ply(&lamp).unwrap(), spz] {
            let plain = network_splat(&file).unwrap();
            let longest = "x".repeat(LOG_BYTES_MAX - 2) + "\n";
            for log in ["[INFO] writing ply\n", "\u{1b}[32m 50%|█▌\r100%|██|\r\n\n", &longest] {
                assert!(network_splat(&[log.as_bytes(), &file].concat()).unwrap() == plain, "{log:.20}");
            }
            assert!(network_splat(&[b"x", longest.as_bytes(), &file].concat()).is_err());
        }
    }

    #[test]
    fn a_file_in_the_networks_format_loses_what_follows_its_splats() {
        let workflow = br#"{"api_key": "made-up"}"#;
        // Not our level, so that a file that was encoded again would differ.
        let plain =
            encode_spz(&object("a lamp", Quality::Intact, 1), sn17_splat::SpzDialect::Network, 5).unwrap();
        assert!(network_splat(&plain).unwrap() == plain);

        let length = u32::try_from(workflow.len()).unwrap().to_le_bytes();
        let skippable_frame = [b"\x50\x2a\x4d\x18", &length, &workflow[..]].concat();
        for rest in [workflow.to_vec(), skippable_frame, zstd::bulk::compress(workflow, 1).unwrap()] {
            assert!(network_splat(&[&plain[..], &rest].concat()).unwrap() == plain);
        }

        let content = |file: &[u8]| zstd::decode_all(file).unwrap();
        let within_frame = zstd::bulk::compress(&[&content(&plain)[..], workflow].concat(), 1).unwrap();
        assert!(content(&network_splat(&within_frame).unwrap()) == content(&plain));

        let error = network_splat(&plain[..plain.len() - 1]).unwrap_err().to_string();
        assert!(error.contains("metadata cannot be removed"), "{error}");
    }

    #[test]
    fn splats_of_other_formats_leave_their_comments_behind() {
        let lamp = object("a lamp", Quality::Intact, 1);
        let ply = encode_ply(&lamp).unwrap();
        let header_end = ply.windows(10).position(|bytes| bytes == b"end_header").unwrap();
        let with_comment = [&ply[..header_end], b"comment api_key made-up\n", &ply[header_end..]].concat();
        assert!(network_splat(&with_comment).unwrap() == network_splat(&ply).unwrap());

        let gzip = encode_spz(&lamp, sn17_splat::SpzDialect::NianticV3, 1).unwrap();
        let name_and_comment_flags = [0b1_1000];
        let with_fields =
            [&gzip[..3], &name_and_comment_flags, &gzip[4..10], b"api_key\0made-up\0", &gzip[10..]];
        assert!(network_splat(&with_fields.concat()).unwrap() == network_splat(&gzip).unwrap());
    }

    #[test]
    fn a_source_mesh_may_have_256_mib() {
        check_size(256 << 20).unwrap();
        assert!(check_size((256 << 20) + 1).unwrap_err().to_string().contains("it has 257 MiB"));
    }

    #[tokio::test]
    async fn an_obj_becomes_a_source_mesh_and_is_kept_with_its_side_files() {
        let written = tempfile::tempdir().unwrap();
        let obj = "mtllib a.mtl\nv 0 0 0\nv 1 0 0\nv 0 1 0\nusemtl wood\nf 1 2 3\n";
        let mtl = "newmtl wood\nKd 1 0 0\nnorm lost.png\n";
        std::fs::create_dir(written.path().join("maps")).unwrap();
        for (name, content) in
            [("a.obj", obj), ("a.mtl", mtl), ("maps/b.PNG", ""), ("prompt.png", ""), ("run.log", "")]
        {
            std::fs::write(written.path().join(name), content).unwrap();
        }
        let answer = Answer::read(written.path().join("a.obj"), None).await.unwrap();

        let converted = answer.convert(UpAxes::default()).await.unwrap();
        assert!(converted.source_mesh.unwrap().unwrap().starts_with(b"glTF"));
        assert_eq!(converted.notes, ["a map is left out: `lost.png` is not beside the mesh"]);

        let state = tempfile::tempdir().unwrap();
        let message = answer.keep(Some(&StateFolder::on_disk(state.path())), "7");
        let kept = Path::new(message.strip_prefix("the file is kept on the miner's machine as ").unwrap());
        assert_eq!(std::fs::read_to_string(kept).unwrap(), obj);
        let are_kept =
            ["a.mtl", "maps/b.PNG", "prompt.png", "run.log"].map(|name| kept.with_file_name(name).exists());
        assert_eq!(are_kept, [true, true, false, false]);
    }

    #[test]
    fn a_mesh_is_an_answer() {
        let ply = "loading\nply\nformat ascii 1.0\nelement vertex 3\nproperty float x\nproperty float y\nproperty float z\n\
                   element face 1\nproperty list uchar int vertex_indices\nend_header\n0 0 0\n1 0 0\n0 1 0\n3 0 1 2\n";
        assert!(sn17_splat::inspect(&network_splat(ply.as_bytes()).unwrap()).unwrap().splats > 100_000);
    }
}
