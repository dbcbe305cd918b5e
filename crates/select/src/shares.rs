//! Reads the values of `--shares` and `--sets`, such as `induction=3,deduction=1`.

use std::collections::HashSet;

use assemble::Task;
use clap::ValueEnum as _;
use serde::Serialize;

/// Names, each with its share. The shares are above 0, and their sum is 1.
#[derive(Clone, Debug, Serialize)]
pub struct Shares(Vec<(String, f64)>);

impl Shares {
    /// Reads the shares of tasks.
    pub(crate) fn of_tasks(text: &str) -> Result<Self, String> {
        let shares = Self::parse(text)?;
        if let Some(name) = shares.names().find(|name| Task::from_str(name, false).is_err()) {
            return Err(format!("`{name}` is no task; the tasks are induction, deduction and abduction"));
        }
        Ok(shares)
    }

    /// Reads the shares of sets, whose names become those of folders.
    pub(crate) fn of_sets(text: &str) -> Result<Self, String> {
        let shares = Self::parse(text)?;
        if shares.0.len() > usize::from(u8::MAX) {
            return Err(format!("at most {} sets are possible", u8::MAX));
        }

        let is_plain = |name: &str| name.chars().all(|letter| letter.is_alphanumeric() || "-_".contains(letter));
        if let Some(name) = shares.names().find(|name| !is_plain(name)) {
            return Err(format!("`{name}`: the name of a set has only letters, digits, `-` and `_`"));
        }
        Ok(shares)
    }

    fn parse(text: &str) -> Result<Self, String> {
        let mut weights = Vec::new();
        let mut names = HashSet::new();
        for entry in text.split(',') {
            let Some((name, weight)) = name_and_weight(entry) else {
                return Err(format!("`{entry}` is not NAME=NUMBER, with a number above 0"));
            };
            if !names.insert(name) {
                return Err(format!("`{name}` is named twice"));
            }
            weights.push((name.to_owned(), weight));
        }

        let sum: f64 = weights.iter().map(|(_, weight)| weight).sum();
        Ok(Self(weights.into_iter().map(|(name, weight)| (name, weight / sum)).collect()))
    }

    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(|(name, _)| name.as_str())
    }

    pub(crate) fn values(&self) -> Vec<f64> {
        self.0.iter().map(|(_, share)| *share).collect()
    }
}

fn name_and_weight(entry: &str) -> Option<(&str, f64)> {
    let (name, weight) = entry.split_once('=')?;
    let (name, weight) = (name.trim(), weight.trim().parse::<f64>().ok()?);
    (!name.is_empty() && weight > 0.0 && weight < 1e18).then_some((name, weight))
}
