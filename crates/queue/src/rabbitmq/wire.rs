//! Converts messages to AMQP properties and back. The property `type` names the record, headers contain the rest.
//!
//! A record of 2 KiB or more is compressed with zstd. Requests of evaluations stay plain.

use std::{
    borrow::Cow,
    io::Read as _,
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
const REASON: &str = "reason";

/// The header that says when a message was published, in milliseconds since 1970. Only metrics use it.
const PUBLISHED: &str = "published_ms";

/// The header with the settings of the workers, one on each line. All headers together must fit into a frame.
const WORKERS: &str = "workers";
const MAX_WORKERS: usize = 8;

/// The header with the [`RetryHistory`] as JSON. Most messages have none.
const HISTORY: &str = "history";

/// The delivery mode of messages that survive a restart of the broker.
pub const PERSISTENT: u8 = 2;

/// The schema of a message whose body is compressed with zstd. Releases up to 0.4.0 move it to the dead letters.
const COMPRESSED_SCHEMA: u32 = SCHEMA + 1;
/// A shorter body gains too little.
const MIN_COMPRESSED_BYTES: usize = 2 << 10;
/// No record is larger. A message that unpacks to more would only fill the memory.
const MAX_BODY_BYTES: u64 = 128 << 20;

/// Returns the properties and the body to publish.
pub fn encode(message: &Message) -> (BasicProperties, Cow<'_, [u8]>) {
    // Requests and their replies stay plain, so that `serve` and its workers need not be of one release.
    let is_worth_it = message.body.len() >= MIN_COMPRESSED_BYTES && message.address.reply_to.is_none();
    match is_worth_it.then(|| zstd::bulk::compress(&message.body, 1)) {
        Some(Ok(compressed)) => {
            (properties(message, COMPRESSED_SCHEMA).with_content_encoding("zstd".into()), compressed.into())
        }
        _ => (properties(message, SCHEMA), Cow::Borrowed(&message.body)),
    }
}

fn unpacked(body: &[u8]) -> Result<Vec<u8>, String> {
    let mut json = Vec::new();
    let read = zstd::Decoder::with_buffer(body).and_then(|it| it.take(MAX_BODY_BYTES + 1).read_to_end(&mut json));
    match read {
        Ok(bytes) if bytes as u64 <= MAX_BODY_BYTES => Ok(json),
        Ok(_) => Err(format!("the body unpacks to more than {MAX_BODY_BYTES} bytes")),
        Err(error) => Err(format!("the body cannot be unpacked: {error}")),
    }
}

/// The properties contain everything of a message except its body.
fn properties(message: &Message, schema: u32) -> BasicProperties {
    let mut headers = FieldTable::default();
    let mut number = |name: &str, value: u64| {
        headers.insert(name.into(), AMQPValue::LongLongInt(i64::try_from(value).unwrap_or(i64::MAX)));
    };
    number(PUBLISHED, UNIX_EPOCH.elapsed().unwrap_or_default().as_millis() as u64);
    number("shard", message.address.shard);
    number("index", message.address.index);
    number("attempt", message.attempt.into());
    number("alone", 0); // workers of an earlier version need it, and may run during an upgrade
    number("schema", schema.into());
    let mut text = |name: &str, value: &str| _ = headers.insert(name.into(), AMQPValue::LongString(value.into()));
    text("run_id", &message.address.run_id.0);
    text("seed", &message.address.seed.to_string()); // as text, because AMQP has no unsigned 64-bit number
    if !message.address.workers.is_empty() {
        text(WORKERS, &message.address.workers.join("\n"));
    }
    if message.history != RetryHistory::default() {
        text(HISTORY, &serde_json::json!(message.history).to_string());
    }
    let properties = BasicProperties::default()
        .with_type(message.record_type.to_string().into())
        .with_content_type("application/json".into())
        .with_delivery_mode(PERSISTENT)
        .with_headers(headers);
    match &message.address.reply_to {
        Some(queue) => properties.with_reply_to(queue.as_str().into()),
        None => properties,
    }
}

/// Returns the properties with which a message is published again. If it becomes a dead letter, they include the reason.
pub fn copy_properties(properties: &BasicProperties, reason: Option<&str>) -> BasicProperties {
    let mut headers = FieldTable::default();
    for (name, value) in properties.headers().iter().flat_map(|headers| headers.inner()) {
        // The broker wrote the headers `x-…`, and would send copies to the queues in the others.
        if !name.as_str().starts_with("x-") && !matches!(name.as_str(), "CC" | "BCC") {
            headers.insert(name.clone(), value.clone());
        }
    }
    if let Some(reason) = reason {
        headers.insert(REASON.into(), AMQPValue::LongString(reason.into()));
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

/// Returns when a message was published, if it says so.
pub fn published(properties: &BasicProperties) -> Option<SystemTime> {
    UNIX_EPOCH.checked_add(Duration::from_millis(number(properties.headers().as_ref()?, PUBLISHED)?))
}

/// Returns how many times a message was delivered before. Without the header of quorum queues, this is 1 for any
/// redelivered message.
pub fn delivery_count(delivery: &Delivery) -> u64 {
    let headers = delivery.properties.headers().as_ref();
    headers.and_then(|headers| number(headers, "x-delivery-count")).unwrap_or(delivery.redelivered.into())
}

/// Reads a message from its properties and body. Fails if they do not say which item it belongs to, or not in a form
/// that this program reads.
pub fn message(properties: &BasicProperties, body: Vec<u8>) -> Result<Message, String> {
    let headers = properties.headers().clone().unwrap_or_default();
    let number = |name: &str| number(&headers, name).ok_or_else(|| format!("no header `{name}`"));
    let text = |name: &str| text(&headers, name).ok_or_else(|| format!("no header `{name}`"));
    let body = match number("schema")? {
        schema if schema == u64::from(SCHEMA) => body,
        schema if schema == u64::from(COMPRESSED_SCHEMA) => unpacked(&body)?,
        schema => {
            return Err(format!("the message has schema {schema}, but this program reads up to {COMPRESSED_SCHEMA}"));
        }
    };
    let kind = properties.kind().as_ref().map(ShortString::as_str).unwrap_or_default();
    let address = Address {
        run_id: RunId(text("run_id")?),
        seed: text("seed")?.parse().map_err(|_| "the header `seed` is not a number")?,
        shard: number("shard")?,
        index: number("index")?,
        reply_to: properties.reply_to().as_ref().map(ToString::to_string),
        workers: text(WORKERS).unwrap_or_default().lines().take(MAX_WORKERS).map(str::to_owned).collect(),
    };
    Ok(Message {
        record_type: RecordType::from_name(kind).ok_or_else(|| format!("unknown record type `{kind}`"))?,
        address,
        attempt: u32::try_from(number("attempt")?).unwrap_or(u32::MAX),
        history: text(HISTORY).ok().and_then(|json| serde_json::from_str(&json).ok()).unwrap_or_default(),
        body,
    })
}

/// Returns why a message became a dead letter.
pub fn reason(properties: &BasicProperties) -> String {
    let headers = properties.headers().clone().unwrap_or_default();
    // The reason is in one header if a worker wrote it, and in another if the broker did.
    let from_broker = || text(&headers, "x-first-death-reason").map(|r| format!("dead-lettered by the broker: {r}"));
    text(&headers, REASON).or_else(from_broker).unwrap_or_else(|| "no reason was given".to_owned())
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
        let address = Address { run_id: RunId("r".into()), seed: 1, shard: 2, index: 3, reply_to, workers: Vec::new() };
        let history = RetryHistory { failed_on: ["a1".into()].into(), server_failures: 1, passes: 2, crashes: 3 };
        Message { record_type: RecordType::ReviewRequest, address, attempt: 0, history, body: vec![b'a'; bytes] }
    }

    #[test]
    fn only_large_records_are_compressed_and_copies_stay_readable() {
        for (bytes, reply_to, is_compressed) in
            [(100, None, false), (9_000, None, true), (9_000, Some("q".into()), false)]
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
