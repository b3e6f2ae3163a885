//! Runs one admin operation to completion.

use std::time::Instant;

use headwater_client::types::{BrokerDuty, BrokerState, Metadata, Topic};
use headwater_client::{Admin, Client};

use super::fleet::{Fleet, WAIT, topic};
use super::records::Records;

#[derive(Debug)]
pub(crate) enum Operation {
    Move {
        topic: &'static str,
        partition: usize,
        to: Vec<i32>,
        /// A broker that is killed and restarted right after the request.
        kill: Option<i32>,
    },
    SetReplicationFactor(&'static str, usize),
    /// Waits until the replicas that moved away are deleted, so that a replica that is later moved
    /// back starts empty.
    AwaitDeletion,
    Append(&'static str, usize),
    Drain(i32),
    Undrain(i32),
    Join,
    Decommission(i32),
    /// A restart by SIGTERM.
    Restart(i32),
    /// A restart by SIGTERM into the build under test.
    Upgrade(i32),
    Kill {
        broker: i32,
        until_fenced: bool,
    },
}

impl Operation {
    /// Runs the operation under load, then reads every acknowledged record back.
    pub(crate) async fn run_checked(self, fleet: &mut Fleet, records: &mut Records) {
        eprintln!("{self:?}");
        let (start, client) = (Instant::now(), fleet.client().await);
        let work = async |records: &mut Records| self.run(fleet, records, &client).await;
        records.under_load(&client, work).await;
        let count = records.verify(&fleet.client().await).await;
        eprintln!("    {count} records intact after {:.1?}", start.elapsed());
    }

    async fn run(&self, fleet: &mut Fleet, records: &mut Records, client: &Client) {
        let admin = client.admin();
        match *self {
            Operation::Move {
                topic,
                partition,
                ref to,
                kill,
            } => {
                admin
                    .move_partition(topic, partition as u32, to, false)
                    .await
                    .unwrap();
                if let Some(id) = kill {
                    fleet.broker(id).kill();
                    fleet.broker(id).restart();
                }
            }
            Operation::SetReplicationFactor(name, factor) => {
                let topic = Topic {
                    name: name.to_owned(),
                    replication_factor: factor as i32,
                    ..Topic::default()
                };
                admin
                    .update_topic(topic, &["replication_factor"], false)
                    .await
                    .unwrap();
            }
            Operation::AwaitDeletion => fleet.wait_for_moved_replica_deletion().await,
            Operation::Append(topic, count) => records.append(client, topic, count).await,
            Operation::Drain(id) => drop(admin.drain_broker(id, false).await.unwrap()),
            Operation::Undrain(id) => drop(admin.undrain_broker(id, false).await.unwrap()),
            Operation::Join => fleet.join().await,
            Operation::Decommission(id) => {
                admin.decommission_broker(id, false).await.unwrap();
                // Keep the process running until the broker has left.
                let _leaving = fleet.brokers.remove(&id);
                fleet.wait_until_settled(|_| true).await;
            }
            Operation::Restart(id) | Operation::Upgrade(id) => {
                let status = fleet.broker(id).stop();
                assert!(status.success(), "{status}");
                match self {
                    Operation::Upgrade(_) => fleet.broker(id).upgrade(),
                    _ => fleet.broker(id).restart(),
                }
            }
            Operation::Kill {
                broker,
                until_fenced,
            } => {
                fleet.broker(broker).kill();
                if until_fenced {
                    wait_until_fenced(&fleet.client().await.admin(), broker).await;
                }
                fleet.broker(broker).restart();
            }
        }
        fleet
            .wait_until_settled(|metadata| self.is_done(metadata))
            .await;
    }

    fn is_done(&self, metadata: &Metadata) -> bool {
        let has_admin_state = |id: i32, admin_state| {
            metadata
                .brokers
                .iter()
                .any(|broker| broker.broker_id == id && broker.duty() == admin_state)
        };
        match *self {
            Operation::Move {
                topic: name,
                partition,
                ref to,
                ..
            } => topic(metadata, name).partitions[partition].replicas == *to,
            Operation::SetReplicationFactor(name, factor) => topic(metadata, name)
                .partitions
                .iter()
                .all(|partition| partition.replicas.len() == factor),
            Operation::Drain(id) => has_admin_state(id, BrokerDuty::Drained),
            Operation::Undrain(id) => has_admin_state(id, BrokerDuty::Full),
            _ => true,
        }
    }
}

async fn wait_until_fenced(admin: &Admin, id: i32) {
    WAIT.until("the broker is fenced", async || {
        let brokers = admin.brokers().await.map_err(|error| error.to_string())?;
        let broker = brokers.iter().find(|broker| broker.broker_id == id);
        if broker.is_some_and(|broker| broker.state() == BrokerState::Fenced) {
            Ok(())
        } else {
            Err(format!("not fenced: {broker:?}"))
        }
    })
    .await;
}
