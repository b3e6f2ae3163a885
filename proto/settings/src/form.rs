//! The syntax and range of a setting's value, and its numeric representation.

use std::fmt;

use crate::units::{is_unbounded, show_size, show_time, size, time_ms};

/// The syntax and range of a setting's value. Ranges are inclusive.
#[derive(Clone, Copy, Debug)]
pub enum Form {
    /// Bytes, such as `64MiB`.
    Size(u64, u64),
    /// Bytes, or `unlimited`.
    SizeOrUnlimited(u64, u64),
    /// A time in milliseconds, written as `10s`.
    Time(u64, u64),
    /// A time, or `forever`.
    TimeOrForever(u64, u64),
    /// A whole number.
    Count(u64, u64),
    /// `true` or `false`.
    Switch,
    /// One of these words.
    Choice(&'static [&'static str]),
}

impl Form {
    /// Parses a value into its number, without checking the range: milliseconds, bytes or a count;
    /// -1 for unlimited;
    /// 1 for `true` and 0 for `false`; or the one-based index of a choice.
    ///
    /// # Errors
    /// The problem and its fix, phrased to follow the value in a message.
    pub fn read(self, text: &str) -> Result<i64, String> {
        let number = match self {
            Form::SizeOrUnlimited(..) | Form::TimeOrForever(..) if is_unbounded(text) => {
                return Ok(-1);
            }
            Form::Size(..) => size(text),
            Form::SizeOrUnlimited(..) => size(text).map_err(|problem| problem + ", or unlimited"),
            Form::Time(..) => time_ms(text),
            Form::TimeOrForever(..) => time_ms(text).map_err(|problem| problem + ", or forever"),
            Form::Count(..) => text.parse().map_err(|_| "is not a whole number".to_owned()),
            Form::Switch | Form::Choice(_) => {
                let (first, last) = self.range();
                let is_meant = |number: &u64| {
                    let word = self.word(*number as i64);
                    word.is_some_and(|word| word.eq_ignore_ascii_case(text))
                };
                let number = (first..=last).find(is_meant);
                number.ok_or_else(|| format!("is none of {self}"))
            }
        };
        number.and_then(|number| i64::try_from(number).map_err(|_| self.out_of_range()))
    }

    /// Formats a number without a unit, or as its keyword if it has one.
    pub fn plain(self, number: i64) -> String {
        let word = self.word(number).map(str::to_owned);
        word.unwrap_or_else(|| number.to_string())
    }

    /// Formats a number so that [`Form::read`] parses it, in the largest unit that divides it:
    /// `7d`, `64MiB`, `forever`.
    pub fn written(self, number: i64) -> String {
        match (self, u64::try_from(number)) {
            (Form::TimeOrForever(..), Err(_)) => "forever".to_owned(),
            (Form::SizeOrUnlimited(..), Err(_)) => "unlimited".to_owned(),
            (Form::Time(..) | Form::TimeOrForever(..), Ok(ms)) => show_time(ms),
            (Form::Size(..) | Form::SizeOrUnlimited(..), Ok(bytes)) => show_size(bytes),
            (form, _) => form.plain(number),
        }
    }

    fn word(self, number: i64) -> Option<&'static str> {
        match (self, usize::try_from(number).ok()?) {
            (Form::Switch, 0) => Some("false"),
            (Form::Switch, 1) => Some("true"),
            (Form::Choice(words), place) => words.get(place.checked_sub(1)?).copied(),
            _ => None,
        }
    }

    /// Returns the minimum and the maximum.
    pub fn range(self) -> (u64, u64) {
        match self {
            Form::Size(min, max)
            | Form::SizeOrUnlimited(min, max)
            | Form::Time(min, max)
            | Form::TimeOrForever(min, max)
            | Form::Count(min, max) => (min, max),
            Form::Switch => (0, 1),
            Form::Choice(words) => (1, words.len() as u64),
        }
    }

    /// Returns the error for an out-of-range number, phrased to follow the value in a message.
    pub fn out_of_range(self) -> String {
        format!("is out of range: write {self}")
    }
}

/// Formats the allowed values for the documentation: `1m to 36500d`.
impl fmt::Display for Form {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Form::Size(min, max) => write!(f, "{} to {}", show_size(min), show_size(max)),
            Form::SizeOrUnlimited(min, max) => write!(f, "{}, or unlimited", Form::Size(min, max)),
            Form::Time(min, max) => write!(f, "{} to {}", show_time(min), show_time(max)),
            Form::TimeOrForever(min, max) => write!(f, "{}, or forever", Form::Time(min, max)),
            Form::Count(min, max) => write!(f, "{min} to {max}"),
            Form::Switch => f.write_str("true, false"),
            Form::Choice(words) => f.write_str(&words.join(", ")),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_word_for_no_bound_is_read_alike_where_there_may_be_none() {
        for text in ["forever", "unlimited", "unbounded", "-1"] {
            assert_eq!(Form::TimeOrForever(1, 2).read(text), Ok(-1));
            assert_eq!(Form::SizeOrUnlimited(1, 2).read(text), Ok(-1));
            assert!(Form::Time(1, 2).read(text).is_err());
            assert!(Form::Size(1, 2).read(text).is_err());
        }
        let problem = Form::SizeOrUnlimited(1, 2).read("much").unwrap_err();
        assert!(
            problem.ends_with("such as 64MiB or 10GB, or unlimited"),
            "{problem}"
        );
    }

    #[test]
    fn words_have_the_numbers_of_the_api() {
        let choice = Form::Choice(&["fsync", "replicated"]);
        assert_eq!(choice.read("Replicated"), Ok(2));
        assert_eq!(
            [0, 1, 2, 3].map(|number| choice.plain(number)),
            ["0", "fsync", "replicated", "3"]
        );
        assert_eq!(
            choice.read("disk").unwrap_err(),
            "is none of fsync, replicated"
        );
        assert_eq!(Form::Switch.read("false"), Ok(0));
        assert_eq!(Form::Switch.plain(1), "true");
    }
}
