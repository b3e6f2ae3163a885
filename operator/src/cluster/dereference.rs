//! Reads the observed state of a Cluster's children, disks and brokers. Makes no decisions.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use headwater_crds::{Cluster, ClusterStatus, Finding, IpFamily, Login, internal_secret_name};
use headwater_proto::internal::v1::{
    BrokerState, GetBrokerResponse, GetMembersResponse, HostAddress,
};
use headwater_proto::v1::UpgradePlan;
use headwater_settings::feature_level::OPERATOR_LEVEL;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{Event, PersistentVolumeClaim, Pod, Secret};
use kube::ResourceExt as _;
use kube::api::{Api, ListParams};

use super::budget::Budget;
use super::nodes::{self, Lookup, Nodes};
use super::security::rollout::InternalTls;
use super::security::{self, Certificates, rotation};
use super::slot::Slot;
use super::volume::{self, StrandedVolume};
use super::{build, disruption, findings, moving, placement, retained, upgrade, warnings};
use crate::brokers::{BrokerEndpoint, BrokerError, Trust};
use crate::context::Context;

/// Port of the broker's internal listener.
pub(super) const INTERNAL_PORT: u16 = 7651;
/// Timeout for querying a broker's identity and state.
const DESCRIBE_TIMEOUT: Duration = Duration::from_secs(4);

/// The observed state of a Cluster.
#[derive(Default)]
pub(super) struct ObservedState {
    pub(super) secret: Option<InternalSecret>,
    /// Keys with non-empty values in the tier's credentials Secret. `None` if the Secret does not
    /// exist or the spec names none.
    pub(super) tier_keys: Option<BTreeSet<String>>,
    pub(super) stateful_set: Option<StatefulSet>,
    /// Read before the pods. If it is closed, `slots` therefore shows every eviction so far.
    pub(super) budget: Budget,
    /// One slot per ordinal, covering the desired replicas and every existing pod or claim.
    pub(super) slots: Vec<Slot>,
    pub(super) nodes: Lookup<Arc<Nodes>>,
    /// The serving brokers of this cluster. Membership change requests are sent to the first one.
    pub(super) serving: Vec<BrokerEndpoint>,
    /// The membership according to the first serving broker, if it knows a quorum leader.
    pub(super) quorum: Option<GetMembersResponse>,
    /// The brokers' health findings, if they are serving.
    pub(super) findings: Option<Vec<Finding>>,
    /// Set if a majority of the brokers share a node or a zone.
    pub(super) placement_finding: Option<Finding>,
    /// The bucket that holds, or may hold, sealed segments.
    pub(super) bucket: Option<String>,
    pub(super) certificates: Certificates,
    /// The brokers' login switch, if they are serving.
    pub(super) login: Option<Login>,
    /// The plan of an upgrade to the highest feature level, if a serving broker can make one.
    pub(super) upgrade: Option<UpgradePlan>,
}

impl ObservedState {
    /// Returns whether there is neither a StatefulSet nor a pod.
    pub(super) fn is_stopped(&self) -> bool {
        self.stateful_set.is_none() && self.slots.iter().all(|slot| slot.pod.is_none())
    }

    /// Returns the self-descriptions of the brokers that responded.
    pub(super) fn brokers(&self) -> impl Iterator<Item = &GetBrokerResponse> {
        self.slots.iter().filter_map(|slot| slot.broker.as_ref())
    }

    pub(super) fn claims(&self) -> impl Iterator<Item = &PersistentVolumeClaim> {
        self.slots.iter().filter_map(|slot| slot.claim.as_ref())
    }

    /// Splits the slots into the first `count` and the rest.
    pub(super) fn split_slots_at(&self, count: i32) -> (&[Slot], &[Slot]) {
        self.slots.split_at(self.slots.len().min(count as usize))
    }

    /// Returns a pod whose name still resolves to the address of its predecessor.
    pub(super) fn stale_name(&self) -> Option<&str> {
        let stale = self.brokers().find(|broker| broker.dns_is_stale)?;
        Some(&stale.node_name)
    }

    /// Returns whether a serving broker's version is too old for a multi-broker cluster.
    pub(super) fn is_broker_version_too_old(&self) -> bool {
        let mut serving = self
            .slots
            .iter()
            .filter_map(|slot| slot.broker_if(BrokerState::Serving));
        self.quorum.is_none()
            && serving.any(|broker| broker.feature_level_max < OPERATOR_LEVEL as i32)
    }

    /// Returns the image to use if the spec sets none. This is the image recorded in the status. If
    /// the resource has never been reconciled, for example because it was restored from a backup
    /// without its status, it is the image of the existing StatefulSet.
    pub(super) fn pinned_image(&self, status: Option<&ClusterStatus>) -> Option<String> {
        let is_reconciled = status.is_some_and(|status| status.observed_generation.is_some());
        let running = self.stateful_set.as_ref().filter(|_| !is_reconciled);
        status
            .and_then(|status| status.image.clone())
            .or_else(|| running.and_then(build::image_of))
    }

    /// Returns whether all responding brokers have disks of a different cluster. No Topic may be
    /// reconciled against them.
    pub(super) fn is_foreign_cluster(&self) -> bool {
        self.brokers().next().is_some() && self.brokers().all(|broker| self.is_foreign(broker))
    }

    fn is_foreign(&self, broker: &GetBrokerResponse) -> bool {
        let expected_id = self
            .secret
            .as_ref()
            .filter(|secret| secret.formed)
            .and_then(|secret| secret.cluster_id.as_ref());
        expected_id.is_some_and(|expected_id| *expected_id != broker.cluster_id)
    }
}

/// The Secret `<cluster>-internal`: the cluster's identity, and the shared secret with which its
/// brokers and operator authenticate.
#[derive(Clone, Default, PartialEq, Eq)]
pub(super) struct InternalSecret {
    /// 64 hexadecimal digits.
    pub(super) secret: String,
    /// UUID of the cluster, once it has been chosen.
    pub(super) cluster_id: Option<String>,
    /// The `resourceVersion` of the Secret when it was read.
    pub(super) resource_version: Option<String>,
    /// Whether the cluster has been formed. From then on, an empty disk means data loss.
    pub(super) formed: bool,
    /// A second secret that brokers accept during a rotation.
    pub(super) accepted: Option<String>,
    /// The progress of that rotation.
    pub(super) rotation: Option<String>,
    /// Whether an older operator has created it without the annotations against pruning.
    pub(super) lacks_annotations: bool,
}

impl InternalSecret {
    pub(super) fn read(secret: &Secret) -> InternalSecret {
        let text = |key: &str| {
            let value = secret.data.as_ref()?.get(key)?;
            let text = String::from_utf8_lossy(&value.0).trim().to_owned();
            (!text.is_empty()).then_some(text)
        };
        InternalSecret {
            resource_version: secret.resource_version(),
            secret: text("secret").unwrap_or_default(),
            cluster_id: text("clusterId"),
            formed: text("formed").as_deref() == Some("true"),
            accepted: text(rotation::ACCEPTED_KEY),
            rotation: text(rotation::PROGRESS_KEY),
            lacks_annotations: !retained::is_annotated(secret),
        }
    }

    /// Returns whether the secret has the format that brokers require.
    pub(super) fn is_usable(&self) -> bool {
        self.secret.len() == 64 && self.secret.bytes().all(|digit| digit.is_ascii_hexdigit())
    }
}

/// Reads the observed state from the API server and the brokers.
pub(super) async fn dereference(
    context: &Context,
    cluster: &Cluster,
) -> kube::Result<ObservedState> {
    let namespace = cluster.namespace().unwrap_or_default();
    let name = cluster.name_any();
    let client = &context.client;
    let secrets: Api<Secret> = Api::namespaced(client.clone(), &namespace);
    let sets: Api<StatefulSet> = Api::namespaced(client.clone(), &namespace);
    let pods: Api<Pod> = Api::namespaced(client.clone(), &namespace);
    let claims: Api<PersistentVolumeClaim> = Api::namespaced(client.clone(), &namespace);
    let list_params = ListParams::default().labels(&build::selector(&name));
    let secret_name = internal_secret_name(&name);
    let budget = disruption::read_budget(context, cluster).await?;
    let (secret, tier_secret, stateful_set, pods, claims) = futures::try_join!(
        secrets.get_opt(&secret_name),
        tier_secret(&secrets, cluster),
        sets.get_opt(&name),
        pods.list(&list_params),
        claims.list(&list_params),
    )?;
    let secret = secret.as_ref().map(InternalSecret::read);
    let tier_keys = tier_secret.as_ref().map(keys_with_values);
    let has_tls = pods
        .iter()
        .any(|pod| InternalTls::of(&pod.metadata).is_some());
    let certificates = if has_tls || cluster.spec.security.is_some() {
        security::read_certificates(&secrets, cluster).await?
    } else {
        Certificates::default()
    };
    let hosts: Vec<HostAddress> = pods
        .iter()
        .filter_map(|pod| host_address(cluster, pod))
        .collect();
    let slots =
        group_into_slots(cluster, stateful_set.as_ref(), pods.items, claims.items).into_iter();
    let is_single_broker = slots.len() == 1;
    let nodes = nodes::list(context).await;
    // A rejected or paused spec must not change the racks.
    let accepted = cluster.last_valid_spec();
    let rack_label = accepted.as_ref().unwrap_or(&cluster.spec).rack_label();
    let slots = slots.map(|mut slot| {
        slot.nodes = nodes.clone();
        slot.endpoint = endpoint(cluster, &slot, secret.as_ref(), &certificates);
        inspect_slot(context, is_single_broker, rack_label, hosts.clone(), slot)
    });
    let mut observed = ObservedState {
        slots: join_all(slots).await,
        nodes,
        secret,
        tier_keys,
        stateful_set,
        budget,
        certificates,
        bucket: cluster
            .status
            .as_ref()
            .and_then(|status| status.tier.clone()),
        ..ObservedState::default()
    };
    observed.placement_finding = placement::finding(cluster, &observed);
    find_creation_errors(context, &namespace, &mut observed).await;
    query_quorum(context, &mut observed).await;
    query_recovery_plans(context, &mut observed).await;
    if let Some(serving) = observed.serving.first() {
        observed.findings = findings::collect(context, &observed.serving, &cluster.spec.config)
            .await
            .ok();
        observed.upgrade = upgrade::plan(context, serving).await;
        let security = context.brokers.security(serving).await.ok();
        observed.login = security.map(|it| {
            if it.login_required {
                Login::Required
            } else {
                Login::Optional
            }
        });
        if observed.bucket.is_none() && may_have_tier(cluster) {
            let url = context
                .brokers
                .tier_url_in_use(serving)
                .await
                .ok()
                .flatten();
            observed.bucket = url.map(|url| headwater_crds::bucket_of(&url));
        }
    }
    Ok(observed)
}

/// Groups pods and claims into slots by ordinal.
fn group_into_slots(
    cluster: &Cluster,
    set: Option<&StatefulSet>,
    mut pods: Vec<Pod>,
    mut claims: Vec<PersistentVolumeClaim>,
) -> Vec<Slot> {
    let slot = |name: String| {
        let claim = take_by_name(&mut claims, &build::claim_name(&name));
        let uid = claim.as_ref().and_then(|claim| claim.uid());
        let mut broker_status = cluster.status.iter().flat_map(|status| &status.brokers);
        let broker_status = broker_status
            .find(|broker_status| broker_status.pod == name && broker_status.claim_uid == uid);
        Slot {
            last_status: broker_status.cloned().unwrap_or_default(),
            pod: take_by_name(&mut pods, &name),
            claim,
            name,
            ..Slot::default()
        }
    };
    let mut slots: Vec<Slot> = build::pod_names(&cluster.name_any()).map(slot).collect();
    let last = slots
        .iter()
        .rposition(|slot| slot.pod.is_some() || slot.claim.is_some());
    // Cover the replica counts of both specs, because the last valid spec stays in effect if the
    // current one is rejected.
    let last_valid = cluster.last_valid_spec();
    let specs = [&cluster.spec].into_iter().chain(&last_valid);
    let counts = specs.map(|spec| {
        let kept = set
            .and_then(|set| set.spec.as_ref()?.replicas)
            .unwrap_or(1)
            .max(cluster.replicas());
        let has_spare = slots
            .iter()
            .any(|slot| moving::may_need_new_volume(spec, slot));
        let count = spec
            .replicas
            .map_or(last.map_or(0, |it| it + 1).max(kept as usize), |it| {
                it as usize
            });
        count + usize::from(has_spare)
    });
    let count = counts.fold(last.map_or(0, |last| last + 1), usize::max);
    slots.truncate(count);
    slots
}

/// Returns the address that DNS should have for a pod: that of the Services' first IP family.
fn host_address(cluster: &Cluster, pod: &Pod) -> Option<HostAddress> {
    let family = cluster
        .spec
        .service
        .as_ref()
        .and_then(|it| it.ip_families.first());
    let status = pod.status.as_ref()?;
    let mut ips = status.pod_ips.iter().flatten().map(|it| &it.ip);
    let preferred =
        family.and_then(|family| ips.find(|ip| ip.contains(':') == (*family == IpFamily::IPv6)));
    Some(HostAddress {
        host: build::host_name(cluster, &pod.name_any()),
        ip: preferred.or(status.pod_ip.as_ref())?.clone(),
    })
}

/// Reads why pods are missing. Only the StatefulSet's events have the API server's response.
async fn find_creation_errors(context: &Context, namespace: &str, observed: &mut ObservedState) {
    let Some(set) = &observed.stateful_set else {
        return;
    };
    let count = set
        .spec
        .as_ref()
        .and_then(|spec| spec.replicas)
        .unwrap_or(1) as usize;
    if observed
        .slots
        .iter()
        .take(count)
        .all(|slot| slot.pod.is_some())
    {
        return;
    }
    let of_set = ListParams::default().fields(&format!(
        "involvedObject.uid={}",
        set.uid().unwrap_or_default()
    ));
    let events = Api::<Event>::namespaced(context.client.clone(), namespace)
        .list(&of_set)
        .await;
    let events = events.map(|it| it.items).unwrap_or_default();
    for slot in observed
        .slots
        .iter_mut()
        .take(count)
        .filter(|slot| slot.pod.is_none())
    {
        let is_about_pod = |event: &&Event| {
            let mut words = event.message.iter().flat_map(|it| it.split([' ', '"']));
            words.any(|word| word == slot.name)
        };
        let has_failed = |event: &&Event| event.reason.as_deref() == Some("FailedCreate");
        let newest = events
            .iter()
            .filter(is_about_pod)
            .max_by_key(|it| (it.last_timestamp.clone(), has_failed(it)));
        slot.creation_error = newest.filter(has_failed).and_then(|it| it.message.clone());
    }
}

/// Asks the brokers with data about a recovery, if the quorum is missing and so is a volume.
async fn query_recovery_plans(context: &Context, observed: &mut ObservedState) {
    let is_formed = observed.secret.as_ref().is_some_and(|it| it.formed);
    let has_foreign_broker = observed
        .brokers()
        .any(|it| !it.disk_empty && observed.is_foreign(it));
    if !is_formed
        || has_foreign_broker
        || observed.quorum.is_some()
        || !observed.slots.iter().any(Slot::has_lost_volume)
    {
        return;
    }
    let intact = observed
        .slots
        .iter_mut()
        .filter(|it| it.broker.is_some() && !it.has_lost_volume());
    join_all(intact.map(|slot| async move {
        let response = context.brokers.plan_recovery(slot.endpoint.as_ref()?).await;
        slot.recovery_plan = match response {
            Ok(plan) => Some(Some(plan)),
            Err(BrokerError::Rejected { .. }) => Some(None),
            Err(_) => None,
        };
        Some(())
    }))
    .await;
}

/// Returns the endpoint of a running pod. The secret never goes in plain text to one with TLS.
fn endpoint(
    cluster: &Cluster,
    slot: &Slot,
    secret: Option<&InternalSecret>,
    certificates: &Certificates,
) -> Option<BrokerEndpoint> {
    let trust = match InternalTls::of(&slot.pod.as_ref()?.metadata) {
        Some(_) => Some(Trust {
            name: build::internal_address(cluster, &slot.name),
            ca: certificates.ca()?.to_owned(),
        }),
        None => None,
    };
    Some(BrokerEndpoint {
        address: internal_listener_address(slot)?,
        secret: secret?.secret.clone(),
        trust,
    })
}

/// Fills in the node and broker state of a slot.
async fn inspect_slot(
    context: &Context,
    is_single_broker: bool,
    rack_label: &str,
    hosts: Vec<HostAddress>,
    mut slot: Slot,
) -> Slot {
    if let Some(name) = slot.node_name().or(slot.last_status.node.as_ref()) {
        slot.node = nodes::node(context, &slot.nodes, name).await;
    }
    slot.volume = nodes::volume(context, slot.claim.as_ref()).await;
    slot.warning = warnings::latest(context, &slot).await;
    if !is_single_broker {
        slot.zone = zone_of(&slot, rack_label);
        slot.stranded = classify_stranded_volume(context, &slot).await;
    }
    let Some(endpoint) = slot.endpoint.take() else {
        return slot;
    };
    let described = tokio::time::timeout(
        DESCRIBE_TIMEOUT,
        context.brokers.describe_broker(&endpoint, hosts),
    )
    .await;
    let timed_out = |_| {
        Err(BrokerError::Unreachable(format!(
            "no response within {DESCRIBE_TIMEOUT:?}"
        )))
    };
    match described.unwrap_or_else(timed_out) {
        Ok(broker) if broker.node_name == slot.name => slot.broker = Some(broker),
        Ok(other) => {
            let cause = format!("its address now belongs to pod {}", other.node_name);
            slot.describe_error = Some(BrokerError::Unreachable(cause));
        }
        Err(error) => slot.describe_error = Some(error),
    }
    slot.endpoint = Some(endpoint);
    slot
}

/// Returns the rack of the slot's node. If the Node cannot be read, a pod that has not moved keeps
/// the zone in the status.
fn zone_of(slot: &Slot, rack_label: &str) -> Option<String> {
    match &slot.node {
        Lookup::Found(node) => node.labels.get(rack_label).cloned(),
        Lookup::Absent => None,
        Lookup::Unknown(_) => {
            let has_stayed = slot.node_name() == slot.last_status.node.as_ref();
            slot.last_status.zone.clone().filter(|_| has_stayed)
        }
    }
}

async fn classify_stranded_volume(context: &Context, slot: &Slot) -> Option<StrandedVolume> {
    slot.unschedulable().filter(|_| slot.node.is_absent())?;
    let volume = slot.claim.as_ref()?.spec.as_ref()?.volume_name.as_ref()?;
    let node = slot.last_status.node.as_ref()?;
    Some(volume::classify(context, (volume, &slot.volume), node).await)
}

/// Finds the serving brokers, and moves the first one with a current view of the quorum to the
/// front.
async fn query_quorum(context: &Context, observed: &mut ObservedState) {
    let is_serving = |slot: &&Slot| {
        slot.broker_if(BrokerState::Serving)
            .is_some_and(|broker| !observed.is_foreign(broker))
    };
    let serving: Vec<&Slot> = observed.slots.iter().filter(is_serving).collect();
    observed.serving = serving
        .iter()
        .filter_map(|slot| slot.endpoint.clone())
        .collect();
    // Accept a membership only if it has a leader and accounts for every serving broker. A broker
    // restored from an old backup leads a stale quorum of its own, which does not list the other
    // brokers.
    let is_current = |quorum: &GetMembersResponse| {
        quorum.quorum_leader.is_some()
            && serving
                .iter()
                .all(|slot| slot.member(quorum).is_some() || slot.is_retired(quorum))
    };
    for index in 0..observed.serving.len() {
        let response = context.brokers.members(&observed.serving[index]).await;
        observed.quorum = response.ok().filter(is_current);
        if observed.quorum.is_some() {
            return observed.serving.swap(0, index);
        }
    }
}

/// Returns whether a broker may have a tier: the spec sets one, or may have done so before its
/// latest change.
fn may_have_tier(cluster: &Cluster) -> bool {
    let observed_generation = cluster
        .status
        .as_ref()
        .and_then(|status| status.observed_generation);
    cluster.spec.tier.is_some() || observed_generation != cluster.metadata.generation
}

/// Gets the tier's credentials Secret by name, if the spec refers to one. Only the broker uses its
/// values.
async fn tier_secret(secrets: &Api<Secret>, cluster: &Cluster) -> kube::Result<Option<Secret>> {
    let tier = cluster.spec.tier.as_ref();
    match tier.and_then(|tier| tier.credentials_secret.as_ref()) {
        Some(secret_ref) => secrets.get_opt(&secret_ref.name).await,
        None => Ok(None),
    }
}

fn keys_with_values(secret: &Secret) -> BTreeSet<String> {
    secret
        .data
        .iter()
        .flatten()
        .filter(|(_, value)| !value.0.is_empty())
        .map(|(key, _)| key.clone())
        .collect()
}

fn take_by_name<K: kube::ResourceExt>(objects: &mut Vec<K>, name: &str) -> Option<K> {
    let index = objects
        .iter()
        .position(|object| object.name_any() == name)?;
    Some(objects.swap_remove(index))
}

/// Returns the address of a running pod's internal listener.
fn internal_listener_address(slot: &Slot) -> Option<String> {
    slot.container()?.state.as_ref()?.running.as_ref()?;
    let ip = slot.pod.as_ref()?.status.as_ref()?.pod_ip.as_ref()?;
    Some(if ip.contains(':') {
        format!("[{ip}]:{INTERNAL_PORT}")
    } else {
        format!("{ip}:{INTERNAL_PORT}")
    })
}
