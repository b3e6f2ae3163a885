//! The changes by which a mirror copies another cluster's registry. See ADR 80.
//!
//! None of them removes a schema, because copied records may name it. A version that cannot stay
//! in its subject moves to the subject's *archive*, a subject with only soft-deleted versions.

use headwater_settings::subject::{ARCHIVE_SUFFIX, archive_name};

use super::Schemas;
use super::change::{ImportVersion, SchemaChange};
use super::entities::{SchemaId, SchemaReference, StoredSchema, Subject, SubjectVersion};
use super::error::{SchemaError, SchemaErrorKind as Kind};
use super::owner::{Owner, SchemaSource};
use crate::ids::Revision;

impl Schemas {
    /// Whether a subject takes the source's versions, deletions and settings.
    pub fn follows(&self, source: &SchemaSource, name: &str) -> bool {
        let is_foreign = |it: &Subject| source.other_clusters.contains(&it.copied_from);
        source.owner(name) == Owner::Source
            && !name.ends_with(ARCHIVE_SUFFIX)
            && self.subject(name).is_none_or(|it| !is_foreign(it))
    }

    /// Whether a version of the source goes to its subject. If not, it goes to the archive.
    fn takes_version(&self, source: &SchemaSource, name: &str, number: u32) -> bool {
        let has_room =
            |it: &Subject| it.copied_from == source.cluster && it.version(number).is_none();
        self.follows(source, name)
            || (source.owner(name) == Owner::Shared
                && !name.ends_with(ARCHIVE_SUFFIX)
                && self.subject(name).is_none_or(|it| has_room(it)))
    }

    /// Whether a version of the source is in the place that a copy would give it. This does not
    /// compare the schema, nor whether the version is deleted.
    pub fn has_copy(&self, source: &SchemaSource, name: &str, version: SubjectVersion) -> bool {
        self.id_of(name, version.number) == Some(version.id)
            || (!self.follows(source, name) && self.archived(name, version.id).is_some())
    }

    /// Returns the registry after an import or a change of a setting, whatever the mode. The import
    /// of a schema that exists here needs only its digest.
    pub fn with_copied(
        &self,
        source: &SchemaSource,
        change: &SchemaChange,
        revision: Revision,
    ) -> Result<Schemas, SchemaError> {
        let mut after = self.clone();
        let name = change.subject();
        let is_taken = match (change, name) {
            (SchemaChange::Import(it), _) => self.takes_version(source, &it.subject, it.number),
            (_, Some(name)) => self.follows(source, name),
            (_, None) => source.owns_global_level(),
        };
        match change {
            SchemaChange::Import(import) if is_taken => after.copy_version(import, revision)?,
            SchemaChange::Import(import) => {
                let schema = after.checked_copy(import)?;
                after.archive(import, schema, revision)?;
            }
            SchemaChange::SetCompatibility { .. }
            | SchemaChange::SetMode { .. }
            | SchemaChange::SetNormalize { .. } => {
                if is_taken {
                    after.apply(change, revision)?;
                }
            }
            SchemaChange::Register(_) | SchemaChange::Delete { .. } => {
                return Err(Kind::NotPermitted.error("a mirror neither registers nor deletes"));
            }
            SchemaChange::ReserveIds { .. } | SchemaChange::ReserveNextId => {
                return Err(Kind::NotPermitted.error("a mirror reserves no ids"));
            }
        }
        if let Some(name) = name.filter(|_| is_taken) {
            after.set_copied_from(name, &source.cluster);
        }
        Ok(after)
    }

    pub(super) fn set_copied_from(&mut self, name: &str, cluster: &str) {
        if let Some(subject) = self.subject(name).filter(|it| it.copied_from != cluster) {
            let mut subject = Subject::clone(subject);
            cluster.clone_into(&mut subject.copied_from);
            self.put_subject(subject);
        }
    }

    fn copy_version(
        &mut self,
        import: &ImportVersion,
        revision: Revision,
    ) -> Result<(), SchemaError> {
        let name = &import.subject;
        let schema = self.checked_copy(import)?;
        let mut subject = self.subject_to_change(name, &import.tenant)?;
        let old = subject.version(import.number);
        let old_schema = old.and_then(|it| self.schema(it.id)).cloned();
        if let Some(old_schema) = old_schema {
            subject.versions.retain(|it| it.number != import.number);
            subject.version_bytes -= old_schema.content.bytes();
            if old_schema.id != schema.id {
                self.archive(import, StoredSchema::clone(&old_schema), revision)?;
            }
        }
        let version = SubjectVersion {
            number: import.number,
            id: schema.id,
            is_deleted: import.is_deleted,
        };
        self.add_version(subject, version, schema, revision)?;
        if let Some(displaced) = old.filter(|it| it.id != version.id) {
            self.redirect_referrers(name, displaced);
        }
        Ok(())
    }

    /// Returns the schema to store under the imported id.
    fn checked_copy(&self, import: &ImportVersion) -> Result<StoredSchema, SchemaError> {
        let id = import.schema.id;
        match self.schema(id) {
            Some(existing) if existing.is_same(&import.schema) => Ok(StoredSchema::clone(existing)),
            Some(_) => Err(self.conflict(id)),
            None => {
                self.check_imported_id(import)?;
                let mut schema = import.schema.clone();
                for reference in &mut schema.content.references {
                    self.redirect(reference);
                }
                self.check_content(&schema.content, true)?;
                Ok(schema)
            }
        }
    }

    fn conflict(&self, id: SchemaId) -> SchemaError {
        let name = self.subjects_with(id, true).next().unwrap_or_default();
        let mut versions = self.subject(name).into_iter().flat_map(|it| &it.versions);
        let number = versions.find(|it| it.id == id).map_or(0, |it| it.number);
        Kind::Conflict.error(format!(
            "id {id} names another schema here, in version {number} of subject {name:?}; if no \
             record here uses that version, delete it and then delete it permanently, or else edit \
             the mirror with --copy-schemas=false"
        ))
    }

    /// Keeps a schema in the archive of the imported subject.
    fn archive(
        &mut self,
        import: &ImportVersion,
        schema: StoredSchema,
        revision: Revision,
    ) -> Result<(), SchemaError> {
        if self.archived(&import.subject, schema.id).is_some() {
            return Ok(());
        }
        let archive = self.subject_to_change(&archive_name(&import.subject), &import.tenant)?;
        let version = SubjectVersion {
            number: archive.versions.last().map_or(1, |it| it.number + 1),
            id: schema.id,
            is_deleted: true,
        };
        self.add_version(archive, version, schema, revision)
    }

    /// Deserializers fetch a reference by its subject and version, so the schemas that reference a
    /// displaced version must name its place in the archive. They keep their fingerprints.
    fn redirect_referrers(&mut self, name: &str, displaced: SubjectVersion) {
        let referrers = self.referrers(name, displaced);
        let referrers: Vec<StoredSchema> = referrers.map(|it| StoredSchema::clone(it)).collect();
        for mut schema in referrers {
            let id = schema.id;
            for reference in &mut schema.content.references {
                self.redirect(reference);
            }
            self.put_schema(id, Some(schema));
            let users = self
                .subjects_with(id, true)
                .filter_map(|it| self.subject(it));
            let users: Vec<Subject> = users.map(|it| Subject::clone(it)).collect();
            for mut subject in users {
                subject.version_bytes = self.size_of_versions(&subject).unwrap_or_default();
                self.put_subject(subject);
            }
        }
    }

    fn redirect(&self, reference: &mut SchemaReference) {
        if self.id_of(&reference.subject, reference.version) != Some(reference.id)
            && let Some(archived) = self.archived(&reference.subject, reference.id)
        {
            reference.subject = archive_name(&reference.subject);
            reference.version = archived.number;
        }
    }

    fn id_of(&self, name: &str, number: u32) -> Option<SchemaId> {
        Some(self.subject(name)?.version(number)?.id)
    }

    fn archived(&self, name: &str, id: SchemaId) -> Option<SubjectVersion> {
        let mut versions = self.subject(&archive_name(name))?.versions(true);
        versions.find(|it| it.id == id)
    }
}
