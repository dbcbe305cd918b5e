//! Sends the requests whose answers hold a whole program, and therefore need more tokens than a list of inputs.

use llm::{CallError, Reply, Request};
use markup::without_reasoning;
use serde_json::Value;

use super::ModelWriter;

impl ModelWriter {
    /// Sends `request` with its token limit multiplied by `limit_factor`. `is_usable` judges the text of an answer, so
    /// that the client can notice a broken server.
    pub(crate) async fn ask_at_length(
        &self,
        request: &Request,
        schema: Option<&Value>,
        limit_factor: u64,
        is_usable: &(dyn Fn(&str) -> bool + Sync),
    ) -> Result<Reply, CallError> {
        let check = |reply: &Reply| is_usable(&without_reasoning(&reply.text));
        let deadline = self.client.deadline();
        let mut long_request = request.clone();
        long_request.change_limit(|limit| limit.saturating_mul(limit_factor));

        let refusal = match self.ask_under_schema(&long_request, schema, Some(&check), deadline).await {
            Err(CallError::Refused(reason)) => reason,
            result => return result,
        };

        // The higher limit may be more than the model's context holds, so the usual limit gets a try.
        let reply = self.client.reply_to(request, Some(&check), deadline).await?;

        // If the usual limit cuts the answer off, the refusal counts after all. Another server may have a larger context.
        if reply.finish_reason == "length" {
            return Err(CallError::ContextFull(refusal));
        }
        Ok(reply)
    }
}
