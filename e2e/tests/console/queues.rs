//! The pages of a queue show its records by state, and redrive its dead letters.

use std::time::Duration;

use headwater_client::{Job, Worker};
use headwater_e2e::Broker;
use headwater_wait::{Wait, observe};

use crate::site::{Site, options};

/// A broker whose queue `emails` has had ten records. One is accepted, two are dead letters, two are
/// delayed and one is locked.
pub(crate) struct BusyQueue {
    _locked: (Job, Worker),
    pub(crate) broker: Broker,
}

impl BusyQueue {
    pub(crate) async fn start() -> BusyQueue {
        let broker = Broker::start_with(options(&[]));
        broker.run("topic create emails --partitions 1");
        broker.run("queue create emails --lock-duration 10m");
        let site = Site::of(&broker);
        let client = broker.client().await;
        for number in 0..10 {
            site.post("/produce?topic=emails", &format!("value=email-{number}"))
                .await;
        }
        let mut worker = client.worker("emails").prefetch(0).build().await.unwrap();
        let locked = worker.next().await.unwrap();
        worker.next().await.unwrap().accept().await.unwrap();
        for _ in 0..2 {
            worker.next().await.unwrap().reject("<img>").await.unwrap();
            let job = worker.next().await.unwrap();
            job.release_after(Duration::from_secs(3_600), "")
                .await
                .unwrap();
        }
        let written = async || {
            observe(client.admin().get_queue("emails").await.unwrap(), |it| {
                it.backlog == Some(7)
            })
        };
        Wait::seconds(60)
            .until("the dead letters are written", written)
            .await;
        BusyQueue {
            _locked: (locked, worker),
            broker,
        }
    }
}

#[tokio::test]
async fn a_queue_shows_its_states_and_never_appears_as_an_empty_group() {
    let queue = BusyQueue::start().await;
    queue
        .broker
        .run("group reset billing --topic emails --to begin --yes");
    let site = Site::of(&queue.broker);
    let page = site.get("/queue?queue=emails").await;
    assert_eq!(page.between("<dd>", "</dd>")[..4], ["7", "1", "2", "0"]);
    let dead_letters = &page.between("button primary\" href=\"", "\"")[0];
    assert!(site.get(dead_letters).await.text.contains("email-2"));

    let list = site.get("/queues").await;
    assert_eq!(
        list.between("<th scope=\"row\"><a href=\"", "\""),
        ["/queue?queue=default/emails"]
    );
    let groups = site.get("/groups?filter=emails").await.text;
    assert!(
        groups.contains(">queue<") && !groups.contains(">empty<"),
        "{groups}"
    );
    for path in ["/group", "/reset", "/delete-group"] {
        let page = site.get(&format!("{path}?group=emails")).await;
        assert_eq!(page.location, "/queue?queue=default/emails", "{path}");
    }
    assert_eq!(site.get("/queue?queue=other").await.status, 404);
    assert_eq!(site.get("/queue?queue=billing").await.status, 409);
}

#[tokio::test]
async fn a_redrive_appends_no_more_than_was_confirmed_and_each_record_once() {
    const PATH: &str = "/redrive?queue=emails";
    let queue = BusyQueue::start().await;
    let site = Site::of(&queue.broker);
    assert_eq!(site.post(PATH, "records=0").await.status, 400);
    for (previewed, form) in [("2", "records=1"), ("1", "records=2")] {
        let preview = site.get(PATH).await;
        assert_eq!(
            preview.between("name=\"records\" value=\"", "\""),
            [previewed]
        );
        let result = site.get(&site.post(PATH, form).await.location).await;
        assert!(result.text.contains("appended 1 record."), "{result:?}");
    }
    assert!(site.get(PATH).await.text.contains("No dead letter is left"));
    assert_eq!(
        queue.broker.run("consume emails --from 10 --max 2"),
        "email-2\nemail-4\n"
    );
    assert_eq!(
        site.get("/queue?queue=emails")
            .await
            .between("<dd>", "</dd>")[0],
        "9"
    );
    for path in ["/queues", "/groups"] {
        assert_eq!(
            site.get(path)
                .await
                .between("<th scope=\"row\">", "</th>")
                .len(),
            1,
            "{path}"
        );
    }
}
