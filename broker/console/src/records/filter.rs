//! The conditions of a search, all of which must hold.

use headwater_broker_service::runtime::error::BrokerError;
use memchr::memmem::Finder;
use serde_json::json;

use super::field::Field;
use super::reader::Shown;
use crate::call::Call;
use crate::format::quote;

#[derive(Default)]
pub(super) struct Filter {
    text: Option<Finder<'static>>,
    pub(super) key: Option<String>,
    /// A name, and optionally a value.
    header: Option<(String, Option<String>)>,
    field: Option<Field>,
}

impl Filter {
    pub(super) fn parse(call: &Call) -> Result<Filter, BrokerError> {
        let given = |name| Some(call.get(name)).filter(|it| !it.is_empty());
        let header = given("header").map(|text| match text.split_once('=') {
            Some((name, value)) => (name.to_owned(), Some(value.to_owned())),
            None => (text.to_owned(), None),
        });
        Ok(Filter {
            text: given("text").map(|it| Finder::new(it).into_owned()),
            key: given("key").map(str::to_owned),
            header,
            field: given("field").map(Field::parse).transpose()?,
        })
    }

    pub(super) fn is_empty(&self) -> bool {
        self.text.is_none() && self.key.is_none() && self.header.is_none() && self.field.is_none()
    }

    pub(super) fn matches(&self, shown: &Shown) -> bool {
        let has_header = |(name, value): &(String, Option<String>)| {
            let mut headers = shown
                .stored
                .record
                .headers
                .iter()
                .filter(|it| it.name == *name);
            headers.any(|it| {
                value
                    .as_ref()
                    .is_none_or(|value| it.value.as_deref() == Some(value.as_bytes()))
            })
        };
        self.key
            .as_ref()
            .is_none_or(|it| shown.key() == Some(it.as_bytes()))
            && self.header.as_ref().is_none_or(has_header)
            && self
                .text
                .as_ref()
                .is_none_or(|it| shown.value().is_some_and(|value| it.find(value).is_some()))
            && self
                .field
                .as_ref()
                .is_none_or(|it| shown.value().is_some_and(|value| it.matches(value)))
    }

    /// Returns likely reasons why a search has found nothing.
    pub(super) fn hints(&self) -> impl Iterator<Item = String> {
        let name = self.header.as_ref().map(|(name, _)| name);
        let header = name
            .filter(|it| it.contains([':', '<', '>', '!', ' ']))
            .map(|name| {
                format!("The header's name was taken to be {name:?}. Write name or name=value.")
            });
        header
            .into_iter()
            .chain(self.field.as_ref().and_then(Field::hint))
    }

    /// Returns the flags and the pipeline that apply this filter to a command's records.
    pub(super) fn pipeline(&self) -> String {
        let header = self.header.as_ref().map(|(name, value)| {
            let value = value
                .as_ref()
                .map(|it| format!(" and .value == {}", json!(it)));
            format!(
                "any(.headers[]?; .name == {}{})",
                json!(name),
                value.unwrap_or_default()
            )
        });
        let field = self.field.as_ref().map(Field::jq);
        let key = self.key.as_ref().map(|it| format!(".key == {}", json!(it)));
        let text = self.text.as_ref().map(|it| {
            format!(
                "(.value | values | tostring | contains({}))",
                json!(String::from_utf8_lossy(it.needle()))
            )
        });
        let conditions: Vec<String> = [key, header, text, field].into_iter().flatten().collect();
        if conditions.is_empty() {
            return String::new();
        }
        format!(
            " -o ndjson | jq -c {}",
            quote(&format!("select({})", conditions.join(" and ")))
        )
    }
}
