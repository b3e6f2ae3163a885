//! Avro schemas and payloads.

use headwater_test_support::schema_registry::schema_response;

use crate::{assert_fails, check_corruptions, decode, fetch, parse, root, subject};

const LONG_MAX: &[u8] = b"\xfe\xff\xff\xff\xff\xff\xff\xff\xff\x01";
const LONG_MIN: &[u8] = b"\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01";
const DECIMAL: &str = r#"{"type":"bytes","logicalType":"decimal","precision":60,"scale":2}"#;
const LIST: &str = r#"{"type":"record","name":"a.L","fields":[{"name":"n","type":["null","L"]}]}"#;

#[test]
fn every_type_is_decoded() {
    let two_to_the_128 = [&[34, 1][..], &[0; 16]].concat();
    #[rustfmt::skip]
    let cases: &[(&str, &[u8], &str)] = &[
        (r#""null""#, b"", "null"),
        (r#""boolean""#, b"\x01", "true"),
        (r#"{"type":"int","logicalType":"date"}"#, b"\x03", "-2"),
        (r#""long""#, LONG_MAX, "9223372036854775807"),
        (r#""long""#, LONG_MIN, "-9223372036854775808"),
        (r#""float""#, &0.1_f32.to_le_bytes(), "0.1"),
        (r#""double""#, &f64::NAN.to_le_bytes(), r#""NaN""#),
        (r#""string""#, b"\x06a\"\n", r#""a\"\n""#),
        (r#""bytes""#, b"\xff\x00", r#""/wA=""#),
        (r#"["null","bytes"]"#, b"\x02\x04\xff\x00", r#""/wA=""#),
        (r#"{"type":"fixed","name":"F","size":1}"#, b"a", r#""YQ==""#),
        (r#"{"type":"enum","name":"E","symbols":["A","B"]}"#, b"\x02", r#""B""#),
        (r#"{"type":"array","items":"int"}"#, b"\x02\x02\x03\x04\x04\x06\x00", "[1,2,3]"),
        (r#"{"type":"map","values":"int"}"#, b"\x04\x02z\x02\x02a\x04\x00", r#"{"z":1,"a":2}"#),
        (DECIMAL, b"\x02\xfb", "-0.05"),
        (DECIMAL, b"\x04\x80\x00", "-327.68"),
        (DECIMAL, b"\x02\x00", "0.00"),
        (DECIMAL, &two_to_the_128, "3402823669209384634633746074317682114.56"),
        (r#"{"type":"fixed","name":"F","size":4,"logicalType":"decimal"}"#, b"\xc4\x65\x36\x00", "-1000000000"),
        (LIST, b"\x02\x00", r#"{"n":{"n":null}}"#),
    ];
    for (text, payload, expected) in cases {
        let schema = parse("AVRO", text).unwrap();
        assert_eq!(decode(&schema, payload).unwrap(), *expected, "{text}");
        check_corruptions(&schema, payload);
    }
}

#[test]
fn references_are_resolved_transitively() {
    let order = r#"{"type":"record","name":"Order","namespace":"shop","fields":[
        {"name":"z","type":"Price"},{"name":"a","type":"money.Unit"}]}"#;
    let price = r#"{"type":"record","name":"shop.Price","fields":[
        {"name":"unit","type":"money.Unit"}]}"#;
    let unit = r#"{"type":"enum","name":"money.Unit","symbols":["EUR","USD"]}"#;
    let schema = fetch(vec![
        root(schema_response("AVRO", order, &["price", "unit"])),
        subject("price", schema_response("AVRO", price, &["unit"])),
        subject("unit", schema_response("AVRO", unit, &[])),
    ]);
    let json = decode(&schema.unwrap(), b"\x02\x00").unwrap();
    assert_eq!(json, r#"{"z":{"unit":"USD"},"a":"EUR"}"#);
}

#[test]
fn hostile_payloads_are_rejected() {
    let endless = r#"{"type":"record","name":"R","fields":[{"name":"r","type":"R"}]}"#;
    let long_decimal = [&b"\x80\x08"[..], &[1; 512]].concat();
    #[rustfmt::skip]
    let cases: &[(&str, &[u8], &str)] = &[
        (r#""string""#, LONG_MAX, "ends inside a value"),
        (r#""string""#, LONG_MIN, "negative"),
        (r#""string""#, b"\x02\xff", "not UTF-8"),
        (r#""long""#, &[0xff; 11], "too long"),
        (r#""long""#, b"\x00\x00", "bytes remain"),
        (r#"["null"]"#, b"\x02", "out of range"),
        (r#"{"type":"array","items":"null"}"#, LONG_MAX, "size of its JSON"),
        (r#"{"type":"fixed","name":"F","size":1000000000000}"#, b"", "ends inside a value"),
        (r#"{"type":"bytes","logicalType":"decimal","scale":1000000000000}"#, b"\x00", "digits"),
        (DECIMAL, &long_decimal, "digits"),
        (endless, b"", "nesting"),
        (LIST, &[2; 100_000], "nesting"),
    ];
    for (text, payload, reason) in cases {
        assert_fails(decode(&parse("AVRO", text).unwrap(), payload), reason);
    }
}

#[test]
fn hostile_schemas_are_rejected() {
    assert_fails(parse("AVRO", &"[".repeat(100_000)), "recursion limit");
    assert_fails(parse("AVRO", r#""Missing\u001b""#), r"Missing\u{1b} is not");
    assert_fails(parse("AVRO", "7"), "\"type\" is missing");
    let long_name = LIST.replace("a.L", &"a".repeat(1000));
    assert_fails(parse("AVRO", &long_name), "a name is longer");
}
