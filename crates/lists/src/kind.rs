//! The kinds of list, and the column names that each kind knows.

use sn17_teams::model::batch::api::LIST_ROWS_MAX;

use crate::columns::{self, Columns, Names, is_among, plain_name};

/// What the entries of a list are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// Objects to generate, with their names and settings.
    Objects,
    /// An operator's prompts for synthetic tasks.
    Prompts,
    /// Blocked words. One line may have several, separated by commas.
    Words,
    Urls,
    Categories,
}

/// How clearly a header says that its table is the list. The best sheet or Markdown table is read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Fit {
    /// The table has no entries, although it may have the settings of existing assets.
    None,
    /// A column such as `Description` holds entries, but other tables have such a column too.
    Possible,
    Certain,
}

impl Kind {
    /// What a user should pass in place of a key file.
    pub(crate) const fn description(self) -> &'static str {
        match self {
            Self::Objects | Self::Prompts => "a list of prompts",
            Self::Words => "a list of blocked words",
            Self::Urls => "a list of image URLs",
            Self::Categories => "a list of categories",
        }
    }

    /// The names of the column that holds the entries, the best name first.
    pub(crate) const fn names(self) -> Names {
        match self {
            Self::Objects => columns::PROMPT,
            // `prompts` is a collector's name, and the others are those of data sets.
            Self::Prompts => &["prompt", "prompts", "text", "caption"],
            Self::Words => &["word", "words", "phrase", "term"],
            Self::Urls => &["url", "urls", "imageurl", "image", "picture", "link"],
            Self::Categories => &["category", "categories", "name"],
        }
    }

    /// The name that errors propose for the column of the entries.
    pub(crate) const fn column(self) -> &'static str {
        self.names()[0]
    }

    /// The same name in backticks, with its alternative.
    pub(crate) fn required_columns(self) -> String {
        let alternative = if self == Self::Objects { " or `image`" } else { "" };
        format!("`{}`{alternative}", self.column())
    }

    /// The other lists are limited by the size of their files.
    pub(crate) const fn rows_max(self) -> usize {
        if matches!(self, Self::Objects) { LIST_ROWS_MAX } else { usize::MAX }
    }

    /// The number of different columns that these cells name.
    pub(crate) fn known_columns(self, cells: &[String]) -> usize {
        if self == Self::Objects {
            return columns::count_known(cells);
        }
        usize::from(cells.iter().any(|cell| is_among(cell, self.names())))
    }

    /// The place of the column that holds the entries. In a table of settings, this is the first setting.
    pub(crate) fn main_column(self, header: &[String]) -> Option<usize> {
        if self == Self::Objects {
            return Columns::of(header).main();
        }
        self.names().iter().find_map(|name| header.iter().position(|cell| plain_name(cell) == *name))
    }

    pub(crate) fn fit(self, header: &[String]) -> Fit {
        let is_objects = self == Self::Objects;
        if self.main_column(header).is_none() || is_objects && !Columns::of(header).has_content() {
            Fit::None
        } else if is_objects && !header.iter().any(|name| columns::mentions_prompt(name)) {
            Fit::Possible
        } else {
            Fit::Certain
        }
    }

    /// Whether the first line of a plain list is its heading. `picture` is an object to generate.
    pub(crate) fn is_heading(self, line: &str) -> bool {
        if self == Self::Objects {
            columns::is_name_heading(line) || columns::is_prompt_heading(line)
        } else {
            // A blocked word must not be lost, and `word` is a table's header.
            self != Self::Words && is_among(line, self.names())
        }
    }
}
