//! Trace context in record headers. OpenTelemetry's propagators read and write a
//! `HashMap<String, String>`, so the SDK needs no dependency on one version of that library.

use std::collections::HashMap;

use headwater_record::Header;

use crate::config::ClientConfig;
use crate::record::{ConsumerRecord, ProducerRecord};

/// The function that the application has passed to [`ClientConfig::trace_context`].
#[derive(Clone, Copy, Debug)]
pub(crate) struct Injector(fn(&mut HashMap<String, String>));

impl PartialEq for Injector {
    fn eq(&self, other: &Injector) -> bool {
        std::ptr::fn_addr_eq(self.0, other.0)
    }
}

impl Eq for Injector {}

impl ClientConfig {
    /// Adds the trace context to the headers of each record that `Producer::send` or
    /// `Transaction::send` receives. `inject` runs inside `send`, and writes the trace headers into
    /// the map. If a record already has one of those headers, the record is left unchanged.
    ///
    /// With OpenTelemetry, pass
    /// `|headers| global::get_text_map_propagator(|it| it.inject(headers))`. Consumers read the
    /// context with [`ConsumerRecord::trace_context`].
    pub fn trace_context(mut self, inject: fn(&mut HashMap<String, String>)) -> ClientConfig {
        self.trace_injector = Some(Injector(inject));
        self
    }

    pub(crate) fn inject_trace_context(&self, record: &mut ProducerRecord) {
        let Some(Injector(inject)) = self.trace_injector else {
            return;
        };
        let mut context = HashMap::new();
        inject(&mut context);
        // Leave a record alone if it already has one of these headers, so that the headers of two
        // trace contexts are never mixed.
        let is_injected = |header: &Header| context.contains_key(&header.name);
        if record.headers.iter().any(is_injected) {
            return;
        }
        let headers = context.into_iter().map(|(name, value)| Header {
            name,
            value: Some(value.into()),
        });
        record.headers.extend(headers);
    }
}

impl ConsumerRecord {
    /// Returns the record's text headers, keyed by their lower-case names. An OpenTelemetry
    /// propagator can extract the trace context from this map.
    ///
    /// Get the context with `global::get_text_map_propagator(|it|
    /// it.extract(&record.trace_context()))`, and attach it to the handler's future with
    /// `with_context`.
    pub fn trace_context(&self) -> HashMap<String, String> {
        let text = |header: &Header| {
            let value = str::from_utf8(header.value.as_deref()?).ok()?;
            Some((header.name.to_lowercase(), value.to_owned()))
        };
        self.headers.iter().filter_map(text).collect()
    }
}
