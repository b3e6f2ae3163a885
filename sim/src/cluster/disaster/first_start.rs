//! Simulates a broker's first start after a disaster. It replaces the production code in
//! `broker/src/program/startup`.

use std::collections::BTreeMap;

use headwater_core::group::{self, Lookup, RestoredOffsets};
use headwater_core::groups_topic::Input;
use headwater_core::limits::GROUPS_TOPIC_PARTITIONS;
use headwater_core::metadata::{Command, ConfiguredDefaults, Topic, TopicDefaults};

use super::oracle::Expected;
use crate::cluster::admin::reduce_to_one_replica;
use crate::cluster::process::Caller;
use crate::cluster::simulation::Simulation;

impl Simulation {
    pub(super) fn start_first_broker(&mut self, expected: &Expected) {
        let id = self.founder;
        self.start(id);
        let image = self.wait_for("the first broker does not start", |simulation| {
            simulation.accepting_image(id)
        });
        // Use no configured defaults, because the disaster has also destroyed the brokers'
        // configuration.
        let configured = ConfiguredDefaults {
            values: TopicDefaults::default(),
            explicit_keys: Vec::new(),
        };
        self.propose(
            id,
            Command::SetTopicDefaults(configured.proposal(&image)),
            Caller::Background,
        );
        self.run_until(self.now_ms + 20);
        expected.check_metadata(&self.check.image);
        // Act as the administrator. A deleted topic reappears if the disaster has lost its
        // deletion, so delete it again. The cluster has only one broker now, so also reduce topics
        // to one replica to make them writable.
        for topic in image.topics() {
            if expected.last.topic_by_id(topic.id).is_none() {
                self.propose(id, self.delete_topic_command(topic.id), Caller::Background);
            } else if topic.min_in_sync() > 1 {
                self.propose(id, reduce_to_one_replica(topic), Caller::Background);
            }
        }
        self.run_until(self.now_ms + 20);
        self.commit_restored_offsets();
        self.wait_until("a partition does not return", |simulation| {
            simulation.disasters.pending.is_empty()
        });
        self.check_restored_offsets(expected);
        self.start_offset_backups(id);
    }

    fn commit_restored_offsets(&mut self) {
        let id = self.founder;
        let image = self.check.image.clone();
        let disk = self.machine(id).disk.clone();
        let mut logs = BTreeMap::new();
        for (key, _) in image.topics().flat_map(Topic::keyed_partitions) {
            let state = self.wait_for("a partition is not served", |simulation| {
                simulation
                    .serving(id)?
                    .replicas
                    .state(key)
                    .filter(|state| state.serving_epoch.is_some())
            });
            logs.insert(key, state.view.log_start()..state.view.end());
        }
        let Some(restored) = RestoredOffsets::read(&disk, &image).expect("the disk is healthy")
        else {
            return;
        };
        let stored = self.stored_groups();
        self.set_restoring(id, true);
        for offsets in restored.into_commits(stored, &logs) {
            let (key, request) = offsets.into_request();
            self.wait_until("the groups topic is not created", |simulation| {
                let image = simulation.check.image.clone();
                matches!(group::look_up(&image, &key, &request), Lookup::Coordinator(route) if simulation.prepare_route(id, &image, route))
            });
            self.await_coordinator(key.partition(GROUPS_TOPIC_PARTITIONS), |ticket| {
                Input::Request {
                    ticket,
                    group: key.clone(),
                    request: request.clone(),
                }
            });
        }
        self.set_restoring(id, false);
        RestoredOffsets::remove(&disk).expect("the disk is healthy");
    }
}
