//! A ZIP archive without compression. The `zip` crate needs the system's randomness, which this crate must do without.

use std::io;

/// Version 2.0 of the format, no flags, no compression, at midnight of the first of January 1980.
const STORED: [u8; 10] = [20, 0, 0, 0, 0, 0, 0, 0, 0x21, 0];

#[derive(Default)]
pub(super) struct Zip {
    files: Vec<u8>,
    directory: Vec<u8>,
    count: u16,
}

impl Zip {
    pub(super) fn add(&mut self, name: &str, content: &[u8]) -> io::Result<()> {
        let mut crc = flate2::Crc::new();
        crc.update(content);
        let (name, offset, size) = (name.as_bytes(), length(&self.files)?, length(content)?);
        // The upper half of the name's length is that of the extra field: none.
        let header = [&STORED[..], &crc.sum().to_le_bytes(), &size, &size, &length(name)?].concat();
        self.files.extend([&b"PK\x03\x04"[..], &header, name].concat());
        self.files.extend(content);
        // No comment, the first disk, no attributes.
        self.directory.extend([&b"PK\x01\x02\x14\0"[..], &header, &[0; 10], &offset, name].concat());
        self.count += 1;
        Ok(())
    }

    pub(super) fn finish(mut self) -> io::Result<Vec<u8>> {
        let (count, size, offset) =
            (self.count.to_le_bytes(), length(&self.directory)?, length(&self.files)?);
        self.files.extend(self.directory);
        self.files.extend([&b"PK\x05\x06"[..], &[0; 4], &count, &count, &size, &offset, &[0; 2]].concat());
        Ok(self.files)
    }
}

fn length(bytes: &[u8]) -> io::Result<[u8; 4]> {
    let length =
        u32::try_from(bytes.len()).map_err(|_| io::Error::other("the archive would be larger than 4 GiB"))?;
    Ok(length.to_le_bytes())
}
