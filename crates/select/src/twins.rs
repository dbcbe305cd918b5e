//! Recognises the same function, and its twins, in another dataset. Ids are no help, because two runs may share them.
//!
//! *Twins* are behavioural duplicates: functions with the same `behaviour`, which is a hash of their results.

use std::{
    collections::{HashMap, HashSet},
    num::NonZeroU32,
};

use dataset::input::{self, Columns};
use records::{Sample, Traits};
use runtime::{error::Failure, output_folder::SampleFile};
use serde_json::Value;

use crate::{
    counts::Removal,
    hashes::{hash, short},
};

/// What a sample is recognised by. A row may lack any of them.
pub(crate) struct SampleKeys {
    /// The fingerprint of its function.
    code: Option<u64>,
    prompt: Option<u64>,
    behaviour: Option<u64>,
    /// Identifies the collected function: the sample's own, or the one that it is derived from.
    family: Option<u64>,
    is_derived: bool,
    /// The fingerprint of each function of the program. The last one is that of the sample, and the others are its helpers.
    functions: Vec<u64>,
    /// For a mended function, the keys of its version before the fix. Another dataset may have that function, or
    /// another fix of it.
    original: Option<Box<Self>>,
}

const COLUMNS: [&str; 5] = ["code", "prompt", "behaviour", "family", "original_code"];

impl SampleKeys {
    /// Takes the texts of the `COLUMNS`, in their order.
    fn new([code, prompt, behaviour, family, original_code]: [&str; 5]) -> Self {
        let functions = python::with_module(code, extraction::canonical_functions).unwrap_or_default();
        let functions = Vec::from_iter(functions.iter().map(|function| short(function.fingerprint())));
        // A missing text gives no key.
        let key = |kind, text: &str| (!text.is_empty()).then(|| hash(&[kind, text]));
        Self {
            code: functions.last().copied().or(key("code", code)),
            prompt: key("prompt", prompt.trim()),
            behaviour: key("behaviour", behaviour),
            // A collected function has no column `family`, so the key of its family is computed from its code.
            family: key("family", family).or_else(|| key("family", &extraction::family_of(code, "")?)),
            functions,
            is_derived: !family.is_empty(),
            // Of the original, only the code is known.
            original: (!original_code.is_empty()).then(|| Box::new(Self::new([original_code, "", "", "", ""]))),
        }
    }

    pub fn of(sample: &Sample) -> Self {
        let Traits { behaviour, family, original_code, .. } = &sample.traits;
        let [family, original_code] = [family, original_code].map(|text| text.as_deref().unwrap_or_default());
        Self::new([&sample.code, &sample.prompt, behaviour, family, original_code])
    }

    /// The keys that the sample must not share with one in another set.
    pub fn ties(self) -> Vec<u64> {
        let mut ties = self.functions;
        ties.extend([self.code.or(self.prompt), self.behaviour, self.family].into_iter().flatten());
        ties.extend(self.original.into_iter().flat_map(|original| original.ties()));
        ties
    }

    /// A missing column counts as empty, because a test set may have fewer columns than a sample.
    fn of_row(row: &Columns) -> Self {
        Self::new(COLUMNS.map(|name| row.get(name).and_then(Value::as_str).unwrap_or_default()))
    }
}

/// The samples in some files.
#[derive(Default)]
pub(crate) struct SampleSet {
    /// The keys `code`, `prompt` and `behaviour` of all samples, in one set.
    keys: HashSet<u64>,
    /// For the family of each sample, whether the set has a derived function of that family.
    families: HashMap<u64, bool>,
    /// Whether some row has no value in the column `behaviour`.
    pub lacks_behaviours: bool,
}

impl SampleSet {
    pub fn read<'a>(files: impl IntoIterator<Item = &'a SampleFile>) -> Result<Self, Failure> {
        let mut set = Self::default();
        for file in files {
            for row in input::rows_of(file, Some(&COLUMNS)) {
                let (number, row) = row?;
                let keys @ SampleKeys { code, prompt, behaviour, .. } = SampleKeys::of_row(&row);
                set.add_relatives(&keys);
                if code.or(prompt).is_none() {
                    let place = file.path.display();
                    return Err(Failure::Usage(format!("{place}:{number}: the row has no `code` and no `prompt`")));
                }
                set.lacks_behaviours |= behaviour.is_none();
                set.keys.extend([code, prompt, behaviour].into_iter().flatten());
            }
        }
        Ok(set)
    }

    /// Fills in the behaviours and families of the set's samples from other files that have the same samples.
    pub fn learn_behaviours<'a>(&mut self, files: impl IntoIterator<Item = &'a SampleFile>) -> Result<(), Failure> {
        for row in files.into_iter().flat_map(|file| input::rows_of(file, Some(&COLUMNS))) {
            let (_, row) = row?;
            let keys = SampleKeys::of_row(&row);
            if self.has(&keys) {
                self.keys.extend(keys.behaviour);
                self.add_relatives(&keys);
            }
        }
        Ok(())
    }

    /// Adds the family of a sample, and the original of a mended function.
    fn add_relatives(&mut self, keys: &SampleKeys) {
        if let Some(family) = keys.family {
            *self.families.entry(family).or_default() |= keys.is_derived;
        }
        if let Some(original) = &keys.original {
            self.keys.extend(original.code);
            self.add_relatives(original);
        }
    }

    /// Whether the set has the same code or the same prompt, or the original of a mended function.
    pub fn has(&self, keys: &SampleKeys) -> bool {
        [keys.code, keys.prompt].iter().flatten().any(|key| self.keys.contains(key))
            || keys.original.as_ref().is_some_and(|original| self.has(original))
    }

    /// Whether the set has a sample with this value in the column `behaviour`.
    pub fn has_behaviour(&self, behaviour: &str) -> bool {
        self.keys.contains(&hash(&["behaviour", behaviour]))
    }

    /// Whether the set has a twin of the function, one of its helpers, or a relative. Two members of a family are
    /// relatives if at least one of them is derived.
    pub fn has_twin(&self, keys: &SampleKeys) -> bool {
        let helpers = keys.functions.iter().rev().skip(1);
        if keys.behaviour.iter().chain(helpers).any(|key| self.keys.contains(key)) {
            return true;
        }

        let has_derived_member = keys.family.and_then(|family| self.families.get(&family));
        if let Some(&has_derived_member) = has_derived_member
            && (has_derived_member || keys.is_derived)
        {
            return true;
        }

        keys.original.as_ref().is_some_and(|original| self.has_twin(original))
    }
}

/// Applies `--max-per-behaviour`.
pub(crate) struct TwinLimit {
    limit: Option<NonZeroU32>,
    /// The number of kept samples, by the hash of their behaviour and their task.
    kept: HashMap<u64, u32>,
    removed: u64,
    /// The number of samples without a behaviour. They are all kept.
    unmeasured: u64,
}

impl TwinLimit {
    pub fn new(limit: Option<NonZeroU32>) -> Self {
        Self { limit, kept: HashMap::new(), removed: 0, unmeasured: 0 }
    }

    /// Whether there is room for the sample. If so, it counts as kept.
    pub fn try_admit(&mut self, sample: &Sample) -> bool {
        let Some(limit) = self.limit else { return true };
        if sample.traits.behaviour.is_empty() {
            self.unmeasured += 1;
            return true;
        }
        let kept = self.kept.entry(hash(&[&sample.traits.behaviour, &sample.task])).or_default();
        let has_room = *kept < limit.get();
        if has_room {
            *kept += 1;
        } else {
            self.removed += 1;
        }
        has_room
    }

    pub fn step(&self) -> Option<Removal> {
        let mut condition = format!("--max-per-behaviour {}", self.limit?);
        if self.unmeasured > 0 {
            condition += &format!(" ({} samples have no `behaviour` and are kept)", self.unmeasured);
        }
        Some(Removal { rows: self.removed, ..Removal::new(condition) })
    }
}
