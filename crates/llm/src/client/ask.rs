//! The first step of a request: reuses a reply from the cache or from memory, or else gets a new reply and stores it.

use std::time::Instant;

use super::{CallError, Check, Client, Reply, Request, passes, thinking::only_thoughts};
use crate::{budget::Usage, cache::Cache};

impl Client {
    /// Returns the answer to a request, from the cache, from memory or from a server. After
    /// [`Self::with_easy_task`], a reply with nothing but thoughts is an error.
    ///
    /// # Errors
    /// See [`CallError`].
    pub async fn ask(&self, request: &Request, check: Check<'_>, deadline: Instant) -> Result<Reply, CallError> {
        let reply = self.reply_to(request, check, deadline).await?;
        if self.lacks_answer(&reply) {
            return Err(CallError::OnlyThoughts(only_thoughts("its")));
        }
        Ok(reply)
    }

    /// Like [`Self::ask`], but also returns a reply that has nothing but thoughts.
    ///
    /// # Errors
    /// See [`CallError`].
    pub async fn reply_to(&self, request: &Request, check: Check<'_>, deadline: Instant) -> Result<Reply, CallError> {
        let stored_reply = match &self.cache {
            Some(cache) => self.cached_reply(cache, request, check, deadline).await?,
            None => self.recent().get(&self.key_in_memory(request)).filter(|reply| is_final(reply, check)),
        };
        if let Some(reply) = stored_reply {
            self.budget.spend(&Usage { cache_hits: 1, ..Usage::default() });
            return Ok(reply);
        }

        let dialect = self.dialect_at_hand(deadline).await?;
        if request.has_schema() && dialect.is_some_and(|dialect| dialect.lacks_schemas) {
            return Err(CallError::Refused("the LLM server accepts no JSON schema".into()));
        }

        let mut reply = match &self.easy_task {
            Some(task) => self.ask_with_rising_limit(request, task, check, deadline).await?,
            None => self.ask_servers(request, check, deadline).await?,
        };
        if !self.lacks_answer(&reply) {
            reply.is_models_fault = !passes(check, &reply);
            self.note_for_withdrawal(request, &reply);
            self.store(request, &reply).await;
        }
        Ok(reply)
    }

    async fn store(&self, request: &Request, reply: &Reply) {
        match &self.cache {
            Some(cache) => cache.put(request, reply).await,
            None => self.recent().put(self.key_in_memory(request), reply),
        }
    }

    fn note_for_withdrawal(&self, request: &Request, reply: &Reply) {
        let mut last_unusable = self.last_unusable.lock();
        if reply.is_models_fault {
            last_unusable.push((request.clone(), reply.clone()));
        } else {
            last_unusable.clear();
        }
    }

    /// The last unusable replies have turned out to be a server's nonsense. Without their mark, they are not used again.
    pub(super) async fn withdraw_unusable_replies(&self) {
        let last_unusable = std::mem::take(&mut *self.last_unusable.lock());
        for (request, reply) in last_unusable {
            self.store(&request, &Reply { is_models_fault: false, ..reply }).await;
        }
    }

    /// With `true`, a request is sent again if its answer in the cache is unusable.
    pub fn repeating_unusable(self, repeats_unusable: bool) -> Self {
        Self { repeats_unusable, ..self }
    }

    /// Looks a request up in the cache, and counts the hit or the miss.
    async fn cached_reply(
        &self,
        cache: &Cache,
        request: &Request,
        check: Check<'_>,
        deadline: Instant,
    ) -> Result<Option<Reply>, CallError> {
        let mut entry = cache.get(request).await;

        // A cache may have thoughts without an opening tag, which look like an answer. So the missing tags are added
        // here. The filter below then drops an entry that has only thoughts, and the lookup counts as a miss.
        if let Some(reply) = &mut entry
            && self.may_raise_limit()
        {
            self.tag_thoughts(reply, deadline).await?;
        }
        let is_repeated = |reply: &Reply| self.repeats_unusable && !passes(check, reply);
        let reply = entry.filter(|reply| !self.lacks_answer(reply) && is_final(reply, check) && !is_repeated(reply));

        let outcome = if reply.is_some() { "hit" } else { "miss" };
        self.metrics.cache.with_label_values(&[outcome]).inc();
        Ok(reply)
    }

    /// The key of a request in [`Self::recent`], which several runs may share.
    fn key_in_memory(&self, request: &Request) -> blake3::Hash {
        match &self.account {
            Some(account) => blake3::hash(&[account.as_bytes(), request.hash().as_bytes()].concat()),
            None => request.hash(),
        }
    }

    /// Whether a reply has nothing but thoughts, although this client is allowed to raise the token limit. Such a reply
    /// is never stored. Under a fixed limit, it counts as an ordinary answer that is cut off.
    fn lacks_answer(&self, reply: &Reply) -> bool {
        self.may_raise_limit() && reply.has_only_thoughts()
    }

    fn may_raise_limit(&self) -> bool {
        self.easy_task.is_some()
    }
}

/// Whether a stored reply may be used again. It may be what a broken server or a filter has said.
fn is_final(reply: &Reply, check: Check<'_>) -> bool {
    reply.is_models_fault || check.is_none() || (passes(check, reply) && !reply.is_withheld(|| true))
}
