//! Three brokers on throttled disks, which reach each other through relays.

use anyhow::{Result, bail};
use headwater_e2e::{Broker, BrokerOptions, free_port};

use super::disk::Disk;
use super::link::{Link, RELAY_HOST};
use super::throttle::Throttle;
use crate::interrupt;
use crate::systems::{BROKERS, Cluster, Headwater, Kafka, SystemKind};
use crate::tools::Tools;

/// A cluster with its relays and disks. Fields drop in order, so the brokers stop before their
/// disks are unmounted.
pub(super) struct Deployment<'a> {
    pub(super) cluster: Box<dyn Cluster>,
    pub(super) links: Vec<Link>,
    pub(super) disks: Vec<Disk<'a>>,
}

impl<'a> Deployment<'a> {
    pub(super) fn start(
        kind: SystemKind,
        setting: Option<&str>,
        tools: &Tools,
        throttle: &'a Throttle,
    ) -> Result<Deployment<'a>> {
        let disks = create_disks(throttle)?;
        interrupt::check()?;
        let mut links = Vec::new();
        let cluster: Box<dyn Cluster> = match kind {
            SystemKind::Headwater | SystemKind::Previous => Box::new(start_headwater(
                &kind.broker_options(tools),
                setting,
                &disks,
                &mut links,
            )?),
            SystemKind::Kafka => {
                let directories: Vec<_> = disks.iter().map(Disk::path).collect();
                Box::new(Kafka::start_in(tools, &directories, |port| {
                    links.push(Link::start(port, port)?);
                    Ok(format!("{RELAY_HOST}:{port}"))
                })?)
            }
            SystemKind::Nats => bail!("NATS does not serve Kafka's clients"),
        };
        Ok(Deployment {
            cluster,
            links,
            disks,
        })
    }
}

pub(super) fn create_disks(throttle: &Throttle) -> Result<Vec<Disk<'_>>> {
    (0..BROKERS).map(|_| Disk::create(throttle)).collect()
}

fn start_headwater(
    options: &BrokerOptions,
    setting: Option<&str>,
    disks: &[Disk<'_>],
    links: &mut Vec<Link>,
) -> Result<Headwater> {
    let secret = tempfile::tempdir()?;
    let secret_file = secret.path().join("secret");
    std::fs::write(&secret_file, "5e".repeat(32))?;
    let mut brokers: Vec<Broker> = Vec::new();
    for (disk, number) in disks.iter().zip(1..) {
        let client = free_port();
        let internal = free_port();
        let kafka = free_port();
        links.push(Link::start(internal, internal)?);
        let broker = Broker::start_with(BrokerOptions {
            data_dir: Some(disk.path().join("data")),
            join: brokers
                .first()
                .map(|it| it.setting("listen.internal").to_owned()),
            settings: [
                format!("node_name=broker-{number}"),
                format!("internal.secret_file={}", secret_file.display()),
                format!("listen.internal=127.0.0.1:{internal}"),
                // The other brokers connect to the advertised host too, so their traffic passes
                // through the relay.
                format!("listen.advertised={RELAY_HOST}:{client}"),
                format!("listen.kafka=127.0.0.1:{kafka}"),
                format!("listen.kafka_advertised=127.0.0.1:{kafka}"),
                "listen.kafka_brokers=all".to_owned(),
            ]
            .into_iter()
            .chain(setting.map(str::to_owned))
            .collect(),
            ..options.clone()
        });
        let endpoint: std::net::SocketAddr = broker.endpoint().parse()?;
        links.push(Link::start(client, endpoint.port())?);
        brokers.push(broker);
    }
    Ok(Headwater::from_cluster(brokers, secret))
}
