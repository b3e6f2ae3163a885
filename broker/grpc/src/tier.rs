//! `TierService`.

use std::collections::HashMap;
use std::time::Duration;

use headwater_boxed::boxed;
use headwater_broker_service::facade::{VerifyEvent, VerifySummary};
use headwater_broker_service::peer::fan_out::report_timeout;
use headwater_broker_service::runtime::auth::{Principal, Resource};
use headwater_broker_service::runtime::limits::REPORT_TIMEOUT;
use headwater_proto::v1;
use headwater_proto::v1::tier_service_server::TierService;
use headwater_proto::v1::verify_tier_response::Event;
use headwater_tier::{ProblemKind, VerifyDepth};
use tokio::sync::mpsc;
use tokio::time::Instant;
use tokio_stream::wrappers::ReceiverStream;
use tonic::codegen::BoxStream;
use tonic::{Request, Response, Status};

use super::Service;

/// Interval between the progress messages of a verification.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(2);

/// Maximum number of messages queued for a slow client. The verification pauses while the queue is
/// full.
const EVENT_QUEUE_MAX: usize = 64;

#[boxed]
impl TierService for Service {
    async fn get_tier_status(
        &self,
        request: Request<v1::GetTierStatusRequest>,
    ) -> Result<Response<v1::GetTierStatusResponse>, Status> {
        let principal = self.principal(&request);
        let timeout = report_timeout(&request);
        let topics = request.into_inner().topics;
        let reports = self.broker.reports();
        let mut status = reports.tier_status(&principal, &topics, timeout).await?;
        if !self.broker.may_describe(&principal, Resource::Cluster) {
            // The bucket, its errors and its totals concern all tenants.
            status.tier = status.tier.map(|tier| v1::TierInfo {
                reachable: tier.reachable,
                tiered_bytes: tier.tiered_bytes,
                ..v1::TierInfo::default()
            });
        }
        Ok(Response::new(status))
    }

    type VerifyTierStream = BoxStream<v1::VerifyTierResponse>;

    async fn verify_tier(
        &self,
        request: Request<v1::VerifyTierRequest>,
    ) -> Result<Response<BoxStream<v1::VerifyTierResponse>>, Status> {
        let principal = self.principal(&request);
        let v1::VerifyTierRequest { topics, checksums } = request.into_inner();
        self.broker.tier()?;
        let depth = if checksums {
            VerifyDepth::Checksum
        } else {
            VerifyDepth::Length
        };
        let (responses, stream) = mpsc::channel(EVENT_QUEUE_MAX);
        let (events, mut event_receiver) = mpsc::channel(EVENT_QUEUE_MAX);
        let broker = self.broker.clone();
        let (service, caller, requested) = (self.clone(), principal.clone(), topics.clone());
        let check =
            tokio::spawn(
                async move { broker.verify_tier(&principal, &topics, depth, events).await },
            );
        tokio::spawn(async move {
            let mut report = VerifyReport::new(checksums);
            let mut local_starts = None;
            while let Some(event) = event_receiver.recv().await {
                let Some(mut event) = report.event(event) else {
                    continue;
                };
                if let Event::Problem(problem) = &mut event
                    && !problem.held_locally
                {
                    if local_starts.is_none() {
                        local_starts = Some(service.local_starts(&caller, &requested).await);
                    }
                    let key = (problem.topic.clone(), problem.partition);
                    let start = local_starts.as_ref().and_then(|starts| starts.get(&key));
                    problem.held_locally = start.is_some_and(|start| *start <= problem.base_offset);
                }
                if responses.send(Ok(response(event))).await.is_err() {
                    // The client has disconnected. Dropping the receiver cancels the verification.
                    return;
                }
            }
            let last = match check.await {
                Ok(Ok(verified)) => {
                    service
                        .broker
                        .resolve_lost_objects(&verified.intact_partitions)
                        .await;
                    Ok(response(report.summary(&verified)))
                }
                Ok(Err(error)) => Err(Status::from(error)),
                Err(_) => Err(Status::internal(
                    "the verification failed; see the broker's log",
                )),
            };
            drop(responses.send(last).await);
        });
        Ok(Response::new(Box::pin(ReceiverStream::new(stream))))
    }
}

impl Service {
    /// Returns the oldest offset that each partition's leader still has on its local disk, by topic
    /// and partition. Empty in a single-broker cluster.
    async fn local_starts(
        &self,
        principal: &Principal,
        topics: &[String],
    ) -> HashMap<(String, i32), i64> {
        if self.broker.remote_brokers().other_brokers().is_empty() {
            return HashMap::new();
        }
        let reports = self.broker.reports();
        let status = reports.tier_status(principal, topics, REPORT_TIMEOUT).await;
        let partitions = status.unwrap_or_default().partitions.into_iter();
        let reported = partitions.filter(|partition| !partition.unreported);
        let start = |it: v1::PartitionTierStatus| ((it.topic, it.partition), it.local_start_offset);
        reported.map(start).collect()
    }
}

/// The accumulated progress of a verification.
struct VerifyReport {
    summary: v1::VerifyTierSummary,
    /// Total objects and bytes to check, once known.
    total: Option<(i64, i64)>,
    last_progress_at: Instant,
}

impl VerifyReport {
    fn new(checksums: bool) -> VerifyReport {
        VerifyReport {
            summary: v1::VerifyTierSummary {
                checksums,
                ..v1::VerifyTierSummary::default()
            },
            total: None,
            last_progress_at: Instant::now(),
        }
    }

    /// Returns the message to send for an event: every problem, and progress at intervals.
    fn event(&mut self, event: VerifyEvent) -> Option<Event> {
        match event {
            VerifyEvent::Total(objects, bytes) => {
                self.total = Some((objects as i64, bytes as i64));
                None
            }
            VerifyEvent::Progress(objects, bytes) => {
                self.summary.objects = objects as i64;
                self.summary.bytes = bytes as i64;
                if self.last_progress_at.elapsed() < PROGRESS_INTERVAL {
                    return None;
                }
                self.last_progress_at = Instant::now();
                let (objects_total, bytes_total) = self.total.unzip();
                Some(Event::Progress(v1::VerifyTierProgress {
                    objects: self.summary.objects,
                    objects_total,
                    bytes: self.summary.bytes,
                    bytes_total,
                }))
            }
            problem => {
                self.summary.problems += 1;
                Some(Event::Problem(self::problem_to_wire(problem)))
            }
        }
    }

    fn summary(mut self, verified: &VerifySummary) -> Event {
        self.summary.partitions = verified.checked_count as i64;
        self.summary.partitions_unchecked = Some(verified.skipped_count as i64);
        Event::Summary(self.summary)
    }
}

fn response(event: Event) -> v1::VerifyTierResponse {
    v1::VerifyTierResponse { event: Some(event) }
}

fn problem_to_wire(event: VerifyEvent) -> v1::TierProblem {
    let VerifyEvent::Problem {
        topic,
        partition,
        problem,
        held_locally,
    } = event
    else {
        return v1::TierProblem::default();
    };
    let kind = match problem.kind {
        ProblemKind::Missing => v1::TierProblemKind::Missing,
        ProblemKind::Length => v1::TierProblemKind::Length,
        ProblemKind::Checksum => v1::TierProblemKind::Checksum,
        ProblemKind::Unreadable => v1::TierProblemKind::Unreadable,
    };
    v1::TierProblem {
        topic,
        partition: partition as i32,
        object_key: problem.object,
        base_offset: problem.range.start.to_i64(),
        end_offset: problem.range.end.to_i64(),
        kind: kind.into(),
        detail: problem.detail,
        held_locally,
    }
}
