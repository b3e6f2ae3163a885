//! Proves that `ListGroups` is complete. A broker omits the groups that the login may not see, and
//! reports no error.
//!
//! Kafka lists all groups to a login with Describe on the cluster. Headwater checks each group
//! instead, so its login also needs a rule for all groups, and no deny rule may apply to it.

use std::collections::BTreeSet;

use headwater_core::names::GroupKey;
use headwater_kafka::ApiKey;
use headwater_kafka::messages::MetadataRequest;
use headwater_mirror::group_id;
use headwater_mirror::source::SourceError;

use super::{acls, group_offsets};
use crate::call::CLUSTER_OPERATIONS;
use crate::error::quoted;
use crate::pool::{Pool, Target};

/// The codes of Kafka's ACLs.
const DESCRIBE: i32 = 8;
const GROUP_RESOURCE: i8 = 3;
const DENY: i8 = 2;

/// The qualified id of a group in a namespace that nobody uses. Only a rule for all groups of all
/// namespaces covers it.
const UNUSED_GROUP: &str = "headwater-mirror-probe/headwater-mirror-probe";

pub(super) async fn check(pool: &Pool) -> Result<(), SourceError> {
    let (connection, _) = pool.acquire(Target::Any).await?;
    let is_headwater = connection.has_qualified_group_ids(ApiKey::OffsetFetch);
    let version = connection.version(ApiKey::Metadata, CLUSTER_OPERATIONS);
    pool.release(Target::Any, connection);
    if is_headwater {
        return check_rules(pool).await;
    }
    let operations = match version {
        Some(_) => cluster_operations(pool).await?,
        None => None,
    };
    match operations {
        Some(bits) if bits & (1 << DESCRIBE) != 0 => Ok(()),
        Some(_) => Err(denied("the cluster")),
        // `DescribeAcls` needs the same permission.
        None => acls::list(pool).await.map(drop),
    }
}

/// Returns the login's operations on the cluster as a bit set, unless the broker omits them.
async fn cluster_operations(pool: &Pool) -> Result<Option<i32>, SourceError> {
    let request = MetadataRequest {
        topics: Some(Vec::new()),
        allow_auto_topic_creation: false,
        include_cluster_authorized_operations: true,
        ..Default::default()
    };
    let bits = pool.metadata(request).await?.cluster_authorized_operations;
    Ok((bits >= 0).then_some(bits))
}

/// An ACL does not say whether its principal includes this login, which may be in a group of users.
/// So this requests the offsets of a group under each name that a deny rule has.
async fn check_rules(pool: &Pool) -> Result<(), SourceError> {
    let acls = acls::list(pool).await.map_err(|error| match error {
        SourceError::Denied(_) => denied("the cluster and on all groups"),
        error => error,
    })?;
    let mut ids = BTreeSet::from([UNUSED_GROUP.to_owned()]);
    for acl in acls {
        if acl.resource_type == GROUP_RESOURCE && acl.permission_type == DENY {
            // A name with a slash is either `namespace/name`, or a name in the default namespace.
            ids.insert(group_id::qualify("", &acl.resource_name));
            let (namespace, name) = group_id::split(&acl.resource_name);
            if GroupKey::new(namespace, name).is_ok() {
                ids.insert(acl.resource_name);
            }
        }
    }
    let ids = Vec::from_iter(ids);
    let results = group_offsets::fetch(pool, &ids, false).await?;
    for (id, result) in ids.iter().zip(results) {
        match result {
            Ok(_) => {}
            Err(SourceError::Denied(_)) if id == UNUSED_GROUP => return Err(denied("all groups")),
            Err(SourceError::Denied(_)) => {
                let name = quoted(group_id::display_name(id));
                return Err(denied(&format!("all groups, including {name}")));
            }
            Err(error) => return Err(error),
        }
    }
    Ok(())
}

fn denied(resource: &str) -> SourceError {
    SourceError::Denied(format!(
        "the source may hide groups from the login; allow it Describe on {resource}"
    ))
}
