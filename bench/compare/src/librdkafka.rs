//! A keyed, idempotent producer with librdkafka. It sends one partition per request, so many
//! partitions mean many small requests.

use anyhow::Result;

use crate::process::output;
use crate::systems::{LoadReport, parse_report};
use crate::tools::Tools;

pub(crate) struct KeyedLoad<'a> {
    pub(crate) port: u16,
    pub(crate) topic: &'a str,
    pub(crate) records: u64,
    pub(crate) per_second: u64,
    /// The latencies exclude this many records at the start.
    pub(crate) warm_up: u64,
}

impl KeyedLoad<'_> {
    pub(crate) fn run(&self) -> Result<LoadReport> {
        let numbers = [self.records, self.per_second, self.warm_up];
        let mut python = Tools::librdkafka_load()?;
        python
            .args([&format!("127.0.0.1:{}", self.port), self.topic])
            .args(numbers.map(|it| it.to_string()));
        parse_report(&output(&mut python)?)
    }
}
