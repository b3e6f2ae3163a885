//! The ACL APIs. An ACL maps to a rule without a namespace. Headwater's own rules can also name a
//! namespace. Such a rule is listed with the resource name that Kafka clients use, if that name
//! matches exactly the same resources. Otherwise the rule is listed as `namespace/name`.

use std::collections::{BTreeMap, BTreeSet};

use headwater_broker_service::runtime::auth::{Action, Resource, ResourceKind};
use headwater_core::security::kafka_acl::{
    ALLOW, CLUSTER_NAME, DENY, KafkaAcl, LITERAL, PREFIXED, WILDCARD,
};
use headwater_core::security::{PrincipalChange, PrincipalName, Rule, Security, SecurityChange};
use headwater_kafka::messages::create_acls::{AclCreation, AclCreationResult};
use headwater_kafka::messages::delete_acls::{
    DeleteAclsFilter, DeleteAclsFilterResult, DeleteAclsMatchingAcl,
};
use headwater_kafka::messages::describe_acls::{AclDescription, DescribeAclsResource};
use headwater_kafka::messages::{
    CreateAclsRequest, CreateAclsResponse, DeleteAclsRequest, DeleteAclsResponse,
    DescribeAclsRequest, DescribeAclsResponse,
};
use headwater_kafka::{ErrorCode, Str};

use super::error::{Failure, failure, to_failure};
use super::{Caller, security};

/// In a filter, matches every resource type, pattern type, operation or permission.
const ANY: i8 = 1;
/// In a filter, matches the patterns that apply to a name.
const MATCH: i8 = 2;
const LAST_RESOURCE_TYPE: i8 = 7;
const LAST_OPERATION: i8 = 15;

/// A rule in Kafka's terms. Its host is always the wildcard.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Acl {
    resource_type: i8,
    name: String,
    pattern_type: i8,
    principal: String,
    operation: i8,
    permission: i8,
    /// Set if the rule matches a name prefix in the default namespace. It holds that prefix as
    /// Kafka clients see it, without the namespace.
    default_prefix: Option<String>,
}

impl Acl {
    fn new(principal: &PrincipalName, rule: &Rule, default_namespace: &str) -> Acl {
        let (name, is_prefix) = match (rule.kind, &*rule.namespace) {
            (ResourceKind::Cluster, _) => (CLUSTER_NAME.to_owned(), false),
            (_, "") if rule.name.is_empty() => (WILDCARD.to_owned(), false),
            (kind, namespace) => {
                // In Kafka's protocol, the name of a group or a producer always refers to the
                // default namespace. So an allow rule for the groups or producers of another
                // namespace has no Kafka name, and is listed as `namespace/name`.
                let is_exact = kind == ResourceKind::Topic
                    || rule.is_deny
                    || ["", default_namespace].contains(&namespace);
                let name = rule.kafka_name(default_namespace).filter(|_| is_exact);
                (
                    name.unwrap_or_else(|| format!("{namespace}/{}", rule.name)),
                    rule.is_prefix,
                )
            }
        };
        let is_anonymous = principal == PrincipalName::anonymous();
        Acl {
            default_prefix: (rule.is_prefix && rule.namespace == default_namespace)
                .then(|| rule.name.clone()),
            resource_type: rule.kind as i8,
            name,
            pattern_type: if is_prefix { PREFIXED } else { LITERAL },
            principal: format!(
                "User:{}",
                if is_anonymous {
                    "ANONYMOUS"
                } else {
                    principal.as_str()
                }
            ),
            operation: rule.action as i8,
            permission: if rule.is_deny { DENY } else { ALLOW },
        }
    }

    fn matches(&self, filter: &DeleteAclsFilter) -> bool {
        let number = |wanted: i8, own: i8| wanted == ANY || wanted == own;
        let text = |wanted: &Option<Str>, own: &str| wanted.as_deref().is_none_or(|it| it == own);
        let has_pattern = match (
            filter.pattern_type_filter,
            filter.resource_name_filter.as_deref(),
        ) {
            (MATCH, None) => true,
            (MATCH, Some(name)) if self.pattern_type == PREFIXED => {
                name.starts_with(self.default_prefix.as_ref().unwrap_or(&self.name))
            }
            (MATCH, Some(name)) => self.name == name || self.name == WILDCARD,
            (wanted, _) => {
                number(wanted, self.pattern_type) && text(&filter.resource_name_filter, &self.name)
            }
        };
        has_pattern
            && number(filter.resource_type_filter, self.resource_type)
            && number(filter.operation, self.operation)
            && number(filter.permission_type, self.permission)
            && text(&filter.principal_filter, &self.principal)
            && text(&filter.host_filter, WILDCARD)
    }
}

fn all_acls<'a>(
    caller: &Caller,
    security: &'a Security,
) -> Vec<(Acl, &'a PrincipalName, &'a Rule)> {
    let mut acls = Vec::new();
    for (principal, account) in security.accounts() {
        for (rule, _) in &account.rules {
            let acl = Acl::new(principal, rule, caller.broker.default_namespace());
            acls.push((acl, principal, rule));
        }
    }
    acls
}

pub(super) fn describe(caller: &Caller, request: DescribeAclsRequest) -> DescribeAclsResponse {
    if let Err((error_code, error_message)) = security::authorize(caller, Action::Describe) {
        return DescribeAclsResponse {
            error_code,
            error_message,
            ..Default::default()
        };
    }
    let filter = DeleteAclsFilter {
        resource_type_filter: request.resource_type_filter,
        resource_name_filter: request.resource_name_filter,
        pattern_type_filter: request.pattern_type_filter,
        principal_filter: request.principal_filter,
        host_filter: request.host_filter,
        operation: request.operation,
        permission_type: request.permission_type,
    };
    let image = caller.broker.image();
    let acls = all_acls(caller, image.security())
        .into_iter()
        .map(|(acl, ..)| acl);
    let mut by_resource: BTreeMap<(i8, String, i8), Vec<AclDescription>> = BTreeMap::new();
    for acl in acls
        .filter(|it| it.matches(&filter))
        .collect::<BTreeSet<Acl>>()
    {
        let resource = (acl.resource_type, acl.name, acl.pattern_type);
        by_resource
            .entry(resource)
            .or_default()
            .push(AclDescription {
                principal: acl.principal.into(),
                host: Str::from_static(WILDCARD),
                operation: acl.operation,
                permission_type: acl.permission,
            });
    }
    let resource =
        |((resource_type, name, pattern_type), acls): ((i8, String, i8), _)| DescribeAclsResource {
            resource_type,
            resource_name: name.into(),
            pattern_type,
            acls,
        };
    DescribeAclsResponse {
        resources: by_resource.into_iter().map(resource).collect(),
        error_message: None,
        ..Default::default()
    }
}

pub(super) async fn create(caller: &Caller, request: CreateAclsRequest) -> CreateAclsResponse {
    let entries = request
        .creations
        .iter()
        .map(|it| Ok(vec![parse(caller, it)?]));
    let results = security::apply(caller, Action::Alter, entries.collect()).await;
    let result = |(error_code, error_message): Failure| AclCreationResult {
        error_code,
        error_message,
    };
    CreateAclsResponse {
        results: results.into_iter().map(result).collect(),
        ..Default::default()
    }
}

fn parse(caller: &Caller, acl: &AclCreation) -> Result<SecurityChange, Failure> {
    let invalid = |message: &'static str| failure(ErrorCode::InvalidRequest, message);
    let terms = KafkaAcl {
        resource_type: acl.resource_type,
        resource_name: &acl.resource_name,
        pattern_type: acl.resource_pattern_type,
        host: &acl.host,
        operation: acl.operation,
        permission_type: acl.permission_type,
    };
    let rule = terms.to_rule().map_err(invalid)?;
    // `DescribeAcls` lists some allow rules as `namespace/name`, so a user may write a deny rule in
    // the same form. Such a rule would not match the namespace's resources, and so would silently
    // fail to protect them. Reject it.
    let is_qualified = |(prefix, _)| caller.broker.tenants().contains(prefix);
    if rule.is_deny && rule.name.split_once('/').is_some_and(is_qualified) {
        return Err(invalid(
            "in a deny rule, write a dot after the namespace instead of a slash",
        ));
    }
    let principal = acl.principal.strip_prefix("User:");
    let principal = principal.ok_or_else(|| {
        invalid("write the principal as User:NAME, and a group as User:group:ISSUER/NAME")
    })?;
    let principal =
        PrincipalName::parse(principal).map_err(|error| to_failure(caller, &error.into()))?;
    Ok(SecurityChange::Principal(
        principal,
        PrincipalChange::AddRule(rule),
    ))
}

/// Rejects numbers that Kafka does not define. A filter with one matches nothing.
fn validate(filter: &DeleteAclsFilter) -> Result<(), Failure> {
    let is_defined = (ANY..=LAST_RESOURCE_TYPE).contains(&filter.resource_type_filter)
        && (ANY..=PREFIXED).contains(&filter.pattern_type_filter)
        && (ANY..=LAST_OPERATION).contains(&filter.operation)
        && (ANY..=ALLOW).contains(&filter.permission_type);
    let message = "the filter has an unknown resource type, pattern type, operation or permission";
    is_defined
        .then_some(())
        .ok_or_else(|| failure(ErrorCode::InvalidRequest, message))
}

pub(super) async fn delete(caller: &Caller, request: DeleteAclsRequest) -> DeleteAclsResponse {
    let image = caller.broker.image();
    let may_alter = caller
        .broker
        .allows(&caller.principal, Action::Alter, Resource::Cluster);
    let mut remaining = if may_alter {
        all_acls(caller, image.security())
    } else {
        Vec::new()
    };
    let (mut entries, mut matches) = (Vec::new(), Vec::new());
    // Each ACL counts for the first filter that it matches, which bounds the response.
    for filter in &request.filters {
        let (mut changes, mut acls) = (Vec::new(), BTreeSet::new());
        for (acl, principal, rule) in remaining.extract_if(.., |(acl, ..)| acl.matches(filter)) {
            changes.push(SecurityChange::Principal(
                principal.clone(),
                PrincipalChange::RemoveRule(rule.clone()),
            ));
            acls.insert(acl);
        }
        entries.push(validate(filter).map(|()| changes));
        matches.push(acls);
    }
    let matching = |acl: Acl| DeleteAclsMatchingAcl {
        error_code: 0,
        error_message: None,
        resource_type: acl.resource_type,
        resource_name: acl.name.into(),
        pattern_type: acl.pattern_type,
        principal: acl.principal.into(),
        host: Str::from_static(WILDCARD),
        operation: acl.operation,
        permission_type: acl.permission,
    };
    let result =
        |((error_code, error_message), acls): (Failure, BTreeSet<Acl>)| DeleteAclsFilterResult {
            error_code,
            error_message,
            matching_acls: acls
                .into_iter()
                .filter(|_| error_code == 0)
                .map(matching)
                .collect(),
        };
    let results = security::apply(caller, Action::Alter, entries).await;
    DeleteAclsResponse {
        filter_results: results.into_iter().zip(matches).map(result).collect(),
        ..Default::default()
    }
}
