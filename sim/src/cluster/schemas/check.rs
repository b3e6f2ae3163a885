//! Compares the registry with the responses that its clients have received.
//!
//! These checks see each committed image once. `check/metadata.rs` shows that all brokers have the
//! same images.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use headwater_core::ids::Revision;
use headwater_core::metadata::Image;
use headwater_core::schemas::{
    ARCHIVE_SUFFIX, ChangeSchemas, CheckPlan, Compatibility, Fingerprint, RegisterSchema,
    SchemaChange, SchemaId, Schemas, StoredSchema, Subject,
};
use headwater_log::PartitionKey;
use headwater_record::Offset;

use super::SchemaWorld;
use super::changes::SCRATCH;
use crate::cluster::check::{Exemption, History};
use crate::cluster::clock::WALL_MS;
use crate::cluster::machine::MachineId;
use crate::cluster::simulation::Simulation;

/// A level, and the schemas against which a new one was checked, the latest first.
type Checks = (Compatibility, Vec<SchemaId>);

/// The clients' knowledge, which outlives a cluster.
#[derive(Default)]
pub(super) struct Ledger {
    /// Every id that this cluster, its predecessors or the mirror's source have acknowledged.
    fingerprints: BTreeMap<SchemaId, Fingerprint>,
    /// The schemas that this cluster must have, each with the time of its first acknowledgement.
    required: BTreeMap<SchemaId, u64>,
    /// The checks of each proposed registration, by its schema and subject.
    checks: BTreeMap<Fingerprint, Vec<(String, Checks)>>,
    /// The ids that clients have tried to import.
    imported: BTreeSet<SchemaId>,
    /// The first schema that the last restore has lost, with the time of its acknowledgement.
    first_lost: Option<(u64, SchemaId)>,
    /// Until this time, some broker may not have known that the cluster has schemas.
    unaware_until_ms: u64,
}

impl Ledger {
    pub(super) fn record_checks(&mut self, register: &RegisterSchema, plan: &CheckPlan) {
        let ids = plan.versions.iter().map(|it| it.schema.id).collect();
        let checks = self.checks.entry(register.content.fingerprint).or_default();
        checks.push((register.subject.clone(), (plan.level, ids)));
    }

    pub(super) fn record_imports(&mut self, command: &ChangeSchemas) {
        for change in &command.changes {
            if let SchemaChange::Import(import) = change {
                self.imported.insert(import.schema.id);
            }
        }
    }

    /// Records the ids with which a broker responds to a command that has succeeded. `local_ms` is
    /// the time, or `None` for the mirror's source.
    pub(super) fn acknowledge(
        &mut self,
        schemas: &Schemas,
        command: &ChangeSchemas,
        local_ms: Option<u64>,
    ) {
        for change in &command.changes {
            let (subject, fingerprint) = match change {
                SchemaChange::Register(it) => (&it.subject, it.content.fingerprint),
                SchemaChange::Import(it) => (&it.subject, it.schema.content.fingerprint),
                _ => continue,
            };
            // A later command of the same step may have removed the version.
            let Some(version) = schemas.version_with(subject, fingerprint, true) else {
                continue;
            };
            self.check_id(&version.schema);
            self.fingerprints.insert(version.schema.id, fingerprint);
            if let Some(now_ms) = local_ms.filter(|_| subject != SCRATCH) {
                self.required.entry(version.schema.id).or_insert(now_ms);
            }
        }
    }

    fn is_contradicted_by(&self, schema: &StoredSchema) -> bool {
        let acknowledged = self.fingerprints.get(&schema.id);
        acknowledged.is_some_and(|it| *it != schema.content.fingerprint)
    }

    fn check_id(&self, schema: &StoredSchema) {
        assert!(
            !self.is_contradicted_by(schema),
            "the schema id {} was acknowledged, and now names another schema: {}",
            schema.id,
            schema.content.text
        );
    }

    fn has(&self, schemas: &Schemas, id: SchemaId) -> bool {
        schemas
            .schema(id)
            .is_some_and(|it| !self.is_contradicted_by(it))
    }

    /// Checks the versions that one command has added to `subject`. Returns their number.
    fn check_predecessors(&self, before: &Schemas, after: &Schemas, subject: &Subject) -> u64 {
        let old = before.subject(&subject.name);
        let level = before.compatibility(Some(&subject.name));
        let live = old.into_iter().flat_map(|it| it.versions(false));
        let mut predecessors: Vec<SchemaId> = live.map(|it| it.id).collect();
        predecessors.reverse();
        if !level.is_transitive() {
            predecessors.truncate(usize::from(level != Compatibility::None));
        }
        let needed = (subject.name.clone(), (level, predecessors));
        let versions = after.versions(subject, true);
        let added = versions.filter(|new| old.is_none_or(|it| it.version(new.number).is_none()));
        let mut count = 0;
        for version in added {
            // Imports and a mirror's copies have no checks.
            if let Some(checks) = self.checks.get(&version.schema.content.fingerprint) {
                assert!(
                    checks.contains(&needed),
                    "version {} is stored without the checks {needed:?}; it had {checks:?}",
                    version.number
                );
                count += 1;
            }
        }
        count
    }
}

fn all_schemas(schemas: &Schemas) -> impl Iterator<Item = &StoredSchema> {
    let versions = schemas.subjects().flat_map(|subject| &subject.versions);
    versions.map(move |version| {
        &**schemas
            .schema(version.id)
            .expect("a version has its schema")
    })
}

fn check_references(schemas: &Schemas, schema: &StoredSchema) {
    for reference in &schema.content.references {
        let version = schemas
            .subject(&reference.subject)
            .and_then(|it| it.version(reference.version));
        assert!(
            version.is_some_and(|it| it.id == reference.id),
            "schema {} has the dangling reference {reference:?}",
            schema.id
        );
    }
}

impl Simulation {
    /// Checks the step from one committed image to a later one.
    pub(in crate::cluster) fn observe_schemas(&mut self, before: &Image, after: &Image) {
        let schemas = after.schemas();
        let has_changed = schemas.revision() != before.schemas().revision();
        let Some(SchemaWorld { ledger, .. }) = self.schemas.as_ref().filter(|_| has_changed) else {
            return;
        };
        for schema in all_schemas(schemas) {
            ledger.check_id(schema);
            check_references(schemas, schema);
        }
        // A step may apply several commands, and only the first one's predecessor is known.
        let first = Revision(before.revision().0 + 1);
        for subject in schemas.subjects() {
            if subject.revision == first && !subject.name.ends_with(ARCHIVE_SUFFIX) {
                let count = ledger.check_predecessors(before.schemas(), schemas, subject);
                self.check
                    .counts
                    .count_many("schemas: versions with verified checks", count);
            }
        }
    }

    /// Checks each broker's image. The next call is at `next_ms`.
    pub(super) fn check_schemas_of_brokers(&mut self, next_ms: u64) {
        for id in self.machine_ids() {
            self.check_schemas_of(id, next_ms);
        }
    }

    fn check_schemas_of(&mut self, id: MachineId, next_ms: u64) -> Option<()> {
        let now_ms = self.now_ms;
        let process = self.process(id).filter(|it| it.serving.is_some())?;
        let metadata = process.metadata.as_ref()?;
        let confirmed_ms = if metadata.has_quorum() {
            let fresh_as_of_ms = metadata.status.fresh_as_of_ms;
            // The status may still be that of a single broker, which is confirmed forever.
            let fresh_as_of_ms = fresh_as_of_ms.filter(|ms| *ms < u64::MAX);
            fresh_as_of_ms.map_or(0, |ms| process.clock.to_simulation_ms(ms))
        } else {
            now_ms
        };
        let image = metadata.image.clone();
        let ledger = &mut self.schema_world().ledger;
        if image.schemas().revision() == Revision(0) {
            ledger.unaware_until_ms = next_ms;
        }
        for (schema_id, acknowledged_ms) in &ledger.required {
            assert!(
                *acknowledged_ms >= confirmed_ms || ledger.has(image.schemas(), *schema_id),
                "{id} has a confirmed image without the acknowledged schema {schema_id}"
            );
        }
        Some(())
    }

    /// Checks the registry of a rebuilt cluster, and forgets the schemas that the disaster has lost.
    /// `known` is the newest image that has survived.
    pub(in crate::cluster) fn inherit_schemas(
        &mut self,
        image: &Image,
        known: &Image,
        is_restore: bool,
    ) {
        let Some(SchemaWorld { ledger, .. }) = &mut self.schemas else {
            return;
        };
        let schemas = image.schemas();
        let required = ledger.required.iter();
        let lost = required.filter(|(id, _)| !ledger.has(schemas, **id));
        let lost: Vec<(u64, SchemaId)> = lost.map(|(id, ms)| (*ms, *id)).collect();
        for (_, id) in &lost {
            assert!(
                !ledger.has(known.schemas(), *id),
                "schema {id} is gone, although the bucket or the survivor had it"
            );
            ledger.required.remove(id);
        }
        // The disaster may have lost the version that made a schema required, and kept an older one
        // in the subject that clients delete permanently.
        let is_disposable = |schemas: &Schemas, id: SchemaId| {
            schemas.subjects_with(id, true).all(|name| name == SCRATCH)
        };
        let required = &mut ledger.required;
        required
            .retain(|id, _| !(is_disposable(schemas, *id) && is_disposable(known.schemas(), *id)));
        // A survivor may have records without their schemas. The recovery's report says so.
        ledger.first_lost = lost.iter().copied().min().filter(|_| is_restore);
        for schema in all_schemas(schemas) {
            // An import chooses its id without a reservation. So a deposed leader and its successor
            // can store different schemas under that id.
            let is_imported = ledger.imported.contains(&schema.id);
            if ledger.is_contradicted_by(schema)
                && Exemption::SurvivorsUncommittedTail.applies_if(!is_restore && is_imported)
            {
                ledger.fingerprints.remove(&schema.id);
            }
        }
        let counts = &mut self.check.counts;
        counts.count_many("schemas: lost in disasters", lost.len() as u64);
        counts.count_many("schemas: kept in disasters", ledger.required.len() as u64);
    }

    /// Checks that no restored record is later than a lost schema, which it could name.
    pub(in crate::cluster) fn check_restored_records_decode(
        &self,
        key: PartitionKey,
        history: &History,
        restored: Range<Offset>,
    ) -> Option<()> {
        let ledger = &self.schemas.as_ref()?.ledger;
        let (lost_ms, id) = ledger.first_lost?;
        let batches = history
            .batches
            .range(restored)
            .map(|(_, batch)| batch.header());
        // Brokers write the other batches, with times from their own clocks.
        let produced = batches.filter(|it| !it.is_control() && !it.is_filler());
        let produced_ms = produced.map(|it| it.max_timestamp_ms).max()?;
        let is_until = |ms: u64| produced_ms <= WALL_MS.saturating_add_unsigned(ms);
        assert!(
            is_until(lost_ms)
                || Exemption::FirstSchemaUnknown.applies_if(is_until(ledger.unaware_until_ms)),
            "{key:?} is restored with records from after the lost schema {id}"
        );
        Some(())
    }
}
