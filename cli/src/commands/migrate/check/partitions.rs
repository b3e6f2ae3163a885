//! Checks one broker of the source, and the partitions that it leads.

use headwater_kafka_client::KafkaSource;
use headwater_mirror::limits::FETCH_BYTES_MAX;
use headwater_mirror::source::{
    FetchRequest, NodeId, Position, Source, SourceError, SourcePartition,
};

use super::findings::{Check, Findings};
use super::rules;

/// Bytes that are fetched from each partition as a sample, enough for a usual batch. A larger batch
/// is still sampled, because Kafka ignores the limit for the first batch of a response.
const SAMPLE_BYTES: usize = 128 << 10;
/// Consecutive empty fetches that are tolerated. A source returns those while it enforces a quota.
const EMPTY_FETCHES_MAX: usize = 5;
const FETCH_WAIT_MS_MAX: u32 = 100;

/// The bytes of each partition whose size is known.
pub(super) type Sizes = Vec<(SourcePartition, u64)>;

pub(super) async fn check(
    source: &KafkaSource,
    node: NodeId,
    partitions: Vec<SourcePartition>,
) -> (Findings, Sizes) {
    use Check::{AutoCreation, CopyTime, Records, Settings, Transactions};
    let mut findings = Findings::default();
    let mut sizes = Vec::new();
    let inspector = source.inspect();
    let broker = format!("broker {node}");
    if let Err(error) = inspector.probe(node).await {
        let message = format!("{error}; a mirror needs every address in advertised.listeners");
        findings.block(Check::Brokers, &broker, message);
        findings.skip(
            &[Records, Settings, AutoCreation, Transactions, CopyTime],
            &broker,
            "no connection",
        );
        return (findings, sizes);
    }
    let settings = inspector.broker_settings(node).await;
    if let Some(settings) = findings.or_skip(&[Settings, AutoCreation], &broker, settings) {
        rules::broker_settings(&mut findings, &broker, &settings);
    }
    if partitions.is_empty() {
        return (findings, sizes);
    }
    for chunk in partitions.chunks(FETCH_BYTES_MAX / SAMPLE_BYTES) {
        if let Err(error) = first_batches(&mut findings, source, node, chunk).await {
            unreadable(&mut findings, &broker, &error);
            break;
        }
    }
    let open = inspector.open_transactions(node, &partitions).await;
    let now_ms = jiff::Timestamp::now().as_millisecond();
    for (topic, time) in findings
        .or_skip(&[Transactions], &broker, open)
        .unwrap_or_default()
    {
        if let Some(Some(time_ms)) = findings.or_skip(&[Transactions], &topic, time) {
            rules::open_transaction(&mut findings, &topic, now_ms.saturating_sub(time_ms));
        }
    }
    if let Some(stored) = findings.or_skip(&[CopyTime], &broker, inspector.sizes(node).await) {
        for partition in partitions {
            match stored
                .get(&partition.topic)
                .and_then(|it| it.get(&partition.index))
            {
                Some(bytes) => sizes.push((partition, *bytes)),
                None => findings.skip(&[CopyTime], &partition.topic, "a leader reports no size"),
            }
        }
    }
    (findings, sizes)
}

async fn first_batches(
    findings: &mut Findings,
    source: &dyn Source,
    node: NodeId,
    partitions: &[SourcePartition],
) -> Result<(), SourceError> {
    let starts = source
        .list_offsets(node, partitions, Position::LogStart)
        .await?;
    let mut pending = Vec::new();
    let mut empty_fetches = 0;
    for (partition, start) in partitions.iter().zip(starts) {
        match start {
            Ok(start) => pending.push((partition.clone(), start)),
            Err(error) => unreadable(findings, &partition.topic, &error),
        }
    }
    while !pending.is_empty() && empty_fetches < EMPTY_FETCHES_MAX {
        let request = FetchRequest {
            partitions: pending.clone(),
            wait_ms_max: FETCH_WAIT_MS_MAX,
            bytes_max: FETCH_BYTES_MAX,
            partition_bytes_max: SAMPLE_BYTES,
        };
        let mut results = source.fetch(node, request).await?.partitions.into_iter();
        empty_fetches += 1;
        pending.retain(|(partition, start)| {
            match results.next().flatten() {
                None => return true,
                Some(Ok(it)) if it.batches.is_empty() && *start < it.last_stable_offset => {
                    return true;
                }
                Some(Ok(it)) => rules::first_batch(findings, &partition.topic, it.batches),
                Some(Err(error)) => unreadable(findings, &partition.topic, &error),
            }
            empty_fetches = 0;
            false
        });
    }
    for (partition, _) in pending {
        findings.skip(
            &[Check::Records],
            &partition.topic,
            "the source returned no batch",
        );
    }
    Ok(())
}

fn unreadable(findings: &mut Findings, subject: &str, error: &SourceError) {
    match error {
        SourceError::OffsetOutOfRange => findings.skip(&[Check::Records], subject, error),
        _ => findings.block(Check::Records, subject, error),
    }
}
