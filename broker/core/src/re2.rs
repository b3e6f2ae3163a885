//! Regular expressions in the syntax of RE2/J, which Kafka uses, translated for the `regex` crate.
//!
//! The two syntaxes differ in quoting, escapes, braces and almost every rule of character classes.
//! The translation therefore never copies the pattern's text. It writes each literal, escape and
//! class as an explicit set of characters.

mod class;
#[cfg(test)]
mod tests;

use std::cell::Cell;
use std::collections::BTreeSet;

use regex::bytes::{Regex, RegexBuilder};
use regex_syntax::hir::{Class, ClassUnicode, Hir};

use self::class::range;

/// RE2's limit for the bounds in `x{n,m}`.
const REPEAT_MAX: u32 = 1_000;
/// Maximum number of character ranges that the translation of a pattern may visit. The translation
/// runs on a group coordinator, so it must not take long. For scale, `\pL` has about 700 ranges.
const VISITED_RANGES_MAX: usize = 65_536;

/// The characters that the matched texts can contain.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Alphabet {
    /// Only ASCII, which keeps a class such as `\pL` as small as `[A-Za-z]`.
    Ascii,
    Unicode,
}

#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum PatternError {
    #[error("{problem} at byte {position}; use the syntax of RE2")]
    Syntax {
        problem: &'static str,
        position: usize,
    },
    #[error("its compiled size exceeds {bytes_max} bytes, or it nests too deeply; simplify it")]
    TooLarge { bytes_max: usize },
    #[error(
        "its classes add up to more than {VISITED_RANGES_MAX} ranges; use fewer, or ASCII ones"
    )]
    TooManyClasses,
}

/// Compiles a pattern that must match a whole text.
pub fn compile(pattern: &str, alphabet: Alphabet, bytes_max: usize) -> Result<Regex, PatternError> {
    let too_large = PatternError::TooLarge { bytes_max };
    let mut translator = Translator {
        rest: pattern,
        alphabet,
        flags: Flags::default(),
        outer_flags: Vec::new(),
        group_names: BTreeSet::new(),
        has_operand: false,
        follows_repetition: false,
        visited_ranges: Cell::new(0),
        output: String::new(),
    };
    while !translator.rest.is_empty() {
        let position = pattern.len() - translator.rest.len();
        let parsed = translator.token();
        if translator.is_over_budget() {
            return Err(PatternError::TooManyClasses);
        }
        parsed.map_err(|problem| PatternError::Syntax { problem, position })?;
        // Stop early, because the parser of `regex` needs many times the size of its input in
        // memory.
        if translator.output.len() > bytes_max / 8 {
            return Err(too_large);
        }
    }
    if !translator.outer_flags.is_empty() {
        let problem = "missing `)`";
        let position = pattern.len();
        return Err(PatternError::Syntax { problem, position });
    }
    RegexBuilder::new(&format!("^(?:{})$", translator.output))
        .size_limit(bytes_max)
        .build()
        .map_err(|_| too_large)
}

/// The result of parsing. The error is a description of the problem.
type Parsed<T> = Result<T, &'static str>;

#[derive(Clone, Copy, Default)]
struct Flags {
    ignores_case: bool,
    is_multi_line: bool,
    dot_matches_newline: bool,
}

struct Translator<'p> {
    rest: &'p str,
    alphabet: Alphabet,
    flags: Flags,
    /// For each open group, the flags to restore when it closes.
    outer_flags: Vec<Flags>,
    group_names: BTreeSet<&'p str>,
    /// Whether the output ends with an expression that can be repeated.
    has_operand: bool,
    follows_repetition: bool,
    visited_ranges: Cell<usize>,
    output: String,
}

impl<'p> Translator<'p> {
    fn token(&mut self) -> Parsed<()> {
        let followed_repetition = self.follows_repetition;
        // A repetition may not follow another one. For that rule, RE2/J counts any opening brace as
        // a repetition, even a literal one.
        self.follows_repetition = self.rest.starts_with(['*', '+', '?', '{']);
        if let Some(operator) = self.repetition()? {
            if followed_repetition || !self.has_operand {
                return Err("nothing to repeat");
            }
            // Skip the `?` of a lazy repetition. Laziness does not change whether a whole text
            // matches.
            self.eat("?");
            self.output.push_str(&operator);
        } else if self.eat("(") {
            self.group()?;
        } else if self.eat(")") {
            self.flags = self.outer_flags.pop().ok_or("unmatched `)`")?;
            self.push_operand(")");
        } else if self.eat("|") {
            self.output.push('|');
            self.has_operand = false;
        } else if self.eat(r"\Q") {
            let quoted = self.take_until(r"\E");
            let quoted = quoted.unwrap_or_else(|| std::mem::take(&mut self.rest));
            for code in quoted.chars().map(u32::from) {
                self.push_class(self.fold(range(code, code)));
            }
        } else if let Some(assertion) = self.assertion() {
            self.push_operand(assertion);
        } else {
            let class = self.atom()?;
            self.push_class(class);
        }
        Ok(())
    }

    fn count_ranges(&self, class: &ClassUnicode) {
        self.visited_ranges.update(|it| it + class.ranges().len());
    }

    fn is_over_budget(&self) -> bool {
        self.visited_ranges.get() > VISITED_RANGES_MAX
    }

    /// Parses a repetition operator. A brace that does not start one is a literal.
    fn repetition(&mut self) -> Parsed<Option<String>> {
        let short = [("*", "*"), ("+", "+"), ("?", "{0,1}")];
        if let Some(operator) = self.eat_any(&short) {
            return Ok(Some(operator.to_owned()));
        }
        let braced = self.rest.strip_prefix('{');
        let Some((bounds, rest)) = braced.and_then(|it| it.split_once('}')) else {
            return Ok(None);
        };
        let (min, max) = match bounds.split_once(',') {
            None => (bounds, bounds),
            Some((min, "")) => (min, min),
            Some(both) => both,
        };
        let (Some(min), Some(max)) = (parse_bound(min), parse_bound(max)) else {
            return Ok(None);
        };
        if min > max || max > REPEAT_MAX {
            return Err("the bounds of a repetition must be in order and at most 1000");
        }
        self.rest = rest;
        Ok(Some(format!("{{{bounds}}}")))
    }

    fn assertion(&mut self) -> Option<&'static str> {
        let (start, end) = if self.flags.is_multi_line {
            ("(?m:^)", "(?m:$)")
        } else {
            ("^", "$")
        };
        self.eat_any(&[
            ("^", start),
            ("$", end),
            (r"\A", "^"),
            (r"\z", "$"),
            (r"\b", r"(?-u:\b)"),
            (r"\B", r"(?-u:\B)"),
        ])
    }

    /// Parses the start of a group after its `(`, or a change of flags such as `(?i)`.
    fn group(&mut self) -> Parsed<()> {
        const UNSUPPORTED: &str = "invalid flags, invalid group name or unsupported lookaround";
        let outer = self.flags;
        if self.eat("?P<") || self.eat("?<") {
            let is_word = |it: char| it.is_ascii_alphanumeric() || it == '_';
            let name = self.take_until(">");
            let name = name.filter(|name| !name.is_empty() && name.chars().all(is_word));
            if !self.group_names.insert(name.ok_or(UNSUPPORTED)?) {
                return Err("duplicate group name");
            }
        } else if self.eat("?") {
            let mut is_set = true;
            loop {
                match self.next_char() {
                    Some('i') => self.flags.ignores_case = is_set,
                    Some('m') => self.flags.is_multi_line = is_set,
                    Some('s') => self.flags.dot_matches_newline = is_set,
                    Some('U') => {}
                    Some('-') if is_set && !self.rest.starts_with([':', ')']) => is_set = false,
                    Some(':') => break,
                    Some(')') => return Ok(()),
                    _ => return Err(UNSUPPORTED),
                }
            }
        }
        self.outer_flags.push(outer);
        self.output.push_str("(?:");
        self.has_operand = false;
        Ok(())
    }

    fn push_class(&mut self, mut class: ClassUnicode) {
        self.count_ranges(&class);
        if self.alphabet == Alphabet::Ascii {
            class.intersect(&range(0, 0x7f));
        }
        self.push_operand(&Hir::class(Class::Unicode(class)).to_string());
    }

    fn push_operand(&mut self, text: &str) {
        self.output.push_str(text);
        self.has_operand = true;
    }

    fn eat(&mut self, prefix: &str) -> bool {
        let rest = self.rest.strip_prefix(prefix);
        self.rest = rest.unwrap_or(self.rest);
        rest.is_some()
    }

    /// Consumes the first prefix that matches, and returns its value.
    fn eat_any<T: Copy>(&mut self, table: &[(&str, T)]) -> Option<T> {
        let found = table.iter().find(|(prefix, _)| self.eat(prefix));
        found.map(|(_, value)| *value)
    }

    /// Consumes and returns the text before `delimiter`, and consumes the delimiter too. Consumes
    /// nothing if the delimiter is missing.
    fn take_until(&mut self, delimiter: &str) -> Option<&'p str> {
        let (taken, rest) = self.rest.split_once(delimiter)?;
        self.rest = rest;
        Some(taken)
    }

    fn take(&mut self, bytes: usize) -> Option<&'p str> {
        let (taken, rest) = self.rest.split_at_checked(bytes)?;
        self.rest = rest;
        Some(taken)
    }

    fn next_char(&mut self) -> Option<char> {
        let mut chars = self.rest.chars();
        let next = chars.next();
        self.rest = chars.as_str();
        next
    }
}

/// Parses digits without a leading zero. Saturates.
fn parse_bound(text: &str) -> Option<u32> {
    let is_number = !text.is_empty() && text.bytes().all(|it| it.is_ascii_digit());
    (is_number && (text == "0" || !text.starts_with('0'))).then(|| text.parse().unwrap_or(u32::MAX))
}
