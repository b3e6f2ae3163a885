//! The ACL APIs and authorized operations. There are no ACLs, so the APIs respond as Kafka does without an authorizer.

use headwater_core::group::GroupKey;
use headwater_kafka::messages::create_acls::AclCreationResult;
use headwater_kafka::messages::delete_acls::DeleteAclsFilterResult;
use headwater_kafka::messages::{
    CreateAclsRequest, CreateAclsResponse, DeleteAclsRequest, DeleteAclsResponse,
    DescribeAclsResponse,
};
use headwater_kafka::{ErrorCode, Str};

use super::{Caller, names};
use crate::runtime::auth::{Action, Resource};

const NO_ACLS: Str = Str::from_static("Headwater has no ACLs");

/// Kafka's operations, as bits of `authorized_operations`.
const READ: i32 = 1 << 3;
const WRITE: i32 = 1 << 4;
const CREATE: i32 = 1 << 5;
const DELETE: i32 = 1 << 6;
const ALTER: i32 = 1 << 7;
const DESCRIBE: i32 = 1 << 8;
const CLUSTER_ACTION: i32 = 1 << 9;
const DESCRIBE_CONFIGS: i32 = 1 << 10;
const ALTER_CONFIGS: i32 = 1 << 11;
const IDEMPOTENT_WRITE: i32 = 1 << 12;

/// The operations that the caller may perform on the cluster.
pub(super) fn cluster_operations(caller: &Caller) -> i32 {
    allowed_operations(
        caller,
        Resource::Cluster,
        [0, IDEMPOTENT_WRITE, CLUSTER_ACTION],
    )
}

/// The operations that the caller may perform on a topic, which need not exist.
pub(super) fn topic_operations(caller: &Caller, name: &str) -> i32 {
    let name = names::from_kafka(caller, &caller.broker.image(), name);
    // Kafka reports operations for invalid names too. For those, use the permissions on the
    // cluster.
    let resource = name.as_ref().map_or(Resource::Cluster, Resource::Topic);
    allowed_operations(caller, resource, [READ, WRITE, DELETE])
}

/// The operations that the caller may perform on a group, which need not exist.
pub(super) fn group_operations(caller: &Caller, group: &GroupKey) -> i32 {
    allowed_operations(caller, Resource::Group(group), [READ, 0, DELETE]) & !(CREATE | ALTER)
}

fn allowed_operations(
    caller: &Caller,
    resource: Resource<'_>,
    [consume, produce, administer]: [i32; 3],
) -> i32 {
    let operations = [
        (Action::Consume, consume),
        (Action::Produce, produce),
        (Action::Describe, DESCRIBE | DESCRIBE_CONFIGS),
        (
            Action::Administer,
            administer | CREATE | ALTER | ALTER_CONFIGS,
        ),
    ];
    operations
        .into_iter()
        .filter(|(action, _)| caller.broker.allows(&caller.principal, *action, resource))
        .map(|(_, bits)| bits)
        .sum()
}

pub(super) fn describe() -> DescribeAclsResponse {
    DescribeAclsResponse {
        error_code: ErrorCode::SecurityDisabled.into(),
        error_message: Some(NO_ACLS),
        ..Default::default()
    }
}

pub(super) fn create(request: &CreateAclsRequest) -> CreateAclsResponse {
    let result = AclCreationResult {
        error_code: ErrorCode::SecurityDisabled.into(),
        error_message: Some(NO_ACLS),
    };
    CreateAclsResponse {
        results: vec![result; request.creations.len()],
        ..Default::default()
    }
}

pub(super) fn delete(request: &DeleteAclsRequest) -> DeleteAclsResponse {
    let result = DeleteAclsFilterResult {
        error_code: ErrorCode::SecurityDisabled.into(),
        error_message: Some(NO_ACLS),
        matching_acls: Vec::new(),
    };
    DeleteAclsResponse {
        filter_results: vec![result; request.filters.len()],
        ..Default::default()
    }
}
