//! Group keys, member ids and group epochs.

use std::fmt;
use std::sync::Arc;

use headwater_record::partition_for_key;

use super::limits::{GROUP_NAME_BYTES_MAX, MEMBER_ID_BYTES_MAX};
use crate::ids::PartitionIdx;
use crate::limits::NAMESPACE_BYTES_MAX;
use crate::names::{is_namespace, qualified_name, text_newtype};

/// An invalid group name or member id.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum KeyError {
    /// The namespace is not a DNS label.
    #[error(
        "namespace {namespace:?} is not a DNS label; use 1 to {NAMESPACE_BYTES_MAX} of a-z, 0-9 \
         and -, with a letter or digit at both ends"
    )]
    Namespace {
        /// The given value, truncated to just over the allowed length.
        namespace: String,
    },
    #[error("the {what} is empty; use a non-empty string of at most {max} bytes")]
    Empty { what: &'static str, max: usize },
    #[error("the {what} takes {bytes} bytes, at most {max} are allowed; choose a shorter one")]
    TooLong {
        what: &'static str,
        bytes: usize,
        max: usize,
    },
}

fn check_length(what: &'static str, text: &str, max: usize) -> Result<(), KeyError> {
    match text.len() {
        0 => Err(KeyError::Empty { what, max }),
        bytes if bytes > max => Err(KeyError::TooLong { what, bytes, max }),
        _ => Ok(()),
    }
}

/// A group's namespace and name. Cheap to clone.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct GroupKey(Arc<str>);

impl GroupKey {
    /// Creates the key of group `name` in a namespace. The name may contain anything, including
    /// slashes, and may be empty as in Kafka.
    pub fn new(namespace: &str, name: &str) -> Result<GroupKey, KeyError> {
        if !is_namespace(namespace) {
            let namespace = namespace.chars().take(NAMESPACE_BYTES_MAX + 1).collect();
            return Err(KeyError::Namespace { namespace });
        }
        if !name.is_empty() {
            check_length("group's name", name, GROUP_NAME_BYTES_MAX)?;
        }
        Ok(GroupKey(format!("{namespace}/{name}").into()))
    }

    /// Parses the output of [`GroupKey::as_str`].
    pub fn parse(text: &str) -> Result<GroupKey, KeyError> {
        let (namespace, name) = text.split_once('/').unwrap_or_default();
        GroupKey::new(namespace, name)
    }

    /// Returns the partition of the groups topic whose leader coordinates the group. The mapping
    /// must never change, because the group's records are stored there.
    pub fn partition(&self, partition_count: u32) -> PartitionIdx {
        PartitionIdx(partition_for_key(self.0.as_bytes(), partition_count))
    }
}

qualified_name!(GroupKey);

macro_rules! member_text {
    ($(#[$doc:meta])* $name:ident, $what:literal) => {
        $(#[$doc])*
        #[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub struct $name(Arc<str>);

        impl $name {
            /// Accepts any non-empty string within the length limit.
            pub fn new(text: &str) -> Result<$name, KeyError> {
                check_length($what, text, MEMBER_ID_BYTES_MAX)?;
                Ok($name(text.into()))
            }
        }

        text_newtype!($name);
    };
}

member_text! {
    /// A member id, which is never reused for another member. Cheap to clone.
    MemberId, "member's id"
}
member_text! {
    /// The id of a static member, which survives restarts of its process. Cheap to clone.
    InstanceId, "instance id"
}

/// The version of a group's assignment, incremented on every change. A member's assignment carries
/// the epoch of its last change. Epochs are never reused, even if the group is deleted and
/// recreated.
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
    fn group_name_may_be_any_string_up_to_one_kibibyte() {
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
    fn group_to_partition_mapping_is_stable() {
        let partition = |name| GroupKey::new("default", name).unwrap().partition(16).0;
        assert_eq!(
            [partition("a"), partition("b"), partition("billing")],
            [13, 11, 12]
        );
    }
}
