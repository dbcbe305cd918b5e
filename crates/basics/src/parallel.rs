//! Runs jobs on all cores and returns the results in the order of the jobs.

use std::{collections::VecDeque, convert::Infallible, sync::mpsc};

use parking_lot::Mutex;
/// How many jobs per thread may be started before the result of the first one is taken.
pub const STARTED_AHEAD: usize = 4;

/// Runs `work` on each job that `next` returns, until it returns none. Passes the results to `take`, in the order of the
/// jobs. Both run on the calling thread. Stops at the first error of `take`.
pub fn for_each_in_order<J: Send, R: Send, E>(
    next: impl FnMut() -> Option<J>,
    work: impl Fn(J) -> R + Sync,
    take: impl FnMut(R) -> Result<(), E>,
) -> Result<(), E> {
    for_each_in_order_on(None, next, work, take)
}

/// Like [`for_each_in_order`], with this number of threads. `None` starts one for each core.
pub fn for_each_in_order_on<J: Send, R: Send, E>(
    threads: Option<usize>,
    mut next: impl FnMut() -> Option<J>,
    work: impl Fn(J) -> R + Sync,
    mut take: impl FnMut(R) -> Result<(), E>,
) -> Result<(), E> {
    let threads = threads.unwrap_or_else(|| std::thread::available_parallelism().map_or(1, usize::from)).max(1);
    // Each job comes with the channel for its result.
    let (start, started) = mpsc::channel::<(J, mpsc::Sender<R>)>();
    let started = Mutex::new(started);
    std::thread::scope(|scope| {
        let start = start; // dropped at the end of this closure, which ends the threads
        for _ in 0..threads {
            scope.spawn(|| {
                loop {
                    let job = started.lock().recv();
                    let Ok((job, result)) = job else { break };
                    let _ = result.send(work(job)); // fails if nobody needs the result any more
                }
            });
        }
        let mut results = VecDeque::new();
        loop {
            while results.len() < threads * STARTED_AHEAD
                && let Some(job) = next()
            {
                let (sender, result) = mpsc::channel();
                let _ = start.send((job, sender)); // `started` exists until the scope ends
                results.push_back(result);
            }
            let Some(result) = results.pop_front() else { return Ok(()) };
            // A job that panicked has no result. The panic continues when the scope ends.
            let Ok(result) = result.recv() else { return Ok(()) };
            take(result)?;
        }
    })
}

/// Runs `work` on each job, and returns the results in the order of the jobs. If `threads` is 1, no thread is started.
pub fn map<J: Send, R: Send>(
    threads: usize,
    jobs: impl IntoIterator<Item = J>,
    work: impl Fn(J) -> R + Sync,
) -> Vec<R> {
    let (mut jobs, mut results) = (jobs.into_iter(), Vec::new());
    if threads <= 1 {
        return jobs.map(work).collect();
    }
    let take = |result| {
        results.push(result);
        Ok::<(), Infallible>(())
    };
    let Ok(()) = for_each_in_order_on(Some(threads), || jobs.next(), work, take);
    results
}

#[cfg(test)]
mod tests {
    use super::for_each_in_order;

    #[test]
    fn the_given_number_of_threads_works_at_once() {
        let (mut jobs, all_started, mut threads) = (0..5, std::sync::Barrier::new(5), std::collections::HashSet::new());
        let work = |_| (all_started.wait(), std::thread::current().id()).1;
        let take = |thread| threads.insert(thread).then_some(()).ok_or("a thread had two jobs");
        assert_eq!(super::for_each_in_order_on(Some(5), || jobs.next(), work, take), Ok(()));
    }

    #[test]
    fn results_come_in_order_until_an_error() {
        let mut jobs = 0..1_000u32;
        let mut taken = Vec::new();
        let sometimes_slow = |job: u32| (0..job % 7 * 1_000).fold(job, |sum, _| std::hint::black_box(sum));
        let result: Result<(), ()> = for_each_in_order(
            || jobs.next(),
            sometimes_slow,
            |result| {
                taken.push(result);
                Ok(())
            },
        );
        assert_eq!((result, taken), (Ok(()), (0..1_000).collect()));

        let mut endless = 0..;
        let result = for_each_in_order(
            || endless.next(),
            |job: u32| job,
            |result| if result < 50 { Ok(()) } else { Err(result) },
        );
        assert_eq!(result, Err(50));
    }

    #[test]
    #[should_panic(expected = "a scoped thread panicked")]
    fn a_panic_reaches_the_caller() {
        let mut jobs = 0..1_000u32;
        let work = |job| assert_ne!(job, 2, "the third");
        let _ = for_each_in_order(|| jobs.next(), work, |()| Ok::<(), ()>(()));
    }
}
