//! Runs the [`Balancer`] while this broker leads the quorum.

use std::sync::Arc;

use headwater_boxed::boxed;
use headwater_core::health::imbalance_finding;
use headwater_core::metadata::{Command, Image, MoveReplicas};
use headwater_core::placement::{Balancer, BalancerConfig, BalancerStatus, LoadReports, Loads};

use super::load::LOAD_LEVEL;
use super::{Broker, blocking};
use crate::runtime::auth::Principal;
use crate::runtime::limits::{BALANCE_INTERVAL_MAX, BALANCE_INTERVAL_MIN, BALANCE_INTERVAL_MOVING};

/// The moves that a check has planned.
struct Round {
    moves: MoveReplicas,
    bytes_to_copy: u64,
    /// The image that the moves are based on.
    image: Arc<Image>,
}

impl Broker {
    /// Checks the cluster's balance forever. Without `balance.automatic`, the checks only update
    /// the metrics and the findings.
    #[boxed]
    pub async fn run_balancer(self: Arc<Broker>) {
        let interval = self.settings.balance.delay / 10;
        let interval = interval.clamp(BALANCE_INTERVAL_MIN, BALANCE_INTERVAL_MAX);
        // The quorum's term, and the balancer that has run since this broker won it.
        let mut running: Option<(u64, Balancer)> = None;
        loop {
            let pause = match running.as_ref().map(|(_, it)| it.status()) {
                Some(BalancerStatus::Moving) => interval.min(BALANCE_INTERVAL_MOVING),
                _ => interval,
            };
            tokio::time::sleep(pause).await;
            let Some(term) = self.balancing_term() else {
                running = None;
                *self.shared.imbalance.lock() = None;
                self.metrics.balancer.set_status(None);
                continue;
            };
            let mut balancer = match running.take() {
                Some((started_in, balancer)) if started_in == term => balancer,
                _ => self.new_balancer(),
            };
            let cluster = self.collect_load().await;
            let broker = self.clone();
            let (balancer, round) = blocking(move || {
                let round = broker.check_balance(&mut balancer, &cluster.reports);
                (balancer, round)
            })
            .await;
            running = Some((term, balancer));
            if let Some(round) = round {
                self.start_round(round).await;
            }
        }
    }

    /// Returns the quorum's term, if this broker leads it and has other brokers to balance with.
    fn balancing_term(&self) -> Option<u64> {
        let quorum = self.metadata.quorum();
        let image = self.image();
        let is_balancing = quorum.leader == Some(self.id())
            && image.brokers().count() > 1
            && image.supports_feature_level(LOAD_LEVEL);
        is_balancing.then_some(quorum.term)
    }

    fn new_balancer(&self) -> Balancer {
        let settings = &self.settings.balance;
        Balancer::new(BalancerConfig {
            // A balancer whose delay never ends reports its status, and moves nothing.
            delay_ms: if settings.automatic {
                settings.delay.as_millis() as u64
            } else {
                u64::MAX
            },
            ..BalancerConfig::default()
        })
    }

    fn check_balance(&self, balancer: &mut Balancer, reports: &LoadReports) -> Option<Round> {
        let image = self.image();
        let now = self.now();
        let policy = self.balance_policy(&image);
        let previous = balancer.status();
        let loads = Loads::new(&image, reports, now);
        let command = balancer.tick(&image, loads.as_ref(), &policy, now);
        let status = balancer.status();
        let is_automatic = self.settings.balance.automatic;
        if is_automatic && status != previous {
            tracing::info!(%status, "the balancer's state has changed");
        }
        self.metrics.balancer.set_status(Some(status));
        self.metrics.balancer.checks.inc();
        // Keep the previous finding while a load is unknown, because its cause probably remains.
        let loads = loads.ok()?;
        let finding = imbalance_finding(&image, &loads, &policy, is_automatic.then_some(status));
        *self.shared.imbalance.lock() = finding;

        let Command::MoveReplicas(moves) = command? else {
            return None;
        };
        let copied_bytes = moves.moves.iter().filter_map(|it| {
            let current = &image.partition(it.partition)?.replicas;
            let copies = it.replicas.iter().filter(|id| !current.contains(id));
            Some(copies.count() as u64 * loads.size_bytes(it.partition)?)
        });
        Some(Round {
            bytes_to_copy: copied_bytes.sum(),
            moves,
            image,
        })
    }

    /// Proposes the moves once. If that fails, the next check plans again.
    async fn start_round(&self, round: Round) {
        // Planning takes time, and must not overrule a move that an administrator has started
        // meanwhile, or one of a new quorum leader.
        if !self.metadata.confirm_image().await || self.balancing_term().is_none() {
            return;
        }
        let image = self.image();
        let is_unchanged = round.moves.moves.iter().all(|it| {
            let planned = round.image.partition(it.partition);
            let current = image.partition(it.partition);
            planned.zip(current).is_some_and(|(planned, current)| {
                planned.replicas == current.replicas && planned.moving_to == current.moving_to
            })
        });
        if !is_unchanged {
            return;
        }
        let moves = round.moves.moves.len();
        let bytes = round.bytes_to_copy;
        let is_cancellation = round.moves.moves.iter().all(|it| it.replicas.is_empty());
        let command = Command::MoveReplicas(round.moves);
        if let Err(error) = self.metadata.propose(command).await {
            tracing::warn!(%error, "the balancer's moves may not have started");
            return;
        }
        if is_cancellation {
            tracing::warn!(moves, "the balancer has cancelled its moves to a full disk");
            let change = format!("Balance {{ cancelled: {moves} }}");
            self.audit_change(&Principal::local(), &change);
            return;
        }
        tracing::info!(moves, bytes, "the balancer has started moves");
        self.metrics.balancer.moves.inc_by(moves as u64);
        self.metrics.balancer.moved_bytes.inc_by(bytes);
        let change = format!("Balance {{ moves: {moves}, bytes: {bytes} }}");
        self.audit_change(&Principal::local(), &change);
    }
}
