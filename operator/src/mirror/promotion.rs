//! The attempts to apply one value of `spec.promote`. They run in the background, because a planned
//! promotion takes at least 10 seconds, and much longer if it verifies a topic.

use std::time::{Duration, Instant};

use headwater_crds::{Mirror, Promote, PromotionStatus};
use headwater_proto::v1;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use k8s_openapi::jiff::Timestamp;
use tokio::task::JoinSet;

use crate::brokers::{BrokerError, ResponseFuture};

/// Pause after an attempt that a check has blocked. Each attempt sends requests to all brokers of
/// the source.
const RETRY_AFTER: Duration = Duration::from_secs(5);

/// The state of a promotion. Dropping it cancels the attempt in flight.
pub(super) struct Promotion {
    request: Option<Promote>,
    /// The attempt in flight, if any. The set never has more than one task.
    attempt: JoinSet<Result<v1::PromoteMirrorResponse, BrokerError>>,
    result: Option<PromotionStatus>,
    retry_at: Instant,
}

impl Promotion {
    pub(super) fn new(mirror: &Mirror) -> Promotion {
        Promotion {
            request: mirror.spec.promote.clone(),
            attempt: JoinSet::new(),
            result: recorded(mirror),
            retry_at: Instant::now(),
        }
    }

    pub(super) fn is_requested_by(&self, mirror: &Mirror) -> bool {
        self.request == mirror.spec.promote
    }

    /// Whether to start an attempt. A completed promotion is not repeated, because its patterns
    /// could match topics that were added later.
    pub(super) fn is_due(&self) -> bool {
        self.attempt.is_empty()
            && self
                .result
                .as_ref()
                .is_none_or(|it| it.completed_at.is_none())
            && self.retry_at <= Instant::now()
    }

    pub(super) fn start(&mut self, call: ResponseFuture<v1::PromoteMirrorResponse>) {
        self.attempt.spawn(call);
    }

    /// Returns whether an attempt has ended since the last call.
    pub(super) fn poll(&mut self) -> bool {
        let (Some(joined), Some(request)) = (self.attempt.try_join_next(), &self.request) else {
            return false;
        };
        let (blockers, warnings) = match joined {
            Ok(Ok(response)) if response.blockers.is_empty() && response.topics.is_empty() => {
                let blocker = "spec.promote.topics matches no topic of the mirror; correct it";
                (vec![blocker.to_owned()], response.warnings)
            }
            Ok(Ok(response)) => (response.blockers, response.warnings),
            Ok(Err(error)) => (vec![error.to_string()], Vec::new()),
            Err(error) => (vec![error.to_string()], Vec::new()),
        };
        // Drop fractions of a second. The API server stores whole seconds, and an unchanged status
        // must equal the stored one.
        let now = Timestamp::from_second(Timestamp::now().as_second()).unwrap_or_default();
        self.result = Some(PromotionStatus {
            request: request.clone(),
            completed_at: blockers.is_empty().then_some(Time(now)),
            blockers,
            warnings,
        });
        self.retry_at = Instant::now() + RETRY_AFTER;
        true
    }

    pub(super) fn result(&self) -> Option<PromotionStatus> {
        self.result.clone()
    }
}

/// Returns the result in the status, if it belongs to the current `spec.promote`.
pub(super) fn recorded(mirror: &Mirror) -> Option<PromotionStatus> {
    let result = mirror.status.as_ref()?.promotion.clone()?;
    (Some(&result.request) == mirror.spec.promote.as_ref()).then_some(result)
}
