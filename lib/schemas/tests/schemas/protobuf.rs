//! Protobuf schemas and payloads.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use headwater_test_support::schema_registry::schema_response;
use prost::Message as _;
use prost_types::FileDescriptorProto;

use crate::{assert_fails, check_corruptions, decode, fetch, parse, root, subject};

const ORDER: &str = r#"
    syntax = "proto3";
    import "shop/unit.proto";
    import "confluent/meta.proto";
    import "confluent/type/decimal.proto";
    import "google/protobuf/timestamp.proto";
    message Order {
        uint64 order_id = 9 [(confluent.field_meta) = { doc: "unique" }];
        map<string, shop.Unit> units = 1;
        repeated sint32 sizes = 2;
        confluent.type.Decimal price = 3;
        google.protobuf.Timestamp time = 4;
        oneof payment { string card = 5; bytes token = 6; }
        bool paid = 7;
    }
    message Outer { message First {} message Second { string name = 1; } }"#;
const UNIT: &str = "syntax = 'proto3'; package shop; enum Unit { EUR = 0; USD = 1; }";

#[test]
fn messages_are_selected_by_index_and_decoded_in_declaration_order() {
    let schema = fetch(vec![
        root(schema_response("PROTOBUF", ORDER, &["shop/unit.proto"])),
        subject("shop/unit.proto", schema_response("PROTOBUF", UNIT, &[])),
    ])
    .unwrap();
    let order = b"\x00\x0a\x05\x0a\x01z\x10\x01\x0a\x05\x0a\x01a\x10\x07\x12\x02\x01\x04\
        \x1a\x05\x0a\x01\xfb\x18\x02\x22\x02\x08\x05\x32\x01\xff\
        \x48\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01";
    let expected = concat!(
        r#"{"order_id":18446744073709551615,"units":{"a":7,"z":"USD"},"sizes":[-1,2],"#,
        r#""price":-0.05,"time":{"seconds":5,"nanos":0},"token":"/w==","paid":false}"#
    );
    assert_eq!(decode(&schema, order).unwrap(), expected);
    check_corruptions(&schema, order);
    let nested = decode(&schema, b"\x04\x02\x02\x0a\x01x").unwrap();
    assert_eq!(nested, r#"{"name":"x"}"#);
    for indexes in [&b"\x02\x04"[..], b"\x01", b"\xfe\xff\xff\x7f\x02\x02\x00"] {
        assert_fails(decode(&schema, indexes), "select no message");
    }
}

#[test]
fn a_binary_descriptor_is_accepted_unless_it_is_malformed() {
    let text = "syntax = 'proto3'; message M { map<int32, bool> m = 1; }";
    let file = protox::file::File::from_source("m.proto", text).unwrap();
    let mut file = FileDescriptorProto::from(file);
    let schema = parse("PROTOBUF", &STANDARD.encode(file.encode_to_vec())).unwrap();
    let json = decode(&schema, b"\x00\x0a\x02\x08\x03").unwrap();
    assert_eq!(json, r#"{"m":{"3":false}}"#);
    file.message_type[0].nested_type[0].field.pop();
    let malformed = STANDARD.encode(file.encode_to_vec());
    assert_fails(parse("PROTOBUF", &malformed), "map entry");
}

#[test]
fn hostile_payloads_are_rejected() {
    let schema = parse("PROTOBUF", "message M { repeated M m = 1; }").unwrap();
    let nested = |depth| {
        let message = (0..depth).fold(Vec::new(), |inner: Vec<u8>, _| {
            let mut outer = vec![0x0a];
            prost::encode_length_delimiter(inner.len(), &mut outer).unwrap();
            [outer, inner].concat()
        });
        [vec![0], message].concat()
    };
    decode(&schema, &nested(99)).unwrap();
    assert_fails(decode(&schema, &nested(5000)), "cannot be decoded");
    let unknown_groups = [&[0][..], &[0x13; 100_000]].concat();
    assert_fails(decode(&schema, &unknown_groups), "recursion limit");
    assert_fails(
        decode(&schema, b"\x00\x0a\xff\xff\xff\xff\x7f"),
        "underflow",
    );
    assert_fails(decode(&schema, &vec![0; 3 << 20]), "size of a message");
}

#[test]
fn hostile_schemas_are_rejected_or_harmless() {
    let deep = 50_000;
    assert!(parse("PROTOBUF", &"message M {".repeat(deep)).is_err());
    let groups = format!("message M {{ {}", "optional group G = 1 {".repeat(deep));
    assert!(parse("PROTOBUF", &groups).is_err());
    let option = format!(
        "option (o) = {{{}{}}};",
        "o {".repeat(deep),
        "}".repeat(deep)
    );
    parse("PROTOBUF", &option).unwrap();
    let package = format!("package {}a;", "a.".repeat(deep));
    assert_fails(parse("PROTOBUF", &package), "a name is longer");
    assert_fails(parse("PROTOBUF", "import 'Cargo.toml';"), "not found");
}
