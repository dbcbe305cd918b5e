//! Says which features a run can use. A run keeps the columns of the format in which it began.

use runtime::manifest::Identity;

const FIRST_FORMAT_WITH_REVIEWS: u64 = 4;
const FIRST_FORMAT_WITH_MENDING: u64 = 9;

/// Whether the run has columns for reviews. A run without them gets no reviews.
pub fn allows_reviews(run: &Identity) -> bool {
    run.first_format >= FIRST_FORMAT_WITH_REVIEWS
}

/// Whether the run has a column that can mark a function as mended by a model.
pub fn allows_mending(run: &Identity) -> bool {
    run.first_format >= FIRST_FORMAT_WITH_MENDING
}
