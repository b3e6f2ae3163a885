//! Compares JSON numbers of any length, without rounding.

use std::cmp::Reverse;

/// The position of the decimal point, and the significant digits.
type Magnitude = (i64, String);

#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Decimal {
    Negative(Reverse<Magnitude>),
    Zero,
    Positive(Magnitude),
}

impl Decimal {
    pub(super) fn parse(text: &str) -> Option<Decimal> {
        let unsigned = text.strip_prefix(['-', '+']).unwrap_or(text);
        let (mantissa, exponent) = unsigned.split_once(['e', 'E']).unwrap_or((unsigned, "0"));
        let exponent: i32 = exponent.parse().ok()?;
        let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
        let digits = [whole, fraction].concat();
        if digits.is_empty() || !digits.bytes().all(|it| it.is_ascii_digit()) {
            return None;
        }
        let digits = digits.trim_start_matches('0');
        let point = digits.len() as i64 - fraction.len() as i64 + i64::from(exponent);
        let magnitude = (point, digits.trim_end_matches('0').to_owned());
        Some(match digits {
            "" => Decimal::Zero,
            _ if text.starts_with('-') => Decimal::Negative(Reverse(magnitude)),
            _ => Decimal::Positive(magnitude),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn short_numbers_compare_as_floats_do() {
        let texts =
            "-1e3 -1000.0 -20 -3 -0.05 -0 0.00 5e-2 0.05 0.5 1 1.25 1.3 9 10 1E+1".split(' ');
        for a in texts.clone() {
            for b in texts.clone() {
                let [x, y] =
                    [a, b].map(|it| (Decimal::parse(it).unwrap(), it.parse::<f64>().unwrap()));
                assert_eq!(x.0.partial_cmp(&y.0), x.1.partial_cmp(&y.1), "{a} {b}");
            }
        }
    }
}
