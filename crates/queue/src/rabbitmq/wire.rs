//! Converts messages to AMQP properties and back. The body is the record as JSON, the property `type` holds the type of
//! the record, and headers contain the rest of the message.
//!
//! A record of 2 KiB or more is compressed with zstd.

use std::{
    borrow::Cow,
    io::{self, Read as _},
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use lapin::{
    BasicProperties,
    message::Delivery,
    types::{AMQPValue, FieldTable, ShortString},
};
use records::{
    RecordType,
    message::{Address, Message, RetryHistory, RunId, SCHEMA},
};

/// The header that says why a message became a dead letter.
const REASON_HEADER: &str = "reason";

/// The header that says when a message was published, in milliseconds since 1970.
const PUBLISHED_HEADER: &str = "published_ms";

/// The header with the [`RetryHistory`] as JSON. Most messages have none.
const HISTORY_HEADER: &str = "history";

/// The delivery mode of messages that survive a restart of the broker.
pub const PERSISTENT: u8 = 2;

/// The *schema* (version of the message format) of a message whose body is compressed with zstd.
const COMPRESSED_SCHEMA: u32 = SCHEMA + 1;
const COMPRESSION_LEVEL: i32 = 1;

/// A shorter body is not compressed, because that would gain too little.
const MIN_COMPRESSED_BYTES: usize = 2 << 10;

/// No record is larger than this. A body that decompresses to more is refused, so that it cannot fill the memory.
const MAX_BODY_BYTES: u64 = 128 << 20;

/// Returns the properties and the body with which a message is published.
pub fn encode(message: &Message) -> (BasicProperties, Cow<'_, [u8]>) {
    if message.body.len() >= MIN_COMPRESSED_BYTES
        && let Ok(compressed) = zstd::bulk::compress(&message.body, COMPRESSION_LEVEL)
    {
        let properties = properties_of(message, COMPRESSED_SCHEMA).with_content_encoding("zstd".into());
        return (properties, Cow::Owned(compressed));
    }
    (properties_of(message, SCHEMA), Cow::Borrowed(&message.body))
}

/// Returns properties that contain all of a message except its body.
fn properties_of(message: &Message, schema: u32) -> BasicProperties {
    let properties = BasicProperties::default()
        .with_type(message.record_type.to_string().into())
        .with_content_type("application/json".into())
        .with_delivery_mode(PERSISTENT)
        .with_headers(headers_of(message, schema));

    match &message.address.reply_to {
        Some(queue) => properties.with_reply_to(queue.as_str().into()),
        None => properties,
    }
}

fn headers_of(message: &Message, schema: u32) -> FieldTable {
    let address = &message.address;
    let now_unix_ms = UNIX_EPOCH.elapsed().unwrap_or_default().as_millis() as u64;

    let mut headers = FieldTable::default();
    set_number(&mut headers, PUBLISHED_HEADER, now_unix_ms);
    set_number(&mut headers, "shard", address.shard);
    set_number(&mut headers, "index", address.index);
    set_number(&mut headers, "attempt", message.attempt.into());
    set_number(&mut headers, "schema", schema.into());
    set_text(&mut headers, "run_id", &address.run_id.0);
    // The seed is written as text, because AMQP has no unsigned 64-bit number.
    set_text(&mut headers, "seed", &address.seed.to_string());

    if message.history != RetryHistory::default() {
        set_text(&mut headers, HISTORY_HEADER, &serde_json::json!(message.history).to_string());
    }
    headers
}

/// Returns the properties with which a received message is published again. If the message becomes a dead letter, they
/// include the reason.
pub fn copy_properties(properties: &BasicProperties, dead_letter_reason: Option<&str>) -> BasicProperties {
    let mut headers = FieldTable::default();
    for (name, value) in properties.headers().iter().flat_map(|headers| headers.inner()) {
        let is_written_by_broker = name.as_str().starts_with("x-");
        // The broker would send copies of the message to the queues that are listed in these headers.
        let names_further_queues = matches!(name.as_str(), "CC" | "BCC");
        if !is_written_by_broker && !names_further_queues {
            headers.insert(name.clone(), value.clone());
        }
    }
    if let Some(reason) = dead_letter_reason {
        set_text(&mut headers, REASON_HEADER, reason);
    }

    let mut copy = BasicProperties::default().with_delivery_mode(PERSISTENT).with_headers(headers);
    if let Some(record_type) = properties.kind() {
        copy = copy.with_type(record_type.clone());
    }
    if let Some(queue) = properties.reply_to() {
        copy = copy.with_reply_to(queue.clone());
    }
    copy
}

/// Reads a message from its properties and body. Fails if they do not say which item the message belongs to, or if they
/// have a form that this release cannot read.
pub fn message(properties: &BasicProperties, body: Vec<u8>) -> Result<Message, String> {
    let headers = properties.headers().clone().unwrap_or_default();
    let body = decode_body(body, required_number(&headers, "schema")?)?;
    let address = address_in(properties, &headers)?;

    let type_name = properties.kind().as_ref().map(ShortString::as_str).unwrap_or_default();
    let record_type = RecordType::from_name(type_name).ok_or_else(|| format!("unknown record type `{type_name}`"))?;

    let attempt = u32::try_from(required_number(&headers, "attempt")?).unwrap_or(u32::MAX);
    let history = match text(&headers, HISTORY_HEADER) {
        Some(json) => serde_json::from_str(&json).unwrap_or_default(),
        None => RetryHistory::default(),
    };

    Ok(Message { record_type, address, attempt, history, body })
}

fn address_in(properties: &BasicProperties, headers: &FieldTable) -> Result<Address, String> {
    Ok(Address {
        run_id: RunId(required_text(headers, "run_id")?),
        seed: required_text(headers, "seed")?.parse().map_err(|_| "the header `seed` is not a number")?,
        shard: required_number(headers, "shard")?,
        index: required_number(headers, "index")?,
        reply_to: properties.reply_to().as_ref().map(ToString::to_string),
    })
}

/// Returns the JSON in a body of this schema.
fn decode_body(body: Vec<u8>, schema: u64) -> Result<Vec<u8>, String> {
    if schema == u64::from(SCHEMA) {
        Ok(body)
    } else if schema == u64::from(COMPRESSED_SCHEMA) {
        decompress(&body)
    } else {
        Err(format!("the message has schema {schema}, but this program reads up to {COMPRESSED_SCHEMA}"))
    }
}

fn decompress(body: &[u8]) -> Result<Vec<u8>, String> {
    let damaged = |error: io::Error| format!("the body cannot be unpacked: {error}");
    let decoder = zstd::Decoder::with_buffer(body).map_err(damaged)?;

    // One byte more than the limit is read, which shows whether the limit is exceeded.
    let mut json = Vec::new();
    decoder.take(MAX_BODY_BYTES + 1).read_to_end(&mut json).map_err(damaged)?;

    if json.len() as u64 > MAX_BODY_BYTES {
        return Err(format!("the body unpacks to more than {MAX_BODY_BYTES} bytes"));
    }
    Ok(json)
}

/// Returns when a message was published, if it says so.
pub fn published(properties: &BasicProperties) -> Option<SystemTime> {
    let headers = properties.headers().as_ref()?;
    let unix_ms = number(headers, PUBLISHED_HEADER)?;
    UNIX_EPOCH.checked_add(Duration::from_millis(unix_ms))
}

/// Returns how many times a message was delivered before. Quorum queues count that in a header. If the header is
/// missing, a message that is marked as redelivered counts as delivered once before.
pub fn delivery_count(delivery: &Delivery) -> u64 {
    let headers = delivery.properties.headers().as_ref();
    let counted_by_broker = headers.and_then(|headers| number(headers, "x-delivery-count"));
    counted_by_broker.unwrap_or(u64::from(delivery.redelivered))
}

/// Returns why a message became a dead letter. Either one of our processes or the broker has written the reason.
pub fn dead_letter_reason(properties: &BasicProperties) -> String {
    let headers = properties.headers().clone().unwrap_or_default();

    if let Some(reason) = text(&headers, REASON_HEADER) {
        reason
    } else if let Some(reason) = text(&headers, "x-first-death-reason") {
        format!("dead-lettered by the broker: {reason}")
    } else {
        "no reason was given".to_owned()
    }
}

fn set_text(headers: &mut FieldTable, name: &str, value: &str) {
    headers.insert(name.into(), AMQPValue::LongString(value.into()));
}

fn set_number(headers: &mut FieldTable, name: &str, value: u64) {
    headers.insert(name.into(), AMQPValue::LongLongInt(i64::try_from(value).unwrap_or(i64::MAX)));
}

fn required_text(headers: &FieldTable, name: &str) -> Result<String, String> {
    text(headers, name).ok_or_else(|| format!("no header `{name}`"))
}

fn required_number(headers: &FieldTable, name: &str) -> Result<u64, String> {
    number(headers, name).ok_or_else(|| format!("no header `{name}`"))
}

fn text(headers: &FieldTable, name: &str) -> Option<String> {
    match headers.inner().get(name)? {
        AMQPValue::LongString(text) => Some(String::from_utf8_lossy(text.as_bytes()).into_owned()),
        _ => None,
    }
}

fn number(headers: &FieldTable, name: &str) -> Option<u64> {
    let number = match headers.inner().get(name)? {
        AMQPValue::LongLongInt(number) => *number,
        AMQPValue::LongInt(number) => i64::from(*number),
        _ => return None,
    };
    u64::try_from(number).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with_body(bytes: usize, reply_to: Option<String>) -> Message {
        let address = Address { run_id: RunId("r".into()), seed: 1, shard: 2, index: 3, reply_to };
        let history =
            RetryHistory { failed_on: ["a1".into()].into(), server_failures: 1, passes: 2, ..RetryHistory::default() };
        Message { record_type: RecordType::ReviewRequest, address, attempt: 0, history, body: vec![b'a'; bytes] }
    }

    #[test]
    fn only_large_records_are_compressed_and_copies_stay_readable() {
        for (bytes, reply_to, is_compressed) in
            [(100, None, false), (9_000, None, true), (9_000, Some("q".into()), true)]
        {
            let original = with_body(bytes, reply_to);
            let (properties, body) = encode(&original);
            assert_eq!(body.len() < bytes, is_compressed);
            assert_eq!(message(&copy_properties(&properties, None), body.to_vec()), Ok(original.clone()));
        }
    }

    #[test]
    fn a_damaged_or_endless_body_is_refused() {
        let properties = encode(&with_body(9_000, None)).0;
        let endless = zstd::bulk::compress(&vec![0; 1 << 20], 1).expect("it is compressed").repeat(129);
        assert!(message(&properties, endless).is_err_and(|why| why.contains("more than")));
        assert!(message(&properties, b"{}".to_vec()).is_err_and(|why| why.contains("cannot be unpacked")));
    }
}
