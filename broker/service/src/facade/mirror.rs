//! Authorises the operations on mirrors and read-only topics. `headwater-mirror` carries them out.

#[cfg(feature = "clouds")]
mod credentials;
mod host;
mod responses;
mod reverse;
mod source_credentials;
mod unconfigured;

use std::sync::Arc;

use futures::future::{BoxFuture, join_all};
use headwater_boxed::boxed;
use headwater_core::limits::{MIRROR_PATTERNS_MAX, MIRROR_TEXT_BYTES_MAX};
use headwater_core::metadata::{Applied, Command, MirrorChange, MirrorConfig, Rejected};
use headwater_core::security::Owner;
use headwater_kafka_client::Credentials;
use headwater_mirror::PartitionName as MirrorPartitionName;
use headwater_mirror::{MirrorError, PromoteRequest};
use headwater_proto::v1;
use tokio::sync::Semaphore;

use self::host::MirrorHost;
pub(super) use self::source_credentials::SourceCredentials;
use self::unconfigured::Unconfigured;
use super::Broker;
use crate::runtime::auth::{Action, Principal, Resource};
use crate::runtime::error::BrokerError;
use crate::runtime::limits::{MIRROR_PROMOTIONS_MAX, MIRROR_VERIFICATIONS_MAX};

/// Returns an empty cache of tokens and AWS credentials, with a provider if this build has one.
pub fn new_source_credentials() -> Arc<Credentials> {
    #[cfg(feature = "clouds")]
    return Arc::new(Credentials::with_provider(
        Arc::<credentials::Provider>::default(),
    ));
    #[cfg(not(feature = "clouds"))]
    Arc::default()
}

/// Limits the operations that may read whole partitions. Further ones wait.
pub(super) struct MirrorPermits {
    verifications: Semaphore,
    promotions: Semaphore,
    inventories: Semaphore,
}

impl Default for MirrorPermits {
    fn default() -> MirrorPermits {
        MirrorPermits {
            verifications: Semaphore::new(MIRROR_VERIFICATIONS_MAX),
            promotions: Semaphore::new(MIRROR_PROMOTIONS_MAX),
            inventories: Semaphore::new(headwater_mirror::limits::CONCURRENT_INVENTORIES_MAX),
        }
    }
}

impl Broker {
    /// Creates a mirror. The source's properties file need not exist yet, because Kubernetes may
    /// mount its Secret later.
    #[boxed]
    pub async fn create_mirror(
        &self,
        principal: &Principal,
        name: String,
        config: MirrorConfig,
    ) -> Result<(), BrokerError> {
        self.authorize_mirror_config(principal, &config).await?;
        if self.settings.mirror_sources_dir.is_none() {
            return Err(BrokerError::invalid(
                "config.source",
                Unconfigured(self.id()).to_string(),
            ));
        }
        let description = format!("CreateMirror {name} {}", summary(&config));
        self.submit_mirror_command(
            principal,
            Command::CreateMirror { name, config },
            &description,
        )
        .await
    }

    #[boxed]
    pub async fn update_mirror(
        &self,
        principal: &Principal,
        name: &str,
        config: MirrorConfig,
    ) -> Result<(), BrokerError> {
        self.authorize_mirror_config(principal, &config).await?;
        let description = format!("UpdateMirror {name} {}", summary(&config));
        let command = self
            .image()
            .mirror(name)?
            .command(MirrorChange::Configure(config));
        self.submit_mirror_command(principal, command, &description)
            .await
    }

    #[boxed]
    pub async fn delete_mirror(
        &self,
        principal: &Principal,
        name: &str,
    ) -> Result<(), BrokerError> {
        self.authorize_mirror_change(principal).await?;
        let command = self.image().mirror(name)?.command(MirrorChange::Delete);
        self.submit_mirror_command(principal, command, &format!("DeleteMirror {name}"))
            .await
    }

    #[boxed]
    pub async fn get_mirror(
        &self,
        principal: &Principal,
        name: &str,
    ) -> Result<v1::Mirror, BrokerError> {
        self.authorize(principal, Action::Describe, Resource::Cluster)?;
        if self.image().mirror(name).is_err() {
            self.metadata.confirm_image_shared().await;
        }
        Ok(responses::mirror(
            headwater_mirror::describe(&MirrorHost(self), name).await?,
        ))
    }

    /// Returns a mirror with an inventory, for which it reads the source.
    #[boxed]
    pub async fn take_mirror_inventory(
        &self,
        principal: &Principal,
        name: &str,
    ) -> Result<v1::Mirror, BrokerError> {
        self.authorize(principal, Action::Describe, Resource::Cluster)?;
        if self.image().mirror(name).is_err() {
            self.metadata.confirm_image_shared().await;
        }
        let status = self.until_draining(Box::pin(async {
            let _permit = self.shared.mirror_permits.inventories.acquire().await;
            headwater_mirror::describe_with_inventory(&MirrorHost(self), name).await
        }));
        Ok(responses::mirror(status.await?))
    }

    /// Returns all mirrors in name order.
    #[boxed]
    pub async fn list_mirrors(
        &self,
        principal: &Principal,
    ) -> Result<Vec<v1::Mirror>, BrokerError> {
        self.authorize(principal, Action::Describe, Resource::Cluster)?;
        let image = self.image();
        let calls = Vec::from_iter(
            image
                .mirrors()
                .map(|it| self.get_mirror(principal, &it.name)),
        );
        let mirrors = join_all(calls).await.into_iter();
        mirrors
            .filter(|it| {
                !matches!(
                    it,
                    Err(BrokerError::Metadata(Rejected::MirrorNotFound { .. }))
                )
            })
            .collect()
    }

    /// Pauses or resumes the topics that match the patterns in `topics`, or the whole mirror if
    /// there are none.
    #[boxed]
    pub async fn set_mirror_paused(
        &self,
        principal: &Principal,
        name: &str,
        topics: &[String],
        is_paused: bool,
    ) -> Result<(), BrokerError> {
        self.authorize_mirror_change(principal).await?;
        check_patterns(topics)?;
        headwater_mirror::set_paused(&MirrorHost(self), name, topics, is_paused).await?;
        let method = if is_paused {
            "PauseMirror"
        } else {
            "ResumeMirror"
        };
        self.audit_change(principal, &format!("{method} {name} topics={topics:?}"));
        Ok(())
    }

    /// Compares one partition with its source, however long that takes.
    #[boxed]
    pub async fn verify_mirror(
        &self,
        principal: &Principal,
        name: &str,
        topic: &str,
        partition: u32,
    ) -> Result<v1::VerifyMirrorResponse, BrokerError> {
        self.authorize(principal, Action::Alter, Resource::Cluster)?;
        let audited = MirrorPartitionName {
            topic: topic.to_owned(),
            index: partition,
        };
        self.audit_verification(principal, name, &[audited]);
        let verification = self.until_draining(Box::pin(async {
            let _permit = self.shared.mirror_permits.verifications.acquire().await;
            headwater_mirror::verify(&MirrorHost(self), name, topic, partition).await
        }));
        Ok(responses::verification(verification.await?))
    }

    /// Compares partitions with their source, however long that takes.
    #[boxed]
    pub async fn verify_mirror_partitions(
        &self,
        principal: &Principal,
        name: &str,
        partitions: &[MirrorPartitionName],
    ) -> Result<v1::VerifyMirrorResponse, BrokerError> {
        self.authorize(principal, Action::Alter, Resource::Cluster)?;
        self.audit_verification(principal, name, partitions);
        let results = self.until_draining(Box::pin(async {
            let _permit = self.shared.mirror_permits.verifications.acquire().await;
            headwater_mirror::verify_partitions(&MirrorHost(self), name, partitions).await
        }));
        Ok(responses::verified_partitions(results.await?))
    }

    /// Call it before the verification, which reads records even if it is cancelled later. Only the
    /// names of existing mirrors and topics are logged.
    fn audit_verification(
        &self,
        principal: &Principal,
        name: &str,
        partitions: &[MirrorPartitionName],
    ) {
        let image = self.image();
        let topics = image.linked_topics(name).map(|(_, it)| &it.source_name);
        let topics = std::collections::BTreeSet::from_iter(topics);
        let limit = headwater_mirror::limits::VERIFIED_PARTITIONS_MAX;
        for MirrorPartitionName { topic, index } in partitions.iter().take(limit) {
            if topics.contains(topic) {
                let entry = format!("VerifyMirror {name} topic={topic} partition={index}");
                self.audit_change(principal, &entry);
            }
        }
    }

    #[boxed]
    pub async fn promote_mirror(
        &self,
        principal: &Principal,
        name: &str,
        request: &PromoteRequest,
    ) -> Result<v1::PromoteMirrorResponse, BrokerError> {
        self.authorize_mirror_change(principal).await?;
        let PromoteRequest {
            topics,
            accepts_loss,
            validate_only,
        } = request;
        check_patterns(topics)?;
        let promotion = self.until_draining(Box::pin(async {
            // A promotion that accepts a loss of records reads no records, so it needs no permit.
            // It is used when the source is gone, and must not wait behind calls that hang on that
            // source.
            let permits = &self.shared.mirror_permits.promotions;
            let _permit = if *accepts_loss {
                None
            } else {
                permits.acquire().await.ok()
            };
            headwater_mirror::promote(&MirrorHost(self), name, request).await
        }));
        let promotion = promotion.await?;
        if promotion.blockers.is_empty() && !validate_only {
            self.audit_change(
                principal,
                &format!("PromoteMirror {name} topics={topics:?} accept_loss={accepts_loss}"),
            );
        }
        Ok(responses::promotion(promotion))
    }

    /// Makes a topic read-only or writable. Leaders on other brokers apply the change a little
    /// later, when their metadata has it.
    #[boxed]
    pub async fn set_topic_read_only(
        &self,
        principal: &Principal,
        topic: &str,
        is_read_only: bool,
    ) -> Result<(), BrokerError> {
        let name = self.topic_name("topic", topic)?;
        self.authorize(principal, Action::AlterConfigs, Resource::Topic(&name))?;
        self.catch_up().await;
        let id = self.image().topic(&name).map(|it| it.id);
        let id = id.ok_or_else(|| BrokerError::TopicNotFound {
            topic: name.to_string(),
            similar_topics: Vec::new(),
        })?;
        let description = format!("SetTopicReadOnly {name} read_only={is_read_only}");
        self.submit_mirror_command(
            principal,
            Command::SetReadOnly { id, is_read_only },
            &description,
        )
        .await
    }

    /// Authorises the caller, and brings this broker's metadata up to date. The caller may have
    /// made its previous change through another broker, and this change must see it.
    async fn authorize_mirror_change(&self, principal: &Principal) -> Result<(), BrokerError> {
        self.authorize(principal, Action::Alter, Resource::Cluster)?;
        self.catch_up().await;
        Ok(())
    }

    /// Authorises a change of a mirror's configuration. An anonymous caller may not make a mirror
    /// copy ACLs, because the copied rules would stay in force after the cluster starts to require
    /// logins.
    async fn authorize_mirror_config(
        &self,
        principal: &Principal,
        config: &MirrorConfig,
    ) -> Result<(), BrokerError> {
        self.authorize_mirror_change(principal).await?;
        let owner = self
            .image()
            .security()
            .owner_of_changes(&principal.identity(), Action::Alter);
        if config.copies_acls && owner == Owner::Anonymous {
            let message = "an anonymous client, or a user that one has created, cannot configure a \
                           mirror that copies ACLs; log in as an administrator";
            return Err(BrokerError::invalid("config.copy_acls", message));
        }
        Ok(())
    }

    async fn submit_mirror_command(
        &self,
        principal: &Principal,
        command: Command,
        description: &str,
    ) -> Result<(), BrokerError> {
        if self.propose_if_effective(command).await? != Applied::NoChange {
            self.audit_change(principal, description);
        }
        self.metadata.wait_reconciled().await;
        Ok(())
    }

    /// Runs an operation that has no deadline, and cancels it when the broker drains, so that it
    /// cannot delay a shutdown.
    async fn until_draining<T>(
        &self,
        operation: BoxFuture<'_, Result<T, MirrorError>>,
    ) -> Result<T, BrokerError> {
        let mut draining = self.draining();
        tokio::select! {
            result = operation => Ok(result?),
            _ = draining.wait_for(|draining| *draining) => Err(BrokerError::Draining),
        }
    }
}

fn summary(config: &MirrorConfig) -> String {
    let schemas = if config.skips_schemas {
        " skip_schemas=true"
    } else {
        ""
    };
    format!(
        "source={} topics={:?} copy_acls={}{schemas}",
        config.source, config.topics.include, config.copies_acls
    )
}

fn check_patterns(topics: &[String]) -> Result<(), BrokerError> {
    if topics.len() <= MIRROR_PATTERNS_MAX
        && topics.iter().all(|it| it.len() <= MIRROR_TEXT_BYTES_MAX)
    {
        return Ok(());
    }
    let message = format!(
        "give at most {MIRROR_PATTERNS_MAX} patterns of up to {MIRROR_TEXT_BYTES_MAX} bytes; * matches any text"
    );
    Err(BrokerError::invalid("topics", message))
}
