//! Tests that the console rejects a change that conflicts with a Kubernetes resource, with a
//! concurrent change, or with another field of the same form.

use headwater_e2e::{Broker, start_cluster};

use crate::site::{Site, options, report_resources};

async fn edit_form(site: &Site, fields: &str) -> String {
    let page = site.get("/edit?topic=orders").await;
    let revision = &page.between("name=\"revision\" value=\"", "\"")[0];
    format!("topic=orders&revision={revision}&{fields}")
}

#[tokio::test]
async fn a_resource_blocks_changes_until_it_is_deleted() {
    let (brokers, _secret) = start_cluster([options(&[])]);
    let broker = &brokers[0];
    let site = Site::of(&brokers[0]);
    broker.run("topic create orders");
    broker.run("group reset billing --topic orders --to begin --yes");
    let edit = edit_form(&site, "retention_ms=1h").await;
    let changes = [
        ("/edit", &*edit),
        ("/create", "name=planned"),
        ("/delete-group", "group=billing"),
    ];
    report_resources(broker, &["orders", "planned", "billing"]).await;
    for (path, form) in changes {
        let page = site.post(path, form).await;
        assert!(
            page.status >= 400
                && page.text.contains("manages it")
                && page.text.contains("streaming/demo"),
            "{page:?}"
        );
    }
    report_resources(broker, &[]).await;
    for (path, form) in changes {
        assert_eq!(site.post(path, form).await.status, 303, "{path}");
    }
}

#[tokio::test]
async fn an_edit_keeps_other_settings_and_undoes_no_concurrent_change() {
    let broker = Broker::start_with(options(&[]));
    let site = Site::of(&broker);
    broker.run("topic create orders");
    let stale = edit_form(&site, "retention_ms=&compression=lz4").await;
    broker.run("topic edit orders --retention 90d");
    assert!(
        site.post("/edit", &stale)
            .await
            .text
            .contains("has changed since")
    );
    site.post("/edit", &edit_form(&site, "compression=zstd").await)
        .await;
    let values = site
        .get("/settings?topic=orders")
        .await
        .between("<b>", "</b>");
    assert!(
        ["90d", "zstd"]
            .iter()
            .all(|it| values.iter().any(|value| value == it)),
        "{values:?}"
    );
}

#[tokio::test]
async fn no_typed_text_is_ignored() {
    let broker = Broker::start_with(options(&[]));
    let site = Site::of(&broker);
    broker.run("topic create orders");
    broker.run("group reset billing --topic orders --to begin --yes");
    for (query, expected) in [
        ("at=-5m", "--to @"),
        ("at=-1,000", "--shift=-1000"),
        ("at=25,164", "--to 25164"),
        ("at=end", "--to end"),
        ("at=1,5", "role=\"alert\""),
        ("at=-1h&to=begin", "conflicts with the menu"),
    ] {
        let page = site.get(&format!("/reset?group=billing&{query}")).await;
        assert!(page.text.contains(expected), "{query}: {page:?}");
    }
    assert_eq!(
        site.post("/produce?topic=orders", "value=a&null=on")
            .await
            .status,
        422
    );
    let compacted = site
        .post("/create", "name=a&cleanup_policy=compact&retention_ms=1h")
        .await;
    assert!(
        compacted.text.contains("compact ignores retention"),
        "{compacted:?}"
    );
}
