//! Random changes of a registry. The schemas' texts are invented, and any two count as compatible.

use std::collections::BTreeMap;

use headwater_core::schemas::{
    ChangeSchemas, Compatibility, Fingerprint, ImportVersion, Mode, RegisterSchema, SchemaChange,
    SchemaContent, SchemaFormat, SchemaId, SchemaReference, SchemaVersion, Schemas, StoredSchema,
};

use crate::rng::Rng;

/// Only this subject has permanent deletions, so the schemas of the others must stay.
pub(super) const SCRATCH: &str = "scratch-value";
const SUBJECTS: [&str; 3] = ["orders-value", "money-value", SCRATCH];
const TENANT: &str = "default";
const LEVELS: [Option<Compatibility>; 4] = [
    None,
    Some(Compatibility::None),
    Some(Compatibility::Full),
    Some(Compatibility::BackwardTransitive),
];

/// The two registries have the same subjects, but no schema in common.
#[derive(Clone, Copy, Debug)]
pub(super) enum Registry {
    Local,
    Source,
}

pub(super) struct Changes {
    rng: Rng,
    count: u64,
    /// Numbers each distinct text. That number is its fingerprint.
    texts: BTreeMap<String, u64>,
}

impl Changes {
    pub(super) fn new(rng: Rng) -> Changes {
        Changes {
            rng,
            count: 0,
            texts: BTreeMap::new(),
        }
    }

    /// The command need not be valid.
    pub(super) fn draw(&mut self, schemas: &Schemas, registry: Registry) -> Option<ChangeSchemas> {
        self.count += 1;
        let subject = *self.rng.choose(&SUBJECTS);
        let changes = match self.rng.below(16) {
            0 | 1 => vec![self.deletion(schemas, subject, false)?],
            2 | 3 => vec![self.deletion(schemas, SCRATCH, true)?],
            4 => vec![SchemaChange::SetCompatibility {
                subject: (self.rng.below(3) > 0).then(|| subject.to_owned()),
                tenant: TENANT.to_owned(),
                level: *self.rng.choose(&LEVELS),
            }],
            5 => self.import(schemas, subject, registry)?,
            _ => vec![self.registration(schemas, subject, registry)],
        };
        Some(ChangeSchemas { changes })
    }

    fn registration(
        &mut self,
        schemas: &Schemas,
        subject: &str,
        registry: Registry,
    ) -> SchemaChange {
        // The names repeat for a while, so that several clients and subjects get the same schema.
        let name = format!("{registry:?} {}", self.count / 4 + self.rng.below(4));
        let referenced = *self.rng.choose(&SUBJECTS);
        let version = self
            .version(schemas, referenced)
            .filter(|_| self.rng.below(4) == 0);
        let reference = version.map(|version| SchemaReference {
            name: "Imported".to_owned(),
            subject: version.subject,
            version: version.number,
            id: version.schema.id,
        });
        let plan = schemas.plan_checks(subject);
        SchemaChange::Register(RegisterSchema {
            subject: subject.to_owned(),
            tenant: TENANT.to_owned(),
            content: self.content(&name, Vec::from_iter(reference)),
            checked_revision: plan.subject_revision,
            checked_level: plan.level,
            overrides_read_only: false,
            // The source has no quorum, so it reserves nothing.
            reserved_id: matches!(registry, Registry::Source)
                .then(|| SchemaId(schemas.last_id().0 + 1)),
        })
    }

    fn deletion(
        &mut self,
        schemas: &Schemas,
        subject: &str,
        is_permanent: bool,
    ) -> Option<SchemaChange> {
        let number = self.version(schemas, subject)?.number;
        Some(SchemaChange::Delete {
            subject: subject.to_owned(),
            version: (self.rng.below(4) > 0).then_some(number),
            is_permanent,
        })
    }

    /// Imports a new schema under an id that is taken, or that a registration is about to take. It
    /// avoids the ids that a disaster has skipped, because an import may bring lost schemas back.
    fn import(
        &mut self,
        schemas: &Schemas,
        subject: &str,
        registry: Registry,
    ) -> Option<Vec<SchemaChange>> {
        let existing = self.version(schemas, subject)?;
        let id = match self.rng.below(4) {
            0 => existing.schema.id,
            ahead => SchemaId(schemas.last_id().0 + ahead as u32),
        };
        let name = format!("{registry:?} import {}", self.count);
        let content = self.content(&name, Vec::new());
        let import = ImportVersion {
            subject: subject.to_owned(),
            tenant: TENANT.to_owned(),
            number: schemas.subject(subject)?.versions.last()?.number + 1,
            is_deleted: false,
            schema: StoredSchema {
                id,
                guid: content.fingerprint.guid(),
                content,
            },
            reuses_deleted_id: false,
        };
        let set_mode = |mode| SchemaChange::SetMode {
            subject: Some(subject.to_owned()),
            tenant: TENANT.to_owned(),
            mode,
        };
        Some(vec![
            set_mode(Some(Mode::Import)),
            SchemaChange::Import(import),
            set_mode(None),
        ])
    }

    /// Returns a random version, which may be soft-deleted.
    fn version(&mut self, schemas: &Schemas, subject: &str) -> Option<SchemaVersion> {
        let subject = schemas.subject(subject)?;
        let index = self.rng.below(subject.versions.len() as u64);
        schemas.versions(subject, true).nth(index as usize)
    }

    fn content(&mut self, name: &str, references: Vec<SchemaReference>) -> SchemaContent {
        let text = format!("{name} {references:?}");
        let next = self.texts.len() as u64 + 1;
        let number = *self.texts.entry(text.clone()).or_insert(next);
        let mut fingerprint = [0; 32];
        fingerprint[..8].copy_from_slice(&number.to_be_bytes());
        SchemaContent {
            format: SchemaFormat::Avro,
            text,
            references,
            metadata: String::new(),
            fingerprint: Fingerprint(fingerprint),
        }
    }
}
