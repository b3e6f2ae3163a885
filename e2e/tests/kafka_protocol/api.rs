//! The APIs and their valid requests, from `requests.yaml`.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use serde::Deserialize;
use serde_json::Value;

use crate::schema::{Message, Versions};
use crate::state::State;

pub(crate) struct Api {
    pub(crate) name: String,
    pub(crate) request: Message,
    pub(crate) response: Message,
    pub(crate) spec: Spec,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Spec {
    api: String,
    pub(crate) versions: Versions,
    /// Response fields that a broker may choose freely. Only their presence is compared.
    #[serde(default)]
    pub(crate) varies: Vec<String>,
    /// Whether the group's state and offsets after the request are compared too.
    #[serde(default)]
    pub(crate) changes_group: bool,
    /// The same for the transaction.
    #[serde(default)]
    pub(crate) changes_transaction: bool,
    pub(crate) requests: Vec<Template>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Template {
    pub(crate) name: Option<String>,
    pub(crate) versions: Option<Versions>,
    pub(crate) states: Vec<State>,
    /// Strings that start with `$` are placeholders, see `state.rs`.
    pub(crate) body: Value,
    /// Additional values to test for the field at each JSON pointer. They are sent only in the
    /// first of `states`.
    #[serde(default)]
    pub(crate) values: BTreeMap<String, Vec<Value>>,
    /// Patterns for the names of generated changes that are skipped. `requests.yaml` gives the
    /// reasons.
    #[serde(default)]
    pub(crate) skip: Vec<String>,
    /// Whether to test only `values` and no generated boundary values, because another template
    /// covers those.
    #[serde(default)]
    pub(crate) values_only: bool,
}

/// All APIs, in the order in which they run.
pub(crate) static APIS: LazyLock<Vec<Api>> = LazyLock::new(|| {
    let specs: Vec<Spec> = serde_yaml::from_str(include_str!("requests.yaml")).unwrap();
    let load = |spec: Spec| Api {
        name: spec.api.clone(),
        request: Message::load(&format!("{}Request", spec.api)),
        response: Message::load(&format!("{}Response", spec.api)),
        spec,
    };
    specs.into_iter().map(load).collect()
});

impl Api {
    pub(crate) fn uses_share_session(&self) -> bool {
        matches!(&*self.name, "ShareFetch" | "ShareAcknowledge")
    }

    pub(crate) fn named(name: &str) -> &'static Api {
        APIS.iter().find(|api| api.name == name).expect(name)
    }
}
