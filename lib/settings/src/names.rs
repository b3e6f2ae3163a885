//! Names of topics and producers, in the form `namespace/name`.

use std::fmt;
use std::sync::Arc;

/// Kafka's limit on the length of topic names. For topics, the length includes the namespace if
/// Kafka clients see the namespace as part of the name. For producer names, it always includes the
/// namespace.
pub const NAME_BYTES_MAX: usize = 249;
/// A namespace is a DNS label (RFC 1123), as in Kubernetes.
pub const NAMESPACE_BYTES_MAX: usize = 63;

/// Names with this prefix are reserved for the cluster. All others are allowed, because schema
/// registries and consoles use topics such as `_schemas`.
pub const RESERVED_PREFIX: &str = "__headwater";

/// An invalid topic or producer name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NameError {
    Empty,
    TooLong {
        /// For a producer, includes the namespace and the slash.
        bytes: usize,
    },
    /// The part before the slash is not a DNS label.
    Namespace {
        /// The given value, truncated.
        namespace: String,
    },
    /// The part after the slash contains an invalid character.
    Character {
        /// The first such character.
        character: char,
        /// Byte position within the name.
        position: usize,
    },
    /// `.` or `..`.
    Dots,
    /// The name begins with [`RESERVED_PREFIX`].
    Reserved,
}

impl fmt::Display for NameError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            NameError::Empty => f.write_str("the name is empty; give `name` or `namespace/name`"),
            NameError::TooLong { bytes } => write!(
                f,
                "the name has {bytes} bytes, at most {NAME_BYTES_MAX} are allowed; choose a shorter one"
            ),
            NameError::Namespace { namespace } => write!(
                f,
                "namespace {namespace:?} is not a DNS label; use 1 to {NAMESPACE_BYTES_MAX} of a-z, 0-9 \
                 and -, with a letter or digit at both ends"
            ),
            NameError::Character {
                character,
                position,
            } => write!(
                f,
                "name has {character:?} at byte {position}; use a-z, A-Z, 0-9, `.`, `_` and `-` only"
            ),
            NameError::Dots => f.write_str("`.` and `..` are not names; choose another"),
            NameError::Reserved => write!(
                f,
                "names that begin with `{RESERVED_PREFIX}` are reserved for the cluster itself; choose another"
            ),
        }
    }
}

impl std::error::Error for NameError {}

/// Implements `as_str`, `Display` and `Debug` for a newtype of `Arc<str>`.
#[macro_export]
macro_rules! text_newtype {
    ($name:ident) => {
        impl $name {
            pub fn as_str(&self) -> &str {
                &self.0
            }
        }

        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                std::fmt::Display::fmt(&self.0, f)
            }
        }

        impl std::fmt::Debug for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                std::fmt::Display::fmt(&self.0, f)
            }
        }
    };
}
pub use text_newtype;

/// Implements the accessors of a newtype of `Arc<str>` that holds `namespace/name`.
#[macro_export]
macro_rules! qualified_name {
    ($name:ident) => {
        $crate::names::text_newtype!($name);

        impl $name {
            /// The part before the first slash.
            pub fn namespace(&self) -> &str {
                self.split().0
            }

            /// The part after the first slash.
            pub fn name(&self) -> &str {
                self.split().1
            }

            fn split(&self) -> (&str, &str) {
                self.0
                    .split_once('/')
                    .expect("a qualified name has a slash")
            }
        }
    };
}
pub use qualified_name;

macro_rules! name {
    ($(#[$doc:meta])* $name:ident, counts_namespace: $counts_namespace:literal) => {
        $(#[$doc])*
        #[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub struct $name(Arc<str>);

        impl $name {
            /// Parses `name` or `namespace/name`. An unqualified name is in `default_namespace`.
            pub fn parse(input: &str, default_namespace: &str) -> Result<$name, NameError> {
                parse(input, default_namespace, $counts_namespace).map($name)
            }
        }

        qualified_name!($name);
    };
}

name! {
    /// A topic's name, `namespace/name`. Cheap to clone.
    TopicName, counts_namespace: false
}
name! {
    /// A named producer's stable name, `namespace/name`. Cheap to clone.
    ProducerName, counts_namespace: true
}

impl TopicName {
    /// The name of the groups topic, which [`TopicName::parse`] rejects.
    pub const GROUPS: &str = "headwater/__headwater_groups";

    /// The name of the groups topic. No user input parses to this name.
    pub fn groups_topic() -> TopicName {
        TopicName(Arc::from(TopicName::GROUPS))
    }

    /// Returns a value that sorts at or before every name with this prefix, for range lookups. It
    /// need not be a valid name.
    pub fn lower_bound(prefix: &str) -> TopicName {
        TopicName(prefix.into())
    }

    /// Returns the name under which Kafka clients, which have no namespaces, see the topic.
    pub fn for_kafka(&self, default_namespace: &str) -> String {
        if self.namespace() == default_namespace {
            self.name().to_owned()
        } else {
            format!("{}.{}", self.namespace(), self.name())
        }
    }

    /// Whether the name exceeds the limit when its namespace is included. Brokers below feature
    /// level 8 reject such names.
    pub fn exceeds_legacy_length(&self) -> bool {
        self.0.len() > NAME_BYTES_MAX
    }

    /// Returns the name of the other topic that would have the same Kafka name, if such a name is
    /// valid.
    ///
    /// A Kafka topic name `a.b` resolves to `a/b` if that topic exists, and otherwise to the
    /// unqualified name `a.b` in the default namespace. The topics `a/b` and `<default>/a.b`
    /// therefore must not both exist.
    pub fn colliding_name(&self, default_namespace: &str) -> Option<TopicName> {
        let (namespace, name) = self.split();
        let other = if namespace == default_namespace {
            let (first, rest) = name.split_once('.')?;
            format!("{first}/{rest}")
        } else {
            format!("{default_namespace}/{namespace}.{name}")
        };
        // If the other name is invalid, no topic can have it, so there is no collision.
        TopicName::parse(&other, default_namespace).ok()
    }
}

/// Whether `text` is a valid namespace, that is, a DNS label.
pub fn is_namespace(text: &str) -> bool {
    let is_alphanumeric = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit();
    text.len() <= NAMESPACE_BYTES_MAX
        && text
            .bytes()
            .all(|byte| is_alphanumeric(byte) || byte == b'-')
        && text.bytes().next().is_some_and(is_alphanumeric)
        && text.bytes().next_back().is_some_and(is_alphanumeric)
}

fn parse(
    input: &str,
    default_namespace: &str,
    counts_namespace: bool,
) -> Result<Arc<str>, NameError> {
    let (namespace, name) = input.split_once('/').unwrap_or((default_namespace, input));
    if name.is_empty() {
        return Err(NameError::Empty);
    }
    let bytes = name.len() + usize::from(counts_namespace) * (namespace.len() + 1);
    if bytes > NAME_BYTES_MAX {
        return Err(NameError::TooLong { bytes });
    }
    if !is_namespace(namespace) {
        return Err(NameError::Namespace {
            namespace: namespace.chars().take(NAME_BYTES_MAX).collect(),
        });
    }
    let allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-');
    if let Some((position, character)) = name.char_indices().find(|(_, c)| !allowed(*c)) {
        return Err(NameError::Character {
            character,
            position,
        });
    }
    match name {
        "." | ".." => Err(NameError::Dots),
        _ if name.starts_with(RESERVED_PREFIX) => Err(NameError::Reserved),
        _ => Ok(format!("{namespace}/{name}").into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(input: &str, expected: Result<&str, NameError>) {
        let parsed = TopicName::parse(input, "default");
        assert_eq!(
            parsed.as_ref().map(TopicName::as_str),
            expected.as_ref().copied(),
            "{input:?}"
        );
    }

    fn namespace(namespace: &str) -> Result<&str, NameError> {
        Err(NameError::Namespace {
            namespace: namespace.to_owned(),
        })
    }

    #[test]
    fn names_are_parsed_or_rejected_with_the_reason() {
        check("orders", Ok("default/orders"));
        check("shop/orders", Ok("shop/orders"));
        check("shop/Orders_v1.2-x", Ok("shop/Orders_v1.2-x"));
        check("shop/...", Ok("shop/..."));
        check("", Err(NameError::Empty));
        check("shop/", Err(NameError::Empty));
        check("/orders", namespace(""));
        check("Shop/orders", namespace("Shop"));
        check("-shop/orders", namespace("-shop"));
        check("shop-/orders", namespace("shop-"));
        check("a.b/orders", namespace("a.b"));
        check("shop/.", Err(NameError::Dots));
        check("..", Err(NameError::Dots));
        check("_schemas", Ok("default/_schemas"));
        check("__consumer_offsets", Ok("default/__consumer_offsets"));
        check("shop/__Headwater", Ok("shop/__Headwater"));
        check("__headwater", Err(NameError::Reserved));
        check("shop/__headwater_groups", Err(NameError::Reserved));
        check(
            "a/b/c",
            Err(NameError::Character {
                character: '/',
                position: 1,
            }),
        );
        check(
            "shop/naïve",
            Err(NameError::Character {
                character: 'ï',
                position: 2,
            }),
        );
        check(
            "shop/a b",
            Err(NameError::Character {
                character: ' ',
                position: 1,
            }),
        );
        check(
            "shop/a\0",
            Err(NameError::Character {
                character: '\0',
                position: 1,
            }),
        );
    }

    #[test]
    fn a_name_may_take_249_bytes_and_no_more() {
        let longest = "n".repeat(NAME_BYTES_MAX);
        assert!(
            TopicName::parse(&longest, "default")
                .unwrap()
                .exceeds_legacy_length()
        );
        assert!(
            !TopicName::parse(&longest[8..], "default")
                .unwrap()
                .exceeds_legacy_length()
        );
        assert!(ProducerName::parse(&longest[8..], "default").is_ok());
        assert!(ProducerName::parse(&longest[7..], "default").is_err());
        let longer = format!("{longest}n");
        assert_eq!(
            TopicName::parse(&longer, "default"),
            Err(NameError::TooLong {
                bytes: NAME_BYTES_MAX + 1
            })
        );
        let label = "n".repeat(NAMESPACE_BYTES_MAX);
        assert!(TopicName::parse(&format!("{label}/a"), "default").is_ok());
        assert!(TopicName::parse(&format!("{label}n/a"), "default").is_err());
    }

    #[test]
    fn ambiguous_dotted_names_collide_in_both_directions() {
        let collision = |name: &str| {
            let name = TopicName::parse(name, "default").unwrap();
            name.colliding_name("default")
                .map(|other| other.to_string())
        };
        assert_eq!(
            collision("shop/orders").as_deref(),
            Some("default/shop.orders")
        );
        assert_eq!(
            collision("default/shop.orders").as_deref(),
            Some("shop/orders")
        );
        assert_eq!(
            collision("default/shop.orders.v2").as_deref(),
            Some("shop/orders.v2")
        );
        assert_eq!(collision("default/orders"), None);
        assert_eq!(collision("default/Shop.orders"), None);
        assert_eq!(collision("default/.orders"), None);
        assert_eq!(
            collision("default/default.orders").as_deref(),
            Some("default/orders")
        );
    }
}
