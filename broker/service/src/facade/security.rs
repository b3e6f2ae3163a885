//! Changes users, rules, quotas, issuers and the login switch.

use headwater_boxed::boxed;
use headwater_core::ids::Revision;
use headwater_core::metadata::{Applied, Command};
use headwater_core::security::{ChangeSecurity, Owner, PrincipalChange, SecurityChange};
use tokio::sync::watch;

use super::Broker;
use super::admin::preview;
use crate::runtime::auth::{Action, Principal, Resource};
use crate::runtime::error::BrokerError;

impl Broker {
    /// Subscribes to changes of users and rules.
    pub fn watch_security(&self) -> watch::Receiver<Revision> {
        self.metadata.watch_security()
    }

    /// Applies changes atomically. Returns whether anything changed.
    #[boxed]
    pub async fn change_security(
        &self,
        principal: &Principal,
        changes: Vec<SecurityChange>,
    ) -> Result<bool, BrokerError> {
        let mut command = self.security_command(principal, changes)?;
        let is_removal = |it: &SecurityChange| {
            matches!(
                it,
                SecurityChange::Principal(
                    _,
                    PrincipalChange::RemoveRule(_) | PrincipalChange::Delete
                )
            )
        };
        if command.changes.iter().any(is_removal) {
            self.catch_up().await;
            command.changes = self
                .image()
                .security()
                .in_each_spelling(command.changes, self.default_namespace());
        }
        self.submit_security(principal, command).await
    }

    /// Like `change_security`, but changes nothing.
    pub fn validate_security(
        &self,
        principal: &Principal,
        changes: Vec<SecurityChange>,
    ) -> Result<(), BrokerError> {
        let command = Command::ChangeSecurity(self.security_command(principal, changes)?);
        Ok(preview(&self.image(), &command).map(drop)?)
    }

    /// Makes `changes` all that a Kubernetes resource owns. Returns whether anything changed.
    #[boxed]
    pub async fn declare_security(
        &self,
        principal: &Principal,
        resource: &str,
        changes: Vec<SecurityChange>,
    ) -> Result<bool, BrokerError> {
        let (command, owner) = (
            self.security_command(principal, changes)?,
            Owner::from_text(resource),
        );
        if !principal.is_internal() || !matches!(owner, Owner::Resource(_)) {
            return Err(BrokerError::invalid(
                "owner",
                "only the operator sets it, to a resource",
            ));
        }
        let replace = true;
        self.submit_security(
            principal,
            ChangeSecurity {
                owner,
                replace,
                ..command
            },
        )
        .await
    }

    fn security_command(
        &self,
        principal: &Principal,
        changes: Vec<SecurityChange>,
    ) -> Result<ChangeSecurity, BrokerError> {
        let is_quota = |it: &SecurityChange| {
            matches!(
                it,
                SecurityChange::Principal(_, PrincipalChange::SetQuota(..))
            )
        };
        let actions = [
            (
                Action::Alter,
                changes.is_empty() || !changes.iter().all(is_quota),
            ),
            (Action::AlterConfigs, changes.iter().any(is_quota)),
        ];
        let (image, mut owner) = (self.image(), Owner::Administrator);
        for (action, _) in actions.into_iter().filter(|(_, is_needed)| *is_needed) {
            self.authorize(principal, action, Resource::Cluster)?;
            if image
                .security()
                .owner_of_changes(&principal.identity(), action)
                == Owner::Anonymous
            {
                owner = Owner::Anonymous;
            }
        }
        for change in &changes {
            image.security().check_denied_subject(change)?;
        }
        if changes.contains(&SecurityChange::RequireLogin(true))
            && !self.settings.can_accept_logins()
        {
            let message = "no client could log in; set tls.cert_file on every broker first";
            return Err(BrokerError::invalid("require_login", message));
        }
        Ok(ChangeSecurity {
            owner,
            replace: false,
            time_ms: self.now().wall_ms,
            changes,
        })
    }

    async fn submit_security(
        &self,
        principal: &Principal,
        change: ChangeSecurity,
    ) -> Result<bool, BrokerError> {
        let mut descriptions: Vec<String> =
            change.changes.iter().map(ToString::to_string).collect();
        if change.replace {
            descriptions.insert(
                0,
                format!("replace all entries of {}", change.owner.as_str()),
            );
        }
        let image = self.image();
        // The operator repeats its declarations, and a command without effect must not raise the
        // feature level. All others go to the quorum, because this image may be stale.
        let level = change.feature_level();
        let is_checked_locally = change.replace || image.feature_level() < level;
        let command = Command::ChangeSecurity(change);
        if is_checked_locally && preview(&image, &command)?.security() == image.security() {
            return Ok(false);
        }
        image.check_implicit_raise(level)?;
        self.metadata.raise_feature_level(level).await?;
        let is_changed = self.metadata.propose_idempotent(command).await? != Applied::NoChange;
        for description in descriptions.iter().filter(|_| is_changed) {
            self.audit_change(principal, description);
        }
        Ok(is_changed)
    }
}
