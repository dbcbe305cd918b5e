//! Converts messages to AMQP properties and back. The property `type` names the record, headers contain the rest.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use lapin::{
    BasicProperties,
    message::Delivery,
    types::{AMQPValue, FieldTable, ShortString},
};
use records::{
    RecordType,
    message::{Address, Message, RunId, SCHEMA},
};

/// The header that says why a message became a dead letter.
const REASON: &str = "reason";

/// The header that says when a message was published, in milliseconds since 1970. Only metrics use it.
const PUBLISHED: &str = "published_ms";

/// The header with the settings of the workers, one on each line. All headers together must fit into a frame.
const WORKERS: &str = "workers";
const MAX_WORKERS: usize = 8;

/// The delivery mode of messages that survive a restart of the broker.
pub const PERSISTENT: u8 = 2;

/// Returns the properties for a message. They contain everything except its body.
pub fn properties(message: &Message) -> BasicProperties {
    let mut headers = FieldTable::default();
    let mut number = |name: &str, value: u64| {
        headers.insert(name.into(), AMQPValue::LongLongInt(i64::try_from(value).unwrap_or(i64::MAX)));
    };
    number(PUBLISHED, UNIX_EPOCH.elapsed().unwrap_or_default().as_millis() as u64);
    number("shard", message.address.shard);
    number("index", message.address.index);
    number("attempt", message.attempt.into());
    number("alone", 0); // workers of an earlier version need it, and may run during an upgrade
    number("schema", SCHEMA.into());
    let mut text = |name: &str, value: &str| _ = headers.insert(name.into(), AMQPValue::LongString(value.into()));
    text("run_id", &message.address.run_id.0);
    text("seed", &message.address.seed.to_string()); // as text, because AMQP has no unsigned 64-bit number
    if !message.address.workers.is_empty() {
        text(WORKERS, &message.address.workers.join("\n"));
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
    let schema = number("schema")?;
    if schema != u64::from(SCHEMA) {
        return Err(format!("the message has schema {schema}, but this program reads schema {SCHEMA}"));
    }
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
