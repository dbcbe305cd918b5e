//! A function with switches, from which variants are made.

use std::{collections::HashSet, ops::RangeInclusive, sync::LazyLock};

use python::with_module;
use records::{Sample, Traits, variants::Setting};
use replies::generator_in;
use runtime::error::Failure;
use serde::{Deserialize, Serialize};
use tokio::sync::OnceCell;

use crate::{
    check::Fault,
    lab::Workshop,
    survey::{Packed, Survey},
    switches::Switched,
    texts,
};

/// A Python file with one function with switches, and its generator.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct File {
    /// The path shown in error messages. The file name without `.py` is the id of the function.
    pub path: String,
    /// Its content.
    pub text: String,
}

impl File {
    /// Turns a fault into an error that gives the path and, if possible, the line number.
    fn blame(&self, fault: &Fault) -> Failure {
        // The code that ran had other line numbers. So the line is found by its text, if that occurs only once.
        let lines = self.text.lines().zip(1..).filter(|(text, _)| fault.line.as_deref() == Some(text.trim()));
        let line = match Vec::from_iter(lines)[..] {
            [(_, number)] => format!(":{number}"),
            _ => String::new(),
        };
        Failure::Usage(format!("{}{line}: {fault}", self.path))
    }
}

/// The code of a function with switches, and the columns that all its samples share.
pub(crate) struct Function {
    pub shared: Sample,
    pub switched: Switched,
}

impl Function {
    /// Reads a file. The error names it and what is wrong with it.
    pub fn read(file: &File) -> Result<Self, Failure> {
        let text = markup::normalize(&file.text);
        let refusal = |problem: String| file.blame(&problem.into());

        if let Err(error) = with_module(&text, |_| ()) {
            let line = error.line.map(|line| format!(":{line}")).unwrap_or_default();
            return Err(Failure::Usage(format!("{}{line}: it is not valid Python: {}", file.path, error.message)));
        }
        if let Some((line, problem)) = texts::first_computed(&text) {
            return Err(Failure::Usage(format!("{}:{line}: {problem}", file.path)));
        }

        let switched = Switched::read(&text).map_err(refusal)?;
        if switched.summary.is_empty() {
            return Err(refusal("it has no text SUMMARY, which says what all variants do".into()));
        }
        let generator = generator_in(&text, &switched.name);
        let generator = generator.ok_or_else(|| refusal("it has no function `generate`".into()))?;

        let traits = Traits {
            family: Some(blake3::hash(switched.program.as_bytes()).to_hex()[..16].to_owned()),
            generator: Some(generator),
            switched_code: Some(switched.source()),
            ..Traits::default()
        };
        Ok(Self { shared: Sample { traits, ..Sample::default() }, switched })
    }

    pub fn generator(&self) -> &str {
        self.shared.traits.generator.as_deref().unwrap_or_default()
    }
}

/// A function with switches, from which variants are made.
pub struct VariantSource {
    /// The ids of its samples begin with this.
    pub id: String,
    /// The split of its samples.
    pub is_for_validation: bool,
    /// A built-in function is parsed only once it is needed.
    pub(crate) function: LazyLock<Function, Box<dyn FnOnce() -> Function + Send>>,
    /// The settings of which the input datasets have samples already. They give no further variant.
    pub(crate) taken: HashSet<Setting>,
    /// The user's file, if the function is from one. A fault then ends the command. Other faulty functions are left out.
    pub(crate) file: Option<File>,
    /// The survey is made when it is first needed. It is `None` if the function has a fault and is left out.
    pub(crate) survey: OnceCell<Option<Packed>>,
}

impl VariantSource {
    pub(crate) fn new(id: String, is_for_validation: bool, read: impl FnOnce() -> Function + Send + 'static) -> Self {
        let function = LazyLock::new(Box::new(read) as _);
        Self { id, is_for_validation, function, taken: HashSet::new(), file: None, survey: OnceCell::new() }
    }

    /// Whether it is from a user's file.
    pub(crate) fn is_file(&self) -> bool {
        self.file.is_some()
    }

    /// Returns the survey, or `None` if the function is left out. The first call takes a few seconds.
    pub(crate) async fn survey(&self, workshop: Workshop<'_>) -> Result<Option<&Packed>, Failure> {
        Ok(self.survey.get_or_try_init(|| self.make_survey(workshop)).await?.as_ref())
    }

    async fn make_survey(&self, workshop: Workshop<'_>) -> Result<Option<Packed>, Failure> {
        let switched = &self.function.switched;
        let fault = match Survey::of(workshop, switched, self.function.generator()).await? {
            Ok(survey) => return Ok(Some(Packed::new(&survey, switched)?)),
            Err(fault) => fault,
        };

        if let Some(file) = &self.file {
            return Err(file.blame(&fault));
        }
        tracing::warn!(id = self.id, "a function gives no variants: {fault}");
        Ok(None)
    }

    /// Returns the settings that give a variant, are not taken, and have a number of rules on that is in the range.
    pub(crate) async fn settings(
        &self,
        workshop: Workshop<'_>,
        rules: &RangeInclusive<u32>,
    ) -> Result<Vec<Setting>, Failure> {
        let mut settings = self.survey(workshop).await?.map(|survey| survey.settings_with(rules)).unwrap_or_default();
        if !self.taken.is_empty() {
            settings.retain(|setting| !self.taken.contains(setting));
        }
        Ok(settings)
    }

    /// Clears `taken`, so that variants which already occur in the input datasets can be made again.
    pub fn forget_taken(&mut self) {
        self.taken.clear();
    }
}
