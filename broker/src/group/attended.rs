//! Notifies members' connections of new assignments.

use std::collections::HashMap;
use std::sync::Arc;

use headwater_core::group::{GroupKey, MemberId};
use parking_lot::Mutex;
use tokio::sync::Notify;

type Members = Mutex<HashMap<(GroupKey, MemberId), Arc<Notify>>>;

/// The members that are connected to this broker.
#[derive(Clone, Default)]
pub(super) struct Attended(Arc<Members>);

impl Attended {
    /// Notifies a member that it has a new assignment.
    pub(super) fn tell(&self, group: GroupKey, member: MemberId) {
        if let Some(news) = self.0.lock().get(&(group, member)) {
            news.notify_one();
        }
    }

    /// Registers a connection for a member's notifications, replacing any earlier one.
    pub(super) fn attend(&self, group: GroupKey, member: MemberId) -> Attendance {
        let (member, news) = ((group, member), Arc::new(Notify::new()));
        self.0.lock().insert(member.clone(), news.clone());
        Attendance {
            members: self.0.clone(),
            member,
            news,
        }
    }
}

/// Receives a member's assignment notifications until it is dropped.
pub struct Attendance {
    members: Arc<Members>,
    member: (GroupKey, MemberId),
    news: Arc<Notify>,
}

impl Attendance {
    /// Waits for a new assignment. The next heartbeat returns it.
    pub async fn news(&self) {
        self.news.notified().await;
    }
}

impl Drop for Attendance {
    fn drop(&mut self) {
        let mut members = self.members.lock();
        let is_latest = |news: &Arc<Notify>| Arc::ptr_eq(news, &self.news);
        if members.get(&self.member).is_some_and(is_latest) {
            members.remove(&self.member);
        }
    }
}
