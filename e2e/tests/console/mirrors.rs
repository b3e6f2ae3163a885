//! The pages of mirrors show progress and problems, and a mirrored topic names its mirror.

use headwater_e2e::{Broker, free_port};
use headwater_wait::{Wait, observe};
use tempfile::TempDir;

use crate::site::{Site, options};

/// Two brokers. The mirror `old` on `target` has copied the topic `orders` from `source`.
pub(crate) struct Mirrored {
    source: Broker,
    pub(crate) target: Broker,
    _sources_dir: TempDir,
}

impl Mirrored {
    pub(crate) fn start() -> Mirrored {
        let address = format!("127.0.0.1:{}", free_port());
        let source = Broker::start_with(options(&[&format!("listen.kafka={address}")]));
        source.run("topic create orders --partitions 2");
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(
            dir.path().join("old.properties"),
            format!("bootstrap.servers={address}"),
        )
        .unwrap();
        let target = Broker::start_with(options(&[&format!(
            "mirror.sources_dir={}",
            dir.path().display()
        )]));
        target.run("mirror create old --exclude-groups <img>");
        target.run("mirror describe old --wait");
        Mirrored {
            source,
            target,
            _sources_dir: dir,
        }
    }
}

#[tokio::test]
async fn the_pages_follow_a_mirror_through_an_outage_to_its_promotion() {
    let mut brokers = Mirrored::start();
    let site = Site::of(&brokers.target);
    let shows = async |path, text| site.get(path).await.text.contains(text);
    assert!(shows("/mirrors", "1 mirroring").await);
    assert!(shows("/topic?topic=orders", "/mirror?mirror=old").await);
    assert!(!shows("/topic?topic=orders", "/produce").await);
    assert_eq!(site.get("/mirror?mirror=other").await.status, 404);
    let page = site.get("/mirror?mirror=old").await;
    assert_eq!(page.between("<dd>", "</dd>")[..2], ["1", "0"]);
    assert!(page.text.contains("&lt;img&gt;"));
    assert!(
        page.text
            .contains("Partitions</th><td class=\"number\">2</td>")
    );
    let command = &page.between("<code id=\"command\">headwater ", "</code>")[0];
    assert!(brokers.target.run(command).contains("default/orders"));

    brokers.source.kill();
    let outage = async || {
        observe(site.get("/mirror?mirror=old").await, |page| {
            page.text.contains("notice warning") && page.between("<dd>", "</dd>")[1] == "unknown"
        })
    };
    Wait::seconds(90)
        .every_ms(500)
        .until("the outage shows", outage)
        .await;

    brokers.target.run("mirror promote old --accept-loss --yes");
    assert!(shows("/mirrors", "1 promoted").await);
    assert!(shows("/topic?topic=orders", "/produce").await);
    assert!(!shows("/topic?topic=orders", "This topic is read-only").await);
    brokers.target.run("topic edit orders --read-only");
    assert!(shows("/topic?topic=orders", "This topic is read-only").await);
}
