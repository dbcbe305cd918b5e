//! Reads the AMQP frames that the broker sends (AMQP 0-9-1 specification, section 4.2.3). It counts events that show a
//! fault, and can make deliveries vanish.

use std::{
    collections::BTreeMap,
    sync::{
        Mutex,
        atomic::{AtomicU64, Ordering},
    },
};

/// Something that the broker sends after a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum BrokerEvent {
    Redelivered,
    /// A published message could not be routed to a queue.
    Returned,
    /// The broker refused a published message.
    Nacked,
    /// The broker ended a consumer.
    ConsumerCancelled,
    ChannelClosed,
    /// The broker told publishers to wait.
    ConnectionBlocked,
    /// A delivery was dropped here, before it reached the client.
    DeliveryDropped,
}

#[derive(Default)]
pub struct BrokerEvents {
    counts: Mutex<BTreeMap<BrokerEvent, u64>>,
    /// How many of the next deliveries to drop.
    pub deliveries_to_drop: AtomicU64,
}

impl BrokerEvents {
    pub fn count(&self, event: BrokerEvent) -> u64 {
        self.counts.lock().expect("nobody panics in here").get(&event).copied().unwrap_or(0)
    }

    fn add(&self, event: BrokerEvent) {
        *self.counts.lock().expect("nobody panics in here").entry(event).or_default() += 1;
    }
}

#[derive(Default)]
pub struct FrameFilter {
    /// The beginning of a frame whose rest has not arrived yet.
    incomplete: Vec<u8>,
    /// The channel whose delivery is being dropped, and the rest of its body in bytes (`None` before the header).
    dropping: Option<(u16, Option<u64>)>,
}

const METHOD: u8 = 1;
const HEADER: u8 = 2;
const BODY: u8 = 3;
/// Length of a frame without its payload: type, channel and size before it, and an end mark after it.
const FRAME_OVERHEAD: usize = 8;

impl FrameFilter {
    /// Takes bytes from the broker and returns those to pass on to the client. Always returns whole frames.
    pub fn filter(&mut self, bytes: &[u8], events: &BrokerEvents) -> Vec<u8> {
        let mut received = std::mem::take(&mut self.incomplete);
        received.extend_from_slice(bytes);
        let (mut passed, mut taken) = (Vec::with_capacity(received.len()), 0);
        while let Some(frame) = first_frame(&received[taken..]) {
            taken += frame.len();
            if !self.is_dropped(frame, events) {
                passed.extend_from_slice(frame);
            }
        }
        self.incomplete = received.split_off(taken);
        passed
    }

    fn is_dropped(&mut self, frame: &[u8], events: &BrokerEvents) -> bool {
        let (kind, channel, payload) = (frame[0], u16::from_be_bytes([frame[1], frame[2]]), &frame[7..frame.len() - 1]);
        if let Some((dropping_channel, left)) = self.dropping
            && dropping_channel == channel
        {
            let left = match (kind, left) {
                // The header has the class, the weight and then the size of the body.
                (HEADER, None) => u64::from_be_bytes(payload[4..12].try_into().expect("eight bytes")),
                (BODY, Some(left)) => left - payload.len() as u64,
                _ => unreachable!("a delivery is never interrupted by a method"),
            };
            self.dropping = (left > 0).then_some((channel, Some(left)));
            return true;
        }
        if kind != METHOD {
            return false;
        }
        let method = (u16::from_be_bytes([payload[0], payload[1]]), u16::from_be_bytes([payload[2], payload[3]]));
        match method {
            (60, 60) => {
                // A delivery has the consumer tag (a short string), the delivery tag and then the flag `redelivered`.
                let is_redelivered = payload[5 + usize::from(payload[4]) + 8] & 1 == 1;
                if is_redelivered {
                    events.add(BrokerEvent::Redelivered);
                }
                let decrement = |left: u64| left.checked_sub(1);
                // It ends with the routing key. Plans and reports are repeated anyway.
                let is_work = payload.ends_with(b".inputs") || payload.ends_with(b".repairs");
                if is_work
                    && events.deliveries_to_drop.fetch_update(Ordering::SeqCst, Ordering::SeqCst, decrement).is_ok()
                {
                    events.add(BrokerEvent::DeliveryDropped);
                    self.dropping = Some((channel, None));
                    return true;
                }
            }
            (60, 50) => events.add(BrokerEvent::Returned),
            (60, 120) => events.add(BrokerEvent::Nacked),
            (60, 30) => events.add(BrokerEvent::ConsumerCancelled),
            (20, 40) => events.add(BrokerEvent::ChannelClosed),
            (10, 60) => events.add(BrokerEvent::ConnectionBlocked),
            _ => {}
        }
        false
    }
}

/// The first frame in `bytes`, if it is complete.
fn first_frame(bytes: &[u8]) -> Option<&[u8]> {
    let size = u32::from_be_bytes(bytes.get(3..7)?.try_into().expect("four bytes"));
    bytes.get(..size as usize + FRAME_OVERHEAD)
}
