//! Draws samples at random, for `--max-per-repository`, `--shares`, `--max-samples` and `--max-tokens-total`.
//!
//! Each sample gets a *ticket* with a *lot*, which is a hash of its id and the seed. The smallest lots win. Each set has its own
//! draw.

use std::{
    collections::HashMap,
    iter::Peekable,
    num::{NonZeroU32, NonZeroU64},
    vec,
};

use records::Sample;
use runtime::error::Failure;

use crate::{
    counts::Removal,
    hashes::{lot, repository_of},
    selector::Candidate,
    settings::SelectSettings,
};

/// What the draw needs to know of a sample.
struct Ticket {
    row: u64,
    lot: u64,
    repository: Option<NonZeroU64>,
    length: u32,
    tokens: Option<NonZeroU32>,
    set: u8,
    /// The position of its task in `--shares`, or else 0.
    task: u8,
}

pub(crate) struct Draw<'a> {
    settings: &'a SelectSettings,
    tickets: Vec<Ticket>,
    /// The new ids of renamed samples, by their rows.
    new_ids: HashMap<u64, String>,
}

impl<'a> Draw<'a> {
    pub fn new(settings: &'a SelectSettings) -> Self {
        Self { settings, tickets: Vec::new(), new_ids: HashMap::new() }
    }

    pub fn add(&mut self, &Candidate { row, ref sample, ref id, set, length }: &Candidate) {
        let task = self.settings.shares.as_ref().and_then(|shares| shares.names().position(|task| task == sample.task));
        self.tickets.push(Ticket {
            row,
            lot: lot("draw", self.settings.seed.unwrap_or_default(), id),
            repository: repository_of(sample).and_then(NonZeroU64::new),
            length,
            tokens: sample.tokens.and_then(NonZeroU32::new),
            set,
            task: task.unwrap_or_default() as u8,
        });

        if *id != sample.id {
            self.new_ids.insert(row, id.clone());
        }
    }

    /// Keeps only the tickets that win. Returns for each set what the steps of the draw have removed.
    ///
    /// # Errors
    /// A task has too few samples for its share.
    pub fn choose(&mut self) -> Result<Vec<Vec<Removal>>, Failure> {
        self.tickets.sort_unstable_by_key(|ticket| (ticket.lot, ticket.row));

        let mut removals = Vec::new();
        for (set, name) in (0..).zip(self.settings.set_names()) {
            let mut steps = Vec::from_iter(self.limit_repositories(set));
            steps.extend(self.limit_size(set, name)?);
            removals.push(steps);
        }
        Ok(removals)
    }

    /// A sample without a known repository is not limited.
    fn limit_repositories(&mut self, set: u8) -> Option<Removal> {
        let limit = self.settings.max_per_repository?.get();
        let mut counts = HashMap::<NonZeroU64, u32>::new();

        let rows = self.retain_in(set, |ticket| {
            let Some(repository) = ticket.repository else { return true };
            let count = counts.entry(repository).or_default();
            *count = count.saturating_add(1);
            *count <= limit
        });
        Some(Removal { rows, ..Removal::new("--max-per-repository") })
    }

    /// Gives each task its part of the wanted size. A sample that does not fit is passed over.
    fn limit_size(&mut self, set: u8, set_name: Option<&str>) -> Result<Option<Removal>, Failure> {
        let settings = self.settings;
        let wanted = settings.max_samples.or(settings.max_tokens_total).map(NonZeroU64::get);
        let counts_tokens = settings.max_samples.is_none() && settings.tokenizer.is_some();
        let size_of = |ticket: &Ticket| if counts_tokens { ticket.length.into() } else { 1 };

        let mut room = match &settings.shares {
            None => vec![wanted.unwrap_or(u64::MAX)],
            Some(shares) => {
                let mut available = vec![0; shares.values().len()];
                for ticket in self.tickets.iter().filter(|ticket| ticket.set == set) {
                    available[usize::from(ticket.task)] += size_of(ticket);
                }

                let unit = if counts_tokens { "tokens" } else { "samples" };
                let mix = Mix { tasks: shares.names().collect(), shares: shares.values(), available, unit };
                mix.sizes_of_tasks(wanted).map_err(|problem| {
                    let place = set_name.map(|name| format!("in the set {name}, ")).unwrap_or_default();
                    Failure::Usage(format!("--shares: {place}{problem}"))
                })?
            }
        };

        let rows = self.retain_in(set, |ticket| {
            let room = &mut room[usize::from(ticket.task)];
            room.checked_sub(size_of(ticket)).map(|left| *room = left).is_some()
        });
        let flag = match wanted {
            None => "--shares",
            Some(_) if counts_tokens => "--max-tokens-total",
            Some(_) => "--max-samples",
        };
        Ok((rows > 0).then(|| Removal { rows, ..Removal::new(flag) }))
    }

    /// Shows the tickets of a set to `stays`, in the order of their lots. Returns the number of those that are removed.
    fn retain_in(&mut self, set: u8, mut stays: impl FnMut(&Ticket) -> bool) -> u64 {
        let count_before = self.tickets.len();
        self.tickets.retain(|ticket| ticket.set != set || stays(ticket));
        (count_before - self.tickets.len()) as u64
    }

    pub fn into_winners(mut self) -> Winners {
        self.tickets.sort_unstable_by_key(|ticket| ticket.row);
        Winners { tickets: self.tickets.into_iter().peekable(), new_ids: self.new_ids }
    }
}

/// The tasks of `--shares`, and how much each has.
struct Mix<'a> {
    tasks: Vec<&'a str>,
    shares: Vec<f64>,
    available: Vec<u64>,
    unit: &'static str,
}

impl Mix<'_> {
    /// Divides the `wanted` size among the tasks. The default is the largest size that their shares allow.
    fn sizes_of_tasks(&self, wanted: Option<u64>) -> Result<Vec<u64>, String> {
        let Self { tasks, shares, available, unit } = self;
        let allowed_sizes = available.iter().zip(shares).map(|(size, share)| (*size as f64 / share + 1e-6) as u64);
        let (largest, scarcest_task) = allowed_sizes.zip(tasks).min().unwrap_or((0, &""));

        let total = wanted.unwrap_or(largest);
        if total == 0 || total > largest {
            let sizes = Vec::from_iter(tasks.iter().zip(available).map(|(task, size)| format!("{task} has {size}")));
            let sizes = sizes.join(", ");
            return Err(format!(
                "there are too few {unit}: {sizes}. So a mix with these shares has at most {largest}. A larger one needs \
                 more of the task {scarcest_task}, or a lower share for it"
            ));
        }

        // The sums are rounded, so that the sizes add up to the total.
        let (mut share_so_far, mut size_so_far) = (0.0, 0);
        let size_of_task = |share: &f64| {
            share_so_far += share;
            let size = (share_so_far * total as f64).round() as u64 - size_so_far;
            size_so_far += size;
            size
        };
        Ok(shares.iter().map(size_of_task).collect())
    }
}

/// The samples that are drawn, in the order of their rows.
pub(crate) struct Winners {
    tickets: Peekable<vec::IntoIter<Ticket>>,
    new_ids: HashMap<u64, String>,
}

impl Winners {
    /// Returns the sample in this row if it is drawn. The rows must come in their order.
    pub fn take(&mut self, row: u64, sample: Sample) -> Option<Candidate> {
        let Ticket { set, length, tokens, .. } = self.tickets.next_if(|ticket| ticket.row == row)?;

        let id = self.new_ids.remove(&row).unwrap_or_else(|| sample.id.clone());
        Some(Candidate { row, sample: Sample { tokens: tokens.map(NonZeroU32::get), ..sample }, id, set, length })
    }
}
