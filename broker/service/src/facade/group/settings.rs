//! Changes of a group's settings.

use headwater_boxed::boxed;
use headwater_core::metadata::{AlterGroupSettings, Applied, Command, Image};

use crate::facade::Broker;
use crate::runtime::auth::{Action, Principal, Resource};
use crate::runtime::error::BrokerError;

impl Broker {
    /// Changes a group's settings. Members adopt them with their next heartbeat. With
    /// `validate_only`, nothing is changed.
    #[boxed]
    pub async fn alter_group_settings(
        &self,
        principal: &Principal,
        alter: AlterGroupSettings,
        validate_only: bool,
    ) -> Result<(), BrokerError> {
        self.authorize(
            principal,
            Action::AlterConfigs,
            Resource::Group(&alter.group),
        )?;
        let stored = self.image().group_settings(&alter.group);
        let before = stored.queue();
        let after = stored.altered(&alter)?.queue();
        Box::pin(self.check_dead_letter_change(principal, &alter.group, &before, &after)).await?;
        self.store_group_settings(principal, alter, validate_only)
            .await
    }

    /// Stores a change of a group's settings. The caller must already have authorised it.
    pub(in crate::facade) async fn store_group_settings(
        &self,
        principal: &Principal,
        alter: AlterGroupSettings,
        validate_only: bool,
    ) -> Result<(), BrokerError> {
        let image = self.image();
        let before = image.group_settings(&alter.group);
        let has_effect = before.clone().altered(&alter)? != before;
        let description = format!("AlterGroupSettings {}", alter.group);
        let command = Command::AlterGroupSettings(alter);
        let level = command.feature_level();
        // This command would raise the cluster's feature level, which rules out a downgrade. Skip
        // the command if it changes no setting.
        if !has_effect && image.feature_level() < level {
            return Ok(());
        }
        image.check_implicit_raise(level)?;
        if validate_only {
            let mut preview = Image::clone(&image);
            preview.apply(&Command::RaiseFeatureLevel { level })?;
            preview.apply(&command)?;
            return Ok(());
        }
        self.metadata.raise_feature_level(level).await?;
        if self.metadata.propose_idempotent(command).await? != Applied::NoChange {
            self.audit_change(principal, &description);
        }
        Ok(())
    }
}
