//! The readers of meshes, and the splats that are made of them.

use std::io::Cursor;

use sn17_splat::{Limits, decode};
use sn17_splat_file::{UpAxes, encode_for_network, fit, glb_without_metadata, import_upright};

const LIMITS: Limits = Limits { compressed_bytes_max: 1 << 20, splats_max: 1000 };

/// Whatever is read can be submitted, and thinned. The input is also its own material library.
pub(crate) fn mesh(input: &[u8]) -> bool {
    removing_metadata_twice_changes_nothing(input);
    let read = |folder: &std::path::Path| {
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
