//! Tracks the open connections of one or more listeners, and chooses which to close when a limit is
//! reached.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use headwater_core::security::{PrincipalName, QuotaKind, Security};
use parking_lot::Mutex;

use super::connection::ConnectionSlot;
use super::{CloseHandle, Connection, ConnectionStatus};

/// Oldest first.
#[derive(Clone, Default)]
pub struct OpenConnections(Arc<Mutex<Vec<OpenConnection>>>);

struct OpenConnection {
    address: IpAddr,
    close_handle: CloseHandle,
    status: Arc<ConnectionStatus>,
}

/// Groups the open connections by the key that a function returns for each. Omits the connections
/// for which it returns `None`.
fn group_by<K: Ord>(
    all: &[OpenConnection],
    key: impl Fn(&OpenConnection) -> Option<K>,
) -> BTreeMap<K, Vec<&OpenConnection>> {
    let mut groups = BTreeMap::<K, Vec<&OpenConnection>>::new();
    for connection in all.iter().filter(|it| !it.close_handle.is_closed()) {
        if let Some(key) = key(connection) {
            groups.entry(key).or_default().push(connection);
        }
    }
    groups
}

impl OpenConnections {
    pub(super) fn add(&self, connection: &Connection) {
        let mut open = self.0.lock();
        // Drop closed connections only before the list grows, which amortises the cost.
        if open.len() == open.capacity() {
            open.retain(|it| !it.close_handle.is_closed());
            let kept = open.len();
            open.reserve(kept);
        }
        open.push(OpenConnection {
            address: connection.peer_address.ip(),
            close_handle: connection.close_handle.clone(),
            status: connection.status.clone(),
        });
    }

    /// Closes one connection that is waiting to log in, or that was accepted above the connection
    /// limit and so holds only a spare slot. It picks the address with the most such connections,
    /// and closes the oldest of them. Returns whether the closed connection held a spare slot, or
    /// `None` if there is no such connection.
    pub(super) fn evict(&self) -> Option<bool> {
        let open = self.0.lock();
        let waiting = group_by(&open, |it| {
            (!it.status.is_admitted() || it.status.is_spare()).then_some(it.address)
        });
        let oldest = *waiting.values().max_by_key(|it| it.len())?.first()?;
        let is_spare = oldest.status.is_spare();
        oldest.close_handle.close();
        Some(is_spare)
    }

    /// Counts a connection against the quotas of `subjects`.
    ///
    /// A connection that was accepted above the limit holds a spare slot, and now needs a regular
    /// one. If none is free, it replaces the newest connection of the tenant with the most
    /// connections. That tenant must have at least two more connections than the new connection's
    /// tenant, or one more if the new connection is an administrator's.
    ///
    /// If the connection gets no slot, the error holds the number of connections that its tenant
    /// has.
    pub(crate) fn assign(
        &self,
        status: &ConnectionStatus,
        subjects: Vec<PrincipalName>,
        is_administrator: impl FnOnce() -> bool,
    ) -> Result<(), usize> {
        let is_regular = status
            .slot
            .lock()
            .as_mut()
            .is_none_or(ConnectionSlot::try_upgrade);
        if !is_regular {
            let open = self.0.lock();
            let tenants = group_by(&open, |it| {
                (!it.status.is_spare()).then(|| it.status.subjects.lock().last().cloned())
            });
            let own = tenants.get(&subjects.last().cloned()).map_or(0, Vec::len);
            let largest = tenants.values().max_by_key(|it| it.len());
            let largest =
                largest.filter(|it| it.len() > own + 1 || (it.len() > own && is_administrator()));
            let replaced = largest.and_then(|it| it.last()).ok_or(own)?;
            match (&mut *status.slot.lock(), &mut *replaced.status.slot.lock()) {
                (Some(spare), Some(regular)) => std::mem::swap(spare, regular),
                _ => return Err(own),
            }
            replaced.close_handle.close();
        }
        *status.subjects.lock() = subjects;
        Ok(())
    }

    /// Returns the number of connections of each principal and namespace, with its quota.
    pub(crate) fn counts(
        &self,
        security: &Security,
    ) -> BTreeMap<PrincipalName, (u64, Option<u64>)> {
        let open = self.0.lock();
        let mut counts = BTreeMap::new();
        for connection in open.iter().filter(|it| !it.close_handle.is_closed()) {
            let subjects = connection.status.subjects.lock();
            for subject in subjects.iter() {
                let quota = security.quota_among(subject, &*subjects, QuotaKind::Connections);
                counts.entry(subject.clone()).or_insert((0, quota)).0 += 1;
            }
        }
        counts
    }

    /// Closes the newest connections above each quota.
    pub fn close_above_quotas(&self, security: &Security) {
        let mut counts = BTreeMap::<PrincipalName, u64>::new();
        for connection in self
            .0
            .lock()
            .iter()
            .filter(|it| !it.close_handle.is_closed())
        {
            let subjects = connection.status.subjects.lock();
            let quota =
                |it: &PrincipalName| security.quota_among(it, &*subjects, QuotaKind::Connections);
            if subjects
                .iter()
                .any(|it| quota(it).is_some_and(|max| counts.get(it) >= Some(&max)))
            {
                connection.close_handle.close();
                continue;
            }
            for subject in subjects.iter() {
                *counts.entry(subject.clone()).or_default() += 1;
            }
        }
    }

    /// Frees memory by closing up to `count` connections of one tenant. It picks the tenant that
    /// has the most connections with large buffers.
    ///
    /// Connections with large buffers are closed first, and then the tenant's other connections. In
    /// each of these two sets, the newest are closed first, and the oldest `kept_min` stay open.
    /// Returns the tenant and the number of closed connections, or `None` if none was closed.
    pub(crate) fn shed(
        &self,
        count: usize,
        kept_min: usize,
    ) -> Option<(Option<PrincipalName>, usize)> {
        let open = self.0.lock();
        let is_large = |it: &&OpenConnection| it.status.has_large_buffers.load(Ordering::Relaxed);
        let (tenant, (large, others)) =
            group_by(&open, |it| Some(it.status.subjects.lock().last().cloned()))
                .into_iter()
                .map(|(tenant, all)| (tenant, all.into_iter().partition::<Vec<_>, _>(is_large)))
                .filter(|(_, (large, _))| large.len() >= kept_min)
                .max_by_key(|(_, (large, others))| (large.len(), others.len()))?;
        let selected: Vec<&OpenConnection> = [large, others]
            .into_iter()
            .flat_map(|it| it.into_iter().skip(kept_min).rev())
            .take(count)
            .collect();
        for connection in &selected {
            connection.close_handle.abort();
        }
        (!selected.is_empty()).then_some((tenant, selected.len()))
    }

    pub fn close_all(&self) {
        self.close_where(|_| true);
    }

    pub fn close_without_login(&self) {
        self.close_where(|it| !it.has_logged_in.load(Ordering::Relaxed));
    }

    /// Closes the connections that have not begun to be served, so that they do not delay a shutdown.
    pub fn close_unadmitted(&self) {
        self.close_where(|it| !it.is_admitted());
    }

    fn close_where(&self, is_selected: impl Fn(&ConnectionStatus) -> bool) {
        for connection in self.0.lock().iter().filter(|it| is_selected(&it.status)) {
            connection.close_handle.close();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_newest_connections_of_the_largest_tenant_are_shed() {
        let name = |it| PrincipalName::parse(it).unwrap();
        let open = OpenConnections::default();
        let connect = |tenant, is_large| {
            let close_handle = CloseHandle::default();
            let status = ConnectionStatus::default();
            *status.subjects.lock() = vec![name(tenant)];
            status.has_large_buffers.store(is_large, Ordering::Relaxed);
            open.0.lock().push(OpenConnection {
                address: IpAddr::from([127, 0, 0, 1]),
                close_handle: close_handle.clone(),
                status: Arc::new(status),
            });
            close_handle
        };
        let handles = ["shop", "shop", "bank", "shop", "shop", "bank"].map(|it| connect(it, true));
        let idle = ["idle"; 9].map(|it| connect(it, false));
        for count in [1, 100] {
            assert_eq!(open.shed(count, 2), Some((Some(name("shop")), 1)));
        }
        assert_eq!(open.shed(100, 2), None);
        assert!(!idle.iter().any(CloseHandle::is_closed));
        let closed = handles.map(|it| it.is_closed());
        assert_eq!(closed, [false, false, false, true, true, false]);

        let small = ["shop"; 4].map(|it| connect(it, false));
        assert_eq!(open.shed(100, 3), None);
        assert_eq!(open.shed(100, 2), Some((Some(name("shop")), 2)));
        assert_eq!(small.map(|it| it.is_closed()), [false, false, true, true]);
    }
}
