//! Registration, import, deletion and settings, and the requests that only check a schema.

use std::sync::Arc;
use std::time::Duration;

use headwater_boxed::boxed;
use headwater_core::metadata::{Applied, Command, Rejected};
use headwater_core::schemas::{
    ChangeSchemas, Compatibility, ImportVersion, Mode, RegisterSchema, SchemaChange,
    SchemaErrorKind, SchemaId, SchemaVersion, Schemas, StoredSchema, VersionSelector,
};
use tokio::sync::Semaphore;
use tokio::time::Instant;

use super::parse::ValidSchema;
use super::{ImportedVersion, NewSchema, Registered};
use crate::facade::Broker;
use crate::runtime::auth::{Action, Principal, Resource};
use crate::runtime::error::BrokerError;

/// A registration is checked again if its subject has changed meanwhile, for up to this long.
const REGISTER_RETRY_TIMEOUT: Duration = Duration::from_secs(30);

/// Of the registrations that were checked against one state of a subject, only one succeeds. If the
/// others all repeated their checks at once, their cost would grow with the square of their number.
/// So a broker repeats one registration at a time.
pub(in crate::facade) struct RetryPermit(Semaphore);

impl Default for RetryPermit {
    fn default() -> RetryPermit {
        RetryPermit(Semaphore::new(1))
    }
}

impl Broker {
    /// Adds a version, or returns the one that has this schema. Serializers register at every
    /// start, so a known schema causes no change, and needs no quorum.
    #[boxed]
    pub async fn register_schema(
        &self,
        principal: &Principal,
        subject: &str,
        schema: NewSchema,
        overrides_read_only: bool,
    ) -> Result<Registered, BrokerError> {
        let tenant = self.authorize_subject(principal, Action::Write, subject)?;
        if overrides_read_only {
            self.authorize_subject(principal, Action::AlterConfigs, subject)?;
        }
        let valid = Arc::new(self.validate_schema(principal, schema, false).await?);
        let fingerprint = valid.content.fingerprint;
        let mut is_confirmed = false;
        let mut is_new = false;
        let mut reserved_id = None;
        let mut retry_permit = None;
        let deadline = Instant::now() + REGISTER_RETRY_TIMEOUT;
        loop {
            let image = self.image();
            let schemas = image.schemas();
            if let Some(version) = schemas.version_with(subject, fingerprint, false) {
                return Ok(Registered { version, is_new });
            }
            if Instant::now() >= deadline {
                let message = format!(
                    "subject {subject:?} changes faster than a schema is checked; try again"
                );
                return Err(SchemaErrorKind::Outdated.error(message).into());
            }
            let plan = schemas.plan_checks(subject);
            let mut register = RegisterSchema {
                subject: subject.to_owned(),
                tenant: tenant.clone(),
                content: valid.content.clone(),
                checked_revision: plan.subject_revision,
                checked_level: plan.level,
                overrides_read_only,
                reserved_id,
            };
            let checked = async {
                schemas.check_registrable(subject, overrides_read_only)?;
                let found = self
                    .find_incompatibilities(principal, schemas, &valid, plan.level, plan.versions)
                    .await?;
                if found.is_empty() {
                    Ok(image.needs_schema_id(&register)?)
                } else {
                    Err(incompatible(subject, plan.level, &found))
                }
            };
            // The command detects a check that has passed on an outdated image. A check that has
            // failed must be repeated here.
            let needs_id = match checked.await {
                Ok(needs_id) => needs_id,
                Err(error) if is_confirmed => return Err(error),
                Err(_) if self.confirm_schemas().await => {
                    is_confirmed = true;
                    continue;
                }
                Err(_) => return Err(BrokerError::NoQuorum),
            };
            if needs_id {
                reserved_id = Some(self.reserve_next_schema_id().await.map_err(repeatable)?);
                register.reserved_id = reserved_id;
            }
            let register = SchemaChange::Register(register);
            let audited = format!("RegisterSchema {subject:?}");
            match self.change_schemas(principal, register, &audited).await {
                Ok(has_changed) => is_new = has_changed,
                Err(BrokerError::Metadata(Rejected::Schema(error)))
                    if error.kind == SchemaErrorKind::Outdated =>
                {
                    if retry_permit.is_none() {
                        retry_permit = Some(self.shared.schema_retry.0.acquire().await);
                    }
                }
                Err(error) => return Err(repeatable(error)),
            }
        }
    }

    async fn reserve_next_schema_id(&self) -> Result<SchemaId, BrokerError> {
        let changes = vec![SchemaChange::ReserveNextId];
        let command = Command::ChangeSchemas(ChangeSchemas { changes });
        match self.propose_if_effective(command).await? {
            Applied::SchemaIdReserved(id) => Ok(id),
            other => unreachable!("unexpected result of a reservation: {other:?}"),
        }
    }

    /// Returns the version of a subject that has this schema.
    #[boxed]
    pub async fn lookup_schema(
        &self,
        principal: &Principal,
        subject: &str,
        schema: NewSchema,
        include_deleted: bool,
    ) -> Result<SchemaVersion, BrokerError> {
        self.authorize_subject(principal, Action::Describe, subject)?;
        self.read_schemas(|schemas| {
            Ok(schemas.find_subject(subject, include_deleted).map(drop)?)
        })
        .await?;
        let valid = self.validate_schema(principal, schema, true).await?;
        self.read_schemas(|schemas| {
            let version = schemas.version_with(subject, valid.content.fingerprint, include_deleted);
            version.ok_or_else(|| {
                let message = format!("subject {subject:?} has no such schema; register it first");
                SchemaErrorKind::SchemaNotFound.error(message).into()
            })
        })
        .await
    }

    /// Returns the reasons why a schema is incompatible with one version, or for `None` with those
    /// that its subject's level selects. The first version of a subject is always compatible.
    #[boxed]
    pub async fn check_schema(
        &self,
        principal: &Principal,
        subject: &str,
        schema: NewSchema,
        against: Option<VersionSelector>,
    ) -> Result<Vec<String>, BrokerError> {
        self.authorize_subject(principal, Action::Describe, subject)?;
        let valid: Arc<ValidSchema> =
            Arc::new(self.validate_schema(principal, schema, false).await?);
        if !self.confirm_schemas().await {
            return Err(BrokerError::NoQuorum);
        }
        let image = self.image();
        let schemas = image.schemas();
        let plan = schemas.plan_checks(subject);
        // A return to an older version registers without a check, but its readers would still meet
        // the records of the newer ones. So only the latest version passes without a comparison.
        let latest = plan.versions.first();
        let is_latest =
            latest.is_some_and(|it| it.schema.content.fingerprint == valid.content.fingerprint);
        let versions = match against {
            None if is_latest => Vec::new(),
            None => plan.versions,
            Some(VersionSelector::Latest) => plan.versions.into_iter().take(1).collect(),
            Some(selector) => vec![schemas.find_version(subject, selector, false)?],
        };
        self.find_incompatibilities(principal, schemas, &valid, plan.level, versions)
            .await
    }

    /// Adds a version with its id. The subject must be in the mode `IMPORT`, and the versions that
    /// it references must have been imported.
    #[boxed]
    pub async fn import_schema(
        &self,
        principal: &Principal,
        imported: ImportedVersion,
        reuses_deleted_id: bool,
    ) -> Result<Registered, BrokerError> {
        self.authorize(principal, Action::Alter, Resource::Cluster)?;
        let subject = imported.subject.as_str();
        let tenant = self.authorize_subject(principal, Action::Write, subject)?;
        let valid = self
            .validate_schema(principal, imported.schema, true)
            .await?;
        if imported.number.is_none() {
            self.confirm_schemas().await;
        }
        let image = self.image();
        let schemas = image.schemas();
        let versions = || {
            schemas
                .subject(subject)
                .into_iter()
                .flat_map(|it| it.versions(true))
        };
        let number = imported
            .number
            .or_else(|| {
                versions()
                    .rfind(|it| it.id == imported.id)
                    .map(|it| it.number)
            })
            .unwrap_or_else(|| versions().next_back().map_or(1, |it| it.number + 1));
        let guid = imported
            .guid
            .or_else(|| schemas.schema(imported.id).map(|it| it.guid))
            .unwrap_or_else(|| valid.content.fingerprint.guid());
        let import = SchemaChange::Import(ImportVersion {
            subject: subject.to_owned(),
            tenant,
            number,
            is_deleted: imported.is_deleted,
            schema: StoredSchema {
                id: imported.id,
                guid,
                content: valid.content,
            },
            reuses_deleted_id,
        });
        let audited = format!(
            "ImportSchema {subject:?} version {number} id {}",
            imported.id
        );
        let is_new = self
            .change_schemas(principal, import, &audited)
            .await
            .map_err(repeatable)?;
        let selector = VersionSelector::Number(number);
        let version = self
            .image()
            .schemas()
            .find_version(subject, selector, true)?;
        Ok(Registered { version, is_new })
    }

    /// Deletes one version of a subject, or all for `None`. Returns their numbers.
    #[boxed]
    pub async fn delete_schemas(
        &self,
        principal: &Principal,
        subject: &str,
        selector: Option<VersionSelector>,
        is_permanent: bool,
    ) -> Result<Vec<u32>, BrokerError> {
        self.authorize_subject(principal, Action::Delete, subject)?;
        // An outdated image must not decide which version is the latest.
        if !self.confirm_schemas().await {
            return Err(BrokerError::NoQuorum);
        }
        let numbers = versions_to_delete(self.image().schemas(), subject, selector, is_permanent)?;
        let delete = SchemaChange::Delete {
            subject: subject.to_owned(),
            version: selector.and(numbers.first().copied()),
            is_permanent,
        };
        let audited =
            format!("DeleteSchemas {subject:?} versions {numbers:?} permanent {is_permanent}");
        self.change_schemas(principal, delete, &audited).await?;
        Ok(numbers)
    }

    /// Sets the level of a subject, or the global one. `None` restores the default.
    #[boxed]
    pub async fn set_schema_compatibility(
        &self,
        principal: &Principal,
        subject: Option<&str>,
        level: Option<Compatibility>,
    ) -> Result<(), BrokerError> {
        let change = SchemaChange::SetCompatibility {
            subject: subject.map(str::to_owned),
            tenant: self.authorize_setting(principal, subject)?,
            level,
        };
        let audited = describe_setting("SetCompatibility", subject, level.map(Compatibility::name));
        let changed = self.change_schemas(principal, change, &audited).await;
        changed.map(drop).map_err(repeatable)
    }

    /// Sets the mode of a subject, or the global one. `None` restores the default.
    #[boxed]
    pub async fn set_schema_mode(
        &self,
        principal: &Principal,
        subject: Option<&str>,
        mode: Option<Mode>,
    ) -> Result<(), BrokerError> {
        if mode == Some(Mode::Import) {
            self.authorize(principal, Action::Alter, Resource::Cluster)?;
        }
        let change = SchemaChange::SetMode {
            subject: subject.map(str::to_owned),
            tenant: self.authorize_setting(principal, subject)?,
            mode,
        };
        let audited = describe_setting("SetMode", subject, mode.map(Mode::name));
        let changed = self.change_schemas(principal, change, &audited).await;
        changed.map(drop).map_err(repeatable)
    }

    /// Sets the flag `normalize` of a subject, or the global one. `None` removes it.
    #[boxed]
    pub async fn set_schema_normalize(
        &self,
        principal: &Principal,
        subject: Option<&str>,
        normalize: Option<bool>,
    ) -> Result<(), BrokerError> {
        let change = SchemaChange::SetNormalize {
            subject: subject.map(str::to_owned),
            tenant: self.authorize_setting(principal, subject)?,
            normalize,
        };
        let value = normalize.map(|it| it.to_string());
        let audited = describe_setting("SetNormalize", subject, value.as_deref());
        let changed = self.change_schemas(principal, change, &audited).await;
        changed.map(drop).map_err(repeatable)
    }

    /// Keeps new schemas from getting an id up to `last_id`, because another registry may have used it.
    #[boxed]
    pub async fn reserve_schema_ids(
        &self,
        principal: &Principal,
        last_id: SchemaId,
    ) -> Result<(), BrokerError> {
        self.authorize(principal, Action::Alter, Resource::Cluster)?;
        let change = SchemaChange::ReserveIds { last_id };
        let audited = format!("ReserveSchemaIds up to {last_id}");
        let changed = self.change_schemas(principal, change, &audited).await;
        changed.map(drop).map_err(repeatable)
    }

    /// Returns the subject's tenant, which is empty for a global setting.
    fn authorize_setting(
        &self,
        principal: &Principal,
        subject: Option<&str>,
    ) -> Result<String, BrokerError> {
        match subject {
            Some(subject) => self.authorize_subject(principal, Action::AlterConfigs, subject),
            None => {
                self.authorize(principal, Action::Alter, Resource::Cluster)?;
                Ok(String::new())
            }
        }
    }

    /// Returns whether the registry has changed.
    async fn change_schemas(
        &self,
        principal: &Principal,
        change: SchemaChange,
        audited: &str,
    ) -> Result<bool, BrokerError> {
        let changes = vec![change];
        let command = Command::ChangeSchemas(ChangeSchemas { changes });
        let has_changed = self.propose_if_effective(command).await? != Applied::NoChange;
        if has_changed {
            self.audit_change(principal, audited);
        }
        Ok(has_changed)
    }
}

/// Lets the client repeat an idempotent change whose outcome is unknown.
fn repeatable(error: BrokerError) -> BrokerError {
    match error {
        BrokerError::CommandOutcomeUnknown => BrokerError::NoQuorum,
        error => error,
    }
}

fn versions_to_delete(
    schemas: &Schemas,
    subject: &str,
    selector: Option<VersionSelector>,
    is_permanent: bool,
) -> Result<Vec<u32>, BrokerError> {
    let Some(selector) = selector else {
        let versions = schemas.find_subject(subject, true)?.versions(is_permanent);
        return Ok(versions.map(|it| it.number).collect());
    };
    let include_deleted = is_permanent || selector != VersionSelector::Latest;
    Ok(vec![
        schemas
            .find_version(subject, selector, include_deleted)?
            .number,
    ])
}

fn incompatible(subject: &str, level: Compatibility, reasons: &[String]) -> BrokerError {
    let message = format!(
        "the schema is incompatible with subject {subject:?} at the level {}: {}",
        level.name(),
        reasons.join("; ")
    );
    SchemaErrorKind::Incompatible.error(message).into()
}

fn describe_setting(action: &str, subject: Option<&str>, value: Option<&str>) -> String {
    let value = value.unwrap_or("default");
    match subject {
        Some(subject) => format!("{action} {subject:?} {value}"),
        None => format!("{action} {value}"),
    }
}
