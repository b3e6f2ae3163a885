//! Values as Kafka's `ConfigDef` parses and prints them.

use crate::names::TopicName;

/// The type and range of a value.
#[derive(Clone, Copy, Debug)]
pub enum Syntax {
    /// `true` or `false`, in any case.
    Boolean,
    /// A 32-bit integer in this range.
    Int(i32, i32),
    /// A 64-bit integer of at least this value.
    Long(i64),
    /// A gzip level: 1 to 9, or -1.
    GzipLevel,
    /// A floating-point number from 0 to 1.
    Ratio,
    /// One of these words.
    Word(&'static [&'static str]),
    /// A list of `compact` and `delete`, which may be empty.
    Policies,
    /// A list of `partition:broker`, or `*`.
    Replicas,
    /// A topic's name, or the empty string.
    Topic,
    /// `earliest`, `latest` or `by_duration:` with an ISO 8601 duration.
    ResetPolicy,
}

impl Syntax {
    /// Whether the value is a comma-separated list.
    pub fn is_list(self) -> bool {
        matches!(self, Syntax::Policies | Syntax::Replicas)
    }

    /// Returns the value as Kafka would format it, or `None` if it is invalid.
    pub(super) fn normalize(self, text: &str) -> Option<String> {
        let text = trim(text);
        let integer = |is_valid: &dyn Fn(i64) -> bool| {
            let number = text.parse().ok().filter(|number| is_valid(*number));
            number.map(|number: i64| number.to_string())
        };
        match self {
            Syntax::Boolean => {
                let word = text.to_ascii_lowercase();
                matches!(&*word, "true" | "false").then_some(word)
            }
            Syntax::Int(min, max) => integer(&|it| (min.into()..=max.into()).contains(&it)),
            Syntax::Long(min) => integer(&|it| it >= min),
            Syntax::GzipLevel => integer(&|it| matches!(it, -1 | 1..=9)),
            Syntax::Ratio => ratio(text),
            Syntax::Word(words) => words.contains(&text).then(|| text.to_owned()),
            Syntax::Policies | Syntax::Replicas | Syntax::Topic if text.is_empty() => {
                Some(String::new())
            }
            Syntax::Policies => policies(text),
            Syntax::Replicas => replicas(text),
            Syntax::Topic => (TopicName::parse(text, "default").is_ok() && !text.starts_with("__"))
                .then(|| text.to_owned()),
            Syntax::ResetPolicy => (matches!(text, "earliest" | "latest")
                || reset_duration_ms(text).is_some())
            .then(|| text.to_owned()),
        }
    }

    /// The valid values, for an error message.
    pub(super) fn allowed(self) -> String {
        match self {
            Syntax::Boolean => "true or false".to_owned(),
            Syntax::Int(min, max) => format!("an integer from {min} to {max}"),
            Syntax::Long(min) => format!("an integer from {min} to {}", i64::MAX),
            Syntax::GzipLevel => "an integer from 1 to 9, or -1".to_owned(),
            Syntax::Ratio => "a number from 0 to 1".to_owned(),
            Syntax::Word(words) => format!("one of {}", words.join(", ")),
            Syntax::Policies => "a list of compact and delete".to_owned(),
            Syntax::Replicas => "a list of partition:broker, or *".to_owned(),
            Syntax::Topic => "a topic's name that does not start with __".to_owned(),
            Syntax::ResetPolicy => {
                "earliest, latest, or a duration as in by_duration:P1DT2H30M".to_owned()
            }
        }
    }
}

/// Java's `String.trim`.
fn trim(text: &str) -> &str {
    text.trim_matches(|character| character <= ' ')
}

/// Java's `Double.parseDouble` and `Double.toString`, without hexadecimal numbers. Kafka's range check lets NaN pass.
fn ratio(text: &str) -> Option<String> {
    if text.strip_prefix(['+', '-']).unwrap_or(text) == "NaN" {
        return Some("NaN".to_owned());
    }
    let digits = text.strip_suffix(['d', 'D', 'f', 'F']).unwrap_or(text);
    let number: f64 = digits.parse().ok().filter(|it| (0.0..=1.0).contains(it))?;
    if number == 0.0 || number >= 0.001 {
        return Some(format!("{number:?}"));
    }
    let scientific = format!("{number:E}");
    Some(if scientific.contains('.') {
        scientific
    } else {
        scientific.replace('E', ".0E")
    })
}

fn policies(text: &str) -> Option<String> {
    let mut policies = Vec::new();
    for word in text.split(',').map(trim) {
        if !matches!(word, "compact" | "delete") {
            return None;
        }
        if !policies.contains(&word) {
            policies.push(word);
        }
    }
    Some(policies.join(","))
}

fn replicas(text: &str) -> Option<String> {
    let is_number = |text: &str| !text.is_empty() && text.bytes().all(|it| it.is_ascii_digit());
    let is_valid = |item: &&str| match item.split_once(':') {
        Some((partition, broker)) => is_number(partition) && is_number(broker),
        None => item.is_empty(),
    };
    let items: Vec<&str> = text.split(',').map(trim).collect();
    (text == "*" || items.iter().all(is_valid)).then(|| items.join(","))
}

/// Parses `by_duration:` and a duration of Java's form `PnDTnHnMn.nS`, without signs.
pub(super) fn reset_duration_ms(text: &str) -> Option<u64> {
    let text = text.strip_prefix("by_duration:")?.to_ascii_uppercase();
    let text = text
        .strip_prefix('P')
        .filter(|it| !it.is_empty() && !it.ends_with('T'))?;
    let (date, time) = text.split_once('T').unwrap_or((text, ""));
    let sum = |mut rest: &str, units: &[(char, f64)]| {
        let mut seconds = 0.0;
        for &(unit, factor) in units {
            if let Some((number, after)) = rest.split_once(unit) {
                let is_plain = number
                    .chars()
                    .all(|it| it.is_ascii_digit() || (it, unit) == ('.', 'S'));
                seconds += number.parse::<f64>().ok().filter(|_| is_plain)? * factor;
                rest = after;
            }
        }
        rest.is_empty().then_some(seconds)
    };
    let seconds =
        sum(date, &[('D', 86_400.0)])? + sum(time, &[('H', 3_600.0), ('M', 60.0), ('S', 1.0)])?;
    // Limit the length, because the text is stored, and could have any number of leading zeros.
    (text.len() <= 64).then_some((seconds * 1_000.0).round() as u64)
}
