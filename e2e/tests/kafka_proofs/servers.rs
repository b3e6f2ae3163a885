//! One broker of Headwater, and one of Apache Kafka.

use std::net::TcpStream;

use headwater_e2e::{Broker, BrokerOptions, free_port, headwater};
use tempfile::TempDir;

use crate::job::{Job, QUICK_JVM, java, properties};

pub(crate) struct Headwater {
    pub(crate) broker: Broker,
    pub(crate) bootstrap: String,
}

impl Headwater {
    pub(crate) fn start(settings: &[&str]) -> Headwater {
        let bootstrap = format!("127.0.0.1:{}", free_port());
        let mut all = vec![format!("listen.kafka={bootstrap}")];
        all.extend(settings.iter().map(|setting| (*setting).to_owned()));
        let broker = Broker::start_with(BrokerOptions {
            settings: all,
            ..BrokerOptions::default()
        });
        Headwater { broker, bootstrap }
    }

    pub(crate) fn create(&self, topic: &str, partitions: u32) {
        let words = [
            "topic",
            "create",
            topic,
            "--partitions",
            &partitions.to_string(),
        ];
        let output = headwater(&self.broker.endpoint(), &words);
        assert!(output.status.success(), "{output:?}");
    }

    /// The sum of a group's committed offsets; 0 if there is no such group.
    #[tokio::main(flavor = "current_thread")]
    pub(crate) async fn committed(&self, group: &str) -> i64 {
        let offsets = self
            .broker
            .client()
            .await
            .admin()
            .group_offsets(group)
            .await;
        offsets.unwrap_or_default().iter().map(|it| it.offset).sum()
    }

    pub(crate) fn kill_and_restart(&mut self) {
        self.broker.kill();
        self.broker.restart();
    }
}

/// A node that is broker and controller, with Kafka's defaults except for the replication of internal topics and the delay of
/// a group's first rebalance.
pub(crate) struct Apache {
    pub(crate) server: Job,
    pub(crate) bootstrap: String,
    _data: TempDir,
}

impl Apache {
    pub(crate) fn start(jvm_options: &str) -> Apache {
        let data = tempfile::tempdir().unwrap();
        let [bootstrap, controller] = [(); 2].map(|()| format!("127.0.0.1:{}", free_port()));
        let settings = format!(
            "process.roles=broker,controller
             node.id=1
             controller.quorum.voters=1@{controller}
             controller.listener.names=CONTROLLER
             listeners=PLAINTEXT://{bootstrap},CONTROLLER://{controller}
             log.dirs={}/logs
             offsets.topic.replication.factor=1
             transaction.state.log.replication.factor=1
             transaction.state.log.min.isr=1
             group.initial.rebalance.delay.ms=0",
            data.path().display()
        );
        let file = properties(data.path(), &settings);
        let format = "kafka.tools.StorageTool format -t aGVhZHdhdGVyLXByb29mcw -c";
        Job::start(java(QUICK_JVM, format).arg(&file), "").finish();
        let mut server = Job::start(java(jvm_options, "kafka.Kafka").arg(&file), "");
        server.until("Kafka listens", |_| TcpStream::connect(&bootstrap).is_ok());
        Apache {
            server,
            bootstrap,
            _data: data,
        }
    }
}
