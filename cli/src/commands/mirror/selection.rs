//! The arguments that select a mirror, or some of its topics.

use std::fmt;

use headwater_client::{Mirror, MirroredTopic};

use crate::commands::listing::matches_pattern;
use crate::failure::{Exit, Failure, Outcome};

#[derive(Debug, clap::Args)]
pub(crate) struct Selection {
    /// The mirror
    pub(super) name: String,
    /// Only these topics, by their names at the source, comma-separated; * matches any text
    #[arg(long, value_name = "PATTERN", value_delimiter = ',')]
    pub(super) topics: Vec<String>,
}

impl Selection {
    pub(super) fn patterns(&self) -> Vec<&str> {
        self.topics.iter().map(String::as_str).collect()
    }

    pub(super) fn includes(&self, source_topic: &str) -> bool {
        let mut patterns = self.topics.iter();
        self.topics.is_empty() || patterns.any(|it| matches_pattern(it, source_topic))
    }

    /// Returns the selected topics. Fails if a pattern matches no topic, or if the mirror has no
    /// topics.
    pub(super) fn resolve<'a>(&self, mirror: &'a Mirror) -> Outcome<Vec<&'a MirroredTopic>> {
        let name = &mirror.name;
        let mut patterns = self.patterns();
        if patterns.is_empty() {
            patterns.push("*");
        }
        let matches =
            |pattern: &str, topic: &MirroredTopic| matches_pattern(pattern, &topic.source_topic);
        for pattern in &patterns {
            if !mirror.topics.iter().any(|topic| matches(pattern, topic)) {
                return Err(
                    Failure::new(format!("no topic of mirror {name} matches {pattern:?}"))
                        .fix(format!(
                            "`headwater mirror describe {name}` lists their names at the source"
                        ))
                        .exit(Exit::NotFound),
                );
            }
        }
        let topics = mirror.topics.iter();
        Ok(topics
            .filter(|topic| patterns.iter().any(|it| matches(it, topic)))
            .collect())
    }
}

impl fmt::Display for Selection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if !self.topics.is_empty() {
            write!(f, "{} of ", self.topics.join(", "))?;
        }
        write!(f, "mirror {}", self.name)
    }
}
