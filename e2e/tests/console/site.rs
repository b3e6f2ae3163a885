//! Brokers with a console, and an HTTP client that behaves like a browser on one of its pages.

use std::time::Duration;

use headwater_e2e::{Broker, BrokerOptions, free_port, start_cluster};
use headwater_proto::internal::v1::resource_service_client::ResourceServiceClient;
use headwater_proto::internal::v1::{ManagedName, ReportResourcesRequest, Resources};
use headwater_wait::Wait;
use reqwest::{Method, RequestBuilder, redirect};
use tempfile::TempDir;

pub(crate) fn settings(extra: &[&str]) -> Vec<String> {
    let extra = extra.iter().map(|it| (*it).to_owned());
    extra
        .chain([format!("listen.web=127.0.0.1:{}", free_port())])
        .collect()
}

pub(crate) fn options(extra: &[&str]) -> BrokerOptions {
    BrokerOptions {
        settings: settings(extra),
        ..BrokerOptions::default()
    }
}

/// Starts a cluster, and waits until new topics get replicas on all its brokers. A broker that joins
/// reports ready shortly before it is unfenced, and placement avoids fenced brokers.
pub(crate) fn start_unfenced(options: [BrokerOptions; 3]) -> (Vec<Broker>, TempDir) {
    let (brokers, secret) = start_cluster(options);
    Wait::seconds(60).until_blocking("the brokers that joined are unfenced", || {
        let mut joined = brokers.iter().skip(1);
        joined.all(|it| it.log().contains("this broker is unfenced"))
    });
    (brokers, secret)
}

pub(crate) fn three_brokers(extra: &[&str]) -> (Vec<Broker>, TempDir) {
    start_unfenced([(); 3].map(|()| {
        let mut options = options(extra);
        options
            .settings
            .push(format!("listen.kafka=127.0.0.1:{}", free_port()));
        options
    }))
}

pub(crate) fn url(broker: &Broker) -> String {
    format!("http://{}", broker.setting("listen.web"))
}

/// Tells the broker, as the operator would, that a Topic and a ConsumerGroup resource exist for
/// each name.
pub(crate) async fn report_resources(broker: &Broker, names: &[&str]) {
    let managed = names.iter().map(|name| ManagedName {
        name: format!("default/{name}"),
        resource: format!("streaming/{name}"),
    });
    let resources = Resources {
        cluster: "streaming/demo".to_owned(),
        topics: managed.clone().collect(),
        groups: managed.collect(),
    };
    let secret = std::fs::read_to_string(broker.setting("internal.secret_file")).unwrap();
    let address = format!("http://{}", broker.setting("listen.internal"));
    let mut client = ResourceServiceClient::connect(address).await.unwrap();
    for (resources, is_current) in [(None, false), (Some(resources), true), (None, true)] {
        let digest = format!("{names:?}");
        let mut request = tonic::Request::new(ReportResourcesRequest { digest, resources });
        let headers = request.metadata_mut();
        headers.insert("authorization", format!("Bearer {secret}").parse().unwrap());
        headers.insert("headwater-role", "operator".parse().unwrap());
        let response = client.report_resources(request).await.unwrap();
        assert_eq!(response.into_inner().current, is_current);
    }
}

#[derive(Clone)]
pub(crate) struct Site {
    client: reqwest::Client,
    url: String,
    pub(crate) cookie: String,
}

#[derive(Debug)]
pub(crate) struct Page {
    pub(crate) status: u16,
    pub(crate) location: String,
    pub(crate) cookie: String,
    pub(crate) text: String,
}

impl Site {
    pub(crate) fn of(broker: &Broker) -> Site {
        headwater_tls::install_provider();
        let client = reqwest::Client::builder()
            .no_proxy()
            .timeout(Duration::from_secs(120))
            .redirect(redirect::Policy::none())
            .tls_certs_only([]);
        Site {
            client: client.build().unwrap(),
            url: url(broker),
            cookie: String::new(),
        }
    }

    /// Calls the API as JSON.
    pub(crate) fn of_api(broker: &Broker) -> Site {
        Site {
            url: format!("http://{}", broker.endpoint()),
            ..Site::of(broker)
        }
    }

    pub(crate) fn request(&self, method: Method, path: &str) -> RequestBuilder {
        self.client
            .request(method, format!("{}{path}", self.url))
            .header("cookie", &self.cookie)
    }

    pub(crate) async fn get(&self, path: &str) -> Page {
        Page::fetch(self.request(Method::GET, path)).await
    }

    pub(crate) async fn post(&self, path: &str, form: &str) -> Page {
        Page::fetch(
            self.request(Method::POST, path)
                .header("origin", &self.url)
                .body(form.to_owned()),
        )
        .await
    }

    pub(crate) async fn log_in(mut self, user: &str, password: &str) -> Site {
        let page = self
            .post("/login", &format!("user={user}&password={password}"))
            .await;
        assert_eq!(page.status, 303, "{page:?}");
        self.cookie = page.cookie;
        self
    }
}

impl Page {
    pub(crate) async fn fetch(request: RequestBuilder) -> Page {
        let response = request.send().await.unwrap();
        let header = |name| {
            response
                .headers()
                .get(name)
                .map_or("", |it| it.to_str().unwrap())
                .to_owned()
        };
        Page {
            status: response.status().as_u16(),
            location: header("location"),
            cookie: header("set-cookie").split(';').next().unwrap().to_owned(),
            text: response.text().await.unwrap(),
        }
    }

    /// Returns each text between `start` and the next `end`.
    pub(crate) fn between(&self, start: &str, end: &str) -> Vec<String> {
        let parts = self.text.split(start).skip(1);
        parts
            .map(|it| it.split(end).next().unwrap().replace("&amp;", "&"))
            .collect()
    }

    pub(crate) fn next_link(&self) -> Option<String> {
        self.between("rel=\"next\" href=\"", "\"").pop()
    }
}
