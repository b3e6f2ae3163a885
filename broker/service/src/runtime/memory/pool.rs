//! A memory budget that tenants share. One tenant cannot take all of it: each leaves a quarter of
//! the free space to the others. See ADR 46.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_core::security::PrincipalName;
use headwater_log::tenant_limit;
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::{Instant, timeout};

use super::unread::UnreadResponses;
use crate::runtime::limits::{LONG_MEMORY_WAIT, UNREAD_CHECK_INTERVAL};
use crate::runtime::net::CloseHandle;

/// A namespace, or a principal that belongs to no namespace. `None` stands for the cluster itself,
/// or for the only caller of a cluster without principals. Unlike other tenants, `None` may use a
/// whole pool.
pub type Tenant = Option<PrincipalName>;

#[derive(Clone)]
pub struct Pool(Arc<Shared>);

struct Shared {
    size: usize,
    state: Mutex<State>,
    released: Notify,
}

#[derive(Default)]
struct State {
    used: usize,
    /// The total memory that tenants use beyond their capacity, as [`Pool::charge`] lets them. One
    /// tenant's excess does not reduce what the other tenants may take.
    overdraft: usize,
    accounts: BTreeMap<Tenant, Account>,
    waiter_count: usize,
    unread: UnreadResponses,
}

#[derive(Default)]
struct Account {
    used: usize,
    /// A lock that makes the tenant's waiting requests take turns in order of arrival.
    queue: Option<Arc<tokio::sync::Mutex<()>>>,
    /// The requests of slow readers take this lock first, so only one of them is in `queue`.
    slow_queue: Option<Arc<tokio::sync::Mutex<()>>>,
    waiter_count: usize,
}

impl State {
    fn used_by(&self, tenant: &Tenant) -> usize {
        self.accounts.get(tenant).map_or(0, |it| it.used)
    }

    fn update(&mut self, tenant: &Tenant, change: impl FnOnce(&mut Account)) {
        let account = self.accounts.entry(tenant.clone()).or_default();
        change(account);
        if account.used + account.waiter_count == 0 {
            self.accounts.remove(tenant);
        }
    }
}

impl Pool {
    pub fn new(size: u64) -> Pool {
        Pool(Arc::new(Shared {
            size: usize::try_from(size).unwrap_or(usize::MAX / 2),
            state: Mutex::default(),
            released: Notify::new(),
        }))
    }

    pub fn used(&self) -> usize {
        self.0.state.lock().used
    }

    pub(super) fn unused(&self) -> usize {
        self.0.size.saturating_sub(self.used())
    }

    /// Describes the clients that hold this pool's memory because they do not read.
    pub(super) fn describe_stall(&self) -> Option<String> {
        let unread = &self.0.state.lock().unread;
        unread.describe_stall(Instant::now(), self.0.size)
    }

    /// Returns the amount that a tenant may use if it is alone.
    pub fn capacity(&self, tenant: &Tenant) -> usize {
        match tenant {
            Some(_) => self.0.size - self.0.size.div_ceil(4),
            None => self.0.size,
        }
    }

    fn available(&self, state: &State, tenant: &Tenant) -> usize {
        self.limit(state, tenant)
            .saturating_sub(state.used_by(tenant))
    }

    fn limit(&self, state: &State, tenant: &Tenant) -> usize {
        let own = state.used_by(tenant);
        let others = state.used - state.overdraft - own.min(self.capacity(tenant));
        match tenant {
            Some(_) => tenant_limit(self.capacity(tenant), others),
            None => self.0.size.saturating_sub(others),
        }
    }

    /// Whether the tenant uses at most half of its limit.
    pub fn is_half_free(&self, tenant: &Tenant) -> bool {
        let state = self.0.state.lock();
        state.used_by(tenant) <= self.available(&state, tenant)
    }

    /// Whether a reservation fits. A tenant that has no other reservation may take all free space,
    /// even beyond its limit.
    fn fits(&self, state: &State, tenant: &Tenant, amount: usize) -> bool {
        amount <= self.available(state, tenant)
            || (state.used_by(tenant) == 0 && state.used - state.overdraft + amount <= self.0.size)
    }

    pub(super) fn is_overdrawn(&self, tenant: &Tenant) -> bool {
        let state = self.0.state.lock();
        state.used_by(tenant) > self.limit(&state, tenant)
    }

    fn change_used(&self, state: &mut State, tenant: &Tenant, change: impl Fn(usize) -> usize) {
        let before = state.used_by(tenant);
        let excess = |used: usize| used.saturating_sub(self.capacity(tenant));
        state.used = change(state.used);
        state.overdraft = state.overdraft + excess(change(before)) - excess(before);
        state.update(tenant, |it| it.used = change(before));
    }

    fn reserve(&self, state: &mut State, tenant: &Tenant, amount: usize) -> Reservation {
        self.change_used(state, tenant, |used| used + amount);
        Reservation {
            pool: self.clone(),
            tenant: tenant.clone(),
            amount,
            unread_id: None,
        }
    }

    /// Counts memory that is in use already, even above the limit.
    pub fn charge(&self, tenant: &Tenant, amount: usize) -> Reservation {
        self.reserve(&mut self.0.state.lock(), tenant, amount)
    }

    /// Reserves `amount` without waiting. Fails if it does not fit, or if other requests of the
    /// tenant are already waiting.
    pub fn try_take(&self, tenant: &Tenant, amount: usize) -> Option<Reservation> {
        self.try_take_between(tenant, amount, amount)
    }

    /// Reserves between `min` and `max` without waiting. It grants more than `min` only while the
    /// tenant uses less than half of its limit, so that a few large reservations cannot exhaust
    /// that limit.
    pub fn try_take_between(&self, tenant: &Tenant, min: usize, max: usize) -> Option<Reservation> {
        let mut state = self.0.state.lock();
        let spare = self
            .available(&state, tenant)
            .saturating_sub(state.used_by(tenant));
        let amount = max.min(spare / 2).max(min);
        let is_first = state
            .accounts
            .get(tenant)
            .is_none_or(|it| it.waiter_count == 0);
        (is_first && self.fits(&state, tenant, amount))
            .then(|| self.reserve(&mut state, tenant, amount))
    }

    /// Waits for `amount`, behind the earlier waiters of the same tenant. An amount above the
    /// tenant's capacity is lowered to that capacity.
    pub async fn take(&self, tenant: &Tenant, amount: usize) -> Reservation {
        let amount = amount.min(self.capacity(tenant));
        match self.try_take(tenant, amount) {
            Some(reservation) => reservation,
            None => Box::pin(self.wait(tenant, amount)).await,
        }
    }

    /// Like [`Pool::take`], but the tenant's other requests wait behind at most one such request.
    /// A slow reader holds its memory for long, so a queue of them moves slowly.
    pub(super) async fn take_for_slow_reader(&self, tenant: &Tenant, amount: usize) -> Reservation {
        let waiter = Waiter::new(self, tenant);
        let _turn = waiter.slow_queue.lock().await;
        self.take(tenant, amount).await
    }

    async fn wait(&self, tenant: &Tenant, amount: usize) -> Reservation {
        let start = Instant::now();
        let waiter = Waiter::new(self, tenant);
        let _turn = waiter.queue.lock().await;
        loop {
            let released = self.0.released.notified();
            {
                let mut state = self.0.state.lock();
                if self.fits(&state, tenant, amount) {
                    return self.reserve(&mut state, tenant, amount);
                }
                disconnect_stalled(&mut state, tenant, start.elapsed() >= LONG_MEMORY_WAIT);
            }
            drop(timeout(UNREAD_CHECK_INTERVAL, released).await);
        }
    }

    fn release(&self, tenant: &Tenant, amount: usize, unread_id: Option<u64>) {
        let mut state = self.0.state.lock();
        self.change_used(&mut state, tenant, |used| used - amount);
        if let Some(id) = unread_id {
            state.unread.remove(id);
        }
        if state.waiter_count > 0 {
            drop(state);
            self.0.released.notify_waiters();
        }
    }
}

/// Closes the connection with the oldest overdue response. After a long wait, it also closes one
/// whose client has not begun to read. It spares tenants that use less memory than the tenant
/// `waiting`.
fn disconnect_stalled(state: &mut State, waiting: &Tenant, has_waited_long: bool) {
    let now = Instant::now();
    let uses_as_much = |tenant: &Tenant| state.used_by(tenant) >= state.used_by(waiting);
    let mut stalled = state.unread.oldest_overdue(now, uses_as_much);
    if stalled.is_none() && has_waited_long {
        stalled = state.unread.oldest_blocked(now, uses_as_much);
    }
    if has_waited_long {
        state.unread.note_long_wait(now);
    }
    if let Some(id) = stalled {
        state.unread.disconnect(now, id);
    }
}

struct Waiter<'a> {
    pool: &'a Pool,
    tenant: &'a Tenant,
    queue: Arc<tokio::sync::Mutex<()>>,
    slow_queue: Arc<tokio::sync::Mutex<()>>,
}

impl<'a> Waiter<'a> {
    fn new(pool: &'a Pool, tenant: &'a Tenant) -> Waiter<'a> {
        let mut state = pool.0.state.lock();
        state.waiter_count += 1;
        let account = state.accounts.entry(tenant.clone()).or_default();
        account.waiter_count += 1;
        let queue = account.queue.get_or_insert_default().clone();
        let slow_queue = account.slow_queue.get_or_insert_default().clone();
        Waiter {
            pool,
            tenant,
            queue,
            slow_queue,
        }
    }
}

impl Drop for Waiter<'_> {
    fn drop(&mut self) {
        let mut state = self.pool.0.state.lock();
        state.waiter_count -= 1;
        state.update(self.tenant, |it| it.waiter_count -= 1);
    }
}

/// A part of a pool, released when it is dropped.
pub struct Reservation {
    pool: Pool,
    tenant: Tenant,
    amount: usize,
    unread_id: Option<u64>,
}

impl Reservation {
    pub fn amount(&self) -> usize {
        self.amount
    }

    /// Moves up to `amount` into a new reservation.
    pub fn split(&mut self, amount: usize) -> Reservation {
        let amount = amount.min(self.amount);
        self.amount -= amount;
        Reservation {
            pool: self.pool.clone(),
            tenant: self.tenant.clone(),
            amount,
            unread_id: None,
        }
    }

    /// Marks the reservation as waiting for `reader`. If that client makes too little progress,
    /// a request that waits for memory may close the connection.
    pub(super) fn await_reader(&mut self, reader: &CloseHandle) {
        if self.amount > 0 && self.unread_id.is_none() {
            let unread = &mut self.pool.0.state.lock().unread;
            self.unread_id = Some(unread.insert(self.tenant.clone(), self.amount, reader.clone()));
        }
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        if self.amount > 0 || self.unread_id.is_some() {
            self.pool.release(&self.tenant, self.amount, self.unread_id);
        }
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;

    use super::*;

    fn tenant(name: &str) -> Tenant {
        Some(PrincipalName::of_namespace(name))
    }

    #[test]
    fn each_tenant_leaves_space_for_the_next() {
        let pool = Pool::new(64);
        let fill = |tenant| Vec::from_iter(std::iter::from_fn(|| pool.try_take(&tenant, 1)));
        let held = ["a", "b", "c", "d", "e"].map(tenant).map(fill);
        assert_eq!(held.each_ref().map(Vec::len), [48, 12, 3, 1, 0]);
        drop(held);
        assert_eq!(fill(None).len(), 64);
        assert!(pool.0.state.lock().accounts.is_empty());
    }

    #[test]
    fn a_charge_above_the_limit_blocks_only_its_own_tenant() {
        let pool = Pool::new(64);
        let shop = tenant("shop");
        let _held = pool.charge(&shop, 100);
        assert!(pool.is_overdrawn(&shop) && pool.try_take(&shop, 1).is_none());
        assert!(pool.try_take(&tenant("bank"), 12).is_some());
    }

    #[tokio::test]
    async fn a_request_waits_behind_only_one_slow_reader() {
        let pool = Pool::new(2);
        let held = pool.take(&None, 2).await;
        let [mut first, mut second] = [1, 1].map(|it| pool.take_for_slow_reader(&None, it).boxed());
        let mut fast = pool.take(&None, 1).boxed();
        for request in [&mut first, &mut second, &mut fast] {
            assert!(request.now_or_never().is_none());
        }
        drop(held);
        let _first = first.await;
        assert!((&mut second).now_or_never().is_none());
        drop(fast.await);
        assert_eq!(second.await.amount(), 1);
    }

    #[tokio::test]
    async fn a_waiter_delays_only_its_own_tenant_and_may_give_up() {
        let pool = Pool::new(64);
        let shop = tenant("shop");
        let held = pool.take(&shop, 40).await;
        let [mut first, mut second] = [20, 1_000].map(|it| pool.take(&shop, it).boxed());
        assert!((&mut first).now_or_never().is_none() && (&mut second).now_or_never().is_none());
        assert!(pool.try_take(&shop, 1).is_none());
        assert!(pool.try_take(&tenant("bank"), 10).is_some());
        drop((first, held));
        assert_eq!(second.await.amount(), 48);
    }
}
