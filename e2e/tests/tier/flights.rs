//! Flight records, in order of departure.

use headwater_e2e::all_flights;

/// Prefix of every line of the flights file.
const LINE_PREFIX: &str = "{\"timestamp_ms\":";

/// All flights of 2013.
pub(crate) fn year_of_flights() -> String {
    std::fs::read_to_string(all_flights()).unwrap()
}

/// A flight's departure time.
pub(crate) fn timestamp_ms(line: &str) -> i64 {
    let rest = line.strip_prefix(LINE_PREFIX).unwrap();
    let (number, _) = rest.split_once(',').unwrap();
    number.parse().unwrap()
}
