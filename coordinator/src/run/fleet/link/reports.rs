//! Reads the workers' reports, and saves the token usage that they report. The ledger adds up that usage, and the
//! roster keeps each worker's latest state.
//!
//! A report is acknowledged only once its usage is saved in the output, so a crash loses no usage.

use std::time::{Duration, Instant};

use futures_util::future::join_all;
use queue::{Consumer as _, Delivery, Queue as _, QueueName, Receipt, unique_id};
use records::{RecordType, fleet::Report};
use runtime::{error::Failure, failpoint, log_throttle::LogThrottle, timers};
use tokio::time::{sleep, timeout};

use super::FleetLink;

const SAVE_INTERVAL: Duration = Duration::from_secs(2);
/// A bucket may keep every version of a file, so it gets the usage less often. The broker holds the reports meanwhile.
const UPLOAD_INTERVAL: Duration = Duration::from_secs(28);
/// The broker sends no further reports while this many are not acknowledged.
const PREFETCH: u16 = u16::MAX;
/// With this many unsaved reports, the usage is uploaded before its time.
const MAX_UNSAVED_REPORTS: usize = PREFETCH as usize / 2;

impl FleetLink<'_> {
    pub(super) async fn keep_reading_reports(&self) -> ! {
        let mut reports = self.queue.consume(QueueName::Reports, PREFETCH);
        while let Some(Delivery { message, receipt, .. }) = reports.next().await {
            self.unsaved_receipts.borrow_mut().push(receipt);
            match serde_json::from_slice::<Report>(&message.body) {
                Ok(report) => self.enter_report(message.record_type, report),
                Err(error) => tracing::warn!(%error, "cannot read the report of a worker"),
            }
        }
        std::future::pending().await
    }

    fn enter_report(&self, record_type: RecordType, report: Report) {
        if record_type == RecordType::LlmReport {
            // A report that names no worker is a marker from `catch_up`.
            if report.worker.is_empty() {
                self.last_marker.send_replace(report.assignment);
                return;
            }

            let mut ledger = self.ledger.borrow_mut();
            ledger.enter(&report);
            self.budget.set_total(ledger.total());
        }
        self.roster.borrow_mut().enter(record_type, report);
    }

    /// Waits until this process has read every report that is now on the broker. For that, it puts a marker at the end
    /// of their queue, and waits until the marker comes back.
    pub async fn catch_up(&self) {
        let marker = Report { assignment: unique_id(), ..Report::default() };
        let mut returned_markers = self.last_marker.subscribe();

        loop {
            // If the marker cannot be published or is lost, the next pass sends it again.
            let _ = self.queue.publish(QueueName::Reports, &marker.message(RecordType::LlmReport)).await;

            let marker_returns = returned_markers.wait_for(|id| *id == marker.assignment);
            if timeout(timers::REPORT_INTERVAL.get(), marker_returns).await.is_ok() {
                return;
            }
        }
    }

    pub(super) async fn keep_saving_usage(&self) -> ! {
        let log_throttle = LogThrottle::default();
        let mut next_upload = Instant::now();

        loop {
            sleep(SAVE_INTERVAL).await;

            let needs_upload = self.destination.remote.is_some();
            let has_room_for_reports = self.unsaved_receipts.borrow().len() < MAX_UNSAVED_REPORTS;
            if needs_upload && has_room_for_reports && Instant::now() < next_upload {
                continue;
            }

            self.ownership.held().await;
            let has_changed = self.ledger != self.saved_ledger;
            match self.save_usage().await {
                // `save_usage` does not write an unchanged ledger, so the next upload is postponed only after a change.
                Ok(()) if has_changed => next_upload = Instant::now() + UPLOAD_INTERVAL,
                Err(error) if log_throttle.allows("usage") => {
                    tracing::warn!(%error, "cannot save the usage; trying again");
                }
                _ => {}
            }
        }
    }

    /// Saves the ledger if it has changed, and then acknowledges the reports that it includes.
    pub(super) async fn save_usage(&self) -> Result<(), Failure> {
        // Further reports may come during the write. They stay unacknowledged until the next save.
        let included_reports = self.unsaved_receipts.borrow().len();

        if self.ledger != self.saved_ledger {
            let ledger = self.ledger.borrow().clone();
            failpoint::pass("usage.before_write");
            ledger.save(self.destination).await?;
            failpoint::pass("usage.written");
            self.saved_ledger.replace(ledger);
        }

        let receipts: Vec<_> = self.unsaved_receipts.borrow_mut().drain(..included_reports).collect();
        join_all(receipts.into_iter().map(Receipt::ack)).await;
        Ok(())
    }
}
