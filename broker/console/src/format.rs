//! Formats counts, sizes, times and shell commands, and parses positions.

use headwater_broker_service::runtime::error::BrokerError;
use headwater_core::ids::BrokerId;
pub(super) use headwater_settings::shell_word as quote;
use headwater_settings::{parse_number, parse_time_ms};
use prost_types::Timestamp;

/// Formats a count with thousands separators. A negative one is shown as 0.
pub(super) fn count(value: impl TryInto<u64>) -> String {
    headwater_settings::format_count(value.try_into().unwrap_or(0))
}

/// Parses a whole number. It may have a sign, and the thousands separators that [`count`] writes.
pub(super) fn parse_integer(text: &str) -> Option<i64> {
    let digits = text.strip_prefix(['-', '+']).unwrap_or(text);
    let magnitude = i64::try_from(parse_number(digits).ok()?).ok()?;
    Some(if text.starts_with('-') {
        -magnitude
    } else {
        magnitude
    })
}

/// Formats an amount per second. A small amount is not rounded to 0.
pub(super) fn rate(value: f64) -> String {
    if value > 0.0 && value < 10.0 {
        format!("{:.1}", value.max(0.1))
    } else {
        count(value.round() as u64)
    }
}

pub(super) fn counted(value: impl TryInto<u64>, noun: &str) -> String {
    let value = value.try_into().unwrap_or(0);
    format!(
        "{} {noun}{}",
        count(value),
        if value == 1 { "" } else { "s" }
    )
}

pub(super) fn size(bytes: impl TryInto<u64>) -> String {
    headwater_settings::format_bytes(bytes.try_into().unwrap_or(0))
}

/// Formats a lag in seconds, and a long one in its largest unit too.
pub(super) fn age(ms: u64) -> String {
    let seconds = ms / 1_000;
    match [(86_400, "d"), (3_600, "h"), (60, "min")]
        .into_iter()
        .find(|(unit, _)| seconds >= 2 * unit)
    {
        Some((unit, name)) => format!("{} s ({} {name})", count(seconds), count(seconds / unit)),
        None => format!("{seconds} s"),
    }
}

/// Formats a time in UTC, with milliseconds.
pub(super) fn time(ms: i64) -> String {
    let seconds = Timestamp {
        seconds: ms.div_euclid(1_000),
        nanos: 0,
    }
    .to_string();
    format!(
        "{}.{:03}",
        seconds.trim_end_matches('Z').replace('T', " "),
        ms.rem_euclid(1_000)
    )
}

/// Parses a time in the format of [`time`], [`time_argument`] or RFC 3339, or a relative time such
/// as `-1h`.
pub(super) fn parse_time(field: &str, text: &str, now_ms: i64) -> Result<i64, BrokerError> {
    let text = text.trim().trim_start_matches('@').trim_end_matches(" UTC");
    let ago = text.strip_prefix('-').and_then(|it| {
        // Accept thousands separators in seconds, because `age` prints them.
        let seconds = || parse_number(it.strip_suffix('s')?).ok()?.checked_mul(1_000);
        parse_time_ms(it).ok().or_else(seconds)
    });
    let text = text.replace(' ', "T");
    let mut absolute = ["", "Z", ":00Z"]
        .into_iter()
        .filter_map(|it| format!("{text}{it}").parse::<Timestamp>().ok());
    ago.map(|ms| now_ms.saturating_sub_unsigned(ms))
        .or_else(|| {
            absolute.next().map(|it| {
                it.seconds
                    .saturating_mul(1_000)
                    .saturating_add(i64::from(it.nanos / 1_000_000))
            })
        })
        .ok_or_else(|| {
            BrokerError::invalid(
                field,
                "write a time in UTC such as 2013-01-01 12:00, or -1h for an hour ago",
            )
        })
}

/// Formats a time as the command line's `--from` and `--to` take it.
pub(super) fn time_argument(ms: i64) -> String {
    format!("@{}Z", time(ms).replace(' ', "T"))
}

pub(super) fn broker_ids(ids: &[BrokerId]) -> String {
    ids.iter()
        .map(ToString::to_string)
        .collect::<Vec<_>>()
        .join(",")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_read_as_they_are_shown() {
        let noon = 1_357_041_600_000;
        assert_eq!(time(noon + 7), "2013-01-01 12:00:00.007");
        for (text, ms) in [
            (&*time(noon + 7), noon + 7),
            ("2013-01-01 12:00", noon),
            ("2013-01-01T07:00:00-05:00", noon),
            ("-1h", 0),
            ("-3,600 s", 0),
            (&*time_argument(noon), noon),
        ] {
            assert_eq!(parse_time("at", text, 3_600_000).unwrap(), ms, "{text}");
        }
        assert!(parse_time("at", "noon", 0).is_err());
        assert!(!time(i64::MIN).is_empty() && !time(i64::MAX).is_empty());
    }
}
