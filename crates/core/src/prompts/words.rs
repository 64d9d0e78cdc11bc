//! The word lists of the filters.
//!
//! The original's README and tests name only some words of each list. The others were chosen here to match them, as the
//! comment on each list explains. Words are separated by single spaces.

/// Whether a list has exactly this word.
pub fn has(list: &str, word: &str) -> bool {
    list.split(' ').any(|listed| listed == word)
}

/// Articles, which are removed wherever they occur, as in the original generator.
pub const ARTICLES: &str = "a the an";

/// Stop words. A line with one of them is refused, because it describes surroundings or is the model's talk instead of
/// a prompt.
///
/// The original has about 120 of them. Its README and tests name `sky`, `river`, `ocean`, `garden`, `city`, `forest`,
/// `water`, `room`, `i`, `you`, `please`, `is`, `are`, `to`, `like`, `window`, `wall`, `cave` and `-`; the others were
/// chosen here for the same two reasons. Only whole words match, so `windows` passes.
pub const STOP_WORDS: [&str; 2] = [SURROUNDINGS, TALK];

/// Words for surroundings: water, weather, open land, towns and interiors. A prompt must describe an object without a
/// background.
pub const SURROUNDINGS: &str = "sky skies cloud clouds horizon sunset sunrise rain storm fog weather water river ocean sea lake \
     pond stream waterfall waves beach shore coast island swamp garden park meadow prairie farmland \
     forest forests jungle desert tundra valley canyon mountain mountains hills cave cavern landscape \
     scenery background foreground surroundings environment city cityscape town village street \
     highway alley room bedroom kitchen bathroom hallway ceiling wall walls window galaxy universe";

/// Words that occur when a language model comments on its list, asks questions or writes whole sentences.
pub const TALK: &str = "- i me my we us our you your he she it they them this these those here there is are was were be \
     been being am has have had do does will would can could should must may might to like if because \
     but not please sure certainly sorry okay hello prompt prompts list following instruction \
     instructions sentence category categories image picture photo scene";

/// Command words, addressed to a generator, which are removed wherever they occur. All thirteen are the original's.
pub const COMMANDS: &str =
    "create generate design build imagine make produce example develop paint construct answer craft";

/// Prepositions and conjunctions that are removed from the end of a line. They are left there when a model runs out of
/// tokens in the middle of a phrase.
///
/// The original's README and tests name `in`, `on`, `at`, `by`, `with`, `and`, `that` and `which`; the others were
/// added here. Particles that can correctly end a phrase, as in "curled up" or "folded down", are not on the list.
pub const TRAILING: &str = "in on at by with of from for into onto upon over under above below behind beside between among \
     through across against along near inside outside within without during toward towards and or nor \
     that which while as than whose";

/// Words by which a model speaks to its user or about its task, even in a whole sentence.
pub(super) const CONVERSATION: &str =
    "i me my we our you your please sorry okay hello thanks prompt prompts json sentence";

/// Words that begin a question, an answer or an order, and no description.
pub(super) const OPENERS: &str = "what which who why how where when is are do does would could should here sure certainly yes let think describe reply";

/// Words that stand for any object.
pub(super) const VAGUE: &str = "object objects thing things something item items model models name description detail \
     details feature features colour color material shape artist made ready";

/// The colours that models vary when they have no new idea.
pub(super) const COLOURS: &str =
    "red orange yellow green blue purple violet pink brown black white grey gray golden";
