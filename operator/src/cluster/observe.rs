//! Pure functions that say why a broker is not serving: the pod, its node, the cause and the remedy.

mod claim;
mod container;
mod lifecycle;
mod node;
mod scheduling;

use headwater_crds::{Readiness, Reason};
use headwater_proto::internal::v1::BrokerState;

pub(super) use self::node::node_state;
use super::slot::Slot;

/// Maximum length of a text from Kubernetes or a broker in a condition.
const QUOTE_CHARS_MAX: usize = 600;

struct Problem {
    reason: Reason,
    message: String,
    /// False for a step of a normal start or stop.
    is_fault: bool,
}

impl Problem {
    fn fault(reason: Reason, message: String) -> Problem {
        Problem {
            reason,
            message,
            is_fault: true,
        }
    }

    fn waiting(message: String) -> Problem {
        Problem {
            reason: Reason::BrokerNotReady,
            message,
            is_fault: false,
        }
    }

    fn into_readiness(self) -> Readiness {
        Readiness::Reconciling {
            reason: self.reason,
            message: self.message,
        }
    }
}

/// Returns the most severe reason why a broker is not serving, or `None` if all are serving. A
/// fault ranks above a broker that is merely starting or waiting to join, often because of that fault.
pub(super) fn worst_blocker(slots: &[Slot]) -> Option<Readiness> {
    let problems = slots.iter().filter_map(problem);
    let worst = problems.min_by_key(|problem| match problem.reason {
        Reason::Forming => 3,
        Reason::BrokerNotReady if !problem.is_fault => 2,
        Reason::BrokerNotReady => 1,
        _ => 0,
    });
    worst.map(Problem::into_readiness)
}

/// Returns the reason that the broker is not serving, or `None` if it is.
pub(super) fn blocker(slot: &Slot) -> Option<Readiness> {
    problem(slot).map(Problem::into_readiness)
}

/// Like [`blocker`], but `None` for a broker that starts or stops normally.
pub(super) fn fault(slot: &Slot) -> Option<String> {
    let fault = problem(slot).filter(|problem| problem.is_fault)?;
    Some(fault.message)
}

fn problem(slot: &Slot) -> Option<Problem> {
    let Some(pod) = &slot.pod else {
        return Some(lifecycle::missing(slot));
    };
    node::problem(slot)
        .or_else(|| lifecycle::stopping(slot, pod))
        .or_else(|| scheduling::problem(slot, pod))
        .or_else(|| container::problem(slot, pod))
        .or_else(|| broker_problem(slot))
}

/// Describes the broker of a pod with which Kubernetes reports no problem.
fn broker_problem(slot: &Slot) -> Option<Problem> {
    let subject = locate(slot);
    let state = match (&slot.broker, &slot.describe_error) {
        (Some(broker), _) => match broker.state() {
            BrokerState::Serving if slot.is_ready() => return None,
            BrokerState::Serving => "is serving; waiting for its readiness probe",
            BrokerState::Unformed => {
                return Some(Problem {
                    reason: Reason::Forming,
                    ..Problem::waiting(format!("{subject} is waiting to form or join a cluster"))
                });
            }
            BrokerState::Draining => "is stopping",
            BrokerState::Opening | BrokerState::Unspecified => "is opening its log",
        },
        (None, Some(error)) => {
            let message = format!(
                "{subject} is running, but the operator cannot query it: {error}. If it lasts, \
                 check that the node is up and that the operator can reach port {}",
                super::dereference::INTERNAL_PORT
            );
            return Some(Problem::fault(Reason::BrokerNotReady, message));
        }
        (None, None) if slot.node_name().is_none() && slot.container().is_none() => {
            "is waiting for the scheduler or for its volume"
        }
        (None, None) => "is starting",
    };
    Some(Problem::waiting(format!("{subject} {state}")))
}

/// Names a pod, and its node if it has one.
fn locate(slot: &Slot) -> String {
    match slot.node_name() {
        Some(node) => format!("pod {} on node {node}", slot.name),
        None => format!("pod {}", slot.name),
    }
}

/// Prepares another program's text for use inside a sentence.
fn quote(text: &str) -> String {
    let text = text.trim().trim_end_matches('.');
    match text.char_indices().nth(QUOTE_CHARS_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}
