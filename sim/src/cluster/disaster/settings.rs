//! Changes settings before a disaster, and checks that they are kept.

use headwater_core::metadata::{Command, EffectiveConfig, Image, Retention, Topic, TopicDefaults};

use super::oracle::Expected;
use crate::cluster::simulation::Simulation;

const MONTH_MS: u64 = 30 * 86_400_000;

impl Simulation {
    /// Adapts a command that sets topic settings to a run with disasters. Settings that delete
    /// records are changed more often than in other runs. Durability and tiering keep their
    /// defaults, so that every topic is synced and tiered.
    pub(in crate::cluster) fn adapt_to_disasters(&mut self, command: &mut Command) {
        let Some(tier) = self.tier.as_ref().filter(|_| self.scenario.has_disasters) else {
            return;
        };
        let config = match command {
            Command::CreateTopic(create) => &mut create.config,
            Command::UpdateTopic(update) => &mut update.config,
            Command::SetTopicDefaults(defaults) => {
                let times = [
                    Retention::Unbounded,
                    Retention::Bounded(MONTH_MS),
                    Retention::Bounded(40_000),
                ];
                defaults.config = TopicDefaults::default().config;
                defaults.config.retention_ms = Some(*self.rng.choose(&times));
                defaults.config.message_bytes_max = Some(self.rng.within(1 << 20, 8 << 20) as u32);
                return;
            }
            _ => return,
        };
        if self.rng.below(4) == 0 {
            tier.randomize(config);
        }
        config.durability = None;
        config.tiering = None;
    }
}

impl Expected {
    /// Checks the topics, settings and security state of the new cluster.
    pub(super) fn check_metadata(&self, image: &Image) {
        for (key, (_, holder)) in &self.ends {
            assert!(
                image.partition(*key).is_some(),
                "{key:?} is gone, although {holder} had it"
            );
        }
        let mut security = self.images().map(Image::security);
        assert!(
            image.security().revision() >= self.known.security().revision()
                && security.any(|old| old == image.security()),
            "users or rules are outdated"
        );
        for topic in image.topics() {
            let allowed = self.allowed_settings(topic);
            assert!(
                !allowed.is_empty(),
                "the deleted topic {} has returned",
                topic.id
            );
            let settings = topic
                .config
                .effective(&image.default_config(&EffectiveConfig::default()));
            assert!(
                allowed.contains(&settings),
                "{} has other settings: {settings:?}, not {:?}",
                topic.id,
                allowed[0]
            );
        }
    }

    fn images(&self) -> impl Iterator<Item = &Image> {
        let newer = self
            .topic_images
            .iter()
            .filter(|image| image.revision() > self.known.revision());
        self.candidates.iter().map(|image| &**image).chain(newer)
    }

    /// Returns the settings that a topic may have. Its own settings and the defaults reach the
    /// bucket separately, so they may be from different times.
    fn allowed_settings(&self, topic: &Topic) -> Vec<EffectiveConfig> {
        let built_in = EffectiveConfig::default();
        let mut defaults: Vec<_> = self
            .images()
            .map(|image| image.default_config(&built_in))
            .collect();
        defaults.dedup();
        if self.known.topic_defaults().is_none() {
            defaults.push(EffectiveConfig {
                retention_ms: Retention::Unbounded,
                ..built_in
            });
        }
        let stored = self
            .topic_images
            .iter()
            .find_map(|image| image.topic_by_id(topic.id));
        self.images()
            .filter_map(|image| image.topic_by_id(topic.id))
            .filter(|old| stored.is_none_or(|stored| old.revision >= stored.revision))
            .flat_map(|old| {
                defaults
                    .iter()
                    .map(|defaults| old.config.effective(defaults))
            })
            .collect()
    }
}
