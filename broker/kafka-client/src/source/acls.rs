//! `DescribeAcls`.

use headwater_kafka::messages::DescribeAclsRequest;
use headwater_kafka::{ApiKey, ErrorCode};
use headwater_mirror::source::{SourceAcl, SourceError};

use crate::budget::Budget;
use crate::error::check_code;
use crate::pool::{Pool, Target};

/// The value that means "any" in each field of an ACL filter.
const ANY: i8 = 1;

/// Lists the source's ACLs. The list is empty if the source has no authorizer.
pub(super) async fn list(pool: &Pool) -> Result<Vec<SourceAcl>, SourceError> {
    let request = DescribeAclsRequest {
        resource_type_filter: ANY,
        pattern_type_filter: ANY,
        operation: ANY,
        permission_type: ANY,
        ..Default::default()
    };
    let response = pool.call(Target::Any, request).await?;
    if response.error_code == i16::from(ErrorCode::SecurityDisabled) {
        return Ok(Vec::new());
    }
    check_code(ApiKey::DescribeAcls, response.error_code)?;
    let mut acls = Vec::new();
    let budget = Budget::default();
    for resource in response.resources {
        for acl in resource.acls {
            acls.push(SourceAcl {
                resource_type: resource.resource_type,
                resource_name: budget.copy(&resource.resource_name)?,
                pattern_type: resource.pattern_type,
                principal: budget.copy(&acl.principal)?,
                host: budget.copy(&acl.host)?,
                operation: acl.operation,
                permission_type: acl.permission_type,
            });
        }
    }
    Ok(acls)
}
