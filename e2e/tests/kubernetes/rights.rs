//! The operator has exactly the RBAC permissions that it needs.

use headwater_e2e::kubernetes::{Kubernetes, NAMESPACE};
use k8s_openapi::api::authorization::v1::{
    ResourceAttributes, SubjectAccessReview, SubjectAccessReviewSpec,
};
use kube::api::PostParams;

const USER: &str = "system:serviceaccount:headwater:headwater-operator";
const OWN: Option<&str> = Some(NAMESPACE);
const OTHER: Option<&str> = Some("default");
/// All namespaces, or a cluster-scoped resource.
const ALL: Option<&str> = None;

/// Verbs, `resource` or `resource/subresource`, API group and namespace.
type Right = (
    &'static str,
    &'static str,
    &'static str,
    Option<&'static str>,
);

const MAY: &[Right] = &[
    ("get list watch patch", "topics", "headwater.dev", ALL),
    ("patch", "topics/status", "headwater.dev", ALL),
    ("get list patch", "clusters", "headwater.dev", ALL),
    ("watch", "clusters", "headwater.dev", OWN),
    ("get list", "nodes", "", ALL),
    ("get", "persistentvolumes", "", ALL),
    ("patch", "clusters/status", "headwater.dev", OWN),
    ("get create patch delete", "statefulsets", "apps", OWN),
    ("get list watch create patch", "services", "", OWN),
    ("get list watch create patch", "configmaps", "", OWN),
    ("list watch", "pods", "", OWN),
    ("create", "pods/eviction", "", OWN),
    ("list watch patch delete", "persistentvolumeclaims", "", OWN),
    ("get create patch delete", "secrets", "", OWN),
    ("get create update", "leases", "coordination.k8s.io", OWN),
    ("create patch", "events", "events.k8s.io", ALL),
];

const MAY_NOT: &[Right] = &[
    // Secrets are fetched by name.
    ("list watch update deletecollection", "secrets", "", OWN),
    ("get list watch create patch delete", "secrets", "", OTHER),
    // Only users write specs and delete resources.
    (
        "create update delete deletecollection",
        "topics",
        "headwater.dev",
        ALL,
    ),
    (
        "create update delete deletecollection",
        "clusters",
        "headwater.dev",
        ALL,
    ),
    ("patch", "clusters/status", "headwater.dev", OTHER),
    // Brokers are restarted only by eviction.
    ("get create patch update delete", "pods", "", OWN),
    ("create", "pods/exec", "", OWN),
    ("create", "pods/portforward", "", OWN),
    ("get", "pods/log", "", OWN),
    ("get list watch", "pods", "", OTHER),
    ("create", "pods/eviction", "", OTHER),
    // The StatefulSet controller creates the claims.
    ("get create", "persistentvolumeclaims", "", OWN),
    ("get list patch delete", "persistentvolumeclaims", "", OTHER),
    (
        "get list create patch delete",
        "statefulsets",
        "apps",
        OTHER,
    ),
    ("get list create patch delete", "configmaps", "", OTHER),
    ("get create update", "leases", "coordination.k8s.io", OTHER),
    ("watch patch", "nodes", "", ALL),
    ("list watch patch delete", "namespaces", "", ALL),
    ("list create patch delete", "persistentvolumes", "", ALL),
    ("create patch", "roles", "rbac.authorization.k8s.io", OWN),
    (
        "create patch",
        "clusterroles",
        "rbac.authorization.k8s.io",
        ALL,
    ),
    (
        "patch update delete",
        "customresourcedefinitions",
        "apiextensions.k8s.io",
        ALL,
    ),
    ("create", "serviceaccounts/token", "", OWN),
    ("impersonate", "users", "", ALL),
];

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn the_operator_may_do_what_it_needs_and_nothing_else() {
    let kube = Kubernetes::share().await;
    let mut wrong = Vec::new();
    for (rights, expected) in [(MAY, true), (MAY_NOT, false)] {
        for right in rights {
            for verb in right.0.split(' ') {
                if allowed(&kube, verb, right).await != expected {
                    let (_, resource, group, place) = right;
                    let may = if expected { "may not" } else { "may" };
                    let place = place.unwrap_or("all namespaces");
                    wrong.push(format!("{may} {verb} {resource}.{group} in {place}"));
                }
            }
        }
    }
    assert_eq!(wrong, [""; 0]);
}

async fn allowed(kube: &Kubernetes, verb: &str, right: &Right) -> bool {
    let (_, resource, group, namespace) = right;
    let (resource, subresource) = match resource.split_once('/') {
        Some((resource, subresource)) => (resource, Some(subresource.to_owned())),
        None => (*resource, None),
    };
    let review = SubjectAccessReview {
        spec: SubjectAccessReviewSpec {
            user: Some(USER.to_owned()),
            groups: Some(vec![
                "system:serviceaccounts".to_owned(),
                format!("system:serviceaccounts:{NAMESPACE}"),
                "system:authenticated".to_owned(),
            ]),
            resource_attributes: Some(ResourceAttributes {
                verb: Some(verb.to_owned()),
                group: Some((*group).to_owned()),
                resource: Some(resource.to_owned()),
                subresource,
                namespace: namespace.map(str::to_owned),
                ..ResourceAttributes::default()
            }),
            ..SubjectAccessReviewSpec::default()
        },
        ..SubjectAccessReview::default()
    };
    let reviews = kube.everywhere::<SubjectAccessReview>();
    let answer = reviews.create(&PostParams::default(), &review).await;
    answer.unwrap().status.unwrap().allowed
}
