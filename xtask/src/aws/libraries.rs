//! What a Linux program or library asks of the system, held against what Lambda's `provided.al2023` has.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use anyhow::Context;
use elf::ElfBytes;
use elf::abi::{DT_NEEDED, EM_AARCH64, EM_X86_64};
use elf::endian::AnyEndian;
use fs_err as fs;
use sn17_deploy::architecture::Architecture;

/// The libraries of glibc and of GCC. The runtime is Amazon Linux 2023's minimal image, whose package manager needs
/// libstdc++.
const LIBRARIES: [&str; 9] = [
    "ld-linux-aarch64.so.1",
    "ld-linux-x86-64.so.2",
    "libc.so.6",
    "libdl.so.2",
    "libgcc_s.so.1",
    "libm.so.6",
    "libpthread.so.0",
    "librt.so.1",
    "libstdc++.so.6",
];
/// The newest versions of their symbols: glibc 2.34 and GCC 11 (Amazon Linux 2023 User Guide, "Core toolchain packages").
const NEWEST: [(&str, &[u32]); 4] =
    [("CXXABI", &[1, 3, 13]), ("GCC", &[7, 0, 0]), ("GLIBC", &[2, 34]), ("GLIBCXX", &[3, 4, 29])];

#[derive(Debug, Default)]
pub(super) struct Needs {
    /// None for a processor that Lambda does not have.
    architecture: Option<Architecture>,
    libraries: BTreeSet<String>,
    /// The newest version of each family of symbols. One without a number is a family of its own.
    versions: BTreeMap<String, Vec<u32>>,
}

impl Needs {
    pub(super) fn of(file: &Path) -> anyhow::Result<Self> {
        Self::parse(&fs::read(file)?).with_context(|| format!("{} is not made for Linux", file.display()))
    }

    fn parse(bytes: &[u8]) -> anyhow::Result<Self> {
        let elf = ElfBytes::<AnyEndian>::minimal_parse(bytes)?;
        let architecture = match elf.ehdr.e_machine {
            EM_AARCH64 => Some(Architecture::Arm64),
            EM_X86_64 => Some(Architecture::X86_64),
            _ => None,
        };
        let mut needs = Self { architecture, ..Self::default() };
        let Some((symbols, names)) = elf.dynamic_symbol_table()? else { return Ok(needs) };
        for entry in elf.dynamic()?.into_iter().flatten().filter(|entry| entry.d_tag == DT_NEEDED) {
            needs.libraries.insert(names.get(usize::try_from(entry.d_val())?)?.to_owned());
        }
        if let Some(versions) = elf.symbol_version_table()? {
            for index in 0..symbols.len() {
                versions.get_requirement(index)?.inspect(|required| needs.add_version(required.name));
            }
        }
        Ok(needs)
    }

    /// Notes a version such as `GLIBC_2.28`.
    fn add_version(&mut self, version: &str) {
        let numbered = version.split_once('_').and_then(|(family, number)| {
            Some((family, number.split('.').map(|part| part.parse().ok()).collect::<Option<Vec<u32>>>()?))
        });
        let (family, number) = numbered.unwrap_or((version, Vec::new()));
        let newest = self.versions.entry(family.to_owned()).or_default();
        *newest = number.max(newest.clone());
    }

    /// What a function of this architecture would not find.
    pub(super) fn lacking(&self, architecture: Architecture) -> Vec<String> {
        let processor = (self.architecture != Some(architecture))
            .then(|| format!("another processor than {architecture}"));
        let libraries =
            self.libraries.iter().filter(|library| !LIBRARIES.contains(&library.as_str())).cloned();
        let is_there = |family: &str, number: &[u32]| {
            NEWEST.iter().any(|(known, newest)| *known == family && number <= *newest)
        };
        let versions = self.versions.iter().filter(|(family, number)| !is_there(family, number)).map(version);
        processor.into_iter().chain(libraries).chain(versions).collect()
    }

    /// Its libraries and newest versions, for people.
    pub(super) fn summary(&self) -> String {
        let all: Vec<String> =
            self.libraries.iter().cloned().chain(self.versions.iter().map(version)).collect();
        all.join(" ")
    }
}

fn version((family, number): (&String, &Vec<u32>)) -> String {
    let number: Vec<String> = number.iter().map(u32::to_string).collect();
    format!("{family}_{}", number.join(".")).trim_end_matches('_').to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_the_runtime_lacks_is_named() {
        let mut needs = Needs { architecture: Some(Architecture::X86_64), ..Needs::default() };
        needs.libraries.insert("libstdc++.so.6".to_owned());
        for version in ["GLIBC_2.34", "GLIBC_2.4", "GLIBCXX_3.4.29", "CXXABI_1.3"] {
            needs.add_version(version);
        }
        assert_eq!(needs.summary(), "libstdc++.so.6 CXXABI_1.3 GLIBC_2.34 GLIBCXX_3.4.29");
        assert_eq!(needs.lacking(Architecture::X86_64), [""; 0]);
        needs.libraries.insert("libssl.so.3".to_owned());
        for version in ["GLIBC_2.35", "GLIBC_ABI_DT_RELR"] {
            needs.add_version(version);
        }
        assert_eq!(
            needs.lacking(Architecture::Arm64),
            ["another processor than arm64", "libssl.so.3", "GLIBC_2.35", "GLIBC_ABI_DT_RELR"]
        );
    }

    #[test]
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    fn a_program_is_read() {
        let needs = Needs::of(&std::env::current_exe().unwrap()).unwrap();
        assert_eq!(needs.architecture, Some(Architecture::OF_THIS_MACHINE));
        assert!(needs.libraries.contains("libc.so.6") && needs.versions["GLIBC"] >= vec![2, 17], "{needs:?}");
        assert!(Needs::parse(b"#!/bin/sh").is_err());
    }
}
