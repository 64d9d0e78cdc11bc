//! Walks through the XML of a workbook's part without building a tree.

use std::str::FromStr;

use quick_xml::events::{BytesStart, Event};
use quick_xml::{Reader, XmlVersion};

/// Maximum depth of elements. Grouped shapes nest deepest, with about 15 levels.
pub(crate) const DEPTH_MAX: usize = 64;

#[derive(Clone, Copy, Debug)]
pub(super) enum Node<'a> {
    Open(Attributes<'a>),
    /// An element's text, or a piece of it.
    Text(&'a str),
    Close,
}

/// The names of an element's parent and of the element, without namespaces, and what was found in the element.
pub(super) type Step<'a> = (&'a str, &'a str, Node<'a>);

#[derive(Clone, Copy, Debug)]
pub(super) struct Attributes<'a>(&'a BytesStart<'a>);

impl Attributes<'_> {
    /// `name` has no namespace.
    pub(super) fn text(self, name: &str) -> Option<String> {
        let mut attributes = self.0.attributes();
        let mut attributes = attributes.with_checks(false).map_while(Result::ok);
        let found = attributes.find(|attribute| attribute.key.local_name().into_inner() == name)?;
        Some(found.normalized_value(XmlVersion::Implicit1_0).ok()?.into_owned())
    }

    pub(super) fn number<T: FromStr>(self, name: &str) -> Option<T> {
        self.text(name)?.trim().parse().ok()
    }

    pub(super) fn flag(self, name: &str) -> Option<bool> {
        self.text(name).map(|value| value == "1" || value == "true")
    }

    /// Whether an element such as `<strike/>` switches its property on.
    pub(super) fn is_on(self) -> bool {
        self.flag("val").unwrap_or(true)
    }
}

pub(super) fn walk(xml: &str, mut visit: impl FnMut(Step<'_>) -> anyhow::Result<()>) -> anyhow::Result<()> {
    let mut reader = Reader::from_str(xml);
    reader.config_mut().expand_empty_elements = true;
    let mut path = Vec::new();
    loop {
        match reader.read_event()? {
            Event::Start(element) => {
                anyhow::ensure!(path.len() < DEPTH_MAX, "its elements are nested too deeply");
                path.push(element.local_name().into_inner().to_owned());
                visit(step(&path, Node::Open(Attributes(&element))))?;
            }
            Event::End(_) => {
                visit(step(&path, Node::Close))?;
                path.pop();
            }
            Event::Text(text) => visit(step(&path, Node::Text(&text.xml10_content())))?,
            Event::CData(text) => visit(step(&path, Node::Text(&text.xml10_content())))?,
            Event::Eof => return Ok(()),
            // Numbers and the names of functions have no entities, and no other text is interpreted.
            Event::GeneralRef(_) => visit(step(&path, Node::Text("&")))?,
            Event::Empty(_) | Event::Comment(_) | Event::Decl(_) | Event::PI(_) | Event::DocType(_) => {}
        }
    }
}

fn step<'a>(path: &'a [String], node: Node<'a>) -> Step<'a> {
    match path {
        [.., parent, name] => (parent, name, node),
        [name] => ("", name, node),
        [] => ("", "", node),
    }
}
