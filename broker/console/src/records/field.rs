//! A condition on one field of a JSON value, such as `.items[0].price >= 10`.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;

use headwater_broker_service::runtime::error::BrokerError;
use memchr::memmem::Finder;
use serde_json::json;
use serde_json::value::RawValue;

use super::decimal::Decimal;
use crate::format::parse_integer;

const OPERATOR_CHARS: [char; 5] = ['=', '!', '<', '>', '~'];
const SYNTAX: &str = "write a path, one of = != < <= > >=, and a value, such as item=Tea or items[0].price>=10; put a name or value with other symbols in quotes";

pub(super) struct Field {
    path: Vec<String>,
    /// The comparison operator, as jq writes it.
    operator: &'static str,
    accepts: fn(Ordering) -> bool,
    value: String,
    /// Set if `value` is an unquoted number. It holds the parsed number, and its text for a jq
    /// filter.
    number: Option<(Decimal, String)>,
    /// Rules out most records without parsing them.
    finder: Option<Finder<'static>>,
    has_read: AtomicBool,
    has_compared: AtomicBool,
}

impl Field {
    pub(super) fn parse(text: &str) -> Result<Field, BrokerError> {
        let invalid = |problem| BrokerError::invalid("field", problem);
        let (path, rest) = parse_path(text.trim()).ok_or_else(|| invalid(SYNTAX))?;
        // Also accept `"item": "Tea",`, so that a user can paste a line from a record's page.
        let (operator, literal) = match rest.strip_prefix(':') {
            Some(literal) => ("=", literal.trim_end_matches(',')),
            None => rest.split_at(rest.len() - rest.trim_start_matches(OPERATOR_CHARS).len()),
        };
        let (operator, accepts): (_, fn(Ordering) -> bool) = match operator {
            "=" | "==" => ("==", Ordering::is_eq),
            "!=" | "<>" => ("!=", Ordering::is_ne),
            "<" => ("<", Ordering::is_lt),
            "<=" => ("<=", Ordering::is_le),
            ">" => (">", Ordering::is_gt),
            ">=" => (">=", Ordering::is_ge),
            _ => return Err(invalid(SYNTAX)),
        };
        let literal = literal.trim();
        let (value, number) = match parse_quoted(literal) {
            Some((value, "")) => (value, None),
            // A second operator in the value is a mistake. A trailing `=` is allowed, because
            // Base64 ends with it.
            _ if literal.trim_end_matches('=').contains(['=', '<', '>']) => {
                return Err(invalid(
                    "write one comparison; put a value with = < or > in quotes",
                ));
            }
            _ if literal.starts_with(['"', '\''])
                || (literal.is_empty() && operator.starts_with(['<', '>'])) =>
            {
                return Err(invalid(SYNTAX));
            }
            _ if operator.starts_with(['<', '>']) && has_unit(literal) => {
                return Err(invalid(
                    "write the number without a unit, or put the value in quotes to compare text",
                ));
            }
            _ => {
                let plain = parse_integer(literal)
                    .map_or(literal.trim_start_matches('+').to_owned(), |it| {
                        it.to_string()
                    });
                (literal.to_owned(), Decimal::parse(&plain).zip(Some(plain)))
            }
        };
        Ok(Field {
            finder: (operator == "==" && number.is_none())
                .then(|| Finder::new(&value).into_owned()),
            path,
            operator,
            accepts,
            value,
            number,
            has_read: AtomicBool::new(false),
            has_compared: AtomicBool::new(false),
        })
    }

    fn is_ordered(&self) -> bool {
        self.operator.starts_with(['<', '>'])
    }

    /// Whether the JSON value meets the condition. A value that lacks the field never matches,
    /// whatever the operator.
    pub(super) fn matches(&self, json: &[u8]) -> bool {
        let lacks_value = |finder: &Finder<'_>| {
            finder.find(json).is_none() && memchr::memchr(b'\\', json).is_none()
        };
        if self.has_compared.load(Relaxed) && self.finder.as_ref().is_some_and(lacks_value) {
            return false;
        }
        let ordering = self.compare(json);
        self.has_read.store(true, Relaxed);
        self.has_compared.fetch_or(ordering.is_some(), Relaxed);
        ordering.is_some_and(self.accepts)
    }

    fn compare(&self, json: &[u8]) -> Option<Ordering> {
        let raw = self
            .path
            .iter()
            .try_fold(str::from_utf8(json).ok()?, |json, step| child(json, step))?;
        let string = serde_json::from_str::<String>(raw).ok();
        let text = string.as_deref().unwrap_or(raw);
        match &self.number {
            // Also compare a number inside a string, because Protobuf's JSON writes 64-bit numbers
            // as strings.
            Some((number, _)) if self.is_ordered() => Some(Decimal::parse(text)?.cmp(number)),
            None if self.is_ordered() => Some(string?.cmp(&self.value)),
            Some((number, _)) if Decimal::parse(raw).as_ref() == Some(number) => {
                Some(Ordering::Equal)
            }
            _ => Some(text.cmp(&self.value)),
        }
    }

    /// Returns a hint for the user if the search never found a value that this condition can be
    /// compared with.
    pub(super) fn hint(&self) -> Option<String> {
        let kind = match (self.is_ordered(), &self.number) {
            (false, _) => "",
            (true, Some(_)) => "a number in ",
            (true, None) => "a string in ",
        };
        (self.has_read.load(Relaxed) && !self.has_compared.load(Relaxed)).then(|| {
            format!("None of these records has {kind}the JSON field {}. Names are case-sensitive, and the path starts inside the value.", self.path.join("."))
        })
    }

    /// Returns the condition as a jq filter for the NDJSON that the command line prints.
    pub(super) fn jq(&self) -> String {
        let steps = self.path.iter().map(|step| {
            let step = step
                .parse::<usize>()
                .map_or_else(|_| json!(step), |index| json!(index));
            format!("select(has({step})?)[{step}] | ")
        });
        let operator = self.operator;
        let value = json!(self.value);
        let test = match &self.number {
            Some((_, number)) if self.is_ordered() => format!("(tonumber?) {operator} {number}"),
            None if self.is_ordered() => format!("strings {operator} {value}"),
            Some((_, number)) => format!("(. == {number} or . == {value}) {operator} true"),
            None => format!("tostring {operator} {value}"),
        };
        format!(
            "(.value | (fromjson? // .) | {}{test})",
            steps.collect::<Vec<_>>().concat()
        )
    }
}

/// Whether the text is like `5k` or `1.5 MB`.
fn has_unit(text: &str) -> bool {
    let number = text.trim_end_matches(char::is_alphabetic);
    number != text && Decimal::parse(number.trim_end()).is_some()
}

/// Parses `a.b.0`, or the same path as jq or JSONPath write it. Returns the text after it too.
fn parse_path(text: &str) -> Option<(Vec<String>, &str)> {
    let mut rest = text
        .strip_prefix('$')
        .filter(|it| it.starts_with(['.', '[']))
        .unwrap_or(text);
    let mut path = Vec::new();
    while path.is_empty() || rest.starts_with(['.', '[']) {
        rest = rest.strip_prefix('.').unwrap_or(rest);
        let (step, after) = if let Some(inner) = rest.strip_prefix('[') {
            let (step, after) = parse_quoted(inner).or_else(|| {
                let (index, after) = inner.split_at(inner.find(']')?);
                Some((index.parse::<usize>().ok()?.to_string(), after))
            })?;
            (step, after.strip_prefix(']')?)
        } else {
            parse_quoted(rest).or_else(|| {
                let (name, after) = rest.split_at(
                    rest.find(|it| OPERATOR_CHARS.contains(&it) || ".[\"|*".contains(it))?,
                );
                (!name.trim().is_empty()).then(|| (name.trim().to_owned(), after))
            })?
        };
        path.push(step);
        rest = after.trim_start();
    }
    Some((path, rest))
}

/// Parses a JSON string or one in single quotes. Returns the text after it too.
fn parse_quoted(text: &str) -> Option<(String, &str)> {
    if let Some(inner) = text.strip_prefix('\'') {
        return inner
            .split_once('\'')
            .map(|(it, rest)| (it.to_owned(), rest));
    }
    let mut strings = serde_json::Deserializer::from_str(text).into_iter();
    Some((strings.next()?.ok()?, text.get(strings.byte_offset()..)?))
}

/// Returns an object's member, or an array's element.
fn child<'a>(json: &'a str, step: &str) -> Option<&'a str> {
    let raw: &RawValue = if json.trim_start().starts_with('[') {
        serde_json::from_str::<Vec<&RawValue>>(json)
            .ok()?
            .get(step.parse::<usize>().ok()?)?
    } else {
        serde_json::from_str::<BTreeMap<String, &RawValue>>(json)
            .ok()?
            .get(step)?
    };
    Some(raw.get())
}

#[cfg(test)]
mod tests {
    use super::*;

    const JSON: &[u8] =
        br#"{"id": 9007199254740993, "to": {"city": "K\u00f6ln", "tags": ["a", null]},
        "n": 25164.0, "zip": "012", "a.b": "x=1", "day": "2013-01-02"}"#;

    fn check(conditions: &str, expected: Option<bool>) {
        for text in conditions.split("; ") {
            assert_eq!(
                Field::parse(text).ok().map(|it| it.matches(JSON)),
                expected,
                "{text}"
            );
        }
    }

    #[test]
    fn a_field_is_compared_exactly() {
        check(
            r#"id=9007199254740993; to.city = Köln; to.tags.0="a"; to.tags.1=null"#,
            Some(true),
        );
        check(
            "id=9007199254740992; city=Köln; to.tags.2=a; id.x=1; zip=12",
            Some(false),
        );
    }

    #[test]
    fn numbers_and_strings_are_ordered() {
        check(
            "id>9007199254740992; n>=25164; n>9; n!=1; zip>9; day<2013-02",
            Some(true),
        );
        check(
            "n<25164; n!=25164; absent!=1; to.tags.1<1; to.city>1; n<abc",
            Some(false),
        );
    }

    #[test]
    fn the_spellings_of_jq_and_of_the_console_work() {
        check(
            r#".to.tags[0] == 'a'; $.zip=012; .["a.b"]="x=1"; n=25,164; "zip": "012","#,
            Some(true),
        );
    }

    #[test]
    fn other_syntax_is_rejected() {
        check(
            r#"n; =1; n=>1; n=~1; n>; n>5k; n<1.5 MB; a..b=1; a[]=1; a.*=1; n>1 and n<5; 1<n<5; a="b; a|length>1"#,
            None,
        );
    }
}
