//! Reads and checks the *wording*: the phrases and formats from which prompts and answers are put together. It comes
//! from `prompts/samples.toml`, or from the file that `--wording` names.

use std::{borrow::Cow, path::Path};

use basics::{random::Random, usage::UsageError};
use serde::{Deserialize, Deserializer, de::Error as _};

const STRICT: &str = include_str!("../../../prompts/samples.toml");
const REFERENCE: &str = include_str!("../../../prompts/samples-reference.toml");
const TEST_SET: &str = include_str!("../../../prompts/samples-test-set.toml");

/// The stored form of the weight 1.0. Each weight is multiplied by this and kept as an integer, so that random choices
/// need no rounding.
const WEIGHT_ONE: usize = 1 << 16;

/// A built-in wording.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum BaseWording {
    /// The wording of the strict profile.
    Strict,
    /// The wording of the published training data.
    Reference,
    /// The wording of the published test set.
    TestSet,
}

impl BaseWording {
    fn text(self) -> &'static str {
        match self {
            Self::Strict => STRICT,
            Self::Reference => REFERENCE,
            Self::TestSet => TEST_SET,
        }
    }
}

/// The content of a wording file. `prompts/samples.toml` documents each key. Each sample chooses one text from each
/// list.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Wording {
    #[serde(default)]
    pub quoting: Quoting,
    pub instructions: Texts,
    pub headers: Texts,
    pub function_headers: Texts,
    pub given_headers: Option<Texts>,
    pub answers: Texts,
    pub order: Order,
    pub formats: Vec<ExampleFormat>,
    pub deduction: QuestionWording,
    pub abduction: QuestionWording,
}

/// How a prompt shows values.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Quoting {
    /// As Python source.
    #[default]
    Python,
    /// As in the published dataset: arguments that are strings, and the `repr` of every output, become JSON strings.
    Json,
}

/// The order of a prompt's sections and the text between them. Probabilities are numbers from 0 to 1.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Order {
    pub arrangements: Vec<Arrangement>,
    /// The probability that the examples get a header.
    pub header: f64,
    /// The text between that header and the examples.
    pub after_header: Option<String>,
    /// The probability that arguments are written without their names, where that is possible.
    pub positional: f64,
    /// The probability of a format that puts quotes around outputs.
    #[serde(default)]
    pub quoted: f64,
    /// The texts between two sections of a prompt.
    pub separators: Texts,
    /// The texts after the last section.
    pub ends: Texts,
}

/// One order of the sections of a prompt.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Arrangement {
    pub parts: [PromptSection; 3],
    #[serde(default = "default_weight", deserialize_with = "read_weight")]
    pub weight: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum PromptSection {
    Instruction,
    Function,
    Examples,
}

/// How a prompt writes its examples.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ExampleFormat {
    pub name: String,
    #[serde(default = "default_weight", deserialize_with = "read_weight")]
    pub weight: usize,
    /// The template for an example that returns a value.
    pub returns: String,
    /// The template for an example that raises an exception.
    pub raises: String,
    /// The text between two examples.
    #[serde(default = "newline")]
    pub between: String,
    /// The text after the last example.
    #[serde(default)]
    pub after: String,
    /// Ways to write arguments. Each example draws one. If the list is empty, `order.positional` decides for the whole
    /// prompt.
    #[serde(default)]
    pub arguments: Vec<ArgumentForm>,
    /// Whether the text is a statement that can run. Then all its values must be literals.
    #[serde(default)]
    pub asserts: bool,
    /// Whether the examples are in a Python code block.
    #[serde(default)]
    pub fenced: bool,
    /// Whether `returns` puts double quotes around the output. [`Order::quoted`] says how often that happens.
    #[serde(default)]
    pub quoted: bool,
    /// A line before the examples, which tells how to read them.
    pub note: Option<String>,
}

/// How an example writes its arguments: `a=1`, `1`, `a:1` or `dict(a=1)`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum ArgumentForm {
    Named,
    Positional,
    Colon,
    Dict,
}

impl ExampleFormat {
    /// Whether an example is written as a whole call, and not just as its arguments.
    pub fn shows_call(&self) -> bool {
        self.returns.contains("{call}")
    }

    /// Whether this format can be used when no format suits the examples.
    pub fn is_fallback(&self) -> bool {
        !self.asserts && !self.quoted && self.weight > 0
    }
}

/// The wording of samples that ask about one call.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct QuestionWording {
    pub instructions: Texts,
    pub questions: Texts,
    pub answers: Texts,
}

/// A list of alternative texts. Each sample chooses one of them.
#[derive(Clone, Debug, Deserialize)]
#[serde(transparent)]
pub(crate) struct Texts(Vec<Text>);

#[derive(Clone, Debug, Deserialize)]
#[serde(untagged, expecting = "expected a text, or a table with `text` and a `weight` that is not negative")]
enum Text {
    Plain(String),
    Weighted {
        text: String,
        #[serde(deserialize_with = "read_weight")]
        weight: usize,
    },
}

impl Text {
    fn text(&self) -> &str {
        let (Self::Plain(text) | Self::Weighted { text, .. }) = self;
        text
    }

    fn weight(&self) -> usize {
        match self {
            Self::Plain(_) => WEIGHT_ONE,
            Self::Weighted { weight, .. } => *weight,
        }
    }
}

impl Texts {
    /// Chooses a text by the weights.
    pub fn choose(&self, random: &mut Random) -> &str {
        let Self(texts) = self;
        random.choose_weighted(texts, Text::weight).map_or("", Text::text)
    }

    /// Checks that a text can be chosen, and that every text contains one of the `placeholders`, if there are any.
    /// `key` names the list in the error.
    fn check(&self, key: &str, placeholders: &[&str]) -> Result<(), String> {
        let Self(texts) = self;
        if texts.iter().all(|text| text.weight() == 0) {
            return Err(format!("{key}: at least one text is needed"));
        }
        if placeholders.is_empty() {
            return Ok(());
        }

        for text in texts.iter().map(Text::text) {
            if !placeholders.iter().any(|placeholder| text.contains(placeholder)) {
                return Err(format!("{key}: `{text}` needs {}", placeholders.join(" or ")));
            }
        }
        Ok(())
    }
}

fn default_weight() -> usize {
    WEIGHT_ONE
}

fn read_weight<'de, D: Deserializer<'de>>(deserializer: D) -> Result<usize, D::Error> {
    let weight = f64::deserialize(deserializer)?;
    if !(0.0..=f64::from(u32::MAX)).contains(&weight) {
        return Err(D::Error::custom(format!("the weight {weight} is not between 0 and {}", u32::MAX)));
    }
    // Rounding up keeps a tiny weight from becoming 0.
    Ok((weight * WEIGHT_ONE as f64).ceil() as usize)
}

fn newline() -> String {
    "\n".to_owned()
}

/// Returns the text of the wording `file`, or that of `base` if there is no file.
pub(crate) fn read_text(file: Option<&Path>, base: BaseWording) -> Result<Cow<'static, str>, UsageError> {
    let Some(path) = file else { return Ok(Cow::Borrowed(base.text())) };

    let text =
        basics::text::read_file(path).map_err(|error| UsageError(format!("--wording {}: {error}", path.display())))?;
    // An editor on Windows may have added carriage returns.
    Ok(text.replace("\r\n", "\n").into())
}

impl Wording {
    /// Reads and checks the wording `file`. The keys that it lacks have the values of `base`.
    ///
    /// # Errors
    /// [`UsageError`] names the file and the mistake.
    pub fn load(file: Option<&Path>, base: BaseWording) -> Result<Self, UsageError> {
        Self::parse(&read_text(file, base)?, file, base)
    }

    /// Does the same as [`Self::load`] for a file that has been read already. The path `file` is used only in error
    /// messages.
    pub fn parse(text: &str, file: Option<&Path>, base: BaseWording) -> Result<Self, UsageError> {
        let invalid_file = |mistake: String| {
            let file_name = file.map_or("prompts/samples.toml".into(), Path::to_string_lossy);
            UsageError(format!("{file_name}: {mistake}"))
        };

        // A file with all required keys gets no values from `base`. An optional key that it leaves out then has its own
        // default, and not the value that `base` gives it.
        let is_complete = Self::from_layers(&[text]).is_ok();
        let defaults = if is_complete { "" } else { base.text() };
        let wording = Self::from_layers(&[defaults, text]).map_err(|error| invalid_file(error.to_string()))?;

        wording.check(base).map_err(invalid_file)?;
        Ok(wording)
    }

    /// Reads and merges TOML texts. If several texts have the same key, the last one wins.
    fn from_layers(texts: &[&str]) -> Result<Self, config::ConfigError> {
        let mut builder = config::Config::builder();
        for text in texts {
            builder = builder.add_source(config::File::from_str(text, config::FileFormat::Toml));
        }
        builder.build()?.try_deserialize()
    }

    fn check(&self, base: BaseWording) -> Result<(), String> {
        self.check_texts(base)?;
        self.check_order()?;
        self.check_formats()
    }

    fn check_texts(&self, base: BaseWording) -> Result<(), String> {
        // Only the strict wording requires that each function header shows the signature.
        let in_function_headers: &[&str] = if base == BaseWording::Strict { &["{signature}"] } else { &[] };

        self.instructions.check("instructions", &[])?;
        self.headers.check("headers", &[])?;
        self.function_headers.check("function_headers", in_function_headers)?;
        self.answers.check("answers", &["{fence}", "{code}"])?;
        self.order.separators.check("order.separators", &[])?;
        self.order.ends.check("order.ends", &[])?;

        self.deduction.instructions.check("deduction.instructions", &[])?;
        self.deduction.questions.check("deduction.questions", &[])?;
        self.deduction.answers.check("deduction.answers", &["{output}"])?;

        self.abduction.instructions.check("abduction.instructions", &[])?;
        self.abduction.questions.check("abduction.questions", &[])?;
        self.abduction.answers.check("abduction.answers", &["{call}", "{input}"])
    }

    fn check_order(&self) -> Result<(), String> {
        let Order { arrangements, header, positional, quoted, .. } = &self.order;

        let all_parts = [PromptSection::Instruction, PromptSection::Function, PromptSection::Examples];
        let has_all_parts = |arrangement: &Arrangement| all_parts.iter().all(|part| arrangement.parts.contains(part));
        let can_choose_one = arrangements.iter().any(|arrangement| arrangement.weight > 0);
        if !can_choose_one || !arrangements.iter().all(has_all_parts) {
            return Err("each arrangement needs the parts instruction, function and examples, each once".into());
        }

        for (name, probability) in [("header", header), ("positional", positional), ("quoted", quoted)] {
            if !(0.0..=1.0).contains(probability) {
                return Err(format!("order.{name} is {probability}; it must be a probability from 0 to 1"));
            }
        }
        Ok(())
    }

    fn check_formats(&self) -> Result<(), String> {
        if !self.formats.iter().any(ExampleFormat::is_fallback) {
            return Err(
                "formats: at least one without `asserts` and `quoted` is needed, which can show any value".into()
            );
        }

        for ExampleFormat { name, returns, raises, .. } in &self.formats {
            if !returns.contains("{output}") || !raises.contains("{error}") {
                return Err(format!("format `{name}` needs {{output}} in `returns` and {{error}} in `raises`"));
            }
        }
        Ok(())
    }
}
