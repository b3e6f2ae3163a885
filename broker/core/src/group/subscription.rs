//! Topic subscriptions of group members.

use std::fmt;
use std::sync::Arc;

use regex::bytes::{Regex, RegexBuilder};

use super::limits::{
    KAFKA_PATTERN_BYTES_MAX, PATTERN_BYTES_MAX, PATTERN_COMPILED_BYTES_MAX, SUBSCRIPTION_TOPICS_MAX,
};
use super::topology::Topology;
use crate::limits::NAMESPACE_BYTES_MAX;
use crate::metadata::RECOVERY_LEVEL;
use crate::names::{TopicName, is_namespace};
use crate::re2::{self, Alphabet};

/// An invalid subscription.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SubscriptionError {
    /// Neither topics nor a pattern.
    #[error("the subscription is empty; specify topics or a pattern")]
    Empty,
    #[error(
        "the subscription names {got} topics, at most {SUBSCRIPTION_TOPICS_MAX} are allowed; use a \
         pattern"
    )]
    TooManyTopics { got: usize },
    /// The pattern's namespace is not a DNS label.
    #[error(
        "namespace {namespace:?} of the pattern is not a DNS label; a pattern matches topics of one \
         namespace, `namespace/pattern`"
    )]
    InvalidNamespace {
        /// The given value, truncated to just over the allowed length.
        namespace: String,
    },
    #[error("the pattern takes {bytes} bytes, at most {max} are allowed")]
    PatternTooLong { bytes: usize, max: usize },
    /// The pattern is not a valid regular expression.
    #[error("the pattern is not a regular expression: {reason}")]
    InvalidPattern {
        /// The regex parser's error message.
        reason: String,
    },
    #[error(
        "the pattern's syntax needs feature level {RECOVERY_LEVEL}, and the cluster has {level}; \
         upgrade all brokers and raise the level"
    )]
    NeedsFeatureLevel { level: u32 },
}

/// Marks a pattern that is matched against the names that Kafka clients see. No namespace has a colon.
const KAFKA_PREFIX: &str = "kafka:";

/// A regular expression that matches whole topic names, either within one namespace or as Kafka clients
/// see them. Cheap to clone.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TopicPattern(Arc<str>);

impl TopicPattern {
    /// Parses `pattern` or `namespace/pattern`. An unqualified pattern applies to
    /// `default_namespace`. Topic names contain no slash, so the first slash ends the namespace.
    pub fn parse(input: &str, default_namespace: &str) -> Result<TopicPattern, SubscriptionError> {
        let (namespace, pattern) = input.split_once('/').unwrap_or((default_namespace, input));
        if pattern.is_empty() {
            return Err(SubscriptionError::Empty);
        }
        if input.len() > PATTERN_BYTES_MAX {
            let (bytes, max) = (input.len(), PATTERN_BYTES_MAX);
            return Err(SubscriptionError::PatternTooLong { bytes, max });
        }
        if !is_namespace(namespace) {
            let namespace = namespace.chars().take(NAMESPACE_BYTES_MAX + 1).collect();
            return Err(SubscriptionError::InvalidNamespace { namespace });
        }
        TopicPattern::new(namespace, pattern)
    }

    /// Parses the pattern of a Kafka client. It covers all namespaces, see [`TopicName::for_kafka`].
    pub fn parse_kafka(
        pattern: &str,
        default_namespace: &str,
    ) -> Result<TopicPattern, SubscriptionError> {
        if pattern.len() > KAFKA_PATTERN_BYTES_MAX {
            let (bytes, max) = (pattern.len(), KAFKA_PATTERN_BYTES_MAX);
            return Err(SubscriptionError::PatternTooLong { bytes, max });
        }
        TopicPattern::new(&format!("{KAFKA_PREFIX}{default_namespace}"), pattern)
    }

    fn new(scope: &str, pattern: &str) -> Result<TopicPattern, SubscriptionError> {
        let pattern = TopicPattern(format!("{scope}/{pattern}").into());
        pattern.compile()?;
        Ok(pattern)
    }

    /// Compiles the pattern. Two syntaxes are accepted: that of RE2, and that of the `regex` crate,
    /// which was the only one in version 0.1. A few patterns are valid in both with different
    /// meanings. Kafka clients then get RE2's meaning, and other clients that of `regex`.
    fn compile(&self) -> Result<Regex, SubscriptionError> {
        let (scope, pattern) = self.split();
        let as_re2 = || re2::compile(pattern, Alphabet::Ascii, PATTERN_COMPILED_BYTES_MAX);
        let compiled = if scope.starts_with(KAFKA_PREFIX) {
            as_re2().or_else(|error| compile_native(pattern).map_err(|_| error.to_string()))
        } else {
            compile_native(pattern).or_else(|error| as_re2().map_err(|_| error.to_string()))
        };
        compiled.map_err(|reason| SubscriptionError::InvalidPattern { reason })
    }

    /// Rejects a pattern that version 0.1 cannot compile, as long as the feature level allows
    /// brokers of that version. A coordinator on such a broker would match no topic with the
    /// pattern.
    pub fn check_feature_level(self, level: u32) -> Result<TopicPattern, SubscriptionError> {
        if level < RECOVERY_LEVEL && compile_native(self.expression()).is_err() {
            return Err(SubscriptionError::NeedsFeatureLevel { level });
        }
        Ok(self)
    }

    /// Returns the regular expression alone.
    pub fn expression(&self) -> &str {
        self.split().1
    }

    fn split(&self) -> (&str, &str) {
        self.0.split_once('/').expect("a pattern has a slash")
    }

    /// `namespace/pattern`, or `kafka:namespace/pattern` with the default namespace of a Kafka client.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Restores the output of [`TopicPattern::as_str`] without compiling it, so that a stricter
    /// regex library cannot make a stored group unreadable.
    pub fn from_stored(text: &str) -> Option<TopicPattern> {
        text.contains('/').then(|| TopicPattern(text.into()))
    }

    fn matching<'t>(&self, topology: &'t Topology) -> Vec<&'t TopicName> {
        let (namespace, _) = self.split();
        let Ok(pattern) = self.compile() else {
            tracing::error!(
                pattern = self.as_str(),
                "a group's pattern is not a valid regular expression and matches nothing"
            );
            return Vec::new();
        };
        topology
            .topics()
            .map(|(name, _)| name)
            .filter(|name| match namespace.strip_prefix(KAFKA_PREFIX) {
                Some(default) => pattern.is_match(name.for_kafka(default).as_bytes()),
                None => name.namespace() == namespace && pattern.is_match(name.name().as_bytes()),
            })
            .collect()
    }
}

impl fmt::Debug for TopicPattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// Compiles the syntax of `regex` without Unicode tables, which keeps patterns small. Topic names
/// are ASCII.
fn compile_native(pattern: &str) -> Result<Regex, regex::Error> {
    let compile = |pattern: &str| {
        RegexBuilder::new(pattern)
            .unicode(false)
            .size_limit(PATTERN_COMPILED_BYTES_MAX)
            .build()
    };
    // Compile the pattern on its own first. An invalid pattern such as `a)|(b` would compile once
    // it is wrapped in the parentheses below.
    compile(pattern)?;
    compile(&format!("^(?:{pattern})$"))
}

/// The topics that a member subscribes to: a list of names, a pattern, or both. The topics need not
/// exist.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Subscription {
    topics: Vec<TopicName>,
    pattern: Option<TopicPattern>,
}

impl Subscription {
    /// Requires at least one topic or a pattern.
    pub fn new(
        topics: Vec<TopicName>,
        pattern: Option<TopicPattern>,
    ) -> Result<Subscription, SubscriptionError> {
        if topics.is_empty() && pattern.is_none() {
            return Err(SubscriptionError::Empty);
        }
        Subscription::allowing_empty(topics, pattern)
    }

    /// Creates a Kafka client's subscription, which may be empty.
    pub fn allowing_empty(
        mut topics: Vec<TopicName>,
        pattern: Option<TopicPattern>,
    ) -> Result<Subscription, SubscriptionError> {
        topics.sort();
        topics.dedup();
        match topics.len() {
            got if got > SUBSCRIPTION_TOPICS_MAX => Err(SubscriptionError::TooManyTopics { got }),
            _ => Ok(Subscription { topics, pattern }),
        }
    }

    /// Creates a classic member's subscription. Such a client resolves patterns itself.
    pub fn from_topics(topics: Vec<TopicName>) -> Result<Subscription, SubscriptionError> {
        Subscription::allowing_empty(topics, None)
    }

    /// Returns the explicitly listed topics, sorted.
    pub fn topics(&self) -> &[TopicName] {
        &self.topics
    }

    pub fn pattern(&self) -> Option<&TopicPattern> {
        self.pattern.as_ref()
    }

    /// The subscribed topics that exist, sorted by name.
    pub(super) fn matching<'t>(&'t self, topology: &'t Topology) -> Vec<&'t TopicName> {
        let topics = self.topics.iter();
        let mut matching: Vec<_> = topics
            .filter(|name| topology.topic(name).is_some())
            .collect();
        if let Some(pattern) = &self.pattern {
            matching.extend(pattern.matching(topology));
            matching.sort();
            matching.dedup();
        }
        matching
    }

    /// Approximate memory use of the topic names and the pattern.
    pub(super) fn bytes(&self) -> usize {
        let topics = self.topics.iter().map(|name| name.as_str().len() + 48);
        topics.sum::<usize>() + self.pattern.as_ref().map_or(0, |pattern| pattern.0.len())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::group::testing::{name, topology};

    fn matching(topics: &[&str], pattern: Option<&str>) -> Vec<String> {
        let topology = topology(&[
            ("orders", 1),
            ("orders.eu", 1),
            ("xorders", 1),
            ("bills", 1),
        ]);
        let pattern = pattern.map(|pattern| TopicPattern::parse(pattern, "default").unwrap());
        let topics = topics.iter().map(|topic| name(topic)).collect();
        let subscription = Subscription::new(topics, pattern).unwrap();
        let matching = subscription.matching(&topology);
        matching.iter().map(|name| name.name().to_owned()).collect()
    }

    #[test]
    fn subscription_matches_existing_topics() {
        assert_eq!(
            matching(&["orders", "nothing", "bills"], None),
            ["bills", "orders"]
        );
        assert_eq!(matching(&[], Some("orders.*")), ["orders", "orders.eu"]);
        assert_eq!(
            matching(&[], Some("orders")),
            ["orders"],
            "the pattern must match the whole name"
        );
        assert_eq!(matching(&[], Some("bills|orders")), ["bills", "orders"]);
        assert_eq!(
            matching(&["xorders", "orders"], Some("o.*s")),
            ["orders", "xorders"]
        );
        assert_eq!(matching(&[], Some("shop/.*")), [""; 0], "another namespace");
    }

    #[test]
    fn both_syntaxes_load_and_kafka_clients_get_the_meaning_of_re2() {
        let topology = topology(&[("a", 1), ("b", 1)]);
        for (stored, expected) in [
            (r"kafka:default/\Qa\E", "a"),
            (r"default/\Qa\E", "a"),
            ("kafka:default/(?x) a", "a"),
            ("kafka:default/[ab&&b]", "ab"),
            ("default/[ab&&b]", "b"),
        ] {
            let matching = TopicPattern::from_stored(stored)
                .unwrap()
                .matching(&topology);
            let names: String = matching.iter().map(|it| it.name()).collect();
            assert_eq!(names, expected, "{stored}");
        }
    }

    #[test]
    fn syntax_that_older_brokers_lack_needs_the_feature_level() {
        let check = |pattern, level| {
            TopicPattern::parse_kafka(pattern, "default")?
                .check_feature_level(level)
                .map(drop)
        };
        let level = RECOVERY_LEVEL - 1;
        assert_eq!(check("a.*", level), Ok(()));
        assert_eq!(
            check(r"\pL", level),
            Err(SubscriptionError::NeedsFeatureLevel { level })
        );
        assert_eq!(check(r"\pL", RECOVERY_LEVEL), Ok(()));
    }

    #[test]
    fn invalid_pattern_is_rejected_with_a_reason() {
        let parse = |pattern: &str| TopicPattern::parse(pattern, "default").unwrap_err();
        for pattern in ["(", "a)|(b", "*"] {
            assert!(
                matches!(parse(pattern), SubscriptionError::InvalidPattern { .. }),
                "{pattern}"
            );
        }
        assert!(matches!(
            parse("Shop/a"),
            SubscriptionError::InvalidNamespace { .. }
        ));
        assert!(matches!(
            parse(&"a".repeat(1_025)),
            SubscriptionError::PatternTooLong { bytes: 1_025, .. }
        ));
        let huge = parse("(((a{100}){100}){100})");
        assert!(huge.to_string().contains("size"), "{huge}");
        assert_eq!(parse(""), SubscriptionError::Empty);
        assert_eq!(
            Subscription::new(Vec::new(), None),
            Err(SubscriptionError::Empty)
        );
    }
}
