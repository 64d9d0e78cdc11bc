//! The parts of a page in Markdown.

/// A line of a page, without the fences around code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Line<'a> {
    pub(crate) text: &'a str,
    /// The language of the block of code that has the line, which may be empty.
    pub(crate) code: Option<&'a str>,
}

pub(crate) fn lines(page: &str) -> impl Iterator<Item = Line<'_>> {
    let mut code = None;
    page.lines().filter_map(move |text| {
        let Some(language) = text.trim_start().strip_prefix("```") else { return Some(Line { text, code }) };
        code = if code.is_none() { Some(language) } else { None };
        None
    })
}

impl<'a> Line<'a> {
    /// The size of a heading, 1 for the largest, and its words.
    pub(crate) fn heading(self) -> Option<(usize, &'a str)> {
        let words = self.text.trim_start_matches('#');
        let size = self.text.len() - words.len();
        let is_heading = size > 0 && self.code.is_none() && words.starts_with(' ');
        is_heading.then_some((size, words.trim()))
    }
}

/// The lines below a heading, up to the next one that is as large.
pub(crate) fn section<'a>(page: &'a str, heading: &str) -> impl Iterator<Item = Line<'a>> {
    let mut lines = lines(page);
    let found = lines.by_ref().find_map(|line| line.heading().filter(|(_, words)| *words == heading));
    let own = found.map_or(0, |(size, _)| size);
    lines.take_while(move |line| line.heading().is_none_or(|(size, _)| size > own))
}

/// Where the links of a page lead. What stands in code is no link.
pub(crate) fn links(page: &str) -> Vec<String> {
    let prose = lines(page).filter(|line| line.code.is_none());
    let prose: String = prose.map(|line| format!("{}\n", line.text)).collect();
    // Every second piece stands between two backticks.
    let prose: String = prose.split('`').step_by(2).collect();
    let targets = prose.split("](").skip(1).filter_map(|rest| Some(rest.split_once(')')?.0));
    targets.map(|target| target.split_whitespace().next().unwrap_or_default().to_owned()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const PAGE: &str = "# Title\n## One\na\n```sh\n# no heading\n```\n### Part\nb\n## Two\nc\n";

    #[test]
    fn a_comment_in_code_is_no_heading() {
        let headings: Vec<_> = lines(PAGE).filter_map(Line::heading).collect();
        assert_eq!(headings, [(1, "Title"), (2, "One"), (3, "Part"), (2, "Two")]);
    }

    #[test]
    fn links_are_found_in_prose_alone() {
        let page =
            "[a](b.md#c), `[x](y)` and [over\nlines](d \"title\")\n```text\n[x](y)\n```\n| [`e`](#f) |\n";
        assert_eq!(links(page), ["b.md#c", "d", "#f"]);
    }

    #[test]
    fn a_section_ends_at_the_next_heading_of_its_size() {
        let text = |heading| section(PAGE, heading).map(|line| line.text).collect::<Vec<_>>().join("|");
        assert_eq!(text("One"), "a|# no heading|### Part|b");
        assert_eq!(text("Two"), "c");
        assert_eq!(text("Three"), "");
    }
}
