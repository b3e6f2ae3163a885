//! Memory for responses that clients have not yet received.
//!
//! A read returns at least one batch, whose size is unknown beforehand. A fetch therefore reserves
//! the memory that is free, reads, and then adjusts its reservation to the true size. If the
//! additional memory is not available, the fetch drops the records, waits for that memory, and
//! reads again.

use std::sync::Arc;

use tokio::time::Instant;

use super::pool::{Pool, Reservation, Tenant};
use crate::runtime::limits::{
    COLD_BUDGET_DIVISOR, FETCH_SESSION_BUDGET_DIVISOR, FETCH_STARVED_BYTES, LIST_BUDGET_DIVISOR,
    LIST_RESPONSE_BYTES, SMALL_BUDGET_DIVISOR,
};
use crate::runtime::net::CloseHandle;

pub struct ResponseBudget {
    pub(super) hot: Pool,
    /// The pool for reads from the tier. They can wait long for the object store, and would
    /// otherwise use up `hot`, the pool for local reads.
    cold: Pool,
    /// For responses of up to [`FETCH_STARVED_BYTES`] while `hot` is exhausted.
    small: Pool,
    /// For lists and descriptions.
    lists: Pool,
    /// Limits the part of `hot` that fetch sessions hold.
    sessions: Pool,
}

/// Memory that a response holds until it has been sent.
#[derive(Default)]
pub struct ResponseMemory {
    tenant: Tenant,
    hot: Option<Reservation>,
    cold: Option<Reservation>,
    /// Set if the response has waited for its memory. Its records are then never dropped and read
    /// again for lack of memory.
    awaited: Option<Reservation>,
    /// The memory that was added after the read.
    added: Vec<Reservation>,
    /// One read can supply several responses with slices of its bytes. These are the reservations
    /// of such reads, and they last until the last of those responses is dropped.
    shared: Vec<Arc<ResponseMemory>>,
}

/// Memory that a fetch session holds.
#[derive(Default)]
pub struct SessionMemory(Option<(Reservation, Reservation)>);

impl ResponseBudget {
    pub(super) fn new(bytes: u64, has_tier: bool) -> ResponseBudget {
        let cold_bytes = u64::from(has_tier) * bytes / COLD_BUDGET_DIVISOR;
        let small_bytes = bytes / SMALL_BUDGET_DIVISOR;
        let list_bytes = bytes / LIST_BUDGET_DIVISOR;
        ResponseBudget {
            hot: Pool::new(bytes - cold_bytes - small_bytes - list_bytes),
            cold: Pool::new(cold_bytes),
            small: Pool::new(small_bytes),
            lists: Pool::new(list_bytes),
            sessions: Pool::new(bytes / FETCH_SESSION_BUDGET_DIVISOR),
        }
    }

    /// Returns the pool for local reads, which is most of the budget and fills without a wait.
    pub fn hot(&self) -> Pool {
        self.hot.clone()
    }

    pub fn used_bytes(&self) -> usize {
        self.hot.used() + self.cold.used() + self.small.used()
    }

    /// Describes the clients that hold response memory because they do not read.
    pub fn describe_stall(&self) -> Option<String> {
        let pools = [&self.hot, &self.cold, &self.lists, &self.small];
        pools.into_iter().find_map(Pool::describe_stall)
    }

    /// Reserves up to `bytes` for a response, but at least `batch_bytes_max`. Returns the number of
    /// bytes that may be read, and the reservation. If the budget is exhausted, it reserves
    /// nothing, and still allows a read of up to [`FETCH_STARVED_BYTES`].
    pub fn take(
        &self,
        tenant: &Tenant,
        bytes: usize,
        batch_bytes_max: usize,
    ) -> (usize, ResponseMemory) {
        let memory = ResponseMemory {
            tenant: tenant.clone(),
            hot: self.hot.try_take_between(tenant, batch_bytes_max, bytes),
            ..ResponseMemory::default()
        };
        (bytes.min(memory.bytes().max(FETCH_STARVED_BYTES)), memory)
    }

    /// Whether a long poll may keep its reservation while it waits for records. It may do so only
    /// while its tenant uses at most half of its limit, so that idle consumers leave memory for
    /// active ones.
    pub fn may_hold_idle(&self, held: &ResponseMemory) -> bool {
        held.bytes() > 0 && self.hot.is_half_free(&held.tenant)
    }

    /// Returns an empty reservation, for reading one part of a larger response. The caller reserves
    /// the memory for the whole response.
    pub fn for_part(&self, tenant: &Tenant) -> ResponseMemory {
        ResponseMemory::awaited(tenant, self.hot.charge(tenant, 0))
    }

    /// Resizes a reservation to `bytes`, the actual size of its response. Returns `false` if the
    /// additional memory is not available.
    pub fn cover(&self, held: &mut ResponseMemory, bytes: usize) -> bool {
        held.shrink_to(bytes);
        let tenant = &held.tenant;
        let missing = bytes - held.bytes();
        let small =
            || (bytes <= FETCH_STARVED_BYTES).then(|| self.small.try_take(tenant, missing))?;
        let added = match missing {
            0 => return true,
            _ if held.has_waited() => Some(self.hot.charge(tenant, missing)),
            _ => self.hot.try_take(tenant, missing).or_else(small),
        };
        added.map(|it| held.added.push(it)).is_some()
    }

    /// Adds memory that is in use already, even above the limit.
    pub fn charge(&self, held: &mut ResponseMemory, bytes: usize) {
        held.added.push(self.hot.charge(&held.tenant, bytes));
    }

    /// Releases `held`, and waits for `bytes` in its place.
    pub async fn wait_for(&self, held: &mut ResponseMemory, bytes: usize, reader: &CloseHandle) {
        held.release();
        let is_slow = reader.write_progress().is_slow(Instant::now());
        let reservation = if is_slow {
            self.hot.take_for_slow_reader(&held.tenant, bytes).await
        } else {
            self.hot.take(&held.tenant, bytes).await
        };
        held.awaited = Some(reservation);
    }

    /// Waits until the tenant may build another list.
    pub async fn take_for_list(&self, tenant: &Tenant) -> ResponseMemory {
        ResponseMemory::awaited(tenant, self.lists.take(tenant, LIST_RESPONSE_BYTES).await)
    }

    /// Whether the tenant's unread list responses exceed its limit for lists.
    pub fn has_list_overdraft(&self, tenant: &Tenant) -> bool {
        self.lists.is_overdrawn(tenant)
    }

    /// Counts an encoded response to any request but a fetch. While such responses exceed the
    /// budget, further lists wait.
    pub fn charge_list(&self, tenant: &Tenant, bytes: usize) -> ResponseMemory {
        ResponseMemory::awaited(tenant, self.lists.charge(tenant, bytes))
    }

    /// Replaces a session's reservation. Returns `false`, with nothing reserved, if `bytes` are not
    /// free.
    pub fn resize_session(&self, tenant: &Tenant, held: &mut SessionMemory, bytes: usize) -> bool {
        held.0.take_if(|(it, _)| it.amount() != bytes);
        if held.0.is_none() {
            held.0 = self
                .sessions
                .try_take(tenant, bytes)
                .zip(self.hot.try_take(tenant, bytes));
        }
        held.0.is_some()
    }

    /// Exchanges a fetch's memory in the pool for local reads for memory in the pool for tier
    /// reads. A fetch that waits for the tier thus does not hold up local reads. Keeps `hot_bytes`
    /// of the old reservation, reserves up to `bytes` for the tier, and returns the size that may
    /// be read.
    pub fn exchange_for_cold(
        &self,
        held: &mut ResponseMemory,
        hot_bytes: usize,
        bytes: usize,
    ) -> usize {
        held.hot = held.hot.as_mut().map(|it| it.split(hot_bytes));
        // A single ordinary Kafka fetch may ask for more than the whole pool. Leave half of what is
        // free for other readers.
        let half = self
            .cold
            .capacity(&held.tenant)
            .saturating_sub(self.cold.used())
            / 2;
        held.cold = self
            .cold
            .try_take_between(&held.tenant, bytes.min(half), bytes);
        let reserved = held.cold.as_ref().map_or(0, Reservation::amount);
        bytes.min(reserved.max(FETCH_STARVED_BYTES))
    }
}

impl ResponseMemory {
    fn awaited(tenant: &Tenant, reservation: Reservation) -> ResponseMemory {
        ResponseMemory {
            tenant: tenant.clone(),
            awaited: Some(reservation),
            ..ResponseMemory::default()
        }
    }

    pub fn tenant(&self) -> &Tenant {
        &self.tenant
    }

    pub fn has_waited(&self) -> bool {
        self.awaited.is_some()
    }

    /// Returns the reserved bytes.
    pub fn bytes(&self) -> usize {
        let parts = [&self.hot, &self.cold, &self.awaited].into_iter().flatten();
        parts.chain(&self.added).map(Reservation::amount).sum()
    }

    fn parts(&mut self) -> impl Iterator<Item = &mut Reservation> {
        let parts = [&mut self.hot, &mut self.cold, &mut self.awaited];
        parts.into_iter().flatten().chain(&mut self.added)
    }

    fn shrink_to(&mut self, bytes: usize) {
        let mut excess = self.bytes().saturating_sub(bytes);
        for part in self.parts() {
            excess -= part.split(excess).amount();
        }
    }

    /// Keeps a read's memory reserved while this response has slices of its bytes.
    pub fn share(&mut self, read: Arc<ResponseMemory>) {
        self.shared.push(read);
    }

    pub fn release(&mut self) {
        self.shared.clear();
        (self.hot, self.cold, self.awaited, self.added) = Default::default();
    }

    /// Releases the memory reserved for tier reads.
    pub fn release_cold(&mut self) {
        self.cold = None;
    }

    /// Marks the response as complete. If its client then stalls while others wait, `reader` is closed.
    pub fn await_reader(&mut self, reader: &CloseHandle) {
        self.parts().for_each(|it| it.await_reader(reader));
    }
}
