//! The files of a models' folder.

use sn17_models::open::{self, OpenError, PUBLISHED, TensorsError};
use sn17_score::manifest::FILE_NAME;
use sn17_score::{ClipTokenizer, GemmaTokenizer, Manifest};

use crate::in_folder;

pub(crate) fn manifest(input: &[u8]) -> bool {
    in_folder(&[FILE_NAME], input, |folder| {
        let Ok(manifest) = Manifest::read(folder).map_err(|error| error.to_string()) else { return false };
        let _ = manifest.tokenizer(folder);
        assert!(manifest.check_files(folder).is_err(), "the folder has no models");
        true
    })
}

/// The input is a list of merges or of tokens, and also the text that is encoded.
pub(crate) fn vocabulary(input: &[u8]) -> bool {
    let text = String::from_utf8_lossy(input);
    let merges = ClipTokenizer::from_merges(&text).map(|tokenizer| tokenizer.encode(&text));
    let pieces = in_folder(&["pieces"], input, |folder| GemmaTokenizer::from_file(&folder.join("pieces")));
    let pieces = pieces.inspect(|tokenizer| assert!(tokenizer.encode(&text, 64).len() <= 64));
    merges.is_ok() || pieces.is_ok()
}

/// A file of safetensors in place of the published ones. None that is so small has all weights.
pub(crate) fn weights_file(input: &[u8]) -> bool {
    let written =
        in_folder(&PUBLISHED.each_ref().map(|file| &*file.name), input, |folder| open::write(folder, folder));
    matches!(written, Err(OpenError::Tensors(TensorsError::Missing { .. })))
}
