//! Tells `submit` which items the sink has finished.
//!
//! If the collector finds other items after a restart, the saved item numbers are no longer valid. `submit` then sends
//! an [`InventoryRequest`]. The sink seals its shards, and replies with an [`Inventory`], which lists the items in the
//! sealed shards. `submit` publishes only the others.

use queue::{
    Consumer, Queue, QueueName,
    rabbitmq::{RabbitQueue, caller::Caller},
};
use records::{
    RecordType,
    message::{Address, Inventory, InventoryRequest, Message, RunOpen},
};
use runtime::{error::Failure, shutdown::CancellationToken};

use crate::sink::{
    change::{Change, ensure_same_run},
    draining::{SinkProtocol, drain_with},
    monitor::RunMonitor,
    shards::Shards,
};

/// The most items in one reply, which then has about 4 MB.
const ITEMS_PER_PAGE: usize = 50_000;

/// Asks the sink to seal its shards, and returns all items in those shards. `submit` calls this.
///
/// The sink numbers the remaining items from `first_shard`, or from a later shard that its reply names.
pub async fn request(queue: &RabbitQueue, run: &RunOpen, first_shard: u64) -> Result<Inventory, Failure> {
    let caller = Caller::new(queue.clone(), QueueName::Outcomes);
    let mut inventory = Inventory { first_shard, items: Vec::new(), next_index: Some(0) };

    while let Some(from_index) = inventory.next_index {
        let request = InventoryRequest { run_id: run.run_id.clone(), first_shard, from_index };
        let page: Inventory = caller.call(&request).await?.decode()?;

        inventory.first_shard = page.first_shard;
        inventory.next_index = page.next_index;
        inventory.items.extend(page.items);
    }
    Ok(inventory)
}

/// Works like [`crate::sink::drain`], and also answers requests for the inventory. The sink calls this.
pub async fn drain_and_answer(
    shards: Shards,
    queue: &impl Queue,
    consumer: &mut impl Consumer,
    monitor: &RunMonitor,
    give_up: &CancellationToken,
) -> anyhow::Result<Shards> {
    let on_saved = |_item| {};
    drain_with(InventoryProtocol::default(), shards, queue, consumer, monitor, on_saved, give_up).await
}

/// Adds requests for the inventory to the messages that every sink understands.
#[derive(Default)]
struct InventoryProtocol {
    /// The requests in the current batch of messages.
    unanswered: Vec<UnansweredRequest>,
}

struct UnansweredRequest {
    caller: Address,
    from_index: u64,
}

impl SinkProtocol for InventoryProtocol {
    fn read(&mut self, message: &Message, shards: &Shards) -> Result<Change, String> {
        if message.record_type != RecordType::InventoryRequest {
            return Change::read(message, shards.state());
        }

        // The address of a request names its caller. The id of the run is in its body.
        let request: InventoryRequest = message.decode().map_err(|error| error.to_string())?;
        ensure_same_run(&request.run_id, shards.state())?;

        if message.address.reply_to.is_some() {
            self.unanswered.push(UnansweredRequest { caller: message.address.clone(), from_index: request.from_index });
        }
        Ok(Change::Seal { first_shard: request.first_shard })
    }

    async fn reply(&mut self, shards: &Shards, queue: &impl Queue) -> anyhow::Result<()> {
        for UnansweredRequest { caller, from_index } in std::mem::take(&mut self.unanswered) {
            let page = tokio::task::block_in_place(|| read_page(shards, from_index))?;
            if let Err(error) = queue.publish(QueueName::Outcomes, &Message::new(caller, &page)).await {
                tracing::warn!(%error, "could not reply to `submit`; it will ask again");
            }
        }
        Ok(())
    }
}

/// Lists one page of the items in the sealed shards. It begins at the item with the number `from_index`.
fn read_page(shards: &Shards, from_index: u64) -> anyhow::Result<Inventory> {
    let state = shards.state();
    // All shards before `first_shard` are sealed.
    let first_shard = state.first_shard;
    let from_shard = state.sharding().shard_of(from_index).min(first_shard);

    let mut items = Vec::new();
    for &shard in state.written.range(from_shard..first_shard) {
        for (&index, &key) in shards.keys(shard)?.range(from_index..) {
            if items.len() == ITEMS_PER_PAGE {
                return Ok(Inventory { first_shard, items, next_index: Some(index) });
            }
            items.push(key);
        }
    }
    Ok(Inventory { first_shard, items, next_index: None })
}
