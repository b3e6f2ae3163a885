//! Parses and formats sizes and times. `docs/reference/configuration.md` describes the grammar.

/// Time units in milliseconds. Formatting uses the first that divides the value.
const TIME_UNITS: [(&str, u64); 7] = [
    ("d", 86_400_000),
    ("h", 3_600_000),
    ("m", 60_000),
    ("s", 1_000),
    ("ms", 1),
    ("min", 60_000),
    ("w", 604_800_000),
];

/// Size multipliers in Kubernetes' spelling. In a size, the unit is case-insensitive and may be
/// followed by `B`.
const SIZE_UNITS: [(&str, u64); 9] = [
    ("", 1),
    ("k", 1_000),
    ("M", 1_000_000),
    ("G", 1_000_000_000),
    ("T", 1_000_000_000_000),
    ("Ki", 1 << 10),
    ("Mi", 1 << 20),
    ("Gi", 1 << 30),
    ("Ti", 1 << 40),
];

/// Suffixes that only Kubernetes quantities have. Note that `m` means milli in a quantity, but mega
/// in a size.
const QUANTITY_UNITS: [(&str, f64); 7] = [
    ("n", 1e-9),
    ("u", 1e-6),
    ("m", 1e-3),
    ("P", 1e15),
    ("E", 1e18),
    ("Pi", (1_u64 << 50) as f64),
    ("Ei", (1_u64 << 60) as f64),
];

/// Parses a size such as `512`, `64KiB`, `64Ki`, `10MB`, `10M` or `1.5 GiB` into bytes, up to
/// `i64::MAX`.
///
/// # Errors
/// Returns a description of the problem and its fix, to be appended to the value in an error
/// message.
pub fn parse_size(text: &str) -> Result<u64, String> {
    let (number, unit) = split_number(text.trim());
    let unit = unit.strip_suffix(['b', 'B']).unwrap_or(unit);
    let bytes = SIZE_UNITS
        .iter()
        .find(|(name, _)| name.eq_ignore_ascii_case(unit))
        .and_then(|(_, factor)| multiply(number, *factor));
    check_range(
        bytes
            .ok_or("is not a size: write bytes, or a number with a unit, such as 64MiB or 10GB")?,
    )
}

/// Parses an offset or another whole number, up to `i64::MAX`: `25164`, or `25,164` as
/// [`format_count`] prints it. Commas must separate thousands, so that neither the list `1,2` nor
/// the fraction `1,5` passes for a number.
///
/// # Errors
/// Returns a description of the problem and its fix, to be appended to the value in an error
/// message.
pub fn parse_number(text: &str) -> Result<u64, String> {
    let number = without_separators(text.trim()).and_then(|digits| digits.parse().ok());
    check_range(number.ok_or("is not a whole number: write 25164 or 25,164")?)
}

/// Removes thousands separators. Returns `None` if a comma is anything else.
fn without_separators(number: &str) -> Option<String> {
    let Some((first, rest)) = number.split_once(',') else {
        return Some(number.to_owned());
    };
    let is_grouped = first
        .parse::<u16>()
        .is_ok_and(|it| (1..1_000).contains(&it))
        && rest.split(',').all(|group| group.len() == 3);
    is_grouped.then(|| number.replace(',', ""))
}

/// The bytes or cores in a Kubernetes quantity such as `500m` or `10Gi`. Case matters, and whitespace is invalid.
pub fn quantity(text: &str) -> Option<f64> {
    if text.contains(char::is_whitespace) {
        return None;
    }
    let (number, unit) = split_number(text);
    let factor = factor(&SIZE_UNITS, unit)
        .map(|factor| factor as f64)
        .or_else(|| factor(&QUANTITY_UNITS, unit))?;
    Some(number.parse::<f64>().ok()? * factor)
}

/// Parses a time such as `250ms`, `1.5s`, `1h30m`, `7d`, `2w` or `0` into milliseconds, up to
/// `i64::MAX`.
///
/// # Errors
/// Returns a description of the problem and its fix, to be appended to the value in an error
/// message.
pub fn parse_time_ms(text: &str) -> Result<u64, String> {
    let mut rest = text.trim();
    if rest == "0" {
        return Ok(0);
    }
    let mut total: u128 = 0;
    loop {
        let (number, tail) = split_number(rest);
        let unit_end = tail.find(|c: char| !c.is_ascii_alphabetic());
        let (unit, tail) = tail.split_at(unit_end.unwrap_or(tail.len()));
        let part = factor(&TIME_UNITS, unit)
            .and_then(|factor| multiply(number, factor))
            .ok_or(
                "is not a time: write numbers with ms, s, m, h, d or w, such as 10s, 7d or 1h30m",
            )?;
        total = total.saturating_add(part);
        rest = tail.trim_start();
        if rest.is_empty() {
            return check_range(total);
        }
    }
}

/// Returns whether the text means unlimited.
pub(crate) fn is_unbounded(text: &str) -> bool {
    matches!(text, "forever" | "unlimited" | "unbounded" | "-1")
}

/// Formats bytes in the largest unit that divides them, in the syntax of [`parse_size`]: `64MiB`.
pub fn format_size(bytes: u64) -> String {
    let units = [
        ("TiB", 1 << 40),
        ("GiB", 1 << 30),
        ("MiB", 1 << 20),
        ("KiB", 1 << 10),
        ("B", 1),
    ];
    match bytes {
        0 => "0".to_owned(),
        _ => format_with_unit(bytes, &units),
    }
}

/// Formats a size, such as `1.5 MiB`.
pub fn format_bytes(bytes: u64) -> String {
    const UNITS: [&str; 5] = ["B", "KiB", "MiB", "GiB", "TiB"];
    let mut value = bytes as f64;
    let mut unit = 0;
    while value >= 1024.0 && unit + 1 < UNITS.len() {
        value /= 1024.0;
        unit += 1;
    }
    match unit {
        0 => format!("{bytes} B"),
        _ => format!("{value:.1} {}", UNITS[unit]),
    }
}

/// Formats a count with thousands separators, such as `336,776`.
pub fn format_count(count: u64) -> String {
    let digits = count.to_string();
    let mut text = String::with_capacity(digits.len() + digits.len() / 3);
    for (i, digit) in digits.chars().enumerate() {
        if i > 0 && (digits.len() - i).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// Formats milliseconds in the largest unit that divides them, in the syntax of [`parse_time_ms`]: `36h`.
pub fn format_time(ms: u64) -> String {
    match ms {
        0 => "0s".to_owned(),
        _ => format_with_unit(ms, &TIME_UNITS),
    }
}

fn format_with_unit(number: u64, units: &[(&str, u64)]) -> String {
    let unit = units
        .iter()
        .find(|(_, factor)| number.is_multiple_of(*factor));
    let (unit, factor) = unit.expect("one unit is 1");
    format!("{}{unit}", number / factor)
}

/// Splits `1.5 GiB` into `1.5` and `GiB`.
fn split_number(text: &str) -> (&str, &str) {
    let end = text.find(|c: char| !c.is_ascii_digit() && c != '.');
    let (number, unit) = text.split_at(end.unwrap_or(text.len()));
    (number, unit.trim_start())
}

fn factor<T: Copy>(units: &[(&str, T)], unit: &str) -> Option<T> {
    units
        .iter()
        .find(|(name, _)| *name == unit)
        .map(|(_, factor)| *factor)
}

/// Multiplies a decimal number by `factor` and rounds the result. Returns `None` if it is not a
/// number.
fn multiply(number: &str, factor: u64) -> Option<u128> {
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    let digits: u128 = format!("{whole}{fraction}").parse().ok()?;
    let scale = 10_u128.checked_pow(fraction.len().try_into().ok()?)?;
    Some(
        digits
            .saturating_mul(factor.into())
            .saturating_add(scale / 2)
            / scale,
    )
}

fn check_range(number: u128) -> Result<u64, String> {
    i64::try_from(number)
        .map(i64::unsigned_abs)
        .map_err(|_| "is too large: write a smaller number".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_have_decimal_and_binary_units_as_in_kubernetes() {
        for (text, bytes) in [
            ("0", 0),
            ("512", 512),
            ("512B", 512),
            ("64k", 64_000),
            ("10G", 10_000_000_000),
            ("10MB", 10_000_000),
            ("10Gi", 10 << 30),
            ("64KiB", 64 << 10),
            ("1 gib", 1 << 30),
            ("1.5GiB", 3 << 29),
            (".5Ki", 512),
            ("0.1k", 100),
            ("9223372036854775807", i64::MAX as u64),
        ] {
            assert_eq!(parse_size(text), Ok(bytes), "{text}");
        }
    }

    #[test]
    fn printed_counts_parse_and_other_commas_do_not() {
        for number in [0, 999, 1_000, 25_164, 1_000_007, i64::MAX as u64] {
            assert_eq!(parse_number(&format_count(number)), Ok(number));
            assert_eq!(parse_number(&number.to_string()), Ok(number));
        }
        for text in [
            "", "1,5", "1,2,3", "0,123", ",123", "123,", "1234,567", "25.164", "-1", "5k",
        ] {
            assert!(parse_number(text).unwrap_err().contains("25,164"), "{text}");
        }
        assert!(
            parse_number("9223372036854775808")
                .unwrap_err()
                .contains("too large")
        );
    }

    #[test]
    fn quantities_have_every_suffix_of_kubernetes() {
        let decimal = ["n", "u", "m", "", "k", "M", "G", "T", "P", "E"];
        for (suffix, exponent) in decimal.into_iter().zip((-9..).step_by(3)) {
            let expected = format!("1e{exponent}").parse().ok();
            assert_eq!(quantity(&format!("1{suffix}")), expected, "{suffix}");
        }
        for (suffix, power) in ["Ki", "Mi", "Gi", "Ti", "Pi", "Ei"].into_iter().zip(1..) {
            let expected = (3_u64 << (10 * power - 1)) as f64;
            assert_eq!(quantity(&format!("1.5{suffix}")), Some(expected));
        }
        assert_eq!(parse_size("500m"), Ok(500_000_000));
        for text in ["1K", "1gi", "1GiB", "1 Gi", " 1"] {
            assert!(
                parse_size(text).is_ok() && quantity(text).is_none(),
                "{text}"
            );
        }
    }

    #[test]
    fn times_are_sums_of_numbers_with_units() {
        for (text, ms) in [
            ("0", 0),
            ("0s", 0),
            ("250ms", 250),
            ("1.5s", 1_500),
            ("90 s", 90_000),
            ("5min", 300_000),
            ("1h30m", 5_400_000),
            ("1h 30m", 5_400_000),
            ("7d", 604_800_000),
            ("2w", 1_209_600_000),
        ] {
            assert_eq!(parse_time_ms(text), Ok(ms), "{text}");
        }
    }

    #[test]
    fn invalid_input_gets_an_example_of_the_syntax() {
        let rejected = |read: fn(&str) -> Result<u64, String>, text: &str, words: &str| {
            let problem = read(text).expect_err(text);
            assert!(problem.contains(words), "{text}: {problem}");
        };
        for text in [
            "", "KiB", "1 potato", "-1", "1e9", "1.2.3k", ".", "1KiBB", "1s",
        ] {
            rejected(parse_size, text, "such as 64MiB");
        }
        for text in [
            "",
            "30",
            "s",
            "5 minutes",
            "-5s",
            "1h 30m!",
            "1h30",
            "1h0",
            "1M",
        ] {
            rejected(parse_time_ms, text, "such as 10s");
        }
        rejected(parse_size, "9223372036854775808", "too large");
        rejected(parse_size, "99999999999999999999999999999TiB", "too large");
        rejected(parse_time_ms, "99999999999999999w", "too large");
    }

    #[test]
    fn formatted_values_round_trip() {
        for (bytes, text) in [
            (0, "0"),
            (1, "1B"),
            (64 << 20, "64MiB"),
            (1025, "1025B"),
            (1 << 50, "1024TiB"),
        ] {
            assert_eq!(format_size(bytes), text);
            assert_eq!(parse_size(text), Ok(bytes));
        }
        for (ms, text) in [
            (0, "0s"),
            (1, "1ms"),
            (129_600_000, "36h"),
            (604_800_000, "7d"),
        ] {
            assert_eq!(format_time(ms), text);
            assert_eq!(parse_time_ms(text), Ok(ms));
        }
    }
}
