//! The OpenAPI description agrees with the JSON that a broker accepts and returns.

use headwater_api_tests::connect::{PRODUCE, call, post};
use serde_json::{Value, json};

use super::*;

struct Description(Value);

impl Description {
    fn load() -> Description {
        Description(serde_json::from_str(include_str!("../../../../proto/openapi.json")).unwrap())
    }

    fn resolve<'a>(&'a self, schema: &'a Value) -> &'a Value {
        let schema = schema.pointer("/allOf/0").unwrap_or(schema);
        match schema["$ref"].as_str() {
            Some(reference) => self.0.pointer(&reference[1..]).unwrap(),
            None => schema,
        }
    }

    fn sample(&self, schema: &Value) -> Value {
        let schema = self.resolve(schema);
        match schema["type"].as_str() {
            Some("object") => json!({}),
            Some("array") => json!([self.sample(&schema["items"])]),
            Some("boolean") => json!(true),
            Some("integer") => json!(1),
            _ if schema["pattern"].is_string() => json!("1"),
            _ => schema.pointer("/enum/0").cloned().unwrap_or(json!("abcd")),
        }
    }

    fn check(&self, schema: &Value, value: &Value, place: &str) {
        let schema = self.resolve(schema);
        match (schema["type"].as_str(), value) {
            (Some("object"), Value::Object(fields)) => {
                for (name, field) in fields {
                    let own = schema["properties"].get(name);
                    let own = own.or(schema.get("additionalProperties"));
                    self.check(own.unwrap_or_else(|| panic!("{place}.{name}")), field, name);
                }
            }
            (Some("array"), Value::Array(items)) => {
                for item in items {
                    self.check(&schema["items"], item, place);
                }
            }
            (Some("string"), Value::String(_)) => {
                let names = schema["enum"].as_array();
                assert!(names.is_none_or(|it| it.contains(value)), "{place}");
            }
            (Some("integer"), Value::Number(_)) | (Some("boolean"), Value::Bool(_)) | (None, _) => {
            }
            (expected, _) => panic!("{place} is {value}, not {expected:?}"),
        }
    }

    fn check_response(&self, method: &str, status: &str, response: &Value) {
        let operation = &self.0["paths"][format!("/headwater.v1.{method}")]["post"];
        let schema = &operation["responses"][status]["content"]["application/json"]["schema"];
        assert!(schema.is_object(), "{method}");
        self.check(schema, response, method);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_broker_parses_every_field_of_every_request() {
    let harness = Harness::start().await;
    let description = Description::load();
    let paths = description.0["paths"].as_object().unwrap();
    assert!(paths.contains_key(&format!("/headwater.v1.{PRODUCE}")));
    for (path, item) in paths {
        let schema = &item["post"]["requestBody"]["content"]["application/json"]["schema"];
        let method = path.strip_prefix("/headwater.v1.").unwrap();
        for (name, field) in description.resolve(schema)["properties"]
            .as_object()
            .unwrap()
        {
            // Add the unknown field `zzz`, so that the call is rejected and never runs. The error
            // names the first bad field, so an error about `zzz` shows that the field before it was
            // accepted.
            let body = format!(r#"{{"{name}": {}, "zzz": 1}}"#, description.sample(field));
            let (status, text) = post(&harness, method, &[], &body).await;
            assert_eq!(status, 400, "{method} {body}: {text}");
            assert!(text.contains("zzz"), "{method} {body}: {text}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn responses_have_the_described_fields_and_types() {
    let mut harness = Harness::start().await;
    harness.create_jobs(&["tea"], Default::default()).await;
    let description = Description::load();
    let record =
        json!({"keyBase64": "/w==", "value": {"a": 1}, "headers": [{"name": "h", "value": "v"}]});
    for (method, request) in [
        (PRODUCE, json!({"topic": "jobs", "records": [record]})),
        (
            "ConsumerService/Poll",
            json!({"group": "g", "topics": ["jobs"]}),
        ),
        (
            "QueueService/Pull",
            json!({"queue": "jobs", "maxRecords": 2}),
        ),
        ("QueueService/GetQueue", json!({"queue": "jobs"})),
        ("GroupService/GetGroup", json!({"group": "g"})),
        ("TopicService/ListTopics", json!({})),
        ("ClusterService/GetMetadata", json!({})),
    ] {
        let response = call(&harness, &format!("{method}?format=json"), request).await;
        description.check_response(method, "200", &response);
    }
    let (_, error) = post(&harness, PRODUCE, &[], r#"{"topic": "missing"}"#).await;
    description.check_response(PRODUCE, "default", &serde_json::from_str(&error).unwrap());
}
