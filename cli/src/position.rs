//! Start and end positions of a read: `--from` and `--until`.

use std::str::FromStr;

use headwater_client::Position;
use headwater_settings::{parse_number, parse_time_ms, shell_word};
use jiff::Timestamp;
use jiff::civil::Date;

use crate::timestamp::parse_timestamp;
use crate::units::parse_count;

/// The start position of a read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StartPosition {
    /// The oldest record of each partition.
    Begin,
    /// After the newest record of each partition.
    End,
    /// The newest N records across all partitions, by timestamp.
    Last(u64),
    /// The first record of each partition with at least this timestamp, in milliseconds since the
    /// epoch.
    Time(i64),
    /// This offset, in each partition.
    Offset(u64),
}

/// The exclusive end position of a read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum EndPosition {
    /// The end of each partition when the command starts.
    End,
    /// The first record of each partition with at least this timestamp, in milliseconds since the
    /// epoch. It is looked up when the command starts or, with `--follow`, when the clock reaches
    /// that time.
    Time(i64),
    /// This offset, in each partition.
    Offset(u64),
}

impl StartPosition {
    /// Converts to the SDK's position. For `Last`, the newest N records are requested from each
    /// partition, and the caller trims the combined result to N.
    pub(crate) fn position(self) -> Position {
        match self {
            StartPosition::Begin => Position::Earliest,
            StartPosition::End => Position::Latest,
            StartPosition::Last(count) => Position::LastN(count),
            StartPosition::Time(timestamp_ms) => Position::Timestamp(timestamp_ms),
            StartPosition::Offset(offset) => Position::Offset(offset),
        }
    }
}

impl FromStr for StartPosition {
    type Err = String;

    fn from_str(text: &str) -> Result<StartPosition, String> {
        match text {
            "begin" | "beginning" | "start" | "earliest" | "oldest" => {
                return Ok(StartPosition::Begin);
            }
            "end" | "latest" | "newest" => return Ok(StartPosition::End),
            _ => {}
        }
        if is_time(text) {
            return parse_time(text).map(StartPosition::Time);
        }
        if let Some(count) = text.strip_prefix('-') {
            return parse_count(count).map(StartPosition::Last).map_err(|_| {
                respelling(text).unwrap_or_else(|| {
                    format!("{text:?} is not a count of records; write -10 for the newest ten")
                })
            });
        }
        if let Some(remedy) = respelling(text) {
            return Err(remedy);
        }
        parse_offset(text)
            .map(StartPosition::Offset)
            .ok_or_else(|| {
                format!(
                    "{text:?} is not a position; write begin, end, -10 (the newest ten), \
                 @2013-01-01T12:00-05:00, @-1h (an hour ago), or an offset"
                )
            })
    }
}

impl FromStr for EndPosition {
    type Err = String;

    fn from_str(text: &str) -> Result<EndPosition, String> {
        if matches!(text, "end" | "latest" | "newest") {
            return Ok(EndPosition::End);
        }
        if is_time(text) {
            return parse_time(text).map(EndPosition::Time);
        }
        if let Some(remedy) = respelling(text) {
            return Err(remedy);
        }
        parse_offset(text).map(EndPosition::Offset).ok_or_else(|| {
            format!(
                "{text:?} is not an end position; write end, @2013-01-01T12:00-05:00, @-1h (an \
                 hour ago), or an offset"
            )
        })
    }
}

/// Whether `text` is a time. A time starts with `@`, or with a date, as all times that the CLI
/// prints do.
fn is_time(text: &str) -> bool {
    let is_date = |it: &str| it.contains('-') && it.parse::<Date>().is_ok();
    text.starts_with('@') || text.get(..10).is_some_and(is_date)
}

/// Suggests this CLI's spelling for a position that is written as `tail` prints it, or as rpk or
/// kcat accepts it.
fn respelling(text: &str) -> Option<String> {
    let is_offset = |it: &str| parse_offset(it).is_some();
    let age = text.trim_start_matches('-');
    let ours = if !is_offset(age) && parse_time_ms(age).is_ok() {
        format!("{} for that long ago", shell_word(&format!("@-{age}")))
    } else if let Some((partition, offset)) = text.split_once('/')
        && is_offset(partition)
        && is_offset(offset)
    {
        format!("{offset}, and select the partition with -p {partition}")
    } else if let Some(time) = text.strip_prefix("s@").or(text.strip_prefix("e@")) {
        format!("@{time}")
    } else if text.contains(':') {
        "a time as @12:00, and a range as --from 100 --until 200".to_owned()
    } else {
        return None;
    };
    Some(format!("{text:?} is not a position; write {ours}"))
}

pub(crate) fn parse_offset(text: &str) -> Option<u64> {
    text.parse().ok().or_else(|| parse_number(text).ok())
}

/// Parses a time with or without its `@`.
pub(crate) fn parse_time(text: &str) -> Result<i64, String> {
    let text = text.strip_prefix('@').unwrap_or(text);
    parse_timestamp(text, Timestamp::now(), &crate::zone::local())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_position_forms_are_parsed() {
        let cases = [
            ("begin", StartPosition::Begin),
            ("end", StartPosition::End),
            ("-5", StartPosition::Last(5)),
            ("-10k", StartPosition::Last(10_000)),
            (
                "@2013-01-01T12:00-05:00",
                StartPosition::Time(1_357_059_600_000),
            ),
            ("@1357059600000", StartPosition::Time(1_357_059_600_000)),
            ("42", StartPosition::Offset(42)),
            ("0", StartPosition::Offset(0)),
            ("25,164", StartPosition::Offset(25_164)),
            ("2013010112", StartPosition::Offset(2_013_010_112)),
            (
                "2013-01-01T17:00:00.000Z",
                StartPosition::Time(1_357_059_600_000),
            ),
        ];
        for (text, from) in cases {
            assert_eq!(text.parse(), Ok(from), "{text}");
        }
        assert_eq!("end".parse(), Ok(EndPosition::End));
        assert_eq!("42".parse(), Ok(EndPosition::Offset(42)));
        assert_eq!("@0".parse(), Ok(EndPosition::Time(0)));
    }

    #[test]
    fn a_foreign_spelling_gets_ours() {
        for (text, ours) in [
            ("-1h", "@-1h"),
            ("5m", "@-5m"),
            ("3/42", "-p 3"),
            ("s@1357059600000", "write @1357"),
            ("10:20", "--until"),
        ] {
            assert!(
                text.parse::<StartPosition>().unwrap_err().contains(ours),
                "{text}"
            );
            assert!(
                text.parse::<EndPosition>().unwrap_err().contains(ours),
                "{text}"
            );
        }
    }

    #[test]
    fn invalid_positions_are_rejected() {
        for text in [
            "",
            "middle",
            "-",
            "--5",
            "@",
            "@noon",
            "4.2",
            "99999999999999999999",
        ] {
            assert!(text.parse::<StartPosition>().is_err(), "{text}");
        }
        for text in ["begin", "-5", "", "soon"] {
            assert!(text.parse::<EndPosition>().is_err(), "{text}");
        }
    }
}
