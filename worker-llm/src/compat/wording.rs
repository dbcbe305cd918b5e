//! Words a question as older releases did, and looks for an answer to that wording.

use llm::{CallError, Client, Request};
use presentation::for_reviewer;
use queue::stage::StageError;
use records::review::Listing;

use super::releases::{V0_2, V0_3, V0_7, V0_8, V0_9, V0_10};
use crate::prompt::PromptVariables;

/// Whether the cache or a batch already has the answer to `request`.
pub async fn is_paid(client: &Client, request: &Request) -> bool {
    client.is_cached(request).await || client.is_answered_in_batch(request).await
}

/// Returns the request for inputs in an older wording if its answer is stored, and otherwise the `current` request.
/// `request_with` builds the same request from other variables.
///
/// With `is_reference_profile`, the oldest wording is used whether its answer is stored or not.
pub async fn request_for_inputs<'a>(
    client: &Client,
    current: Request,
    variables: PromptVariables<'a>,
    is_reference_profile: bool,
    request_with: impl Fn(PromptVariables<'a>) -> Result<Request, CallError>,
) -> Result<Request, CallError> {
    let mut request = current;

    // These wordings are used only if they save a request.
    let as_in_0_10 = PromptVariables { release: Some(V0_10), ..variables };
    let without_packages = PromptVariables { packages: &[], ..as_in_0_10 };
    let as_in_0_8 = PromptVariables { release: Some(V0_8), ..variables };
    let as_in_0_8_without_mending = PromptVariables { may_mend: false, ..as_in_0_8 };
    for older_variables in [as_in_0_10, without_packages, as_in_0_8, as_in_0_8_without_mending] {
        let older = request_with(older_variables)?;
        if older != request && is_paid(client, &older).await && !is_paid(client, &request).await {
            request = older;
        }
    }

    // The oldest wordings are used whenever the cache has their answer.
    for release in [V0_2, V0_3] {
        let older = request_with(PromptVariables { release: Some(release), ..variables })?;
        if is_reference_profile || client.is_cached(&older).await {
            return Ok(older);
        }
    }
    Ok(request)
}

/// Returns the prompts with which older releases asked a reviewer about `listing`, the newest first.
pub fn review_prompts<'a>(
    listing: &Listing,
    variables: PromptVariables<'a>,
    render: impl Fn(&Listing, PromptVariables<'a>) -> Result<String, StageError>,
) -> Result<[String; 4], StageError> {
    let without_docstrings = Listing { program: for_reviewer(&listing.program, false), ..listing.clone() };

    // Release 0.7.0 showed no long calls, and let the reviewer mend only derived functions.
    let without_long_calls = Listing { long_calls: Vec::new(), ..without_docstrings.clone() };
    let may_mend = variables.may_mend && variables.level > 0;
    let as_in_0_7 = render(&without_long_calls, PromptVariables { release: Some(V0_7), may_mend, ..variables })?;

    let as_in_0_9 = render(&without_docstrings, PromptVariables { release: Some(V0_9), ..variables })?;
    let as_in_0_8 = render(&without_docstrings, PromptVariables { release: Some(V0_8), ..variables })?;
    let as_in_0_10 = render(listing, PromptVariables { release: Some(V0_10), ..variables })?;
    Ok([as_in_0_10, as_in_0_9, as_in_0_8, as_in_0_7])
}
