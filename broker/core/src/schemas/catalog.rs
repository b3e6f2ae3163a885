//! The pages in which another cluster's mirror reads the registry. See ADR 80.

use std::collections::BTreeSet;

use super::Schemas;
use super::entities::{Compatibility, SchemaId, StoredSchema, Subject, SubjectVersion};
use super::limits::{ENTRY_BYTES, PAGE_BYTES};
use crate::ids::Revision;

/// A request for a page of the subjects, or for the texts of some schemas.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ReadSchemas {
    /// The [`SchemaPage::stamp`] of the reader's last listing, or empty. A page with the same stamp
    /// lists nothing.
    pub known_stamp: Vec<u64>,
    /// Requests the quorum's confirmation even if the stamp is the known one.
    pub needs_confirmation: bool,
    /// The page starts after the subject with this name.
    pub after: String,
    /// If there are any, the page has these schemas with their texts, and no subjects.
    pub ids: Vec<SchemaId>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SchemaPage {
    /// Changes with the registry and with the permissions. Readers only compare it for equality,
    /// so it may go back.
    pub stamp: Vec<u64>,
    /// Whether the page has every change that was acknowledged before the request.
    pub is_confirmed: bool,
    pub last_id: SchemaId,
    /// The global level.
    pub compatibility: Option<Compatibility>,
    /// In name order.
    pub subjects: Vec<Subject>,
    /// The requested schemas, or the [digests](StoredSchema::digest) of those in `subjects`.
    pub schemas: Vec<StoredSchema>,
    /// The schemas that the reader may not read. Only the first page has them.
    pub hidden_ids: Vec<SchemaId>,
    pub has_more: bool,
}

impl StoredSchema {
    /// Returns the schema without its text, references and metadata.
    pub fn digest(&self) -> StoredSchema {
        self.tombstone()
    }

    /// Whether records that name one of the two also name the other. Either may be a digest.
    pub fn is_same(&self, other: &StoredSchema) -> bool {
        self.id == other.id
            && self.guid == other.guid
            && self.content.fingerprint == other.content.fingerprint
    }
}

impl Schemas {
    /// `rules` is the revision of the permissions that [`Schemas::page`] applies.
    pub fn stamp(&self, rules: Revision) -> Vec<u64> {
        vec![self.revision().0, rules.0, self.last_id().0.into()]
    }

    /// Returns a page of the schemas that the reader could also get from the REST API. It leaves
    /// [`SchemaPage::is_confirmed`] false, because only the caller can ask the quorum.
    pub fn page(
        &self,
        read: &ReadSchemas,
        rules: Revision,
        may_read_subject: &dyn Fn(&str) -> bool,
    ) -> SchemaPage {
        let mut page = SchemaPage {
            stamp: self.stamp(rules),
            last_id: self.last_id(),
            compatibility: self.state.compatibility,
            ..SchemaPage::default()
        };
        if !read.ids.is_empty() {
            self.add_texts(&mut page, &read.ids, may_read_subject);
        } else if page.stamp != read.known_stamp {
            self.add_subjects(&mut page, &read.after, may_read_subject);
        }
        page
    }

    fn add_texts(&self, page: &mut SchemaPage, ids: &[SchemaId], may_read: &dyn Fn(&str) -> bool) {
        let readable = ids.iter().filter(|id| self.is_readable(**id, may_read));
        let mut bytes = 0;
        for schema in readable.filter_map(|id| self.schema(*id)) {
            if bytes >= PAGE_BYTES {
                page.has_more = true;
                return;
            }
            bytes += schema.content.bytes();
            page.schemas.push(StoredSchema::clone(schema));
        }
    }

    fn add_subjects(&self, page: &mut SchemaPage, after: &str, may_read: &dyn Fn(&str) -> bool) {
        if after.is_empty() {
            let ids = self.by_id.keys().copied();
            let live = ids.filter(|id| self.schema(*id).is_some());
            page.hidden_ids = live.filter(|id| !self.is_readable(*id, may_read)).collect();
        }
        let mut ids = BTreeSet::new();
        let mut bytes = 0;
        let subjects = self.subjects().filter(|it| it.name.as_str() > after);
        for subject in subjects.filter_map(|it| self.readable_part(it, may_read)) {
            if bytes >= PAGE_BYTES {
                page.has_more = true;
                break;
            }
            bytes += subject.name.len() as u64 + ENTRY_BYTES * (1 + subject.versions.len() as u64);
            ids.extend(subject.versions.iter().map(|it| it.id));
            page.subjects.push(subject);
        }
        let schemas = ids.into_iter().filter_map(|id| self.schema(id));
        page.schemas = schemas.map(|it| it.digest()).collect();
    }

    /// Of a subject that it may not read, the reader gets the versions that its schemas reference.
    /// It also gets the subject's compatibility level and mode. Otherwise a promoted standby would
    /// accept changes of that subject which its source refuses.
    fn readable_part(&self, subject: &Subject, may_read: &dyn Fn(&str) -> bool) -> Option<Subject> {
        let mut part = Subject {
            versions: subject.versions.clone(),
            ..Subject::named(&subject.name, &subject.tenant)
        };
        if !may_read(&subject.name) {
            part.versions.retain(|version: &SubjectVersion| {
                self.referrers(&subject.name, *version)
                    .any(|it| self.is_readable(it.id, may_read))
            });
            if part.versions.is_empty() {
                return None;
            }
        }
        part.compatibility = subject.compatibility;
        part.mode = subject.mode;
        (!part.is_empty()).then_some(part)
    }
}
