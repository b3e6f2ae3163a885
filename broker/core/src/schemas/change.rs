//! The command that changes the registry.

use super::Schemas;
use super::entities::{
    Compatibility, Mode, SchemaContent, SchemaId, StoredSchema, Subject, SubjectVersion,
};
use super::error::{SchemaError, SchemaErrorKind as Kind};
use super::imports::missing_reference;
use super::index::ids_under;
use super::limits::{
    NAME_BYTES_MAX, SCHEMA_BYTES_MAX, SCHEMAS_BYTES_MAX, TOMBSTONES_MAX, VERSIONS_MAX,
};
use super::lookup::{VersionSelector, check_subject_name};
use super::registration::RegisterSchema;
use crate::ids::Revision;

/// Applies all its changes in order, or none.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChangeSchemas {
    pub changes: Vec<SchemaChange>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SchemaChange {
    Register(RegisterSchema),
    Import(ImportVersion),
    /// Deletes one version, or all for `None`. Only soft-deleted versions can be deleted
    /// permanently. A subject that loses its last live version also loses its settings.
    Delete {
        subject: String,
        version: Option<u32>,
        is_permanent: bool,
    },
    /// Sets the level of a subject, or the global one. `None` restores the default.
    SetCompatibility {
        subject: Option<String>,
        tenant: String,
        level: Option<Compatibility>,
    },
    /// Sets the mode of a subject, or the global one. `None` restores the default.
    SetMode {
        subject: Option<String>,
        tenant: String,
        mode: Option<Mode>,
    },
    /// Sets the flag `normalize` of a subject, or the global one. Schemas are always compared in
    /// normal form, so it has no effect, but clients of Confluent's API read it back.
    SetNormalize {
        subject: Option<String>,
        tenant: String,
        normalize: Option<bool>,
    },
    /// Keeps registrations from getting an id up to `last_id`, in any mode. Imports can still use them.
    ReserveIds {
        last_id: SchemaId,
    },
    /// Takes the id for one [`RegisterSchema::reserved_id`]. Propose it in a command of its own.
    ReserveNextId,
}

impl SchemaChange {
    /// Returns `None` for a global setting.
    pub fn subject(&self) -> Option<&str> {
        match self {
            SchemaChange::Register(RegisterSchema { subject, .. })
            | SchemaChange::Import(ImportVersion { subject, .. })
            | SchemaChange::Delete { subject, .. } => Some(subject),
            SchemaChange::SetCompatibility { subject, .. }
            | SchemaChange::SetMode { subject, .. }
            | SchemaChange::SetNormalize { subject, .. } => subject.as_deref(),
            SchemaChange::ReserveIds { .. } | SchemaChange::ReserveNextId => None,
        }
    }
}

/// Adds a version with the number, id and GUID that it has in another registry, without a
/// compatibility check. For a version that exists, it sets only whether it is deleted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ImportVersion {
    pub subject: String,
    pub tenant: String,
    pub number: u32,
    pub is_deleted: bool,
    pub schema: StoredSchema,
    /// Lets the id name this schema although a permanently deleted one had it.
    pub reuses_deleted_id: bool,
}

impl Schemas {
    /// Returns the registry after a command. `revision` is the image's revision after a change.
    pub fn with_changes(
        &self,
        command: &ChangeSchemas,
        revision: Revision,
    ) -> Result<Schemas, SchemaError> {
        let mut after = self.clone();
        for change in &command.changes {
            after.apply(change, revision)?;
            let name = change.subject();
            if let Some(name) = name.filter(|it| after.subject(it) != self.subject(it)) {
                after.set_copied_from(name, "");
            }
        }
        if after != *self {
            after.state.revision = revision;
        }
        Ok(after)
    }

    pub(super) fn apply(
        &mut self,
        change: &SchemaChange,
        revision: Revision,
    ) -> Result<(), SchemaError> {
        match change {
            SchemaChange::Register(register) => self.register(register, revision),
            SchemaChange::Import(import) => match self.mode(Some(&import.subject)) {
                Mode::Import => self.import(import, revision),
                mode => Err(Kind::NotPermitted.error(format!(
                    "subject {:?} is in the mode {}, so a schema cannot bring its id; set the mode \
                     IMPORT first",
                    import.subject,
                    mode.name()
                ))),
            },
            SchemaChange::Delete {
                subject,
                version,
                is_permanent,
            } => {
                self.check_writable(subject)?;
                self.delete(subject, *version, *is_permanent, revision)
            }
            SchemaChange::SetCompatibility {
                subject: Some(name),
                tenant,
                level,
            } => {
                let mut subject = self.subject_to_change(name, tenant)?;
                subject.compatibility = *level;
                self.store(subject, revision)
            }
            SchemaChange::SetMode {
                subject: Some(name),
                tenant,
                mode,
            } => {
                let mut subject = self.subject_to_change(name, tenant)?;
                subject.mode = *mode;
                self.store(subject, revision)
            }
            SchemaChange::SetNormalize {
                subject: Some(name),
                tenant,
                normalize,
            } => {
                let mut subject = self.subject_to_change(name, tenant)?;
                subject.normalize = *normalize;
                self.store(subject, revision)
            }
            SchemaChange::SetNormalize { normalize, .. } => {
                self.state.normalize = *normalize;
                Ok(())
            }
            SchemaChange::SetCompatibility { level, .. } => {
                self.state.compatibility = *level;
                Ok(())
            }
            SchemaChange::SetMode { mode, .. } => {
                self.state.mode = *mode;
                Ok(())
            }
            SchemaChange::ReserveIds { last_id } => {
                self.state.last_id = self.state.last_id.max(*last_id);
                Ok(())
            }
            SchemaChange::ReserveNextId => {
                self.state.last_id = self.next_id()?;
                Ok(())
            }
        }
    }

    fn import(&mut self, import: &ImportVersion, revision: Revision) -> Result<(), SchemaError> {
        let (name, schema) = (&import.subject, &import.schema);
        let mut subject = self.subject_to_change(name, &import.tenant)?;
        self.check_imported_id(import)?;
        self.check_content(&schema.content, true)?;
        let version = SubjectVersion {
            number: import.number,
            id: schema.id,
            is_deleted: import.is_deleted,
        };
        let mut versions = subject.versions.iter_mut();
        match versions.find(|it| it.number == version.number) {
            None => self.add_version(subject, version, schema.clone(), revision),
            Some(existing) if existing.id == version.id => {
                *existing = version;
                self.store(subject, revision)
            }
            Some(existing) => Err(Kind::Conflict.error(format!(
                "version {} of subject {name:?} is schema {} here, not {}; delete that version \
                 permanently, or import into an empty registry",
                version.number, existing.id, version.id
            ))),
        }
    }

    /// Fails if the id or the GUID names another schema, or has done so.
    pub(super) fn check_imported_id(&self, import: &ImportVersion) -> Result<(), SchemaError> {
        let StoredSchema { id, guid, content } = &import.schema;
        if !(SchemaId(1)..=SchemaId::MAX).contains(id) {
            let message = format!("the id is {id}; use 1 to {}", SchemaId::MAX);
            return Err(Kind::InvalidSchema.error(message));
        }
        let is_other = |it: &StoredSchema| it.content.fingerprint != content.fingerprint;
        let mut with_guid = ids_under(&self.index.by_guid, *guid).filter_map(|it| self.schema(it));
        let was_used = match self.by_id.get(id) {
            Some(existing) => existing.is_tombstone() && is_other(existing),
            None => *id <= self.state.forgotten_id,
        };
        let problem = match self.schema(*id) {
            Some(existing) if is_other(existing) => format!("id {id} names another schema here"),
            Some(existing) if existing.guid != *guid => {
                format!(
                    "schema {id} has the GUID {} here, not {guid}",
                    existing.guid
                )
            }
            _ if with_guid.any(|it| is_other(it)) => {
                format!("the GUID {guid} names another schema here")
            }
            _ if was_used && !import.reuses_deleted_id => {
                return Err(Kind::Conflict.error(format!(
                    "id {id} has named a schema that was deleted, and records may still use it; \
                     if none does, run `headwater schema import` with --reuse-deleted-ids"
                )));
            }
            _ => return Ok(()),
        };
        Err(Kind::Conflict.error(format!(
            "{problem}; import into an empty registry, or delete that schema permanently if no \
             record uses it"
        )))
    }

    fn delete(
        &mut self,
        name: &str,
        number: Option<u32>,
        is_permanent: bool,
        revision: Revision,
    ) -> Result<(), SchemaError> {
        let mut subject = Subject::clone(self.find_subject(name, true)?);
        if let Some(number) = number {
            self.find_version(name, VersionSelector::Number(number), true)?;
        }
        let is_selected = |it: &SubjectVersion| number.is_none_or(|number| it.number == number);
        let selected: Vec<SubjectVersion> = subject.versions(true).filter(is_selected).collect();
        check_deletion_order(name, number, &selected, is_permanent)?;
        if is_permanent {
            subject.versions.retain(|it| !is_selected(it));
            let schemas = selected.iter().filter_map(|it| self.schema(it.id));
            subject.version_bytes -= schemas.map(|it| it.content.bytes()).sum::<u64>();
        } else {
            for version in subject.versions.iter_mut().filter(|it| is_selected(it)) {
                version.is_deleted = true;
            }
            if !subject.has_versions(false) {
                subject.compatibility = None;
                subject.mode = None;
                subject.normalize = None;
            }
        }
        self.store(subject, revision)?;
        for version in &selected {
            self.bury_if_unused(version.id);
        }
        // Checked last, so that the references among the deleted versions do not count.
        for version in selected {
            let mut referrers = self.referrers(name, version);
            // A soft-deleted schema still decodes records, so its references must stay stored.
            let is_blocking = |id| self.subjects_with(id, is_permanent).next().is_some();
            if let Some(referrer) = referrers.find(|it| is_blocking(it.id)) {
                return Err(Kind::Referenced.error(format!(
                    "schema {} references version {} of subject {name:?}; delete that schema first",
                    referrer.id, version.number
                )));
            }
        }
        Ok(())
    }

    /// Replaces a schema that no subject has with its tombstone.
    fn bury_if_unused(&mut self, id: SchemaId) {
        if self.subjects_with(id, true).next().is_some() {
            return;
        }
        let tombstone = self.by_id.get(&id).map(|it| it.tombstone());
        self.put_schema(id, tombstone);
        let lowest = self.index.tombstones.keys().next().copied();
        if let Some(lowest) = lowest.filter(|_| self.index.tombstones.len() > TOMBSTONES_MAX) {
            self.put_schema(lowest, None);
            self.state.forgotten_id = self.state.forgotten_id.max(lowest);
        }
    }

    fn check_writable(&self, subject: &str) -> Result<(), SchemaError> {
        match self.mode(Some(subject)) {
            Mode::ReadWrite | Mode::Import => Ok(()),
            mode => Err(self.forbidden_by(mode, subject)),
        }
    }

    pub(super) fn forbidden_by(&self, mode: Mode, subject: &str) -> SchemaError {
        let is_own = self.subject(subject).and_then(|it| it.mode) == Some(mode);
        let owner = if is_own {
            format!("subject {subject:?}")
        } else {
            "the registry".to_owned()
        };
        Kind::NotPermitted.error(format!(
            "{owner} is in the mode {}; use a registered schema, or let an administrator set the \
             mode READWRITE",
            mode.name()
        ))
    }

    /// Returns a copy of a subject, or a new one.
    pub(super) fn subject_to_change(
        &self,
        name: &str,
        tenant: &str,
    ) -> Result<Subject, SchemaError> {
        check_subject_name(name)?;
        Ok(match self.subject(name) {
            Some(subject) => Subject::clone(subject),
            None => Subject::named(name, tenant),
        })
    }

    /// Checks the sizes, and that each reference still names the schema that the proposer has read.
    pub(super) fn check_content(
        &self,
        content: &SchemaContent,
        allows_deleted_references: bool,
    ) -> Result<(), SchemaError> {
        let bytes = content.text.len() + content.metadata.len();
        if content.text.is_empty() || bytes > SCHEMA_BYTES_MAX {
            return Err(Kind::InvalidSchema.error(format!(
                "the schema and its metadata have {bytes} bytes; use 1 to {SCHEMA_BYTES_MAX}, and \
                 move types into referenced schemas"
            )));
        }
        for reference in &content.references {
            if reference.name.is_empty() || reference.name.len() > NAME_BYTES_MAX {
                return Err(Kind::InvalidSchema.error(format!(
                    "the name of a reference has {} bytes; use 1 to {NAME_BYTES_MAX}",
                    reference.name.len()
                )));
            }
            let subject = self.subject(&reference.subject);
            subject
                .and_then(|it| it.version(reference.version))
                .filter(|it| it.id == reference.id)
                .filter(|it| allows_deleted_references || !it.is_deleted)
                .ok_or_else(|| missing_reference(reference))?;
        }
        self.imports(&content.references).map(drop)
    }

    /// Adds a version that the subject lacks. An id that has a schema keeps that schema's text.
    pub(super) fn add_version(
        &mut self,
        mut subject: Subject,
        version: SubjectVersion,
        schema: StoredSchema,
        revision: Revision,
    ) -> Result<(), SchemaError> {
        if !(1..=i32::MAX as u32).contains(&version.number) {
            let message = format!("the version is {}; use 1 to {}", version.number, i32::MAX);
            return Err(Kind::InvalidVersion.error(message));
        }
        if subject.versions.len() >= VERSIONS_MAX {
            return Err(Kind::LimitExceeded.error(format!(
                "subject {:?} has reached the limit of {VERSIONS_MAX} versions; permanently delete \
                 versions that no record uses",
                subject.name
            )));
        }
        if self.schema(version.id).is_none() {
            self.put_schema(version.id, Some(schema));
        }
        self.state.last_id = self.state.last_id.max(version.id);
        subject.version_bytes += self.schema(version.id).map_or(0, |it| it.content.bytes());
        let index = subject
            .versions
            .partition_point(|it| it.number < version.number);
        subject.versions.insert(index, version);
        self.store(subject, revision)
    }

    /// Stores a subject if it has changed. Fails if it has grown beyond its tenant's limit.
    fn store(&mut self, mut subject: Subject, revision: Revision) -> Result<(), SchemaError> {
        if self.subject(&subject.name).map(AsRef::as_ref) == Some(&subject) {
            return Ok(());
        }
        subject.revision = revision;
        let tenant = subject.tenant.clone();
        let before = self.index.bytes_of(&tenant);
        self.put_subject(subject);
        let after = self.index.bytes_of(&tenant);
        let others = self.index.total_bytes - after;
        let limit = SCHEMAS_BYTES_MAX.saturating_sub(others / 4 * 3);
        if after > before && after > limit {
            return Err(Kind::LimitExceeded.error(format!(
                "the schemas of namespace {tenant} would take {after} bytes, and its limit is \
                 {limit}; permanently delete versions that no record uses"
            )));
        }
        Ok(())
    }
}

/// A version is deleted in two steps, so that one mistaken request cannot make records undecodable.
fn check_deletion_order(
    name: &str,
    number: Option<u32>,
    selected: &[SubjectVersion],
    is_permanent: bool,
) -> Result<(), SchemaError> {
    let is_deleted = selected.iter().all(|it| it.is_deleted);
    let what = match number {
        Some(number) => format!("version {number} of subject {name:?}"),
        None => format!("subject {name:?}"),
    };
    if is_permanent && !is_deleted {
        let kind = number.map_or(Kind::SubjectNotSoftDeleted, |_| Kind::VersionNotSoftDeleted);
        return Err(kind.error(format!(
            "{what} is not soft-deleted; delete it without `permanent` first"
        )));
    }
    if !is_permanent && is_deleted {
        let kind = number.map_or(Kind::SubjectSoftDeleted, |_| Kind::VersionSoftDeleted);
        return Err(kind.error(format!(
            "{what} is soft-deleted already; use `permanent` to remove it"
        )));
    }
    Ok(())
}
