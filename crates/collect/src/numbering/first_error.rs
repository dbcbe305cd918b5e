//! Ends an iterator of results at its first error.

/// Returns the results up to and including the first error.
pub(crate) fn up_to_first_error<T, E>(
    results: impl Iterator<Item = Result<T, E>>,
) -> impl Iterator<Item = Result<T, E>> {
    let mut has_failed = false;
    results.take_while(move |result| {
        let follows_error = has_failed;
        has_failed = result.is_err();
        !follows_error
    })
}
