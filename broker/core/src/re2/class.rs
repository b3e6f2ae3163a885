//! The parts of a pattern that match one character: literals, escapes and classes.

use std::sync::LazyLock;

use regex_syntax::hir::{Class, ClassUnicode, ClassUnicodeRange, HirKind};

use super::{Alphabet, Parsed, Translator};

/// The general categories that RE2 and `regex` define alike.
const CATEGORIES: &str = "Any Cc Cf Co L Ll Lm Lo Lt Lu M Mc Me Mn N Nd Nl No \
                          P Pc Pd Pe Pf Pi Po Ps S Sc Sk Sm So Z Zl Zp Zs";
const POSIX_CLASSES: &str =
    "alnum alpha ascii blank cntrl digit graph lower print punct space upper word xdigit";

/// Each escape with its class, and whether that is negated. All are ASCII.
const PERL_CLASSES: [(&str, (&str, bool)); 6] = [
    (r"\d", ("[0-9]", false)),
    (r"\D", ("[0-9]", true)),
    (r"\s", (r"[\t\n\f\r ]", false)),
    (r"\S", (r"[\t\n\f\r ]", true)),
    (r"\w", ("[[:word:]]", false)),
    (r"\W", ("[[:word:]]", true)),
];

impl Translator<'_> {
    pub(super) fn atom(&mut self) -> Parsed<ClassUnicode> {
        if self.eat("[") {
            return self.bracketed();
        }
        if self.eat(".") {
            let mut class = range(0, char::MAX.into());
            if !self.flags.dot_matches_newline {
                class.difference(&range('\n'.into(), '\n'.into()));
            }
            return Ok(class);
        }
        if let Some(class) = self.escaped_class()? {
            return Ok(class);
        }
        let code = self.literal()?;
        Ok(self.fold(range(code, code)))
    }

    /// Parses a class after its `[`. Classes do not nest, and the first item may be `]`.
    fn bracketed(&mut self) -> Parsed<ClassUnicode> {
        let is_negated = self.eat("^");
        let mut class = self.item()?;
        while !self.eat("]") && !self.is_over_budget() {
            let item = self.item()?;
            self.count_ranges(&class);
            self.count_ranges(&item);
            class.union(&item);
        }
        Ok(negate_if(is_negated, class))
    }

    fn item(&mut self) -> Parsed<ClassUnicode> {
        if self.rest.starts_with("[:")
            && let Some(opened) = self.take_until(":]")
        {
            let (name, is_negated) = strip_negation(opened.get(2..).unwrap_or_default());
            let known = POSIX_CLASSES.split(' ').find(|it| *it == name);
            let name = known.ok_or("unknown POSIX class")?;
            return self.named(&format!("[[:{name}:]]"), is_negated);
        }
        if let Some(class) = self.escaped_class()? {
            return Ok(class);
        }
        let first = self.literal()?;
        let is_range = !self.rest.starts_with("-]") && self.eat("-");
        let last = if is_range { self.literal()? } else { first };
        if last < first {
            return Err("a range of characters is reversed");
        }
        Ok(self.fold(range(first, last)))
    }

    /// Parses a class such as `\d`, `\pL` or `\P{Greek}`.
    fn escaped_class(&mut self) -> Parsed<Option<ClassUnicode>> {
        if let Some((class, is_negated)) = self.eat_any(&PERL_CLASSES) {
            return self.named(class, is_negated).map(Some);
        }
        let Some(is_negated) = self.eat_any(&[(r"\p", false), (r"\P", true)]) else {
            return Ok(None);
        };
        let (name, has_caret) = strip_negation(self.argument(1).unwrap_or_default());
        let is_negated = is_negated != has_caret;
        let class = match name {
            // When it ignores case, RE2/J does not add upper-case letters to this category.
            "Ll" => return Ok(look_up(r"\p{Ll}").map(|it| negate_if(is_negated, it))),
            "C" => r"[\p{Cc}\p{Cf}\p{Co}]".to_owned(),
            // UTF-8 has no surrogates.
            "Cs" => r"\P{Any}".to_owned(),
            _ if CATEGORIES.split(' ').any(|it| it == name) => format!(r"\p{{{name}}}"),
            _ => format!(r"\p{{Script={name}}}"),
        };
        self.named(&class, is_negated).map(Some)
    }

    fn named(&self, class: &str, is_negated: bool) -> Parsed<ClassUnicode> {
        let class = look_up(class).ok_or("unknown Unicode category or script")?;
        Ok(negate_if(is_negated, self.fold(class)))
    }

    /// Parses a character or its escape into a code point, which may be a surrogate.
    fn literal(&mut self) -> Parsed<u32> {
        match self.next_char().ok_or("missing `]`")? {
            '\\' => self.escape().ok_or("invalid escape sequence"),
            literal => Ok(literal.into()),
        }
    }

    fn escape(&mut self) -> Option<u32> {
        let octal = self.rest.chars().take(3).take_while(|it| it.is_digit(8));
        let digits = octal.count();
        // Octal needs a leading 0 or a second digit. A single other digit would be a backreference.
        if digits > 1 || self.rest.starts_with('0') {
            return u32::from_str_radix(self.take(digits)?, 8).ok();
        }
        let escaped = match self.next_char()? {
            'x' => {
                let hex = self.argument(2).filter(|it| !it.starts_with('+'))?;
                let code = u32::from_str_radix(hex, 16).ok()?;
                return (code <= char::MAX.into()).then_some(code);
            }
            'a' => '\x07',
            'f' => '\x0c',
            'n' => '\n',
            'r' => '\r',
            't' => '\t',
            'v' => '\x0b',
            other if other.is_ascii_alphanumeric() => return None,
            other => other,
        };
        Some(escaped.into())
    }

    /// Consumes an escape's argument: the text in braces, or without braces the next `bytes` bytes.
    fn argument(&mut self, bytes: usize) -> Option<&str> {
        if self.eat("{") {
            self.take_until("}")
        } else {
            self.take(bytes)
        }
    }

    /// Adds the other cases of each character, if the flags require it.
    pub(super) fn fold(&self, mut class: ClassUnicode) -> ClassUnicode {
        fn table(class: &str) -> ClassUnicode {
            look_up(class).expect("the class is valid")
        }
        static ASCII: LazyLock<ClassUnicode> = LazyLock::new(|| table("(?i)[a-z]"));
        static UNICODE: LazyLock<ClassUnicode> =
            LazyLock::new(|| table(r"\p{Changes_When_Casemapped}"));
        if self.flags.ignores_case {
            // Case folding visits each character of a class, so fold only those that have a case.
            let mut cased = class.clone();
            cased.intersect(match self.alphabet {
                Alphabet::Ascii => &ASCII,
                Alphabet::Unicode => &UNICODE,
            });
            self.count_ranges(&cased);
            cased.case_fold_simple();
            class.union(&cased);
        }
        class
    }
}

/// The characters between two code points, inclusive.
pub(super) fn range(first: u32, last: u32) -> ClassUnicode {
    let first = char::from_u32(first).unwrap_or('\u{e000}');
    let last = char::from_u32(last).unwrap_or('\u{d7ff}');
    ClassUnicode::new((first <= last).then(|| ClassUnicodeRange::new(first, last)))
}

/// Resolves a class in the syntax of `regex`.
fn look_up(class: &str) -> Option<ClassUnicode> {
    match regex_syntax::parse(class).ok()?.into_kind() {
        HirKind::Class(Class::Unicode(class)) => Some(class),
        HirKind::Class(Class::Bytes(class)) => class.to_unicode_class(),
        HirKind::Literal(literal) => {
            let only = std::str::from_utf8(&literal.0).ok()?.chars().next()?;
            Some(range(only.into(), only.into()))
        }
        _ => None,
    }
}

fn strip_negation(name: &str) -> (&str, bool) {
    name.strip_prefix('^')
        .map_or((name, false), |it| (it, true))
}

fn negate_if(is_negated: bool, mut class: ClassUnicode) -> ClassUnicode {
    if is_negated {
        class.negate();
    }
    class
}
