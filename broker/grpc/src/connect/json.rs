//! Converts between messages and protobuf's JSON mapping.
//!
//! `prost-reflect` converts all fields except the lists of records. Records are converted by hand
//! for two reasons: their keys and values support additional formats, and each record would need a
//! kilobyte of memory as a `DynamicMessage`.

use std::fmt;
use std::sync::LazyLock;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use headwater_broker_service::runtime::error::BrokerError;
use headwater_broker_service::runtime::limits::JSON_FIELDS_BYTES_MAX;
use headwater_proto::v1;
use prost::Message;
use prost_reflect::{DescriptorPool, DynamicMessage, MessageDescriptor, SerializeOptions};
use serde::de::{MapAccess, Visitor};
use serde::{Deserializer as _, Serialize};
use serde_json::value::RawValue;
use serde_json::{Map, Value};
use tonic::Status;

use super::records::{self, JsonRecord, RecordFormat};
use super::syntax::{shorten, without_position};

/// The protobuf descriptors of the public API and of the error details.
pub(super) static DESCRIPTORS: LazyLock<DescriptorPool> = LazyLock::new(|| {
    let mut pool = DescriptorPool::global();
    for set in [
        headwater_proto::FILE_DESCRIPTOR_SET,
        tonic_types::pb::FILE_DESCRIPTOR_SET,
    ] {
        pool.decode_file_descriptor_set(set)
            .expect("our own descriptors are valid");
    }
    pool
});

/// Returns the encoded message. An unknown field is an error, because it is probably misspelt.
pub(super) fn parse(
    descriptor: &MessageDescriptor,
    text: &[u8],
    format: RecordFormat,
) -> Result<Vec<u8>, BrokerError> {
    let invalid =
        |error: &dyn fmt::Display| BrokerError::invalid("body", shorten(&error.to_string()));
    let text =
        std::str::from_utf8(text).map_err(|_| invalid(&"it is not UTF-8; save it as that"))?;
    let text = text.trim_start_matches('\u{feff}');
    let records_field = descriptor.get_field_by_name("records");
    let mut reader = serde_json::Deserializer::from_str(text);
    let fields = reader.deserialize_map(SplitRecords(records_field.is_some()));
    let (fields, records) = fields
        .and_then(|fields| reader.end().map(|()| fields))
        .map_err(|error| invalid(&error))?;
    let convert = |fields: &[String]| {
        let object = format!("{{{}}}", fields.join(","));
        let mut reader = serde_json::Deserializer::from_str(&object);
        DynamicMessage::deserialize(descriptor.clone(), &mut reader)
    };
    let message = convert(&fields).map_err(|error| {
        // The library's errors do not name the invalid field. Find it by converting one field at a
        // time.
        let bad_field = fields.chunks(1).find(|it| convert(it).is_err());
        let place = bad_field.map_or(String::new(), |it| format!(", in {}", it.concat()));
        invalid(&format!("{}{place}", without_position(&error)))
    })?;
    let mut encoded = message.encode_to_vec();
    if let Some((field, records)) = records_field.zip(records) {
        records::parse(records, format, field.number(), &mut encoded)?;
    }
    Ok(encoded)
}

/// A visitor that splits a JSON object into its fields, each as the text `"name":value`. The `bool`
/// says whether the message type has a field `records`. If so, the visitor returns that field
/// separately.
struct SplitRecords(bool);

impl<'a> Visitor<'a> for SplitRecords {
    type Value = (Vec<String>, Option<&'a RawValue>);

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a JSON object")
    }

    fn visit_map<A: MapAccess<'a>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        let mut fields = Vec::new();
        let mut bytes = 0;
        let mut records = None;
        while let Some((name, value)) = map.next_entry::<String, &RawValue>()? {
            if self.0 && name == "records" {
                if records.replace(value).is_some() {
                    return Err(serde::de::Error::duplicate_field("records"));
                }
                continue;
            }
            bytes += name.len() + value.get().len() + r#""":,"#.len();
            if bytes > JSON_FIELDS_BYTES_MAX {
                return Err(serde::de::Error::custom(format!(
                    "without records, it may have {JSON_FIELDS_BYTES_MAX} bytes; split the request, or use gRPC"
                )));
            }
            fields.push(format!("{}:{value}", Value::String(name)));
        }
        Ok((fields, records))
    }
}

/// A message as a JSON object. Its list of records is converted separately from its other fields.
#[derive(Serialize)]
struct WithRecords<T> {
    #[serde(flatten)]
    fields: Map<String, Value>,
    records: Vec<T>,
}

#[derive(Serialize)]
struct WithPartitions<'a> {
    partitions: Vec<WithRecords<JsonRecord<'a>>>,
    #[serde(flatten)]
    fields: Map<String, Value>,
}

#[derive(Serialize)]
struct WithDeliveries<'a> {
    deliveries: Vec<JsonDelivery<'a>>,
    #[serde(flatten)]
    fields: Map<String, Value>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct JsonDelivery<'a> {
    topic: &'a str,
    record: Option<JsonRecord<'a>>,
    delivery_count: i32,
    receipt: String,
}

#[derive(Serialize)]
struct JsonMetadata {
    partition: i32,
    offset: String,
}

/// Converts an encoded message to JSON. Fields with default values, such as partition 0, are
/// included.
pub(super) fn print(
    descriptor: &MessageDescriptor,
    encoded: &[u8],
    format: RecordFormat,
) -> Result<Vec<u8>, Status> {
    let printed = || match descriptor.name() {
        "FetchResponse" => {
            let partitions = v1::FetchResponse::decode(encoded)?.partitions;
            print_partitions(Map::new(), partitions, format)
        }
        "PollResponse" => {
            let mut response = v1::PollResponse::decode(encoded)?;
            let partitions = std::mem::take(&mut response.partitions);
            print_partitions(
                fields(descriptor, &response, "partitions")?,
                partitions,
                format,
            )
        }
        "PullResponse" => print_deliveries(descriptor, v1::PullResponse::decode(encoded)?, format),
        "ProduceRecordsResponse" => {
            let mut response = v1::ProduceRecordsResponse::decode(encoded)?;
            let records = response.records.drain(..).map(|it| JsonMetadata {
                partition: it.partition,
                offset: it.offset.to_string(),
            });
            let records = records.collect();
            let fields = fields(descriptor, &response, "records")?;
            Ok(serde_json::to_vec(&WithRecords { fields, records })?)
        }
        _ => {
            let message = DynamicMessage::decode(descriptor.clone(), encoded)?;
            let mut text = Vec::new();
            message
                .serialize_with_options(&mut serde_json::Serializer::new(&mut text), &options())?;
            Ok(text)
        }
    };
    let mut text = printed()
        .map_err(|error| Status::unknown(format!("the response has no JSON form: {error}")))?;
    text.push(b'\n');
    Ok(text)
}

fn print_partitions(
    response_fields: Map<String, Value>,
    mut partitions: Vec<v1::PartitionData>,
    format: RecordFormat,
) -> anyhow::Result<Vec<u8>> {
    let descriptor = DESCRIPTORS.get_message_by_name("headwater.v1.PartitionData");
    let descriptor = descriptor.expect("the API has this message");
    let take = |partition: &mut v1::PartitionData| std::mem::take(&mut partition.records);
    let records: Vec<_> = partitions.iter_mut().map(take).collect();
    let partitions = partitions.iter().zip(&records).map(|(partition, records)| {
        Ok(WithRecords {
            fields: fields(&descriptor, partition, "records")?,
            records: records
                .iter()
                .map(|record| JsonRecord { record, format })
                .collect(),
        })
    });
    Ok(serde_json::to_vec(&WithPartitions {
        partitions: partitions.collect::<anyhow::Result<_>>()?,
        fields: response_fields,
    })?)
}

fn print_deliveries(
    descriptor: &MessageDescriptor,
    mut response: v1::PullResponse,
    format: RecordFormat,
) -> anyhow::Result<Vec<u8>> {
    let deliveries = std::mem::take(&mut response.deliveries);
    let deliveries = deliveries.iter().map(|it| JsonDelivery {
        topic: &it.topic,
        record: it
            .record
            .as_ref()
            .map(|record| JsonRecord { record, format }),
        delivery_count: it.delivery_count,
        receipt: STANDARD.encode(&it.receipt),
    });
    Ok(serde_json::to_vec(&WithDeliveries {
        deliveries: deliveries.collect(),
        fields: fields(descriptor, &response, "deliveries")?,
    })?)
}

fn options() -> SerializeOptions {
    SerializeOptions::new().skip_default_fields(false)
}

fn fields(
    descriptor: &MessageDescriptor,
    message: &impl Message,
    omitted: &str,
) -> anyhow::Result<Map<String, Value>> {
    let mut dynamic = DynamicMessage::new(descriptor.clone());
    dynamic.transcode_from(message)?;
    let object = dynamic.serialize_with_options(serde_json::value::Serializer, &options())?;
    let mut fields: Map<String, Value> = serde_json::from_value(object)?;
    fields.remove(omitted);
    Ok(fields)
}
