//! The image's schema registry.

use headwater_log::planted::{self, Bug};

use super::Image;
use crate::metadata::applied::Applied;
use crate::metadata::feature_level::GAPS_LEVEL;
use crate::metadata::rejected::Rejected;
use crate::schemas::{
    ChangeSchemas, RECOVERY_SCHEMA_ID_GAP, RESTORE_SCHEMA_ID_GAP, RegisterSchema, SchemaChange,
    SchemaId, Schemas,
};

impl Image {
    pub fn schemas(&self) -> &Schemas {
        &self.schemas
    }

    pub(super) fn change_schemas(&mut self, change: &ChangeSchemas) -> Result<Applied, Rejected> {
        let before = self.schemas_with_skipped_ids();
        let after = before.with_changes(change, self.next_revision())?;
        if after == before {
            return Ok(Applied::NoChange);
        }
        self.check_not_standby(change)?;
        self.schemas = after;
        Ok(match change.changes[..] {
            [SchemaChange::ReserveNextId] => Applied::SchemaIdReserved(self.schemas.last_id()),
            _ => Applied::SchemasChanged,
        })
    }

    /// Returns whether the proposer must first reserve an id for `register`. Fails if the
    /// registration would then fail, so that a refused schema uses up no id.
    pub fn needs_schema_id(&self, register: &RegisterSchema) -> Result<bool, Rejected> {
        let schemas = self.schemas_with_skipped_ids();
        if schemas.id_for(register).is_some() {
            return Ok(false);
        }
        let changes = vec![SchemaChange::Register(RegisterSchema {
            reserved_id: Some(schemas.next_id()?),
            ..register.clone()
        })];
        self.clone().change_schemas(&ChangeSchemas { changes })?;
        Ok(true)
    }

    /// Returns the id after which the next schema gets its own.
    pub(super) fn last_used_schema_id(&self) -> SchemaId {
        self.schemas_with_skipped_ids().last_id()
    }

    /// Makes new schema ids start more than `gap` above `used`, the last id of a surviving image.
    /// The lost metadata may have used the ids in between.
    pub(super) fn skip_schema_ids(&mut self, used: SchemaId, gap: u32) {
        if self.feature_level >= GAPS_LEVEL {
            let gap = planted::substitute(Bug::RecoveryReusesSchemaIds, gap, 0);
            let last = used.0.saturating_add(gap);
            self.schemas
                .skip_ids(last.saturating_sub(self.schemas.last_id().0));
        }
    }

    /// Skips the schema ids that `other`, an earlier restore from the same bucket, may have used.
    /// Use it only before a metadata backend owns the image.
    pub fn skip_schema_ids_of(&mut self, other: &Image) {
        self.skip_schema_ids(other.last_used_schema_id(), RESTORE_SCHEMA_ID_GAP);
    }

    /// An image below feature level 14 cannot store the ids that a restore or a recovery has
    /// skipped. A registry that has not used an id therefore derives them from the cluster's history.
    /// The ids of the mirrors' sources are skipped too.
    pub(super) fn schemas_with_skipped_ids(&self) -> Schemas {
        let mut schemas = self.schemas.clone();
        if schemas.last_id() == SchemaId(0) {
            let rebuilds = self.revision.recovery_count() + u64::from(self.restored_from.is_some());
            let rebuilds = u32::try_from(rebuilds).unwrap_or(u32::MAX);
            schemas.skip_ids(RECOVERY_SCHEMA_ID_GAP.saturating_mul(rebuilds));
        }
        schemas.state.last_id = schemas.last_id().max(self.last_source_schema_id());
        schemas
    }
}
