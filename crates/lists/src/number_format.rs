//! Interprets a cell's number format, as far as the format changes what the cell says.
//!
//! The syntax is that of ECMA-376, part 1, section 18.8.31.

/// Maximum length of a format's code, which is Excel's. A longer format is unknown.
pub(crate) const CODE_CHARS_MAX: usize = 255;
const GENERAL: &str = "general";

#[derive(Debug, PartialEq)]
pub(crate) struct NumberFormat {
    number: Pattern,
    /// What stands before and after a text.
    text: Option<(String, String)>,
}

/// What a format makes of a value.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Shown {
    /// A date, a time or a duration.
    Date,
    /// The format has a condition, hides the value, or has text between the digits.
    Unknown,
    Value(ShownValue),
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct ShownValue {
    pub(crate) prefix: String,
    /// Without group separators, which depend on the viewer's country.
    pub(crate) rounded: String,
    pub(crate) exact: String,
    pub(crate) suffix: String,
}

#[derive(Debug, PartialEq)]
enum Pattern {
    Date,
    Unknown,
    Digits(Digits),
}

#[derive(Debug, Default, PartialEq)]
struct Digits {
    prefix: String,
    /// Such as `#,##0.00`. Empty if the format does not round.
    placeholders: String,
    /// A percent sign adds 2, and a comma after the digits subtracts 3.
    exponent: i32,
    suffix: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Token {
    /// Quoted or escaped text.
    Literal(char),
    /// A character that may have a meaning.
    Code(char),
    General,
    Condition,
}

impl NumberFormat {
    /// None for a format that shows every value as it is stored.
    pub(crate) fn parse(code: &str) -> Option<Self> {
        if code.chars().nth(CODE_CHARS_MAX).is_some() {
            return Some(Self { number: Pattern::Unknown, text: None });
        }
        if code.is_empty() || code == "@" || code.eq_ignore_ascii_case(GENERAL) {
            return None;
        }
        let tokens = tokens(code);
        let mut sections = tokens.split(|token| *token == Token::Code(';'));
        let text = sections.clone().find_map(text_affixes);
        let first = sections.next().unwrap_or_default();
        let number = if tokens.contains(&Token::Condition) { Pattern::Unknown } else { Pattern::of(first) };
        Some(Self { number, text })
    }

    /// A format that a workbook refers to without defining it. The remaining ones differ only in their separators.
    pub(crate) fn built_in(id: u32) -> Option<Self> {
        Self::parse(match id {
            1 | 3 => "0",
            2 | 4 => "0.00",
            9 => "0%",
            10 => "0.00%",
            14..=22 | 27..=36 | 45..=47 | 50..=58 | 71..=81 => "d",
            _ => GENERAL,
        })
    }

    pub(crate) fn show_number(&self, number: f64) -> Option<Shown> {
        match &self.number {
            Pattern::Date => Some(Shown::Date),
            Pattern::Unknown => Some(Shown::Unknown),
            // Negative numbers have a section of their own, and no column needs them.
            Pattern::Digits(digits) => (number >= 0.0).then(|| Shown::Value(digits.show(number))),
        }
    }

    pub(crate) fn show_text(&self, text: &str) -> Option<Shown> {
        let (prefix, suffix) = self.text.clone()?;
        Some(Shown::Value(ShownValue { prefix, rounded: text.to_owned(), exact: text.to_owned(), suffix }))
    }
}

impl ShownValue {
    pub(crate) fn text(&self) -> String {
        [&self.prefix, &self.rounded, &self.suffix].map(String::as_str).concat().trim().to_owned()
    }
}

impl Pattern {
    fn of(section: &[Token]) -> Self {
        let start = section.iter().position(is_placeholder).unwrap_or(section.len());
        let (before, rest) = section.split_at(start);
        if before.iter().any(is_date_code) {
            return Self::Date;
        }
        let Some(last) = rest.iter().rposition(is_placeholder) else { return Self::Unknown };
        let (body, after) = rest.split_at(last + 1);
        let Some(placeholders) = placeholders(body) else { return Self::Unknown };
        if after.iter().any(is_date_code) {
            return Self::Unknown;
        }
        let commas = after.iter().take_while(|token| **token == Token::Code(',')).count();
        let percents = section.iter().filter(|token| **token == Token::Code('%'));
        let exponent = percents.map(|_| 2).chain((0..commas).map(|_| -3)).sum();
        Self::Digits(Digits {
            prefix: text_of(before),
            placeholders,
            exponent,
            suffix: text_of(&after[commas..]),
        })
    }
}

impl Digits {
    fn show(&self, number: f64) -> ShownValue {
        // Moving the decimal point in the text adds no rounding error.
        let number = format!("{number}e{}", self.exponent).parse().unwrap_or(number);
        let exact = number.to_string();
        let rounded = if self.placeholders.is_empty() { exact.clone() } else { self.round(number) };
        ShownValue { prefix: self.prefix.clone(), rounded, exact, suffix: self.suffix.clone() }
    }

    fn round(&self, number: f64) -> String {
        let (whole, fraction) = self.placeholders.split_once('.').unwrap_or((&self.placeholders, ""));
        let [whole_min, decimals_min] = [whole, fraction].map(|part| part.matches('0').count());
        let digits = format!("{number:.*}", fraction.len());
        let (whole, fraction) = digits.split_once('.').unwrap_or((&digits, ""));
        let fraction = fraction.trim_end_matches('0');
        format!("{whole:0>whole_min$}.{fraction:0<decimals_min$}").trim_end_matches('.').to_owned()
    }
}

fn tokens(code: &str) -> Vec<Token> {
    let mut tokens = Vec::new();
    let mut letters = code.chars();
    loop {
        let rest = letters.as_str();
        if rest.get(..GENERAL.len()).is_some_and(|word| word.eq_ignore_ascii_case(GENERAL)) {
            tokens.push(Token::General);
            letters = rest[GENERAL.len()..].chars();
        }
        match letters.next() {
            None => return tokens,
            Some('"') => {
                tokens.extend(letters.by_ref().take_while(|letter| *letter != '"').map(Token::Literal));
            }
            Some('\\') => tokens.extend(letters.next().map(Token::Literal)),
            // Both only pad the cell, with the width or with repetitions of the next character.
            Some('_' | '*') => tokens.extend(letters.next().map(|_| Token::Literal(' '))),
            Some('[') => {
                let content: String = letters.by_ref().take_while(|letter| *letter != ']').collect();
                tokens.extend(bracketed(&content));
            }
            Some(letter) => tokens.push(Token::Code(letter)),
        }
    }
}

/// A condition, a currency with its locale, elapsed time, or a colour.
fn bracketed(content: &str) -> Vec<Token> {
    if content.starts_with(['<', '>', '=']) {
        vec![Token::Condition]
    } else if let Some(currency) = content.strip_prefix('$') {
        currency.chars().take_while(|letter| *letter != '-').map(Token::Literal).collect()
    } else if content.chars().all(|letter| "hmsHMS".contains(letter)) {
        content.chars().map(Token::Code).collect()
    } else {
        Vec::new()
    }
}

/// None if there is text between the digits.
fn placeholders(body: &[Token]) -> Option<String> {
    let text = text_of(body).to_ascii_lowercase();
    // A fraction or an exponent is another notation for the same number.
    let is_other_notation = ["?/", "e+", "e-"].iter().any(|sign| text.contains(sign));
    if is_other_notation || matches!(body, [Token::General | Token::Code('@')]) {
        return Some(String::new());
    }
    body.iter().all(|token| matches!(token, Token::Code('0' | '#' | '?' | ',' | '.'))).then_some(text)
}

fn text_affixes(section: &[Token]) -> Option<(String, String)> {
    let at = section.iter().position(|token| *token == Token::Code('@'))?;
    Some((text_of(&section[..at]), text_of(&section[at + 1..])))
}

fn text_of(tokens: &[Token]) -> String {
    let letter = |token: &Token| match token {
        Token::Literal(letter) | Token::Code(letter) => Some(*letter),
        Token::General | Token::Condition => None,
    };
    tokens.iter().filter_map(letter).collect()
}

fn is_placeholder(token: &Token) -> bool {
    matches!(token, Token::General | Token::Code('0' | '#' | '?' | '@'))
}

fn is_date_code(token: &Token) -> bool {
    matches!(token, Token::Code(letter) if "dmyhs".contains(letter.to_ascii_lowercase()))
}
