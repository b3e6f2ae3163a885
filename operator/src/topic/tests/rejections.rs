//! Tests of converting broker errors to conditions.

use headwater_crds::{Readiness, Reason};

use crate::brokers::BrokerError;

fn error_readiness(error: &BrokerError) -> Readiness {
    crate::topic::converge::error_readiness(&super::topic(""), error)
}

#[test]
fn transient_errors_are_retried_and_permanent_ones_stall() {
    let unreachable = error_readiness(&BrokerError::Unreachable("no answer".to_owned()));
    assert!(matches!(
        unreachable,
        Readiness::Reconciling {
            reason: Reason::ClusterNotReady,
            ..
        }
    ));
    let stale = error_readiness(&BrokerError::Stale("revision 4".to_owned()));
    assert!(matches!(stale, Readiness::Reconciling { .. }));
    let rejected = |reason: &str| {
        error_readiness(&BrokerError::Rejected {
            reason: reason.to_owned(),
            message: "no".to_owned(),
        })
    };
    let readiness = rejected("INVALID_CONFIG");
    assert!(
        matches!(&readiness, Readiness::Stalled { reason: Reason::Refused, message } if message == "no")
    );
}
