//! The steps of `submit` between connecting to the broker and publishing items: it compares its settings with those of
//! the other processes, and claims the `--run` name for its run.

use queue::{
    QueueError,
    legacy::{claim, settings_watch::SettingsWatch, statement::Statement},
    rabbitmq::RabbitQueue,
};
use records::message::RunOpen;
use runtime::{error::Failure, telemetry::register};

use super::{CHECK_INTERVAL, Submission, cursor::SubmitCursor, sink_progress::SinkProgress};
use crate::progress::metrics::CoordinatorMetrics;

impl Submission<'_> {
    /// Registers the metrics of `submit`. From now on, the process counts as ready while it is connected.
    pub(super) fn serve_metrics(&self, queue: &RabbitQueue) -> anyhow::Result<CoordinatorMetrics> {
        let telemetry = &self.context.telemetry;
        let metrics = CoordinatorMetrics::unregistered()?;
        for collectors in [metrics.submit_collectors(), queue.metrics().collectors()] {
            register(&telemetry.registry, collectors)?;
        }

        let queue = queue.clone();
        telemetry.ready_while(move || queue.is_connected());
        Ok(metrics)
    }

    /// Publishes the run's settings, and compares them with those of the other processes. A difference is an error only
    /// if the run `is_new`.
    pub(super) async fn compare_settings(
        &self,
        queue: &RabbitQueue,
        run: &RunOpen,
        cursor: &SubmitCursor,
        is_new: bool,
    ) -> Result<SettingsWatch, Failure> {
        let statement = Statement {
            program: "submit".into(),
            run: Some(run.clone()),
            refuses: is_new,
            is_starting: true,
            ..Statement::default()
        };
        let watch = SettingsWatch::new(queue.clone(), &self.broker, statement, &self.context.telemetry)?;

        // A complete submission does not publish its settings, because its name may belong to another run by now.
        if !cursor.complete
            && let Some(problem) = watch.start().await
        {
            return Err(Failure::Usage(problem));
        }

        watch.update(|statement| statement.refuses = false);
        Ok(watch)
    }

    /// Warns if the last sink of this name has finished another run, and no new sink is running.
    pub(super) async fn warn_if_sink_has_ended(&self, queue: &RabbitQueue, run: &RunOpen) {
        if !SinkProgress::has_finished_another(queue, &run.run_id).await {
            return;
        }

        let is_sink_running = queue.is_locked("sink").await.unwrap_or(false);
        if !is_sink_running {
            let name = &self.name;
            tracing::warn!(
                "a finished run had the name `{name}`; its sink does not take these items, so start a new one, with an --out that does not hold that run"
            );
        }
    }

    /// Whether earlier processes have submitted all items. Fails if the broker has lost a run that is not finished.
    pub(super) async fn is_all_submitted(&self, queue: &RabbitQueue, cursor: &SubmitCursor) -> Result<bool, Failure> {
        let starts_at_first_item = cursor.next == 0 || self.settings.again;
        // Everything will be published, so it does not matter whether the broker still knows the run.
        if starts_at_first_item && !cursor.complete {
            return Ok(false);
        }

        // The sink first publishes that the run is finished, and then gives up the name. So the name is checked first
        // here, and the progress second. Otherwise, a run that ends between the two reads would look lost.
        let holds_name = claim::is_held_by(queue, &cursor.run_id).await.map_err(anyhow::Error::from)?;
        let sink = SinkProgress::read(queue, &cursor.run_id).await.map_err(anyhow::Error::from)?;
        if !sink.is_finished() && !holds_name {
            let name = &self.name;
            return Err(Failure::Usage(format!(
                "run `{name}` was submitted, but the broker does not know it any more; was it purged? Use --again \
                 to publish everything again, or another --state or --run to start a new run"
            )));
        }

        // An earlier process may have published everything, and ended before it could save that in the cursor.
        Ok(cursor.complete || sink.is_finished())
    }

    /// Saves that nothing is left to submit, and tells the user.
    pub(super) fn note_all_submitted(&self, cursor: &mut SubmitCursor) -> anyhow::Result<()> {
        cursor.complete = true;
        cursor.save(&self.state)?;

        runtime::print_note!(
            "all {} items were submitted already; if their output was deleted, start the sink and then repeat this command",
            cursor.submitted()
        );
        Ok(())
    }

    /// Claims the `--run` name on the broker, and tells the other processes that the run has started.
    pub(super) async fn claim_name(
        &self,
        queue: &RabbitQueue,
        run: &RunOpen,
        watch: &SettingsWatch,
    ) -> Result<(), Failure> {
        let is_claimed = loop {
            match claim::claim(queue, run).await {
                // The connection may break just after it was opened.
                Err(QueueError::Unavailable(_) | QueueError::Unknown(_)) if !self.context.stop.is_cancelled() => {
                    tokio::time::sleep(CHECK_INTERVAL).await;
                }
                result => break result?,
            }
        };
        if !is_claimed {
            let name = &self.name;
            return Err(Failure::Usage(format!(
                "the broker has another run with the name `{name}`, submitted with another --state folder; use that \
                 folder to continue it, choose another --run, or delete it with `case2code purge`"
            )));
        }

        watch.update(|statement| statement.is_starting = false);
        watch.publish().await;
        Ok(())
    }
}
