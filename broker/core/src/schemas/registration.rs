//! The registration of a new version: what its proposer must check, and the id that it gets.

use headwater_log::planted::{self, Bug};

use super::Schemas;
use super::entities::{Compatibility, Mode, SchemaContent, SchemaId, StoredSchema, SubjectVersion};
use super::error::{SchemaError, SchemaErrorKind as Kind};
use super::index::ids_under;
use super::lookup::SchemaVersion;
use crate::ids::Revision;

/// The checks that a new version of a subject must pass.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CheckPlan {
    pub level: Compatibility,
    /// The versions to check against, the latest first.
    pub versions: Vec<SchemaVersion>,
    /// Zero if the subject does not exist.
    pub subject_revision: Revision,
}

/// Adds a version, unless the subject has this schema already.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RegisterSchema {
    pub subject: String,
    /// See [`super::Subject::tenant`]. An existing subject keeps its own.
    pub tenant: String,
    pub content: SchemaContent,
    /// From the [`CheckPlan`] that the schema has passed. The command fails if it is outdated.
    pub checked_revision: Revision,
    pub checked_level: Compatibility,
    /// Registers although the subject's own mode is `READONLY`, for the owner of a fixed contract.
    pub overrides_read_only: bool,
    /// The id for a schema that has none yet, from a committed [`super::SchemaChange::ReserveNextId`].
    ///
    /// A quorum recovery keeps the uncommitted commands of a deposed leader. If this command chose
    /// the id, that leader's successor could have given the same one to another schema.
    pub reserved_id: Option<SchemaId>,
}

impl Schemas {
    pub fn plan_checks(&self, subject: &str) -> CheckPlan {
        let level = self.compatibility(Some(subject));
        let count = match level {
            Compatibility::None => 0,
            _ if level.is_transitive() => usize::MAX,
            _ => 1,
        };
        let subject = self.subject(subject);
        let versions = subject.into_iter().flat_map(|it| self.versions(it, false));
        CheckPlan {
            level,
            versions: versions.rev().take(count).collect(),
            subject_revision: subject.map(|it| it.revision).unwrap_or_default(),
        }
    }

    /// Fails if the mode forbids a new version with an id of this registry.
    pub fn check_registrable(
        &self,
        subject: &str,
        overrides_read_only: bool,
    ) -> Result<(), SchemaError> {
        let is_locked = self.subject(subject).and_then(|it| it.mode) == Some(Mode::ReadOnly);
        let mode = if is_locked && overrides_read_only {
            self.mode(None)
        } else {
            self.mode(Some(subject))
        };
        match mode {
            Mode::ReadWrite => Ok(()),
            mode => Err(self.forbidden_by(mode, subject)),
        }
    }

    pub(super) fn register(
        &mut self,
        register: &RegisterSchema,
        revision: Revision,
    ) -> Result<(), SchemaError> {
        let (name, content) = (&register.subject, &register.content);
        if self
            .version_with(name, content.fingerprint, false)
            .is_some()
        {
            return Ok(());
        }
        self.check_registrable(name, register.overrides_read_only)?;
        let subject = self.subject_to_change(name, &register.tenant)?;
        let checked = (register.checked_revision, register.checked_level);
        let current = (subject.revision, self.compatibility(Some(name)));
        if planted::substitute(Bug::SchemaSkipsRecheck, checked != current, false) {
            return Err(Kind::Outdated.error(format!(
                "subject {name:?} has changed while the schema was checked; try again"
            )));
        }
        self.check_content(content, false)?;
        let id = self.id_for(register).ok_or_else(|| {
            Kind::Outdated.error("the new schema has no reserved id that is still free; try again")
        })?;
        let known = self.by_id.get(&id);
        let schema = StoredSchema {
            id,
            guid: known.map_or_else(|| content.fingerprint.guid(), |it| it.guid),
            content: content.clone(),
        };
        let version = SubjectVersion {
            number: subject.versions.last().map_or(1, |it| it.number + 1),
            id: schema.id,
            is_deleted: false,
        };
        self.add_version(subject, version, schema, revision)
    }

    /// Returns the id that the schema has or had, or else the reserved one. An import may have
    /// taken that since its reservation.
    pub(crate) fn id_for(&self, register: &RegisterSchema) -> Option<SchemaId> {
        let subject = self.subject(&register.subject);
        let tenant = subject.map_or(&register.tenant, |it| &it.tenant);
        let known = ids_under(&self.index.by_fingerprint, register.content.fingerprint)
            .find(|id| self.may_share(*id, tenant));
        let next = self.next_id().ok();
        let reserved = planted::substitute(Bug::SchemaIdUnreserved, register.reserved_id, next);
        let is_free = |id: &SchemaId| *id > self.state.forgotten_id && self.by_id.get(id).is_none();
        known.or(reserved.filter(is_free))
    }

    /// An id keeps the text that was registered first, with its comments. Another tenant must not
    /// read those, so it gets an id of its own. A tombstone has no text.
    fn may_share(&self, id: SchemaId, tenant: &str) -> bool {
        let mut subjects = self
            .subjects_with(id, true)
            .filter_map(|it| self.subject(it));
        self.schema(id).is_none() || subjects.any(|it| it.tenant == tenant)
    }

    pub(crate) fn next_id(&self) -> Result<SchemaId, SchemaError> {
        if self.state.last_id >= SchemaId::MAX {
            return Err(Kind::LimitExceeded.error(format!(
                "the ids up to the limit of {} are used; in the mode IMPORT, register the schema \
                 with an unused id",
                SchemaId::MAX
            )));
        }
        Ok(SchemaId(self.state.last_id.0 + 1))
    }
}
