//! Measures how long a client holds the messages of one connection before it acknowledges them.

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

/// A delivery is known by its channel, and by its tag on that channel.
type DeliveryKey = (u16, [u8; 8]);

/// For how long a message was held, and its routing key.
pub type Hold = (Duration, String);

#[derive(Default)]
pub struct HeldMessages {
    /// When each message was delivered, and its routing key.
    delivered_at: BTreeMap<DeliveryKey, (Instant, String)>,
}

impl HeldMessages {
    /// Takes the payload of a method frame, from either side. Returns for how long the oldest message was held until then.
    pub fn note_method(&mut self, channel: u16, method: (u16, u16), payload: &[u8]) -> Hold {
        let longest =
            self.delivered_at.values().min().map(|(time, key)| (time.elapsed(), key.clone())).unwrap_or_default();
        let key_at = |start: usize| (channel, payload[start..start + 8].try_into().expect("eight bytes"));

        match method {
            // In a delivery, the tag follows the name of the consumer, which is a short string.
            (60, 60) => {
                let tag = 5 + usize::from(payload[4]);
                // The flag `redelivered`, the exchange and the routing key follow.
                let exchange = tag + 9;
                let routing_key = String::from_utf8_lossy(&payload[exchange + 2 + usize::from(payload[exchange])..]);
                self.delivered_at.insert(key_at(tag), (Instant::now(), routing_key.into_owned()));
            }
            // The client acknowledges a message or refuses it.
            (60, 80 | 120) => _ = self.delivered_at.remove(&key_at(4)),
            // Closing a channel returns its messages, also those that arrive before the broker confirms that.
            (20, 40 | 41) => self.delivered_at.retain(|(held_on, _), _| *held_on != channel),
            _ => {}
        }
        longest
    }
}
