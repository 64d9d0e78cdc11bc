//! Compares the columns of two tables.

use crate::header::{Columns, TableHeader};
use crate::measures::Unit;

/// What a column holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Role {
    Name,
    Prompt,
    Image,
    Tags,
    Seed,
    Generators,
    Size,
    Height,
    Origin,
    Triangles,
}

impl Columns {
    /// The number of columns that have a meaning.
    pub(super) fn count(&self) -> usize {
        self.roles().count()
    }

    /// The place of the column that says what to generate.
    pub(super) fn content(&self) -> Option<usize> {
        self.better_prompt.or(self.prompt).or(self.image)
    }

    fn roles(&self) -> impl Iterator<Item = (usize, Role)> {
        let roles = [
            (self.name, Role::Name),
            (self.prompt, Role::Prompt),
            (self.better_prompt, Role::Prompt),
            (self.image, Role::Image),
            (self.tags, Role::Tags),
            (self.seed, Role::Seed),
            (self.generators, Role::Generators),
            (self.size.map(|(place, _)| place), Role::Size),
            (self.height.map(|(place, _)| place), Role::Height),
            (self.origin, Role::Origin),
            (self.triangles, Role::Triangles),
        ];
        roles.into_iter().filter_map(|(place, role)| Some((place?, role)))
    }

    fn role_at(&self, wanted: usize) -> Option<Role> {
        self.roles().find(|(place, _)| *place == wanted).map(|(_, role)| role)
    }
}

impl TableHeader {
    /// Whether the rows below a later header mean the same if they are read with this header.
    pub(super) fn is_continued_by(&self, names: &[String]) -> bool {
        let later = Columns::of(names);
        let fits = |place: usize| match (self.columns.role_at(place), later.role_at(place)) {
            (None, Some(Role::Prompt | Role::Image)) => false,
            (None, None) => place < self.line.names.len(),
            (None, _) => self.line.names.get(place).is_some_and(|name| !name.is_empty()),
            // Sections call these columns `Character` or `Faction`.
            (Some(Role::Name), None) => true,
            (Some(Role::Tags), None) => self.columns.has_content(),
            (own, other) => own == other,
        };
        let has_same_content = later.has_content() == self.columns.has_content();
        let lengths = [(self.columns.size, later.size), (self.columns.height, later.height)];
        let has_other_unit = lengths.into_iter().any(|pair| match pair {
            (Some((_, own)), Some((_, Some(unit)))) => own.unwrap_or(Unit::Millimetre) != unit,
            _ => false,
        });
        has_same_content
            && !has_other_unit
            && (0..names.len()).all(|place| names[place].is_empty() || fits(place))
    }
}
