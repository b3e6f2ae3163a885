//! Reports a disk that is much fuller than the others.

use super::{Finding, FindingReason};
use crate::ids::BrokerId;
use crate::metadata::{AdminState, Image};
use crate::placement::{BalancePolicy, BalancerStatus, Imbalance, Loads, Obstacle};

/// An emptier disk has so much space left that an imbalance needs no action.
const USED_PERCENT_MIN: u32 = 50;

/// Reports the fullest disk if it is far above the mean, and no balancer is relieving it.
/// `balancer` is `None` if automatic balancing is off.
pub fn imbalance_finding(
    image: &Image,
    loads: &Loads,
    policy: &BalancePolicy,
    balancer: Option<BalancerStatus>,
) -> Option<Finding> {
    let disk = loads.fullest_disk().filter(|it| {
        it.used_percent >= USED_PERCENT_MIN && it.percent_above_mean >= 2 * policy.threshold_percent
    })?;
    let (cause, remedy) = explain(image, loads, policy, disk.broker, balancer)?;
    let message = format!(
        "its replicas use {}% of its disk, which is {}% more than the mean. {cause}",
        disk.used_percent, disk.percent_above_mean
    );
    let subject = format!("broker {}", disk.broker);
    Some(Finding::new(FindingReason::DiskImbalance, subject, message).with_remedy(remedy))
}

/// Returns why a broker's disk stays full, and the remedy.
fn explain(
    image: &Image,
    loads: &Loads,
    policy: &BalancePolicy,
    broker: BrokerId,
    balancer: Option<BalancerStatus>,
) -> Option<(String, &'static str)> {
    if image.broker(broker)?.admin_state == AdminState::Drained {
        let cause = "Balancing leaves out a drained broker".to_owned();
        return Some((
            cause,
            "end its drain as BROKER_DRAINED describes, then rebalance",
        ));
    }
    let is_moving_away = image
        .all_partitions()
        .any(|(_, it)| it.replicas.contains(&broker) && !it.final_replicas().contains(&broker));
    if is_moving_away {
        let cause = "The moves away from it have not finished".to_owned();
        let remedy =
            "wait for them. If a target is down or full, follow the finding about that broker";
        return (balancer != Some(BalancerStatus::Moving)).then_some((cause, remedy));
    }
    let imbalance = Imbalance::of(image, loads, policy)?;
    match (imbalance.obstacle, balancer) {
        (Some(obstacle), _) => Some((format!("No move helps: {obstacle}"), remedy_for(obstacle))),
        (None, None) => Some((
            "Automatic balancing is off".to_owned(),
            "run `headwater cluster rebalance`, or turn on balance.automatic",
        )),
        (None, Some(status @ BalancerStatus::Paused(_))) => Some((
            format!("Automatic balancing is {status}"),
            "it continues once that cause is gone; watch this broker's free space until then",
        )),
        (None, Some(_)) => None,
    }
}

fn remedy_for(obstacle: Obstacle) -> &'static str {
    match obstacle {
        Obstacle::Placement => "grow this broker's volume, or add a broker to its rack",
        Obstacle::Immovable => {
            "bring its partitions in sync, and use a tier that all brokers reach; or grow this broker's volume"
        }
        Obstacle::Space => "grow the volumes, add a broker, or shorten retention",
        Obstacle::Quota => "raise that tenant's storage quota, or grow this broker's volume",
        Obstacle::Size => {
            "grow this broker's volume, or shorten the retention of its largest topics; more partitions would spread their new records"
        }
    }
}
