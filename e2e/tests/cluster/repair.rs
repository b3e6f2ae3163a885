//! The operator's repair of a broker that is down, and the broker's return.

use headwater_client::Record;
use headwater_e2e::{Broker, read_all};
use headwater_proto::internal::v1::change_members_request::Change;
use headwater_proto::internal::v1::member_service_client::MemberServiceClient;
use headwater_proto::internal::v1::{
    ChangeMembersRequest, GetMembersRequest, Rebalance, Repair, RepairProgress,
};
use headwater_wait::observe;
use tonic::Request;
use tonic::transport::Channel;

use crate::fixture::{WAIT, run, start};

const RECORDS: usize = 100;

/// The internal listener of a broker, as the operator uses it.
struct Members {
    client: MemberServiceClient<Channel>,
    secret: String,
}

impl Members {
    async fn connect(broker: &Broker) -> Members {
        let setting = |name| {
            let mut settings = broker.options().settings.iter();
            settings.find_map(|it| it.strip_prefix(name)).unwrap()
        };
        let address = format!("http://{}", setting("listen.internal="));
        Members {
            client: MemberServiceClient::connect(address).await.unwrap(),
            secret: std::fs::read_to_string(setting("internal.secret_file=")).unwrap(),
        }
    }

    fn request<T>(&self, message: T) -> Request<T> {
        let mut request = Request::new(message);
        let bearer = format!("Bearer {}", self.secret).parse().unwrap();
        let metadata = request.metadata_mut();
        metadata.insert("authorization", bearer);
        metadata.insert("headwater-role", "operator".parse().unwrap());
        request
    }

    async fn change(&self, change: Change) -> tonic::Result<()> {
        let change = Some(change);
        let request = self.request(ChangeMembersRequest { change });
        self.client.clone().change_members(request).await.map(drop)
    }

    /// Waits until the last broker's progress is `expected`. A live broker has none.
    async fn await_progress(&self, expected: Option<RepairProgress>) {
        WAIT.until("the repair progresses", async || {
            let request = self.request(GetMembersRequest::default());
            let response = self.client.clone().get_members(request).await.unwrap();
            let progress = response.into_inner().members[3].repair;
            observe(progress, |it| *it == expected)
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs four broker processes, and is slow"]
async fn a_repair_copies_the_replicas_and_the_broker_returns_with_its_last_copy() {
    let (mut brokers, _secret) = start(4, &[]);
    let client = brokers[0].client().await;
    for (topic, factor, replicas) in [("three", 3, "4,1,2"), ("one", 1, "4")] {
        let create = format!("topic create {topic} --partitions 1 --replication-factor {factor}");
        run(&brokers[0], &create);
        let place = format!("cluster move {topic} 0 --to {replicas} --yes --wait");
        run(&brokers[0], &place);
        let records = vec![Record::default(); RECORDS];
        client.append(topic, 0, None, records).await.unwrap();
    }
    let members = Members::connect(&brokers[0]).await;
    let broker_ids = vec![4];
    let repair = Change::Repair(Repair { broker_ids });
    let rejected = members.change(repair.clone()).await.unwrap_err();
    assert!(rejected.message().contains("it is live"), "{rejected}");

    brokers[3].kill();
    let repaired = RepairProgress {
        without_source: 1,
        at_risk: 1,
        ..RepairProgress::default()
    };
    WAIT.until("the broker is fenced", async || {
        members.change(repair.clone()).await
    })
    .await;
    members.await_progress(Some(repaired)).await;
    // Broker 3 has taken the place of the preferred leader, so it serves its own copy.
    let partitions = client.admin().list_partitions("three").await.unwrap();
    assert_eq!(partitions[0].replicas, [3, 1, 2]);
    assert_eq!(partitions[0].leader, 3);
    assert_eq!(read_all(&client, "three").await.len(), RECORDS);

    brokers[3].restart();
    members.await_progress(None).await;
    let rebalance = Change::Rebalance(Rebalance::default());
    members.change(rebalance).await.unwrap();
    for topic in ["one", "three"] {
        assert_eq!(read_all(&client, topic).await.len(), RECORDS);
    }
}
