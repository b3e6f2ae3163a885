//! Tests that the console sorts a list across all its pages, and not only within one.

use futures::future::join_all;
use headwater_client::types::TopicConfig;
use headwater_e2e::Broker;

use crate::site::{Site, options};

#[tokio::test]
async fn the_largest_topic_comes_first_although_its_name_is_on_the_second_page() {
    let broker = Broker::start_with(options(&[]));
    let site = Site::of(&broker);
    let admin = broker.client().await.admin();
    let names: Vec<_> = (0..102).map(|index| format!("t{index:03}")).collect();
    for created in join_all(
        names
            .iter()
            .map(|it| admin.create_topic(it, 1, TopicConfig::default(), false)),
    )
    .await
    {
        created.unwrap();
    }
    site.post("/produce?topic=t101", "value=large").await;
    for (sort, first) in [
        ("", "t000"),
        ("-name", "t101"),
        ("-disk", "t101"),
        ("disk", "t000"),
    ] {
        let page = site.get(&format!("/topics?sort={sort}")).await;
        let next = site.get(&page.next_link().unwrap()).await;
        let mut listed = [page, next]
            .map(|it| it.between("/records?topic=default/", "\""))
            .concat();
        assert_eq!(listed[0], first, "{sort}");
        listed.sort();
        assert_eq!(listed, names, "{sort}");
    }
    assert_eq!(site.get("/topics?sort=colour").await.status, 400);
}
