//! A grammar that generates prompts without a language model, so that a network always has some.
//!
//! Every category has a few groups of words that fit together: looks, objects, and features. One of each from the same
//! group makes a prompt such as "weathered bronze lion statue on square pedestal". Only the words are stored; prompt
//! `n` is computed.

mod machines;
mod people;
mod places;
mod things;

/// Words that fit together. The entries of each list are separated by commas.
struct Group {
    /// Colours, materials and conditions.
    looks: &'static str,
    /// Nouns.
    objects: &'static str,
    /// Distinguishing features, which end the phrase.
    features: &'static str,
}

/// The original generator's categories, with the groups of words for each.
const CATEGORIES: [(&str, &[Group]); 30] = [
    ("robots", people::ROBOTS),
    ("animals", people::ANIMALS),
    ("fantasy characters", people::FANTASY),
    ("science fiction characters", people::SCIENCE_FICTION),
    ("monsters and mythical creatures", people::MONSTERS),
    ("statues", places::STATUES),
    ("accessories", people::ACCESSORIES),
    ("plants, mushrooms and trees", places::PLANTS),
    ("rocks and minerals", places::ROCKS),
    ("vehicles", machines::VEHICLES),
    ("weapons", machines::WEAPONS),
    ("armor", people::ARMOR),
    ("food and drinks", things::FOOD),
    ("household items", things::HOUSEHOLD),
    ("sports equipment", things::SPORTS),
    ("clothing", people::CLOTHING),
    ("furniture", things::FURNITURE),
    ("spaceships and space stations", machines::SPACESHIPS),
    ("jewelry", people::JEWELRY),
    ("crafting and building tools", things::TOOLS),
    ("musical instruments", things::INSTRUMENTS),
    ("buildings", places::BUILDINGS),
    ("toys and collectables", things::TOYS),
    ("military and war assets", machines::MILITARY),
    ("magic artifacts", machines::MAGIC),
    ("enchanted structures", places::ENCHANTED),
    ("historical artifacts", places::HISTORICAL),
    ("everyday objects", things::EVERYDAY),
    ("factory equipment", machines::FACTORY),
    ("machines and engines", machines::MACHINES),
];

/// Number of prompts used of each category: as many as the smallest one has.
const PER_CATEGORY: usize = 1_120;

/// Number of distinct prompts that [`nth`] generates, the same number for every category.
pub const COUNT: usize = PER_CATEGORY * CATEGORIES.len();

/// Minimum number of characters of a generated prompt.
pub const CHARS_MIN: usize = 25;
/// Maximum number of characters of a generated prompt.
pub const CHARS_MAX: usize = 74;

/// Step width through a category's prompts, chosen so that consecutive ones differ in look, object and feature. It is
/// odd and not divisible by the length of any list, so that every prompt is reached once.
const STRIDE: usize = 409;

/// The thirty categories of the original generator, in its order.
pub fn categories() -> impl ExactSizeIterator<Item = &'static str> {
    CATEGORIES.iter().map(|(name, _)| *name)
}

/// Prompt `n` modulo [`COUNT`]. Consecutive numbers go through the categories in turn.
///
/// Equal numbers give equal prompts on every host; different numbers below [`COUNT`] give different ones.
pub fn nth(n: usize) -> String {
    let (_, groups) = CATEGORIES[n % CATEGORIES.len()];
    compose(groups, n / CATEGORIES.len() % PER_CATEGORY)
}

/// The category of prompt `n`.
pub fn category(n: usize) -> &'static str {
    CATEGORIES[n % CATEGORIES.len()].0
}

/// A random prompt, all equally likely, chosen by the number `random`.
pub fn draw(random: u128) -> String {
    let n = random % COUNT as u128;
    nth(usize::try_from(n).unwrap_or_default())
}

/// Prompt `index` of a category, in the order that [`STRIDE`] gives.
fn compose(groups: &[Group], index: usize) -> String {
    let total: usize = groups.iter().map(Group::len).sum();
    let mut index = index * STRIDE % total;
    for group in groups {
        if index < group.len() {
            return group.prompt(index);
        }
        index -= group.len();
    }
    String::new()
}

impl Group {
    fn len(&self) -> usize {
        count(self.looks) * count(self.objects) * count(self.features)
    }

    fn prompt(&self, index: usize) -> String {
        let (looks, objects) = (count(self.looks), count(self.objects));
        let look = pick(self.looks, index % looks);
        let object = pick(self.objects, index / looks % objects);
        let feature = pick(self.features, index / looks / objects);
        format!("{look} {object} {feature}")
    }
}

fn count(list: &str) -> usize {
    list.split(',').count()
}

fn pick(list: &'static str, index: usize) -> &'static str {
    list.split(',').nth(index).unwrap_or_default()
}
