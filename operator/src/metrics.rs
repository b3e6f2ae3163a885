//! The operator's Prometheus metrics.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::task::{Context, Poll};
use std::time::Duration;

use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::{Histogram, exponential_buckets};
use prometheus_client::registry::{Registry, Unit};
use tower::{Layer, Service};

/// Labels of the reconciliation counter.
#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
pub struct ReconcileLabels {
    /// `Cluster` or `Topic`.
    pub kind: &'static str,
    /// `ok` or `error`.
    pub result: &'static str,
}

/// Labels of the API server request counter.
#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
pub struct RequestLabels {
    pub method: String,
    /// Plural name of the resource.
    pub resource: String,
}

/// All metrics of the operator.
#[derive(Clone, Debug, Default)]
pub struct Metrics {
    pub reconciliations: Family<ReconcileLabels, Counter>,
    /// Duration of reconciliations.
    pub duration: Arc<DurationHistogram>,
    /// 1 while this operator holds the lease.
    pub leader: Gauge,
    /// Requests to the API server.
    pub requests: Family<RequestLabels, Counter<u64, AtomicU64>>,
}

/// A histogram of seconds, with buckets from 1 ms to about 16 s.
#[derive(Clone, Debug)]
pub struct DurationHistogram(pub Histogram);

impl Default for DurationHistogram {
    fn default() -> DurationHistogram {
        DurationHistogram(Histogram::new(exponential_buckets(0.001, 2.0, 15)))
    }
}

impl Metrics {
    /// Records a reconciliation.
    pub(crate) fn record_reconciliation(&self, kind: &'static str, ok: bool, elapsed: Duration) {
        let result = if ok { "ok" } else { "error" };
        self.reconciliations
            .get_or_create(&ReconcileLabels { kind, result })
            .inc();
        self.duration.0.observe(elapsed.as_secs_f64());
    }

    /// Creates the metrics and registers them.
    pub fn register(registry: &mut Registry) -> Metrics {
        let metrics = Metrics::default();
        let registry = registry.sub_registry_with_prefix("headwater_operator");
        registry.register(
            "reconciliations",
            "Reconciliations by kind and result",
            metrics.reconciliations.clone(),
        );
        registry.register_with_unit(
            "reconciliation_duration",
            "Duration of reconciliations",
            Unit::Seconds,
            metrics.duration.0.clone(),
        );
        registry.register(
            "leader",
            "1 while this operator holds the lease",
            metrics.leader.clone(),
        );
        registry.register(
            "kubernetes_requests",
            "Requests to the API server by method and resource",
            metrics.requests.clone(),
        );
        metrics
    }
}

/// A layer that counts requests to the API server.
#[derive(Clone)]
pub struct CountRequestsLayer(pub Metrics);

impl<S> Layer<S> for CountRequestsLayer {
    type Service = CountRequestsService<S>;

    fn layer(&self, inner: S) -> CountRequestsService<S> {
        CountRequestsService {
            metrics: self.0.clone(),
            inner,
        }
    }
}

/// A service whose requests are counted.
#[derive(Clone)]
pub struct CountRequestsService<S> {
    metrics: Metrics,
    inner: S,
}

impl<S, B> Service<http::Request<B>> for CountRequestsService<S>
where
    S: Service<http::Request<B>>,
{
    type Response = S::Response;
    type Error = S::Error;
    type Future = S::Future;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, request: http::Request<B>) -> S::Future {
        let labels = RequestLabels {
            method: request.method().to_string(),
            resource: resource_of_path(request.uri().path()).to_owned(),
        };
        self.metrics.requests.get_or_create(&labels).inc();
        self.inner.call(request)
    }
}

/// Extracts the plural resource name from an API server path.
fn resource_of_path(path: &str) -> &str {
    let mut parts = path.trim_start_matches('/').split('/');
    // /api/v1/... or /apis/group/version/...
    let skipped = if parts.next() == Some("api") { 1 } else { 2 };
    let mut rest = parts.skip(skipped);
    match (rest.next(), rest.next(), rest.next()) {
        (Some("namespaces"), Some(_), Some(resource)) => resource,
        (Some(resource), _, _) => resource,
        (None, _, _) => "",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_resource_is_found_in_paths_of_both_forms() {
        assert_eq!(
            resource_of_path("/api/v1/namespaces/a/pods/b/eviction"),
            "pods"
        );
        assert_eq!(
            resource_of_path("/apis/apps/v1/namespaces/a/statefulsets/x"),
            "statefulsets"
        );
        assert_eq!(
            resource_of_path("/apis/headwater.dev/v1alpha1/topics"),
            "topics"
        );
        assert_eq!(resource_of_path("/api/v1/namespaces/a"), "namespaces");
        assert_eq!(resource_of_path("/version"), "");
    }
}
