//! Clients of the schema registry. Like a broker's facade, each plans a change on one broker's
//! image, and proposes it after the time that parsing takes.

mod changes;
mod check;

use headwater_core::ids::Revision;
use headwater_core::metadata::{Applied, Command, Rejected};
use headwater_core::node::ProposalError;
use headwater_core::schemas::{
    ChangeSchemas, FAILOVER_SCHEMA_ID_GAP, SchemaChange, SchemaErrorKind, Schemas,
};

use self::changes::{Changes, Registry};
use self::check::Ledger;
use super::machine::MachineId;
use super::process::Caller;
use super::scenario::Profile;
use super::simulation::{Event, Phase, Simulation};
use crate::rng::Rng;

/// Separates this workload's random numbers from the others of the seed.
const STREAM: u64 = 0x5c4e_21bc;
const STEP_MS_MAX: u64 = 1_500;
const PARSE_MS_MAX: u64 = 300;

pub(super) enum SchemaEvent {
    Step,
    Propose(MachineId, ChangeSchemas),
}

pub(super) struct SchemaWorld {
    rng: Rng,
    changes: Changes,
    ledger: Ledger,
}

impl SchemaWorld {
    /// Returns `None` for half of the seeds, because a cluster without schemas takes other paths.
    pub(super) fn for_seed(profile: Profile, seed: u64) -> Option<SchemaWorld> {
        let mut rng = Rng::new(seed ^ STREAM);
        let may_have_schemas = matches!(
            profile,
            Profile::Disasters | Profile::Mirrors | Profile::Mixed
        );
        (may_have_schemas && rng.below(2) == 0).then(|| SchemaWorld {
            changes: Changes::new(Rng::new(rng.bits())),
            ledger: Ledger::default(),
            rng,
        })
    }
}

impl Simulation {
    fn schema_world(&mut self) -> &mut SchemaWorld {
        self.schemas.as_mut().expect("the run has schemas")
    }

    pub(super) fn schedule_schemas(&mut self) {
        if self.schemas.is_some() {
            self.schedule(0, Event::Schema(SchemaEvent::Step));
        }
    }

    pub(super) fn on_schema_event(&mut self, event: SchemaEvent) {
        match event {
            SchemaEvent::Step => self.step_schemas(),
            SchemaEvent::Propose(id, command) => {
                self.propose_schema_change(id, command);
            }
        }
    }

    /// Proposes the command, or first the reservation of its id.
    fn propose_schema_change(&mut self, id: MachineId, command: ChangeSchemas) -> Option<()> {
        let image = self
            .accepting_image(id)
            .filter(|_| self.phase == Phase::Faults)?;
        let needs_id = match &command.changes[..] {
            [SchemaChange::Register(register)] => image.needs_schema_id(register) == Ok(true),
            _ => false,
        };
        let changes = if needs_id {
            vec![SchemaChange::ReserveNextId]
        } else {
            command.changes.clone()
        };
        let proposed = Command::ChangeSchemas(ChangeSchemas { changes });
        self.propose(id, proposed, Caller::Schemas(command));
        Some(())
    }

    fn step_schemas(&mut self) {
        let rng = &mut self.schema_world().rng;
        let delay_ms = rng.within(50, STEP_MS_MAX);
        let client_count = rng.within(1, 3);
        self.schedule(delay_ms, Event::Schema(SchemaEvent::Step));
        self.check_schemas_of_brokers(self.now_ms + delay_ms);
        if self.phase != Phase::Faults {
            return;
        }
        self.change_source_schemas();
        for _ in 0..client_count {
            self.request_schema_change();
        }
    }

    fn request_schema_change(&mut self) -> Option<()> {
        let mut ids = self.machine_ids();
        ids.retain(|id| self.accepting(*id).is_some() && self.remaining_pause_ms(*id).is_none());
        let index = self.schema_world().rng.below(ids.len() as u64);
        let id = *ids.get(index as usize)?;
        let image = self.accepting_image(id)?;
        let schemas = image.schemas();
        // Two independent registries assign the same ids, so wait until this one has left the
        // source's ids to it.
        if self.mirrors.is_some() && schemas.last_id().0 < FAILOVER_SCHEMA_ID_GAP {
            return None;
        }
        let now_ms = self.now_ms;
        let world = self.schema_world();
        let command = world.changes.draw(schemas, Registry::Local)?;
        if let [SchemaChange::Register(register)] = &command.changes[..] {
            let fingerprint = register.content.fingerprint;
            if schemas
                .version_with(&register.subject, fingerprint, false)
                .is_some()
            {
                world.ledger.acknowledge(schemas, &command, Some(now_ms));
                self.check.counts.count("schemas: found in the local image");
                return None;
            }
            world
                .ledger
                .record_checks(register, &schemas.plan_checks(&register.subject));
        }
        world.ledger.record_imports(&command);
        let parse_ms = world.rng.below(PARSE_MS_MAX);
        self.schedule(parse_ms, Event::Schema(SchemaEvent::Propose(id, command)));
        Some(())
    }

    pub(super) fn on_schema_change_decided(
        &mut self,
        id: MachineId,
        mut command: ChangeSchemas,
        result: Result<Applied, ProposalError>,
    ) {
        match result {
            Ok(Applied::SchemaIdReserved(schema_id)) => {
                if let [SchemaChange::Register(register)] = &mut command.changes[..] {
                    register.reserved_id = Some(schema_id);
                }
                // A fault can fall between the two commands.
                let delay_ms = self.schema_world().rng.below(PARSE_MS_MAX);
                self.schedule(delay_ms, Event::Schema(SchemaEvent::Propose(id, command)));
            }
            Ok(_) => {
                let image = self
                    .metadata(id)
                    .expect("the metadata is open")
                    .image
                    .clone();
                let now_ms = Some(self.now_ms);
                self.schema_world()
                    .ledger
                    .acknowledge(image.schemas(), &command, now_ms);
            }
            Err(ProposalError::Rejected(Rejected::Schema(error))) => {
                self.check.counts.count(match error.kind {
                    SchemaErrorKind::Outdated => "schemas: outdated checks",
                    SchemaErrorKind::Conflict => "schemas: conflicting imports",
                    SchemaErrorKind::Referenced => "schemas: deletions that a reference prevents",
                    _ => "schemas: other refusals",
                });
            }
            Err(_) => {}
        }
    }

    /// Returns the registry of the mirror's source after a random change, if that succeeds.
    pub(super) fn next_source_schemas(&mut self, schemas: &Schemas) -> Option<Schemas> {
        let world = self.schema_world();
        let command = world.changes.draw(schemas, Registry::Source)?;
        let revision = Revision(schemas.revision().0 + 1);
        let after = schemas.with_changes(&command, revision).ok()?;
        world.ledger.acknowledge(&after, &command, None);
        Some(after)
    }
}
