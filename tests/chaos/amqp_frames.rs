//! Reads the AMQP frames of a connection (AMQP 0-9-1 specification, section 4.2.3). It counts events that show a fault,
//! and can make deliveries vanish.

use std::{
    collections::BTreeMap,
    sync::{
        Arc, Mutex,
        atomic::{AtomicU64, Ordering},
    },
};

use crate::held_messages::{HeldMessages, Hold};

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
    /// The broker has declared an exchange. Coordinators repeat their declarations while no function finishes.
    ExchangeDeclared,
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
    longest_hold: Mutex<Hold>,
}

impl BrokerEvents {
    pub fn count(&self, event: BrokerEvent) -> u64 {
        self.counts.lock().expect("nobody panics in here").get(&event).copied().unwrap_or(0)
    }

    /// The longest time for which a client has left a message unacknowledged.
    pub fn longest_hold(&self) -> Hold {
        self.longest_hold.lock().expect("nobody panics in here").clone()
    }

    fn add(&self, event: BrokerEvent) {
        *self.counts.lock().expect("nobody panics in here").entry(event).or_default() += 1;
    }
}

/// Reads one direction of a connection.
#[derive(Default)]
pub struct FrameFilter {
    is_from_client: bool,
    events: Arc<BrokerEvents>,
    /// Both directions of a connection share this.
    held: Arc<Mutex<HeldMessages>>,
    /// The beginning of a frame whose rest has not arrived yet.
    incomplete: Vec<u8>,
    /// The channel whose delivery is being dropped, and the rest of its body in bytes (`None` before the header).
    dropping: Option<(u16, Option<u64>)>,
    /// Whether the last result of [`Self::filter`] contains a publisher confirm.
    pub has_passed_confirm: bool,
}

const METHOD: u8 = 1;
const HEADER: u8 = 2;
const BODY: u8 = 3;
/// Length of a frame without its payload: type, channel and size before it, and an end mark after it.
const FRAME_OVERHEAD: usize = 8;

impl FrameFilter {
    /// Returns the filters of a new connection: that for the client's data, and that for the broker's.
    pub fn pair(events: &Arc<BrokerEvents>) -> [Self; 2] {
        let held = Arc::default();
        [true, false].map(|is_from_client| Self {
            is_from_client,
            events: Arc::clone(events),
            held: Arc::clone(&held),
            ..Self::default()
        })
    }

    /// Takes bytes from one side and returns those to pass on to the other. Always returns whole frames.
    pub fn filter(&mut self, bytes: &[u8]) -> Vec<u8> {
        let mut received = std::mem::take(&mut self.incomplete);
        received.extend_from_slice(bytes);
        self.has_passed_confirm = false;
        let (mut passed, mut taken) = (Vec::with_capacity(received.len()), 0);
        while let Some(frame) = first_frame(&received[taken..]) {
            taken += frame.len();
            if !self.is_dropped(frame) {
                passed.extend_from_slice(frame);
            }
        }
        self.incomplete = received.split_off(taken);
        passed
    }

    fn is_dropped(&mut self, frame: &[u8]) -> bool {
        let events = &self.events;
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

        // The broker's acknowledgements are about published messages, not about held ones.
        if self.is_from_client || !matches!(method, (60, 80 | 120)) {
            let hold = self.held.lock().expect("nobody panics in here").note_method(channel, method, payload);
            let mut longest_hold = events.longest_hold.lock().expect("nobody panics in here");
            *longest_hold = hold.max(longest_hold.clone());
        }
        if self.is_from_client {
            return false;
        }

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
                    && events.deliveries_to_drop.try_update(Ordering::SeqCst, Ordering::SeqCst, decrement).is_ok()
                {
                    events.add(BrokerEvent::DeliveryDropped);
                    self.dropping = Some((channel, None));
                    return true;
                }
            }
            (60, 80) => self.has_passed_confirm = true,
            (60, 50) => events.add(BrokerEvent::Returned),
            (60, 120) => events.add(BrokerEvent::Nacked),
            (60, 30) => events.add(BrokerEvent::ConsumerCancelled),
            (20, 40) => events.add(BrokerEvent::ChannelClosed),
            (40, 11) => events.add(BrokerEvent::ExchangeDeclared),
            (10, 60) => events.add(BrokerEvent::ConnectionBlocked),
            _ => {}
        }
        false
    }
}

/// The first frame in `bytes`, if it is complete.
fn first_frame(bytes: &[u8]) -> Option<&[u8]> {
    // A client begins with the name and the version of the protocol, in eight bytes.
    if bytes.starts_with(b"AMQP") {
        return bytes.get(..8);
    }
    let size = u32::from_be_bytes(bytes.get(3..7)?.try_into().expect("four bytes"));
    bytes.get(..size as usize + FRAME_OVERHEAD)
}
