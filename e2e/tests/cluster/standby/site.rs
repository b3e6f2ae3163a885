//! One of the drill's two clusters.

use headwater_client::{Client, ClientConfig};
use headwater_e2e::{Broker, BrokerOptions, endpoints, free_port, start_cluster};
use tempfile::TempDir;

use crate::fixture::wait_until_live;

pub(super) struct Site {
    /// The name of this cluster's context, and of the other cluster's mirror of it.
    pub(super) name: &'static str,
    pub(super) brokers: Vec<Broker>,
    sources: TempDir,
    _secret: TempDir,
}

impl Site {
    pub(super) fn start(name: &'static str, broker_count: usize) -> Site {
        let sources = tempfile::tempdir().unwrap();
        let options = |_| BrokerOptions {
            settings: vec![
                format!("listen.kafka=127.0.0.1:{}", free_port()),
                format!("mirror.sources_dir={}", sources.path().display()),
                "compaction.check_interval=1s".to_owned(),
                "storage.retention_check_interval=1s".to_owned(),
            ],
            ..BrokerOptions::default()
        };
        let (brokers, secret) = start_cluster((0..broker_count).map(options));
        wait_until_live(&brokers[0], broker_count);
        Site {
            name,
            brokers,
            sources,
            _secret: secret,
        }
    }

    /// Writes the file with which this cluster can mirror `source`.
    pub(super) fn add_source(&self, source: &Site) {
        let addresses = source.brokers.iter().map(|it| it.setting("listen.kafka"));
        let text = format!(
            "bootstrap.servers={}\n",
            Vec::from_iter(addresses).join(",")
        );
        let file = format!("{}.properties", source.name);
        std::fs::write(self.sources.path().join(file), text).unwrap();
    }

    pub(super) async fn client(&self) -> Client {
        let config = ClientConfig::new(endpoints(&self.brokers));
        Client::connect(config).await.unwrap()
    }

    pub(super) fn crash(&mut self) {
        for broker in &mut self.brokers {
            broker.kill();
        }
    }

    /// Starts all brokers at once, because none is ready without a quorum.
    pub(super) fn restart(&mut self) {
        std::thread::scope(|scope| {
            for broker in &mut self.brokers {
                scope.spawn(|| broker.restart());
            }
        });
        wait_until_live(&self.brokers[0], self.brokers.len());
    }
}
