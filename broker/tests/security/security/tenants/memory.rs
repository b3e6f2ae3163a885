//! The broker's resident memory under the loads of a careless tenant.

#![expect(clippy::print_stdout, reason = "the proofs report their measurements")]

mod long;

use tokio::runtime::{Handle, Runtime};
use tokio::task::block_in_place;
use v1::produce_stream_request::Message;

use super::loads::{Client, Protocol};
use super::*;

const LIMIT_MIB: u64 = 512;
const PARTITIONS: i32 = 400;
const LARGE_GROUP: &str = "shop.large";
/// Some loads never end by themselves. They are stopped after a multiple of this time.
const HOLD: Duration = Duration::from_secs(4);

#[derive(Clone, Copy, Debug, PartialEq)]
enum Load {
    Groups,
    TransactionalIds,
    Producers,
    Lists,
    ThrottledProducers,
    StalledReaders,
    UnreadOffsets,
    ConcurrentCalls,
    Connections,
}

impl Site {
    async fn prepare_loads(&self) {
        use v1::QuotaKind::{ConsumeBytes, Partitions, ProduceBytes};
        self.create_topics(PARTITIONS).await;
        self.commit_large_offsets(LARGE_GROUP, PARTITIONS).await;
        self.change(
            "namespace:shop",
            [
                limit(ProduceBytes, 10 << 20),
                limit(ConsumeBytes, 100 << 20),
                limit(Partitions, 500),
            ],
        )
        .await;
    }

    async fn commit_large_offsets(&self, group: &str, partitions: i32) {
        let offset = |partition: i32| {
            message!(GroupOffset {
                topic: "shop/wide",
                partition,
                metadata: "x".repeat(4_000)
            })
        };
        let commit = message!(CommitOffsetsRequest {
            group,
            offsets: Vec::from_iter((0..partitions).map(offset))
        });
        let mut groups = GroupServiceClient::new(self.grpc(&SHOP).await);
        assert_eq!(
            grpc_errors(groups.commit_offsets(SHOP.request(commit)).await),
            ""
        );
    }

    /// Returns the anonymous resident memory. The page cache is left out, because the kernel
    /// reclaims it on demand.
    fn resident_mib(&self) -> u64 {
        let status =
            std::fs::read_to_string(format!("/proc/{}/status", self.process.broker.pid())).unwrap();
        let (_, rest) = status.split_once("RssAnon:").expect("the broker is alive");
        rest.split_whitespace()
            .next()
            .unwrap()
            .parse::<u64>()
            .unwrap()
            >> 10
    }

    /// Applies loads at once while `bank` works. Returns the peak memory.
    fn measure(&self, loads: &[(Load, Protocol)], scale: usize) -> u64 {
        let started = Instant::now();
        let running = std::sync::Arc::new(());
        let watched = std::sync::Arc::downgrade(&running);
        let sample = || {
            let mut peak_mib = 0;
            while watched.strong_count() > 0 {
                peak_mib = peak_mib.max(self.resident_mib());
                std::thread::sleep(Duration::from_millis(20));
            }
            peak_mib
        };
        let bank = async || {
            let mut rounds = 0;
            let mut slowest = Duration::ZERO;
            while rounds == 0 || watched.strong_count() > 0 {
                let started = Instant::now();
                self.assert_bank_works().await;
                rounds += 1;
                slowest = slowest.max(started.elapsed());
                tokio::time::sleep(Duration::from_secs(1)).await;
            }
            (rounds, slowest)
        };
        let shop = join_all(
            loads
                .iter()
                .map(|(load, protocol)| Box::pin(self.apply(*load, *protocol, scale))),
        );
        // `bank` has its own runtime, so that only the broker can delay it.
        let (accepted, peak_mib, (rounds, slowest)) = std::thread::scope(|threads| {
            let peak_mib = threads.spawn(sample);
            let bank = threads.spawn(|| Runtime::new().unwrap().block_on(bank()));
            let accepted = block_in_place(|| Handle::current().block_on(shop));
            drop(running);
            (accepted, peak_mib.join().unwrap(), bank.join().unwrap())
        });
        println!(
            "{loads:?} x{scale}: {accepted:?} accepted in {:.0?}, peak {peak_mib} MiB; bank's slowest of {rounds} rounds {slowest:.1?}",
            started.elapsed()
        );
        peak_mib
    }

    /// Applies one load. Even at scale 1, every load would lock out `bank` or use more than 512 MiB
    /// if the broker did not limit it. Returns the number of groups, ids, producers or connections
    /// that the broker accepted.
    async fn apply(&self, load: Load, protocol: Protocol, scale: usize) -> usize {
        let connections = match (load, protocol) {
            (Load::Groups, _) => return self.add_groups(protocol, 6_000 * scale).await,
            (Load::TransactionalIds, _) => {
                return self.add_transactional_ids(protocol, 54_000 * scale).await;
            }
            (Load::Producers, _) => {
                return self
                    .add_producers(protocol, 10_000 * scale, PARTITIONS)
                    .await;
            }
            (Load::Lists | Load::UnreadOffsets, _) => 60,
            (Load::StalledReaders, Protocol::Grpc) => 20,
            (Load::ThrottledProducers | Load::StalledReaders, _) => 90,
            (Load::ConcurrentCalls, Protocol::Grpc) => 8,
            (Load::ConcurrentCalls, Protocol::Kafka) => 10,
            (Load::Connections, _) => 2_000,
        };
        let mut clients = self.clients(protocol, &SHOP, connections * scale).await;
        if load == Load::Lists {
            clients.extend(self.clients(protocol, &GUEST, 30 * scale).await);
        }
        let large = batch(&[&"x".repeat(1_000_000)]);
        let work = join_all(
            clients
                .iter_mut()
                .map(|it| Box::pin(run_client(it, load, &large))),
        );
        drop(timeout(HOLD * scale as u32, work).await);
        clients.len()
    }
}

/// Ignores errors, because the broker may reject or disconnect this tenant.
async fn run_client(client: &mut Client, load: Load, large: &Batch) {
    match (load, &mut *client) {
        (Load::Lists, Client::Kafka(kafka)) => drop(
            kafka
                .try_call(4, &kafka::ListGroupsRequest::default())
                .await,
        ),
        (Load::Lists, Client::Grpc(channel, login)) => drop(
            GroupServiceClient::new(channel.clone())
                .list_groups(login.request(Default::default()))
                .await,
        ),
        (Load::ThrottledProducers, Client::Kafka(_)) => {
            for _ in 0..8 {
                drop(client.produce("shop.large", 0..1, large, None).await);
            }
        }
        (Load::ThrottledProducers, Client::Grpc(channel, login)) => {
            let open = Message::Open(message!(ProduceStreamOpen {
                default_topic: "shop/large"
            }));
            let batch = Message::Batch(message!(ProduceStreamBatch {
                batch: large.bytes().clone()
            }));
            let messages = std::iter::once(open).chain(std::iter::repeat_n(batch, 8));
            let requests =
                stream::iter(messages.map(|message| message!(ProduceStreamRequest { message })));
            if let Ok(mut responses) = ProducerServiceClient::new(channel.clone())
                .produce_stream(login.request(requests))
                .await
            {
                first_error(responses.get_mut()).await;
            }
        }
        (Load::StalledReaders, Client::Kafka(kafka)) => {
            for _ in 0..20 {
                drop(kafka.try_send(12, &kafka_fetch("shop.large", 0)).await);
            }
            std::future::pending().await
        }
        (Load::StalledReaders, Client::Grpc(channel, login)) => {
            let request = v1::SubscribeRequest {
                encoding: v1::Encoding::Batches.into(),
                ..subscribe_request("shop/large")
            };
            let subscribe = async |_| {
                ConsumerServiceClient::new(channel.clone())
                    .subscribe(login.request(request.clone()))
                    .await
            };
            let _streams = join_all((0..40).map(subscribe)).await;
            std::future::pending().await
        }
        (Load::UnreadOffsets, Client::Kafka(kafka)) => {
            let request = kafka::OffsetFetchRequest::default()
                .with_group_id(kafka::GroupId(LARGE_GROUP.into()))
                .with_topics(None);
            for _ in 0..20 {
                drop(kafka.try_send(7, &request).await);
            }
            std::future::pending().await
        }
        (Load::UnreadOffsets, Client::Grpc(channel, login)) => {
            let call = async |_| {
                let mut client = tonic::client::Grpc::new(channel.clone());
                client.ready().await.ok()?;
                let request = login.request(message!(FetchOffsetsRequest { group: LARGE_GROUP }));
                let path = "/headwater.v1.GroupService/FetchOffsets".parse().unwrap();
                client
                    .server_streaming(request, path, tonic_prost::ProstCodec::<_, ()>::default())
                    .await
                    .ok()
            };
            let _responses = join_all((0..10).map(call)).await;
            std::future::pending().await
        }
        (Load::ConcurrentCalls, Client::Grpc(..)) => {
            drop(client.produce("shop.wide", 0..100, large, None).await)
        }
        (Load::ConcurrentCalls, Client::Kafka(kafka)) => {
            let waiting = kafka_fetch("shop.large", 19)
                .with_min_bytes(1 << 20)
                .with_max_wait_ms(10_000);
            drop(kafka.try_call(12, &waiting).await);
        }
        _ => {}
    }
}

async fn assert_within_limit(load: Load, protocol: Protocol) {
    let site = Site::start(&[]).await;
    site.prepare_loads().await;
    if load == Load::Lists {
        site.add_groups(Protocol::Kafka, 5_000).await;
    }
    let peak_mib = site.measure(&[(load, protocol)], 1);
    assert!(peak_mib < LIMIT_MIB / 2, "{peak_mib} MiB");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs CPU time for 5,000 groups"]
async fn exhaustive_lists_of_groups_stay_within_the_budget() {
    assert_within_limit(Load::Lists, Protocol::Kafka).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs a GiB of memory"]
async fn exhaustive_throttled_produce_streams_stay_within_the_budget() {
    assert_within_limit(Load::ThrottledProducers, Protocol::Grpc).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs a GiB of memory"]
async fn exhaustive_stalled_subscribers_stay_within_the_budget() {
    assert_within_limit(Load::StalledReaders, Protocol::Grpc).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs a GiB of memory"]
async fn exhaustive_unread_offsets_stay_within_the_budget() {
    for protocol in [Protocol::Kafka, Protocol::Grpc] {
        assert_within_limit(Load::UnreadOffsets, protocol).await;
    }
}
