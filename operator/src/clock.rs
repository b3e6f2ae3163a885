//! The wall clock on which decisions about a Cluster depend. The simulation replaces it.

use k8s_openapi::jiff::Timestamp;

#[cfg(test)]
tokio::task_local! {
    /// The clock of the task in which a simulated operator runs.
    pub(crate) static SIMULATED: Box<dyn Fn() -> Timestamp + Send + Sync>;
}

/// Returns the current time.
pub(crate) fn now() -> Timestamp {
    #[cfg(test)]
    if let Ok(now) = SIMULATED.try_with(|clock| clock()) {
        return now;
    }
    Timestamp::now()
}
