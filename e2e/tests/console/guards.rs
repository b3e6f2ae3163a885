//! Other sites, and users without the permission, get nothing from the console.

use headwater_e2e::{AuthenticatedCluster, Broker, headwater};
use headwater_wait::{Wait, observe};
use reqwest::Method;

use crate::site::{Page, Site, options, settings};

const SEND: &str = "/produce?topic=orders";

#[tokio::test]
async fn foreign_hosts_and_cross_site_requests_are_rejected() {
    let broker = Broker::start_with(options(&["web.hosts=console.example"]));
    broker.run("topic create orders");
    let site = Site::of(&broker);
    for (host, status) in [
        ("other.example", 421),
        ("localhost.other.example", 421),
        ("localhost:1", 200),
        ("console.example", 303),
    ] {
        let page = Page::fetch(site.request(Method::GET, "/topics").header("host", host)).await;
        assert_eq!(page.status, status, "{host}");
    }
    for (name, value) in [
        ("origin", "http://other.example"),
        ("origin", "http://127.0.0.1:1"),
        ("origin", "null"),
        ("sec-fetch-site", "same-site"),
        ("sec-fetch-site", "cross-site"),
    ] {
        for (method, path) in [
            (Method::POST, SEND),
            (Method::GET, "/download?topic=orders"),
        ] {
            let page = Page::fetch(
                site.request(method, path)
                    .header(name, value)
                    .body("value=foreign"),
            )
            .await;
            assert_eq!(page.status, 403, "{path} with {name}: {value}");
        }
    }
    assert_eq!(
        Page::fetch(site.request(Method::POST, SEND).body("value=unknown"))
            .await
            .status,
        403
    );
    assert_eq!(site.post(SEND, "value=own").await.status, 303);
    assert_eq!(broker.run("consume orders"), "own\n");
}

#[tokio::test]
async fn a_read_only_console_changes_nothing() {
    let broker = Broker::start_with(options(&["web.read_only=true"]));
    broker.run("topic create orders");
    let site = Site::of(&broker);
    for path in [
        SEND,
        "/resend?topic=orders",
        "/reset?group=a",
        "/redrive?queue=a&records=1",
        "/create?name=a",
        "/edit?topic=orders",
        "/delete-group?group=a",
        "/plan?operation=rebalance",
    ] {
        assert_eq!(site.post(path, "value=1").await.status, 403, "{path}");
    }
    assert_eq!(site.get("/records?topic=orders").await.status, 200);
    assert_eq!(broker.run("consume orders"), "");
}

#[tokio::test]
async fn a_session_works_on_every_broker_within_its_permissions_until_the_password_changes() {
    let cluster = AuthenticatedCluster::start([settings(&[]), settings(&[])]);
    cluster.administer("topic create orders");
    cluster.administer("topic create salaries");
    cluster.administer("group reset payroll --topic salaries --to begin --yes");
    cluster.administer("queue create salaries");
    cluster.create_user(
        "reader",
        "first-password-of-reader",
        "--action read --topic orders",
    );
    let anonymous = Site::of(&cluster.brokers[0]);
    assert_eq!(
        anonymous.get("/topics").await.location,
        "/login?next=/topics"
    );
    assert_eq!(
        anonymous
            .post("/login", "user=reader&password=wrong")
            .await
            .status,
        401
    );

    let mut site = Site::of(&cluster.brokers[1]);
    site.cookie = anonymous
        .log_in("reader", "first-password-of-reader")
        .await
        .cookie;
    let has_rule = async || observe(site.get("/topics").await, |it| it.text.contains("orders"));
    Wait::seconds(30)
        .until("the second broker has the rule", has_rule)
        .await;
    for path in [
        "/topics",
        "/groups",
        "/queues",
        "/users",
        "/topic?topic=orders",
    ] {
        let page = site.get(path).await;
        assert!(
            page.status == 200 && !page.text.contains("salaries") && !page.text.contains("payroll"),
            "{page:?}"
        );
    }
    for path in [
        "records",
        "record",
        "download",
        "tail",
        "tail/events",
        "topic",
        "settings",
        "produce",
        "group",
        "reset",
        "blocking",
        "queue",
        "redrive",
        "edit",
        "delete-group",
        "brokers",
        "plan",
    ] {
        let page = site
            .get(&format!(
                "/{path}?topic=salaries&partition=0&offset=0&group=payroll&queue=salaries&operation=rebalance"
            ))
            .await;
        assert_eq!(page.status, 403, "{path}: {page:?}");
    }
    for path in [
        SEND,
        "/reset?group=payroll&to=end",
        "/edit?topic=orders",
        "/delete-group?group=payroll",
        "/redrive?queue=salaries&records=1",
        "/plan?operation=drain&broker=1",
    ] {
        assert_eq!(site.post(path, "value=1").await.status, 403, "{path}");
    }
    assert_eq!(site.post("/create", "name=mine").await.status, 422);

    let mut forged = site.clone();
    forged.cookie = site.cookie.replacen('.', "A.", 1);
    assert_eq!(forged.get("/topics").await.status, 303);
    cluster.administer("user password reader");
    let is_logged_out = async || observe(site.get("/topics").await.status, |it| *it == 303);
    Wait::seconds(30)
        .until("the session ends", is_logged_out)
        .await;
}

#[tokio::test]
async fn a_link_of_the_command_line_logs_in_once() {
    let cluster = AuthenticatedCluster::start([settings(&[])]);
    cluster.create_user("reader", "first-password-of-reader", "--role view --all");
    let (ca, password) = (cluster.path("tls/ca.crt"), cluster.path("reader.password"));
    let output = headwater(
        &cluster.brokers[0].endpoint(),
        &[
            "console",
            "--ca-file",
            &ca,
            "--user",
            "reader",
            "--password-file",
            &password,
        ],
    );
    let link = String::from_utf8(output.stdout).unwrap();
    let path = link
        .trim()
        .strip_prefix(&crate::site::url(&cluster.brokers[0]))
        .expect(&link);
    let mut site = Site::of(&cluster.brokers[0]);
    let cookie = site.get(path).await.cookie;
    assert_eq!(site.get(path).await.status, 401);
    site.cookie = cookie;
    assert!(site.get("/").await.text.contains("reader"));
}
