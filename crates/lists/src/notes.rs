//! Notes about rows. A note names its first few rows, so that it stays short for a long list.

/// Maximum number of rows or columns that a note names.
const NAMED_MAX: usize = 5;
/// Maximum length of a text that a message quotes, in characters.
const QUOTED_CHARS_MAX: usize = 60;

/// The rows to which one note applies.
#[derive(Debug, Default)]
pub(crate) struct NotedRows {
    named: Vec<String>,
    count: usize,
}

impl NotedRows {
    pub(crate) fn add(&mut self, line: usize, text: &str) {
        self.count += 1;
        if self.named.len() < NAMED_MAX {
            self.named.push(if text.is_empty() {
                format!("line {line}")
            } else {
                format!("`{}` (line {line})", shortened(text))
            });
        }
    }

    /// Adds a cell that is read as something other than it shows.
    pub(crate) fn add_reading(&mut self, line: usize, shown: &str, read: &str) {
        self.count += 1;
        if self.named.len() < NAMED_MAX {
            self.named.push(format!("`{}` as `{}` (line {line})", shortened(shown), shortened(read)));
        }
    }

    /// None if there are no such rows.
    pub(crate) fn note(&self, what: &str) -> Option<String> {
        (self.count > 0).then(|| format!("{what}: {}", with_remainder(&self.named, self.count)))
    }
}

/// The first few of these names.
pub(crate) fn listed(names: &[impl AsRef<str>]) -> String {
    let named: Vec<String> = names.iter().take(4 * NAMED_MAX).map(|name| shortened(name.as_ref())).collect();
    with_remainder(&named, names.len())
}

fn with_remainder(named: &[String], count: usize) -> String {
    match count - named.len() {
        0 => named.join(", "),
        remainder => format!("{} and {remainder} more", named.join(", ")),
    }
}

/// A cell as a message quotes it. Control characters could steer a terminal.
pub(crate) fn shortened(text: &str) -> String {
    let printable =
        text.chars().map(|letter| if sn17_core::typed::is_control(letter) { ' ' } else { letter });
    let ellipsis = text.chars().nth(QUOTED_CHARS_MAX).map(|_| '…');
    printable.take(QUOTED_CHARS_MAX).chain(ellipsis).collect()
}
