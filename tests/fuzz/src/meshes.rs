//! The readers of meshes, and the splats that are made of them.

use std::io::Cursor;
use std::path::Path;

use sn17_glb::Document;
use sn17_glb::source_mesh::glb_without_metadata;
use sn17_import::{UpAxes, encode_for_network, fit, import_upright, source_glb};
use sn17_splat::{Limits, decode};

const LIMITS: Limits = Limits { compressed_bytes_max: 1 << 20, splats_max: 1000 };
const KTX2_PIXELS_MAX: u64 = 1 << 16;

/// Whatever is read can be submitted, and thinned. The input is also its own material library.
pub(crate) fn mesh(input: &[u8]) -> bool {
    if has_large_ktx2(input) {
        return false;
    }
    removing_metadata_twice_changes_nothing(input);
    a_decompressed_file_is_plain(input);
    let read = |folder: &Path| {
        a_source_mesh_is_its_own_source_mesh(input, folder);
        import_upright(Cursor::new(input), Some(folder), &LIMITS, UpAxes::default())
    };
    let Ok((file, _)) = crate::in_folder(&["m"], input, read).map_err(|error| format!("{error:#}")) else {
        return false;
    };
    let submitted = encode_for_network(&file.splats).expect("what is read can be written");
    assert_eq!(decode(&submitted, &LIMITS).expect("it reads its own").len(), file.splats.len());
    if file.dialect == sn17_splat::Dialect::Mesh {
        assert_eq!(file.left_out.count(), 0, "every splat of a mesh can be drawn");
        fit(&submitted, u64::MAX, file.splats.len().div_ceil(2), 1).expect("it can be thinned");
    }
    true
}

fn removing_metadata_twice_changes_nothing(input: &[u8]) {
    if let Ok(cleaned) = glb_without_metadata(input) {
        let again = glb_without_metadata(&cleaned).expect("it reads what it has written");
        assert!(again == cleaned, "the first pass has left metadata");
    }
}

fn a_decompressed_file_is_plain(input: &[u8]) {
    let Ok(mut document) = Document::parse(input) else { return };
    let Ok(written) = document.decompress().and_then(|_| document.to_glb()) else { return };
    assert!(!Document::parse(&written).expect("it reads what it has written").is_compressed());
}

fn a_source_mesh_is_its_own_source_mesh(input: &[u8], folder: &Path) {
    if let Ok(source) = source_glb(input, Some(folder), UpAxes::default()) {
        let again = source_glb(&source, None, UpAxes::default()).expect("a source mesh is self-contained");
        assert!(again == source, "the first pass has left compressed data or metadata");
    }
}

/// A few bytes can describe a valid texture that takes longer to decode than the fuzzer allows.
fn has_large_ktx2(input: &[u8]) -> bool {
    let side = |bytes: &[u8]| u64::from(u32::from_le_bytes([bytes[0], bytes[1], bytes[2], bytes[3]]));
    let mut headers = input.windows(28).filter(|header| header.starts_with(b"\xabKTX 20"));
    headers.any(|header| side(&header[20..]) * side(&header[24..]) > KTX2_PIXELS_MAX)
}
