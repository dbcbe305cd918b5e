//! Recognises the same function, and its twins, in another dataset. Ids say nothing, because two runs may share them.

use std::{
    collections::{HashMap, HashSet},
    num::NonZeroU32,
};

use dataset::input::{self, Columns};
use records::{Sample, Traits};
use runtime::{error::Failure, output_folder::SampleFile};
use serde_json::Value;

use crate::{
    counts::Step,
    hashes::{hash, short},
};

/// What a sample is recognised by. A row may lack any of them.
pub(crate) struct Keys {
    /// The fingerprint of its function.
    code: Option<u64>,
    prompt: Option<u64>,
    behaviour: Option<u64>,
    /// The collected function that it is, or is derived from.
    family: Option<u64>,
    is_derived: bool,
    /// The fingerprint of each function of the program. The last one is that of the sample, and the others are its helpers.
    functions: Vec<u64>,
    /// For a mended function, the keys of the collected one. Another dataset may have that, or another fix of it.
    original: Option<Box<Self>>,
}

const COLUMNS: [&str; 5] = ["code", "prompt", "behaviour", "family", "original_code"];

impl Keys {
    fn new([code, prompt, behaviour, family, original_code]: [&str; 5]) -> Self {
        let functions = python::with_module(code, |module| module.canonical_functions()).unwrap_or_default();
        let functions = Vec::from_iter(functions.iter().map(|function| short(function.fingerprint())));
        let key = |kind, text: &str| (!text.is_empty()).then(|| hash(&[kind, text]));
        Self {
            code: functions.last().copied().or(key("code", code)),
            prompt: key("prompt", prompt.trim()),
            behaviour: key("behaviour", behaviour),
            family: key("family", family).or_else(|| key("family", &python::family_of(code, "")?)),
            functions,
            is_derived: !family.is_empty(),
            original: (!original_code.is_empty()).then(|| Box::new(Self::new([original_code, "", "", "", ""]))),
        }
    }

    pub fn of(sample: &Sample) -> Self {
        let Traits { behaviour, family, original_code, .. } = &sample.traits;
        let [family, original_code] = [family, original_code].map(|text| text.as_deref().unwrap_or_default());
        Self::new([&sample.code, &sample.prompt, behaviour, family, original_code])
    }

    /// A missing column counts as empty, because a test set may have fewer columns than a sample.
    fn of_row(row: &Columns) -> Self {
        Self::new(COLUMNS.map(|name| row.get(name).and_then(Value::as_str).unwrap_or_default()))
    }
}

/// The samples in some files.
#[derive(Default)]
pub(crate) struct SampleSet {
    keys: HashSet<u64>,
    /// The families of all samples, and whether a derived one is among them.
    families: HashMap<u64, bool>,
    /// Whether some row does not say its behaviour.
    pub lacks_behaviours: bool,
}

impl SampleSet {
    pub fn read<'a>(files: impl IntoIterator<Item = &'a SampleFile>) -> Result<Self, Failure> {
        let mut set = Self::default();
        for file in files {
            for row in input::rows_of(file, Some(&COLUMNS)) {
                let (number, row) = row?;
                let keys @ Keys { code, prompt, behaviour, .. } = Keys::of_row(&row);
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

    /// Takes the behaviours of its samples from a dataset that has them too.
    pub fn learn_behaviours<'a>(&mut self, files: impl IntoIterator<Item = &'a SampleFile>) -> Result<(), Failure> {
        for row in files.into_iter().flat_map(|file| input::rows_of(file, Some(&COLUMNS))) {
            let keys = Keys::of_row(&row?.1);
            if self.has(&keys) {
                self.keys.extend(keys.behaviour);
                self.add_relatives(&keys);
            }
        }
        Ok(())
    }

    fn add_relatives(&mut self, keys: &Keys) {
        keys.family.into_iter().for_each(|family| *self.families.entry(family).or_default() |= keys.is_derived);
        if let Some(original) = &keys.original {
            self.keys.extend(original.code);
            self.add_relatives(original);
        }
    }

    pub fn has(&self, keys: &Keys) -> bool {
        [keys.code, keys.prompt].iter().flatten().any(|key| self.keys.contains(key))
            || keys.original.as_ref().is_some_and(|original| self.has(original))
    }

    /// A member of the same family counts too, unless both are collected functions. So does a function that has one of
    /// the set as its helper.
    pub fn has_twin(&self, keys: &Keys) -> bool {
        let family = keys.family.and_then(|family| self.families.get(&family));
        let helpers = keys.functions.iter().rev().skip(1);
        keys.behaviour.iter().chain(helpers).any(|key| self.keys.contains(key))
            || family.is_some_and(|it| *it || keys.is_derived)
            || keys.original.as_ref().is_some_and(|original| self.has_twin(original))
    }
}

/// `--max-per-behaviour`.
pub(crate) struct TwinLimit {
    limit: Option<NonZeroU32>,
    kept: HashMap<u64, u32>,
    removed: u64,
    unmeasured: u64,
}

impl TwinLimit {
    pub fn new(limit: Option<NonZeroU32>) -> Self {
        Self { limit, kept: HashMap::new(), removed: 0, unmeasured: 0 }
    }

    /// Whether there is room for the sample. If so, it counts as kept.
    pub fn admits(&mut self, sample: &Sample) -> bool {
        let Some(limit) = self.limit else { return true };
        if sample.traits.behaviour.is_empty() {
            self.unmeasured += 1;
            return true;
        }
        let kept = self.kept.entry(hash(&[&sample.traits.behaviour])).or_default();
        let has_room = *kept < limit.get();
        *kept += u32::from(has_room);
        self.removed += u64::from(!has_room);
        has_room
    }

    pub fn step(&self) -> Option<Step> {
        let mut condition = format!("--max-per-behaviour {}", self.limit?);
        if self.unmeasured > 0 {
            condition += &format!(" ({} samples have no `behaviour` and are kept)", self.unmeasured);
        }
        Some(Step { rows: self.removed, ..Step::new(condition) })
    }
}
