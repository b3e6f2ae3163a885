//! Builds the description of one setting.

use headwater_core::metadata::Syntax;
use headwater_kafka::messages::describe_configs::{
    DescribeConfigsResourceResult, DescribeConfigsSynonym,
};

const DOCUMENTATION: &str = "See docs/reference/kafka-settings.md in Headwater's documentation.";

/// Kafka's codes for the type of a value.
#[derive(Clone, Copy)]
pub(super) enum Type {
    Boolean = 1,
    String = 2,
    Int = 3,
    Short = 4,
    Long = 5,
    Double = 6,
    List = 7,
}

impl From<Syntax> for Type {
    fn from(syntax: Syntax) -> Type {
        match syntax {
            Syntax::Boolean => Type::Boolean,
            Syntax::Int(..) | Syntax::GzipLevel => Type::Int,
            Syntax::Long(_) => Type::Long,
            Syntax::Ratio => Type::Double,
            Syntax::Word(_) | Syntax::Topic | Syntax::ResetPolicy => Type::String,
            Syntax::Policies | Syntax::Replicas => Type::List,
        }
    }
}

/// Kafka's codes for the source of a value.
#[derive(Clone, Copy)]
pub(super) enum Source {
    Topic = 1,
    Cluster = 3,
    Broker = 4,
    Default = 5,
    Group = 8,
}

impl Source {
    pub(super) fn synonym(self, name: &'static str, value: String) -> DescribeConfigsSynonym {
        DescribeConfigsSynonym {
            name: name.into(),
            value: Some(value.into()),
            source: self as i8,
        }
    }
}

/// Builds an entry with the value and source of its first synonym, or a null value if there is
/// none.
pub(super) fn entry(
    name: &'static str,
    kind: Type,
    synonyms: Vec<DescribeConfigsSynonym>,
) -> DescribeConfigsResourceResult {
    let first = synonyms.first();
    DescribeConfigsResourceResult {
        name: name.into(),
        value: first.and_then(|it| it.value.clone()),
        config_source: first.map_or(Source::Default as i8, |it| it.source),
        config_type: kind as i8,
        synonyms,
        documentation: Some(DOCUMENTATION.into()),
        ..Default::default()
    }
}
