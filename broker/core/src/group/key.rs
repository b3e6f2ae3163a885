//! What names a group and its members, and the numbers that tell one assignment from the next.

use std::fmt;
use std::sync::Arc;

use headwater_record::partition_for_key;

use super::limits::{GROUP_NAME_BYTES_MAX, MEMBER_ID_BYTES_MAX};
use crate::ids::PartitionIdx;
use crate::limits::NAMESPACE_BYTES_MAX;
use crate::names::is_namespace;

/// Why a text names no group or member.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum KeyError {
    /// The namespace is not a DNS label.
    #[error(
        "namespace {namespace:?} is not a DNS label; use 1 to {NAMESPACE_BYTES_MAX} of a-z, 0-9 \
         and -, with a letter or digit at both ends"
    )]
    Namespace {
        /// What stands there, cut to a few bytes more than allowed.
        namespace: String,
    },
    /// Nothing stands there.
    #[error("the {what} is empty; give any text of at most {max} bytes")]
    Empty {
        /// What was to be named.
        what: &'static str,
        /// The bound.
        max: usize,
    },
    /// It is too long.
    #[error("the {what} takes {bytes} bytes, at most {max} are allowed; choose a shorter one")]
    TooLong {
        /// What was to be named.
        what: &'static str,
        /// Its length.
        bytes: usize,
        /// The bound.
        max: usize,
    },
}

fn check(what: &'static str, text: &str, max: usize) -> Result<(), KeyError> {
    match text.len() {
        0 => Err(KeyError::Empty { what, max }),
        bytes if bytes > max => Err(KeyError::TooLong { what, bytes, max }),
        _ => Ok(()),
    }
}

/// A group: a namespace, and any text in it. Cheap to clone.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct GroupKey(Arc<str>);

impl GroupKey {
    /// The group `name` of a namespace. The name may hold anything, slashes included, and may be empty as in Kafka.
    pub fn new(namespace: &str, name: &str) -> Result<GroupKey, KeyError> {
        if !is_namespace(namespace) {
            let namespace = namespace.chars().take(NAMESPACE_BYTES_MAX + 1).collect();
            return Err(KeyError::Namespace { namespace });
        }
        if !name.is_empty() {
            check("group's name", name, GROUP_NAME_BYTES_MAX)?;
        }
        Ok(GroupKey(format!("{namespace}/{name}").into()))
    }

    /// Reads what [`GroupKey::as_str`] gave.
    pub fn parse(text: &str) -> Result<GroupKey, KeyError> {
        let (namespace, name) = text.split_once('/').unwrap_or_default();
        GroupKey::new(namespace, name)
    }

    /// `namespace/name`.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// The part before the first slash.
    pub fn namespace(&self) -> &str {
        self.split().0
    }

    /// The part behind the first slash.
    pub fn name(&self) -> &str {
        self.split().1
    }

    fn split(&self) -> (&str, &str) {
        self.0.split_once('/').expect("a key has a slash")
    }

    /// The partition of the groups topic whose leader coordinates the group. Frozen: the group's
    /// records are there.
    pub fn partition(&self, partitions: u32) -> PartitionIdx {
        PartitionIdx(partition_for_key(self.0.as_bytes(), partitions))
    }
}

impl fmt::Display for GroupKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl fmt::Debug for GroupKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

macro_rules! member_text {
    ($(#[$doc:meta])* $name:ident, $what:literal) => {
        $(#[$doc])*
        #[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub struct $name(Arc<str>);

        impl $name {
            /// Any text that is neither empty nor too long.
            pub fn new(text: &str) -> Result<$name, KeyError> {
                check($what, text, MEMBER_ID_BYTES_MAX)?;
                Ok($name(text.into()))
            }

            /// The text.
            pub fn as_str(&self) -> &str {
                &self.0
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                self.0.fmt(f)
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                self.0.fmt(f)
            }
        }
    };
}

member_text! {
    /// A member of a group: a text that no other member has ever had. Cheap to clone.
    MemberId, "member's id"
}
member_text! {
    /// A static name, which outlives the process that uses it. Cheap to clone.
    InstanceId, "static name"
}

/// Counts the assignments of a group: each change of who reads what has the next number, and the
/// assignment of a member has the number of its last change. A number never returns, not even if the group is
/// deleted and made again.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct GroupEpoch(pub u64);

impl GroupEpoch {
    pub(super) fn next(self) -> GroupEpoch {
        GroupEpoch(self.0 + 1)
    }
}

impl fmt::Display for GroupEpoch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_group_may_have_any_name_of_a_kibibyte() {
        for name in ["", "billing", "a b/c//d", "ключ", "\n", &"x".repeat(1_024)] {
            let key = GroupKey::new("shop", name).unwrap();
            assert_eq!((key.namespace(), key.name()), ("shop", name));
            assert_eq!(GroupKey::parse(key.as_str()).unwrap(), key);
        }
        let long = GroupKey::new("shop", &"x".repeat(1_025)).unwrap_err();
        assert!(long.to_string().contains("1025 bytes"), "{long}");
        assert!(GroupKey::new("Shop", "billing").is_err());
        assert!(GroupKey::parse("billing").is_err());
    }

    #[test]
    fn a_group_stays_in_its_partition() {
        let partition = |name| GroupKey::new("default", name).unwrap().partition(16).0;
        assert_eq!(
            [partition("a"), partition("b"), partition("billing")],
            [13, 11, 12]
        );
    }
}
