//! Runs jobs on all cores and returns the results in the order of the jobs.

use std::{collections::VecDeque, sync::mpsc};

use parking_lot::Mutex;

/// The limit, per thread, on the jobs that have been queued and whose results the caller has not taken yet.
pub const STARTED_AHEAD: usize = 4;

/// Runs `work` on each job that `next` returns, until `next` returns `None`. Passes the results to `take`, in the order
/// of the jobs. `next` and `take` run on the calling thread. Stops at the first error of `take`.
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
    let cores = || std::thread::available_parallelism().map_or(1, usize::from);
    let threads = threads.unwrap_or_else(cores).max(1);

    let (job_sender, job_receiver) = mpsc::channel::<PendingWork<J, R>>();
    let job_receiver = Mutex::new(job_receiver);

    std::thread::scope(|scope| {
        // The sender moves into this closure, so that it is dropped when the closure returns. That ends the threads.
        let job_sender = job_sender;
        for _ in 0..threads {
            scope.spawn(|| work_on_jobs(&job_receiver, &work));
        }

        // Each started job has its own channel for its result. The oldest job is at the front.
        let mut result_receivers = VecDeque::new();
        loop {
            while result_receivers.len() < threads * STARTED_AHEAD
                && let Some(job) = next()
            {
                let (result_sender, result_receiver) = mpsc::channel();
                // Sending cannot fail, because `job_receiver` outlives the scope.
                let _ = job_sender.send(PendingWork { job, result_sender });
                result_receivers.push_back(result_receiver);
            }

            let Some(oldest_receiver) = result_receivers.pop_front() else { return Ok(()) };
            // A job that panicked has no result. The scope passes the panic on to the caller when it ends, so this `Ok`
            // is never returned.
            let Ok(result) = oldest_receiver.recv() else { return Ok(()) };
            take(result)?;
        }
    })
}

/// A job that waits for a thread, and the channel for its result.
struct PendingWork<J, R> {
    job: J,
    result_sender: mpsc::Sender<R>,
}

/// Runs one job after the other, until the channel of jobs is closed and empty.
fn work_on_jobs<J, R>(jobs: &Mutex<mpsc::Receiver<PendingWork<J, R>>>, work: &impl Fn(J) -> R) {
    loop {
        // The lock is released at the end of this statement, so other threads can take jobs while this one works.
        let received = jobs.lock().recv();
        let Ok(PendingWork { job, result_sender }) = received else { break };

        // Sending fails if nobody needs the result any more.
        let _ = result_sender.send(work(job));
    }
}

/// Runs `work` on each job, and returns the results in the order of the jobs. If `threads` is 1, no thread is started.
pub fn map<J: Send, R: Send>(
    threads: usize,
    jobs: impl IntoIterator<Item = J>,
    work: impl Fn(J) -> R + Sync,
) -> Vec<R> {
    let mut jobs = jobs.into_iter();
    if threads <= 1 {
        return jobs.map(work).collect();
    }

    let mut results = Vec::new();
    let take = |result| {
        results.push(result);
        Ok::<(), !>(())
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
