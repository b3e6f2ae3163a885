//! Generates the cases: each request in each version and state, with one field changed at a time.

use serde_json::{Value, json};

use crate::api::{Api, Template};
use crate::codec::UNKNOWN_TAG;
use crate::pattern::matches;
use crate::schema::{Field, NIL_UUID, Type, in_version, with_defaults};
use crate::state::State;

/// A number that does not identify any partition, broker, epoch, generation or enum variant in the
/// test cluster.
const UNKNOWN_NUMBER: i64 = 7;

pub(crate) struct Case {
    /// The name of the case, such as `stable-group: MemberId empty`. Name and version together are
    /// unique.
    pub(crate) name: String,
    /// The part of the name after the state.
    pub(crate) change: String,
    pub(crate) version: i16,
    pub(crate) state: State,
    pub(crate) body: Value,
}

/// The name of a change, and the value with that change.
type Mutation = (String, Value);

pub(crate) fn cases(api: &Api) -> Vec<Case> {
    let mut cases = Vec::new();
    for template in &api.spec.requests {
        let versions = template.versions.as_ref().unwrap_or(&api.spec.versions);
        let prefix = template
            .name
            .as_ref()
            .map(|name| format!("{name}, "))
            .unwrap_or_default();
        for version in versions.iter() {
            for &state in &template.states {
                let bodies = bodies(api, template, version, state).into_iter();
                cases.extend(bodies.map(|(change, body)| Case {
                    name: format!("{prefix}{state}: {change}"),
                    change,
                    version,
                    state,
                    body,
                }));
            }
        }
    }
    cases
}

fn bodies(api: &Api, template: &Template, version: i16, state: State) -> Vec<Mutation> {
    let fields = &api.request.fields;
    let valid = with_defaults(fields, version, &template.body);
    let mut bodies = vec![("valid".to_owned(), valid.clone())];
    if !template.values_only {
        bodies.extend(change_each_field(fields, version, &valid));
        if api.request.flexible_versions.contains(version) {
            let mut body = valid.clone();
            body[UNKNOWN_TAG] = json!(true);
            bodies.push(("unknown tag".to_owned(), body));
        }
    }
    for (pointer, values) in template.values.iter() {
        if state != template.states[0] || valid.pointer(pointer).is_none() {
            continue;
        }
        for value in values {
            let mut body = valid.clone();
            *body.pointer_mut(pointer).unwrap() = value.clone();
            let path = pointer[1..].replace("/0", "").replace('/', ".");
            let change = format!("{path} = {}", value.to_string().replace('"', ""));
            bodies.push((change, with_defaults(fields, version, &body)));
        }
    }
    bodies.retain(|(change, _)| !template.skip.iter().any(|it| matches(it, change)));
    bodies
}

fn change_each_field(fields: &[Field], version: i16, valid: &Value) -> Vec<Mutation> {
    let mut changed = Vec::new();
    for field in in_version(fields, version) {
        for (change, value) in boundary_values(field, version, &valid[&field.name]) {
            let mut body = valid.clone();
            body[&field.name] = value;
            changed.push((format!("{}{change}", field.name), body));
        }
    }
    changed
}

fn boundary_values(field: &Field, version: i16, valid: &Value) -> Vec<Mutation> {
    let mut direct = Vec::new();
    let mut nested = Vec::new();
    if field.nullable_versions.contains(version) {
        direct.push(("null", Value::Null));
    }
    match field.kind() {
        Type::Bool => direct.extend([("true", json!(true)), ("false", json!(false))]),
        Type::Integer { bytes, .. } => {
            let maximum = i64::MAX >> (64 - 8 * bytes);
            direct.extend([
                ("zero", json!(0)),
                ("negative", json!(-1)),
                ("minimum", json!(-maximum - 1)),
                ("maximum", json!(maximum)),
                ("unknown", json!(UNKNOWN_NUMBER)),
            ]);
        }
        Type::Float => direct.extend([
            ("zero", json!(0.0)),
            ("negative", json!(-1.0)),
            ("fraction", json!(1_000.5)),
            ("maximum", json!(f64::MAX)),
        ]),
        Type::String => direct.extend([
            ("empty", json!("")),
            ("maximum", json!("$length:32767")),
            ("unknown", json!("$unknown")),
        ]),
        Type::Bytes => direct.extend([("empty", json!("")), ("unknown", json!("ffffff"))]),
        Type::Uuid => direct.extend([("zero", json!(NIL_UUID)), ("unknown", json!("$unknown_id"))]),
        Type::Array(element) => {
            let first = valid
                .get(0)
                .cloned()
                .unwrap_or_else(|| element.default(version));
            direct.extend([("empty", json!([])), ("repeated", json!([first, first]))]);
            for (change, value) in boundary_values(&element, version, &first) {
                let mut items = valid.as_array().cloned().unwrap_or_default();
                items.splice(..items.len().min(1), [value]);
                let index = if element.fields.is_empty() { "[0]" } else { "" };
                nested.push((format!("{index}{change}"), json!(items)));
            }
        }
        // A null struct has no field to change.
        Type::Struct if valid.is_null() => {}
        Type::Struct => {
            let changed = change_each_field(&field.fields, version, valid).into_iter();
            nested.extend(changed.map(|(change, value)| (format!(".{change}"), value)));
        }
    }
    direct
        .into_iter()
        .filter(|(_, value)| value != valid)
        .map(|(name, value)| (format!(" {name}"), value))
        .chain(nested)
        .collect()
}
