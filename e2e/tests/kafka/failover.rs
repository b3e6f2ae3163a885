//! A group member of every client keeps its position when its coordinator moves.

use headwater_client::{Position, ResetTo};
use headwater_e2e::{free_port, headwater};
use headwater_wait::observe;

use crate::client::{ClientProcess, ConsumedRecord, KafkaClient};
use crate::cluster::{Cluster, GROUP, WAIT};
use crate::fixture::{PARTITIONS, TOPIC};
use crate::proxy::{Fault, KafkaProxy};

/// Records per partition in each round.
const RECORDS_PER_ROUND: u64 = 10;
/// The group's offset in each partition before the member starts.
const INITIAL_OFFSET: u64 = 6;

pub(crate) async fn a_member_survives_a_restart_of_each_broker(client: &KafkaClient) {
    let mut cluster = Cluster::start().await;
    let mut member = Member::start(&cluster, client).await;
    let mut end = RECORDS_PER_ROUND;
    member.catch_up(&cluster, end).await;
    for index in 0..3 {
        // The member may be fetching these records, or committing their offsets, when the broker
        // goes down.
        cluster.produce(PARTITIONS, RECORDS_PER_ROUND).await;
        match index {
            1 => drop(cluster.brokers[index].kill()),
            _ => assert!(cluster.brokers[index].stop().success()),
        }
        cluster.produce(PARTITIONS, RECORDS_PER_ROUND).await;
        end += 2 * RECORDS_PER_ROUND;
        member.catch_up(&cluster, end).await;
        cluster.brokers[index].restart();
        cluster.wait_until_in_sync().await;
    }
    cluster.produce(PARTITIONS, RECORDS_PER_ROUND).await;
    member.catch_up(&cluster, end + RECORDS_PER_ROUND).await;
}

/// Old clients send `OffsetFetch` v1, which has no top-level error, and interpret an empty response
/// as a new group.
pub(crate) async fn a_member_retries_an_offset_fetch_at_the_new_coordinator(client: &KafkaClient) {
    let [ports, advertised] = [(); 2].map(|()| [(); 3].map(|()| free_port()));
    let cluster = Cluster::start_on(ports, advertised).await;
    let mut proxies = Vec::new();
    for (port, broker_port) in advertised.into_iter().zip(ports) {
        proxies.push(KafkaProxy::start(port, broker_port, Fault::HoldOffsetFetch));
    }
    let mut member = Member::start(&cluster, client).await;
    let coordinator = WAIT.until("the member requests its offsets", async || {
        proxies.iter().position(KafkaProxy::is_triggered)
    });
    let id = (coordinator.await + 1).to_string();
    let drain = ["broker", "drain", &id, "--yes", "--wait"];
    let drained = headwater(&cluster.brokers[0].endpoint(), &drain);
    assert!(drained.status.success(), "{drained:?}");
    proxies.iter().for_each(KafkaProxy::disarm);
    member.catch_up(&cluster, RECORDS_PER_ROUND).await;
}

/// A running member, and the offsets that it may deliver next.
struct Member {
    step: ClientProcess,
    /// For each partition, the first offset that the member has not delivered yet.
    next_offsets: [u64; PARTITIONS as usize],
    /// The group's offset in all partitions at the end of the last round.
    committed: u64,
    /// The group's offset one round earlier, and thus the lowest offset that may be redelivered.
    /// Records that were redelivered before the last commit may still be waiting in the member's
    /// output pipe.
    redelivery_min: u64,
}

impl Member {
    /// Starts the member in a group whose committed offsets are in the middle of the first round.
    async fn start(cluster: &Cluster, client: &KafkaClient) -> Member {
        cluster.produce(PARTITIONS, RECORDS_PER_ROUND).await;
        let (admin, topics) = (cluster.client.admin(), [(TOPIC.to_owned(), Vec::new())]);
        let to = ResetTo::Position(Position::Offset(INITIAL_OFFSET));
        admin
            .reset_offsets(GROUP, &topics, to, false)
            .await
            .unwrap();
        Member {
            step: cluster.start_member(client),
            next_offsets: [INITIAL_OFFSET; PARTITIONS as usize],
            committed: INITIAL_OFFSET,
            redelivery_min: INITIAL_OFFSET,
        }
    }

    /// Waits until the member has delivered and committed all partitions up to `end`.
    async fn catch_up(&mut self, cluster: &Cluster, end: u64) {
        self.committed_offsets(cluster).await;
        while self.next_offsets.iter().any(|next| *next < end) {
            let read: ConsumedRecord = self.step.take(1).await.remove(0);
            let next = &mut self.next_offsets[read.partition as usize];
            assert!(read.offset <= *next, "it skipped offset {next}: {read:?}");
            assert!(
                read.offset >= self.redelivery_min,
                "it ignored the commit of offset {}: {read:?}",
                self.redelivery_min
            );
            *next = (*next).max(read.offset + 1);
        }
        WAIT.until(&format!("offset {end} is committed"), async || {
            let offsets = self.committed_offsets(cluster).await;
            observe(offsets, |offsets| *offsets == [end; PARTITIONS as usize])
        })
        .await;
        self.redelivery_min = std::mem::replace(&mut self.committed, end);
    }

    /// Returns the group's committed offsets. Panics if a commit of an earlier round is lost.
    async fn committed_offsets(&self, cluster: &Cluster) -> Vec<u64> {
        let offsets = cluster.committed_offsets().await;
        let kept = offsets.iter().filter(|offset| **offset >= self.committed);
        assert_eq!(
            kept.count(),
            PARTITIONS as usize,
            "{offsets:?} after a commit of {}",
            self.committed
        );
        offsets
    }
}
