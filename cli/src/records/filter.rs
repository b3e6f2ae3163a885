//! Selects records by key or text.

use headwater_client::ConsumerRecord;
use memchr::memmem;

use super::schemas::Decoder;

/// A record must meet all given conditions.
#[derive(Debug, clap::Args)]
pub(crate) struct RecordFilter {
    /// Only records with exactly this key
    #[arg(short, long, allow_hyphen_values = true)]
    key: Option<String>,
    /// Only records with this text in the key, the value or a header's value; case matters
    #[arg(long, value_name = "TEXT", allow_hyphen_values = true)]
    contains: Option<String>,
}

impl RecordFilter {
    /// Whether the record meets all conditions. A key or value with a schema is decoded first, and
    /// compared in its printed form.
    pub(crate) fn matches(
        &self,
        record: &ConsumerRecord,
        mut decoder: Option<&mut Decoder>,
    ) -> bool {
        let mut test = |bytes: Option<&[u8]>, condition: &dyn Fn(&[u8]) -> bool| match decoder
            .as_mut()
            .and_then(|it| it.decode(bytes))
        {
            Some(json) => condition(json.as_bytes()),
            None => bytes.is_some_and(condition),
        };
        let key = record.key.as_deref();
        let value = record.value.as_deref();
        self.key
            .as_ref()
            .is_none_or(|wanted| test(key, &|it| it == wanted.as_bytes()))
            && self.contains.as_ref().is_none_or(|text| {
                let contains = |it: &[u8]| memmem::find(it, text.as_bytes()).is_some();
                let mut headers = record.headers.iter().filter_map(|it| it.value.as_deref());
                test(value, &contains) || test(key, &contains) || headers.any(contains)
            })
    }
}
