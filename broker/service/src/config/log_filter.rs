//! Parses `log.level`, and keeps the log targets of earlier releases working.

use tracing_subscriber::EnvFilter;
use tracing_subscriber::filter::LevelFilter;

/// Validates the setting `log.level`.
pub(super) fn check_level(text: &str) -> Result<String, String> {
    parse_filter(text).map(|_| text.to_owned())
}

/// Name prefix of the crates that log the contents of credentials they cannot parse, at level
/// `warn` and more verbose levels. Their logging is always disabled.
const CREDENTIAL_LOGGING_CRATES: &str = "reqsign";

pub fn parse_filter(text: &str) -> Result<EnvFilter, String> {
    if text
        .split(',')
        .any(|word| word.trim_start().starts_with(CREDENTIAL_LOGGING_CRATES))
    {
        return Err(format!(
            "must not name {CREDENTIAL_LOGGING_CRATES}: it would log credentials"
        ));
    }
    let problem = "is neither error, warn, info, debug or trace nor a list such as \
                   info,headwater_log=debug";
    // A bare word that is not a level would be parsed as a module name and silence everything else;
    // an empty word would be accepted as a level.
    let is_valid_directive = |word: &str| {
        let is_level = || word.parse::<LevelFilter>().is_ok();
        word.contains('=') || (!word.is_empty() && is_level())
    };
    if !text.split(',').all(is_valid_directive) {
        return Err(problem.to_owned());
    }
    let off_directive = format!("{CREDENTIAL_LOGGING_CRATES}=off")
        .parse()
        .expect("a directive");
    EnvFilter::builder()
        .parse(with_moved_targets(text))
        .map(|filter| filter.add_directive(off_directive))
        .map_err(|_| problem.to_owned())
}

/// For each module that has moved, its log target in earlier releases and its current one.
const MOVED_TARGETS: &[(&str, &str)] = &[
    (
        "headwater_broker::config",
        "headwater_broker_service::config",
    ),
    (
        "headwater_broker::facade",
        "headwater_broker_service::facade",
    ),
    ("headwater_broker::group", "headwater_broker_service::group"),
    (
        "headwater_broker::metadata",
        "headwater_broker_service::metadata",
    ),
    ("headwater_broker::peer", "headwater_broker_service::peer"),
    (
        "headwater_broker::runtime",
        "headwater_broker_service::runtime",
    ),
    (
        "headwater_broker::storage",
        "headwater_broker_service::storage",
    ),
    ("headwater_broker::tier", "headwater_broker_service::tier"),
    ("headwater_broker::protocol::grpc", "headwater_broker_grpc"),
    (
        "headwater_broker::protocol::kafka",
        "headwater_broker_kafka",
    ),
    (
        "headwater_broker::protocol::web",
        "headwater_broker_console",
    ),
    (
        "headwater_broker::program::startup::cleanup",
        "headwater_broker::background::cleanup",
    ),
    (
        "headwater_broker::program::startup::compaction",
        "headwater_broker::background::compaction",
    ),
    (
        "headwater_broker::program::startup::maintenance",
        "headwater_broker::background::maintenance",
    ),
    (
        "headwater_broker::program::startup::monitor",
        "headwater_broker::background::monitor",
    ),
    (
        "headwater_broker::program::startup::retirement",
        "headwater_broker::background::retirement",
    ),
    (
        "headwater_broker::program::startup::scrub",
        "headwater_broker::background::scrub",
    ),
    (
        "headwater_broker::program::startup::unfence",
        "headwater_broker::background::unfence",
    ),
];

/// Adds directives to a log filter, so that a target from an earlier release still selects modules
/// that have since moved.
pub fn with_moved_targets(filter: &str) -> String {
    let mut directives: Vec<(&str, &str)> = filter
        .split(',')
        .map(|it| it.split_at(it.find(['[', '=']).unwrap_or(it.len())))
        .collect();
    // The loop below adds directives for the modules that have moved. If it adds two for the same
    // target, the filter obeys the last one. Handle the user's longer targets last, so that the
    // more specific directive wins.
    directives.sort_by_key(|(target, _)| target.len());
    let mut added = String::new();
    for (target, rest) in directives {
        for (released, current) in MOVED_TARGETS {
            if let Some(below) = target.strip_prefix(released) {
                added += &format!("{current}{below}{rest},");
            } else if released.starts_with(target) && !current.starts_with(target) {
                added += &format!("{current}{rest},");
            }
        }
    }
    added + filter
}

#[cfg(test)]
mod tests {
    use tracing::Level;
    use tracing_subscriber::filter::Targets;

    use super::*;

    /// Counts the log levels that `filter` enables for `target`. It uses `Targets`, which matches
    /// like `EnvFilter` but needs no call site.
    fn level_count(filter: &str, target: &str) -> usize {
        let targets: Targets = filter.parse().unwrap();
        [
            Level::ERROR,
            Level::WARN,
            Level::INFO,
            Level::DEBUG,
            Level::TRACE,
        ]
        .iter()
        .filter(|level| targets.would_enable(target, level))
        .count()
    }

    #[test]
    fn a_released_filter_selects_the_same_events() {
        let unmoved = [
            "headwater_broker::program::startup::join",
            "headwater_broker::protocol::admin_http",
            "headwater_core",
        ];
        let unmoved = unmoved.map(|it| (it, it));
        for filter in [
            "headwater_broker=debug",
            "warn,headwater_broker::=debug",
            "warn,headwater_broker::peer=trace",
            "headwater_broker::peer::dial=off,headwater_broker::peer=trace,headwater=info",
            "headwater_broker::protocol::kafka=error,headwater_broker::protocol=debug,headwater_broker::p=info",
            "headwater_broker::protocol=trace,headwater_broker::protocol=warn,headwater_broker=debug",
            "info,headwater_broker::protocol::web::dial=trace",
            "headwater_broker::program::startup::scrub=debug,headwater_broker::program=off,info",
        ] {
            let translated = parse_filter(filter).unwrap().to_string();
            for (released, current) in MOVED_TARGETS.iter().chain(&unmoved) {
                for below in ["", "::dial"] {
                    assert_eq!(
                        level_count(&translated, &format!("{current}{below}")),
                        level_count(filter, &format!("{released}{below}")),
                        "{released}{below} with {filter}"
                    );
                }
            }
        }
    }

    #[test]
    fn the_table_has_the_current_target_of_this_module() {
        let filter = with_moved_targets("headwater_broker::config::log_filter=warn");
        assert_eq!(level_count(&filter, module_path!()), 2);
    }

    #[test]
    fn a_current_target_overrides_a_released_one() {
        let filter = parse_filter("headwater_broker_kafka=warn,headwater_broker::protocol=trace");
        assert_eq!(
            level_count(
                &filter.unwrap().to_string(),
                "headwater_broker_kafka::fetch"
            ),
            2
        );
    }

    #[test]
    fn only_valid_levels_and_directives_are_accepted() {
        for good in [
            "info",
            "WARN",
            "off",
            "info,headwater_log=debug",
            "warn,headwater_core=trace",
        ] {
            assert_eq!(check_level(good), Ok(good.to_owned()));
        }
        for bad in [
            "",
            "inof",
            "info,headwater_log",
            "info,headwater_log=loud",
            "a=b=c",
            "info,",
            "info, warn",
            "info,reqsign_core=debug",
        ] {
            assert!(check_level(bad).is_err(), "{bad:?}");
        }
    }
}
