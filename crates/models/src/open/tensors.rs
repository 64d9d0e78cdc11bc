//! Finds the weights of a network in the file that its publisher offers (safetensors).

use std::fs::File;
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::path::{Path, PathBuf};

use safetensors::Dtype;
use safetensors::tensor::Metadata;

/// Maximum size of a file's header in bytes, the same as in the format's own library.
const HEADER_BYTES_MAX: u64 = 100_000_000;

/// Why a file of weights cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum TensorsError {
    /// The file cannot be read.
    #[error("cannot read the weights `{}`", path.display())]
    Read {
        path: PathBuf,
        /// The error of the operating system.
        source: io::Error,
    },
    /// The file has no valid header, or is shorter or longer than its header says.
    #[error("`{}` is not a complete safetensors file: {reason}", path.display())]
    Format { path: PathBuf, reason: String },
    /// The file is that of another network.
    #[error("`{}` has no weights `{name}` of {expected:?} floats", path.display())]
    Missing {
        path: PathBuf,
        /// The name of the weights.
        name: String,
        expected: Vec<i64>,
    },
}

/// The header of a file of weights.
#[derive(Debug)]
pub(super) struct Tensors {
    path: PathBuf,
    start: u64,
    header: Metadata,
}

impl Tensors {
    /// Reads the header of a file, and checks that the file is as long as the header says.
    pub(super) fn open(path: &Path) -> Result<Self, TensorsError> {
        Self::open_start(path, None)
    }

    /// Like [`Tensors::open`]. With `kept_bytes`, the file has only so many of its first bytes, and later weights cannot be read.
    pub(super) fn open_start(path: &Path, kept_bytes: Option<u64>) -> Result<Self, TensorsError> {
        let read_error = |source| TensorsError::Read { path: path.to_owned(), source };
        let format_error = |reason: String| TensorsError::Format { path: path.to_owned(), reason };
        let mut file = File::open(path).map_err(read_error)?;
        let bytes = file.metadata().map_err(read_error)?.len();
        let mut length = [0; 8];
        file.read_exact(&mut length).map_err(read_error)?;
        let length = u64::from_le_bytes(length);
        if length > HEADER_BYTES_MAX.min(bytes) {
            return Err(format_error(format!("its header would have {length} bytes")));
        }
        let mut text = Vec::new();
        file.take(length).read_to_end(&mut text).map_err(read_error)?;
        let header: Metadata =
            serde_json::from_slice(&text).map_err(|error| format_error(error.to_string()))?;
        let start = 8 + length;
        let expected = kept_bytes.unwrap_or(start + header.data_len() as u64);
        if bytes != expected {
            return Err(format_error(format!("it has {bytes} bytes instead of {expected}")));
        }
        Ok(Self { path: path.to_owned(), start, header })
    }

    /// Where the data of these weights begin in the file. They must have as many floats as `shape`.
    pub(super) fn place(&self, name: &str, shape: &[i64]) -> Result<u64, TensorsError> {
        let (place, floats) = self.find(name, shape)?;
        if floats == shape.iter().product::<i64>() { Ok(place) } else { Err(self.missing(name, shape)) }
    }

    /// Where some rows of these weights begin in the file: as many as `shape` says, from the row `first` on.
    pub(super) fn place_of_rows(&self, name: &str, first: i64, shape: &[i64]) -> Result<u64, TensorsError> {
        let (place, floats) = self.find(name, shape)?;
        let (rows, row_floats) = (shape.first().copied().unwrap_or(1), shape.iter().skip(1).product::<i64>());
        if (first + rows) * row_floats > floats {
            return Err(self.missing(name, shape));
        }
        Ok(place + 4 * (first * row_floats).unsigned_abs())
    }

    /// The bytes of so many floats, from a place on.
    pub(super) fn read(&self, place: u64, floats: usize) -> Result<Vec<u8>, TensorsError> {
        let read = || {
            let (mut file, mut bytes) = (File::open(&self.path)?, vec![0; 4 * floats]);
            file.seek(SeekFrom::Start(place))?;
            file.read_exact(&mut bytes)?;
            Ok(bytes)
        };
        read().map_err(|source| TensorsError::Read { path: self.path.clone(), source })
    }

    /// Where weights begin, and how many floats they are.
    fn find(&self, name: &str, shape: &[i64]) -> Result<(u64, i64), TensorsError> {
        let found = self.header.info(name).filter(|found| found.dtype == Dtype::F32);
        let found = found.ok_or_else(|| self.missing(name, shape))?;
        let floats = (found.data_offsets.1 - found.data_offsets.0) / 4;
        let floats = i64::try_from(floats).map_err(|_too_many| self.missing(name, shape))?;
        Ok((self.start + found.data_offsets.0 as u64, floats))
    }

    fn missing(&self, name: &str, shape: &[i64]) -> TensorsError {
        TensorsError::Missing { path: self.path.clone(), name: name.to_owned(), expected: shape.to_vec() }
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    /// What opening such a file says, and where the weights `w` of this shape begin.
    fn place(header: &str, data_bytes: usize, shape: &[i64]) -> Result<u64, String> {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("w.safetensors");
        let length = u64::try_from(header.len()).unwrap().to_le_bytes();
        fs::write(&path, [&length, header.as_bytes(), &vec![0; data_bytes]].concat()).unwrap();
        let weights = Tensors::open(&path).map_err(|error| error.to_string())?;
        weights.place("w", shape).map_err(|error| error.to_string())
    }

    const HEADER: &str = r#"{"w":{"dtype":"F32","shape":[2,3],"data_offsets":[0,24]}}"#;

    #[test]
    fn weights_are_found_behind_the_header() {
        let start = 8 + HEADER.len() as u64;
        assert_eq!(place(HEADER, 24, &[3, 2]), Ok(start), "only the number of floats counts");
        let error = place(HEADER, 24, &[7]).unwrap_err();
        assert!(error.ends_with("has no weights `w` of [7] floats"), "{error}");
    }

    #[test]
    fn a_file_that_is_cut_or_lies_is_refused() {
        let whole = "is not a complete safetensors file";
        for (header, bytes) in [
            (HEADER, 23),
            (HEADER, 25),
            (r#"{"w":{"dtype":"F32","shape":[2,3],"data_offsets":[0,99999999]}}"#, 24),
            (r#"{"w":{"dtype":"F32","shape":[2,3],"data_offsets":[24,0]}}"#, 24),
            (r#"{"w":{"dtype":"F32","shape":[9223372036854775807,8],"data_offsets":[0,24]}}"#, 24),
            ("<!doctype html>", 24),
        ] {
            let error = place(header, bytes, &[6]).unwrap_err();
            assert!(error.contains(whole), "{header}: {error}");
        }
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("w.safetensors");
        fs::write(&path, [0xff; 64]).unwrap();
        assert!(Tensors::open(&path).unwrap_err().to_string().contains(whole));
    }

    #[test]
    fn rows_are_parts_of_larger_weights() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("w.safetensors");
        let length = u64::try_from(HEADER.len()).unwrap().to_le_bytes();
        fs::write(&path, [&length, HEADER.as_bytes(), &[0; 24]].concat()).unwrap();
        let weights = Tensors::open(&path).unwrap();
        let start = 8 + HEADER.len() as u64;
        assert_eq!(weights.place_of_rows("w", 1, &[1, 3]).unwrap(), start + 12);
        assert!(weights.place_of_rows("w", 1, &[2, 3]).is_err(), "there is one row after the first");
    }
}
