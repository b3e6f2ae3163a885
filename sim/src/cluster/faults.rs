//! Fault injection for clusters.

use clap::ValueEnum;
use headwater_core::ids::{BrokerId, TopicId};
use headwater_core::metadata::{Command, DeleteTopic};
use headwater_core::replica::{Input, Ticket};
use headwater_record::Offset;

use super::broker::Step;
use super::network::Rates;
use super::simulation::{Event, Simulation};
use crate::rng::Rng;

/// The kinds of fault, counted when they take effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub(super) enum Fault {
    /// A message got lost.
    MessageLost,
    /// A message was duplicated.
    MessageRepeated,
    /// A message was delayed past later ones.
    MessageLate,
    /// A broker lost power and its unsynced writes.
    PowerLost,
    /// All brokers lost power at once.
    AllPowerLost,
    /// A process was killed.
    Killed,
    /// A process was paused for up to 15 seconds.
    StoodStill,
    /// A broker shut down cleanly after transferring its leaderships.
    Stopped,
    /// A broker was partitioned from all others in both directions.
    CutOff,
    /// A broker was partitioned from all others in one direction.
    CutInOneDirection,
    /// The link between two brokers was cut.
    CutBetweenTwo,
    /// A disk took up to three seconds for a sync.
    DiskSlow,
    /// A disk guard rejected records.
    DiskFull,
    /// A broker's records did not reach its followers, but its small messages did.
    LargeMessagesLost,
    /// A broker found one of its replicas damaged. The bytes stay readable for the checker.
    ReplicaDamaged,
    /// The first records of a partition were deleted.
    RecordsDeleted,
    /// A topic went from three replicas to two, or back.
    ReplicasChanged,
    /// A partition was reassigned to two or three brokers, or its reassignment was cancelled.
    PartitionReassigned,
    /// Preferred leaders were elected.
    LeadersElected,
    /// A topic was deleted and will be recreated.
    TopicDeleted,
}

/// The faults enabled for a run. A fault that is always on would hide bugs that appear only without
/// it.
pub(super) struct Weather {
    pub(super) network: Rates,
    /// The faults that hit a broker or a topic.
    strikes: Vec<Fault>,
    pause_ms_max: u64,
}

impl Weather {
    pub(super) fn draw(rng: &mut Rng) -> Weather {
        let mut rate = |most: u64| match rng.below(2) {
            0 => 0,
            _ => rng.below(most + 1),
        };
        let network = Rates {
            lost: rate(30),
            repeated: rate(30),
            late: rate(50),
        };
        let of_messages = [
            Fault::MessageLost,
            Fault::MessageRepeated,
            Fault::MessageLate,
        ];
        let all = Fault::value_variants().iter().copied();
        let others = all.filter(|fault| !of_messages.contains(fault));
        let mut strikes: Vec<Fault> = others.filter(|_| rng.per_mille(500)).collect();
        // Without one of these, leadership would never change.
        let of_processes = [Fault::PowerLost, Fault::Killed, Fault::StoodStill];
        strikes.push(of_processes[rng.below(3) as usize]);
        Weather {
            network,
            strikes,
            pause_ms_max: rng.within(2_000, 6_000),
        }
    }
}

impl Simulation {
    /// Injects a fault, unless faults have ended.
    pub(super) fn strike(&mut self) {
        let count = self.weather.strikes.len() as u64;
        if count == 0 {
            return;
        }
        let fault = self.weather.strikes[self.rng.below(count) as usize];
        let victim = self.victim();
        if self.strikes(fault, victim) {
            self.check.counts.struck(fault);
            self.note(format_args!("{fault:?}, {victim}"));
        }
        let pause_ms = self.rng.within(200, self.weather.pause_ms_max);
        self.after(pause_ms, Event::Strike);
    }

    /// Picks a broker, preferring leaders.
    fn victim(&mut self) -> BrokerId {
        let (image, any) = (self.check.image.clone(), self.any_broker());
        let partitions = image.topics().flat_map(|topic| &topic.partitions);
        let leaders: Vec<_> = partitions
            .filter_map(|partition| partition.leader)
            .collect();
        match self.rng.below(6) {
            0..3 if !leaders.is_empty() => leaders[self.rng.below(leaders.len() as u64) as usize],
            3 => self.check.quorum_leader().unwrap_or(any),
            _ => any,
        }
    }

    /// Applies a fault, and returns whether it took effect.
    fn strikes(&mut self, fault: Fault, victim: BrokerId) -> bool {
        let (now_ms, long_ms) = (self.now_ms, self.rng.within(1_000, 15_000));
        let others: Vec<BrokerId> = self
            .brokers
            .keys()
            .copied()
            .filter(|id| *id != victim)
            .collect();
        let broker = self.brokers.get_mut(&victim).expect("it is one of them");
        let is_up = broker.process.is_some();
        match fault {
            Fault::MessageLost | Fault::MessageRepeated | Fault::MessageLate => {
                unreachable!("these strike messages")
            }
            Fault::PowerLost | Fault::Killed if is_up => {
                self.end(victim, fault == Fault::PowerLost);
            }
            Fault::AllPowerLost => {
                let all: Vec<_> = self.brokers.keys().copied().collect();
                all.into_iter().for_each(|id| self.end(id, true));
            }
            Fault::StoodStill if is_up => broker.still_until_ms = now_ms + long_ms,
            Fault::Stopped => return self.begin_stop(victim),
            Fault::CutOff => {
                for other in others {
                    self.cut(victim, other, long_ms);
                    self.cut(other, victim, long_ms);
                }
            }
            Fault::CutInOneDirection => {
                let hears = self.rng.below(2) == 0;
                for other in others {
                    if hears {
                        self.cut(victim, other, long_ms)
                    } else {
                        self.cut(other, victim, long_ms)
                    }
                }
            }
            Fault::CutBetweenTwo => {
                let other = others[self.rng.below(others.len() as u64) as usize];
                self.cut(victim, other, long_ms + 5_000);
                self.cut(other, victim, long_ms + 5_000);
            }
            Fault::DiskSlow => broker.slow_until_ms = now_ms + long_ms,
            Fault::DiskFull => match &mut broker.process {
                Some(process) => process.full_until_ms = now_ms + long_ms,
                None => return false,
            },
            Fault::LargeMessagesLost => {
                self.network.loses_records.insert(victim);
                self.after(long_ms + 5_000, Event::HealMtu(victim));
            }
            Fault::ReplicaDamaged => return self.damage_replica(victim),
            Fault::RecordsDeleted => return self.delete_records(victim),
            Fault::ReplicasChanged => return self.change_replicas(victim),
            Fault::PartitionReassigned => return self.reassign_partition(victim),
            Fault::LeadersElected => return self.elect_preferred_leaders(victim),
            Fault::TopicDeleted => return self.delete_topic(victim),
            Fault::PowerLost | Fault::Killed | Fault::StoodStill => return false,
        }
        true
    }

    fn cut(&mut self, from: BrokerId, to: BrokerId, ms: u64) {
        self.network.cut(from, to);
        self.after(ms, Event::Heal(from, to));
    }

    fn begin_stop(&mut self, id: BrokerId) -> bool {
        let now_ms = self.now_ms;
        let Some(process) = self.process(id).filter(|process| process.open.is_some()) else {
            return false;
        };
        let begins = process.stopping_since_ms.is_none();
        process.stopping_since_ms.get_or_insert(now_ms);
        let process = process.id;
        if begins {
            self.wish(id);
            self.later(process, 20, Step::Stop);
        }
        begins
    }

    /// Deletes the first records of a partition that the broker leads, up to a few below the high watermark.
    fn delete_records(&mut self, id: BrokerId) -> bool {
        let kept = self.rng.below(200);
        let Some(storage) = self.storage(id) else {
            return false;
        };
        let led: Vec<_> = storage
            .slots
            .iter()
            .filter(|(_, slot)| slot.role.leading_epoch().is_some())
            .map(|(key, slot)| (*key, slot.replica.high_watermark()))
            .collect();
        if led.is_empty() {
            return false;
        }
        let (key, high_watermark) = led[self.rng.below(led.len() as u64) as usize];
        let before = Offset::new(high_watermark.get().saturating_sub(kept));
        let committed = self.check.committed(key);
        committed.deleted = committed.deleted.max(before);
        let (ticket, before) = (Ticket(0), Some(before));
        self.turn(id, key, vec![Input::DeleteRecords { ticket, before }]);
        true
    }

    fn delete_topic(&mut self, by: BrokerId) -> bool {
        let image = self.check.image.clone();
        let topics: Vec<TopicId> = image.topics().map(|topic| topic.id).collect();
        if topics.is_empty() || self.process(by).is_none() {
            return false;
        }
        let id = topics[self.rng.below(topics.len() as u64) as usize];
        let tiered = false;
        self.propose(by, &Command::DeleteTopic(DeleteTopic { id, tiered }));
        true
    }

    /// Stops injecting faults and heals the active ones.
    pub(super) fn end_faults(&mut self) {
        self.note(format_args!("faults end"));
        self.weather.strikes.clear();
        self.network.heal_all();
        for broker in self.brokers.values_mut() {
            (broker.still_until_ms, broker.slow_until_ms) = (0, 0);
            if let Some(process) = &mut broker.process {
                process.full_until_ms = 0;
            }
        }
    }
}
