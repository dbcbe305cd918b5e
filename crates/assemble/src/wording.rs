//! Reads the wording of prompts: `prompts/samples.toml`, or the file that `--wording` names.

use std::{borrow::Cow, path::Path};

use basics::usage::UsageError;
use serde::{Deserialize, Deserializer, de::Error as _};

use basics::random::Random;

const STRICT: &str = include_str!("../../../prompts/samples.toml");
const REFERENCE: &str = include_str!("../../../prompts/samples-reference.toml");
const TEST_SET: &str = include_str!("../../../prompts/samples-test-set.toml");

/// A built-in wording.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum BaseWording {
    Strict,
    Reference,
    TestSet,
}

/// The content of a wording file. `prompts/samples.toml` documents each key. Each sample chooses one text from each list.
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

/// The order of a prompt's parts and the text between them. Probabilities are numbers from 0 to 1.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Order {
    pub arrangements: Vec<Arrangement>,
    pub header: f64,
    pub after_header: Option<String>,
    pub positional: f64,
    #[serde(default)]
    pub quoted: f64,
    pub separators: Texts,
    pub ends: Texts,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Arrangement {
    pub parts: [PromptPart; 3],
    #[serde(default = "default_weight", deserialize_with = "read_weight")]
    pub weight: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum PromptPart {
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
    pub returns: String,
    pub raises: String,
    #[serde(default = "newline")]
    pub between: String,
    #[serde(default)]
    pub after: String,
    /// Ways to write arguments. Each example draws one. If the list is empty, `order.positional` decides for the whole prompt.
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
    /// Whether it can be used when no format suits the examples.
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

/// Texts of which each sample chooses one.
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
        if let Self::Weighted { weight, .. } = self { *weight } else { default_weight() }
    }
}

impl Texts {
    pub fn choose(&self, random: &mut Random) -> &str {
        random.choose_weighted(&self.0, Text::weight).map_or("", Text::text)
    }
}

/// The weight 1. Weights are kept as whole multiples of a small fraction, so that choices need no rounding.
fn default_weight() -> usize {
    1 << 16
}

fn read_weight<'de, D: Deserializer<'de>>(deserializer: D) -> Result<usize, D::Error> {
    let weight = f64::deserialize(deserializer)?;
    if !(0.0..=f64::from(u32::MAX)).contains(&weight) {
        return Err(D::Error::custom(format!("the weight {weight} is not between 0 and {}", u32::MAX)));
    }
    Ok((weight * default_weight() as f64).ceil() as usize)
}

fn newline() -> String {
    "\n".to_owned()
}

/// Reads the wording `file`. Without one, reads `base`.
pub(crate) fn read_text(file: Option<&Path>, base: BaseWording) -> Result<Cow<'static, str>, UsageError> {
    match (file, base) {
        (Some(path), _) => std::fs::read_to_string(path)
            .map(|text| text.trim_start_matches('\u{feff}').replace("\r\n", "\n").into())
            .map_err(|error| UsageError(format!("--wording {}: {error}", path.display()))),
        (None, BaseWording::Strict) => Ok(Cow::Borrowed(STRICT)),
        (None, BaseWording::Reference) => Ok(Cow::Borrowed(REFERENCE)),
        (None, BaseWording::TestSet) => Ok(Cow::Borrowed(TEST_SET)),
    }
}

impl Wording {
    /// Reads and checks the wording `file`. The keys that it lacks have the values of `base`.
    ///
    /// # Errors
    /// [`UsageError`] names the file and the mistake.
    pub fn load(file: Option<&Path>, base: BaseWording) -> Result<Self, UsageError> {
        Self::parse(&read_text(file, base)?, file, base)
    }

    /// Like [`Self::load`], with the text of the file.
    pub fn parse(text: &str, file: Option<&Path>, base: BaseWording) -> Result<Self, UsageError> {
        let invalid_file = |mistake: String| {
            let file = file.map_or("prompts/samples.toml".into(), Path::to_string_lossy);
            UsageError(format!("{file}: {mistake}"))
        };
        let source = |text: &str| config::File::from_str(text, config::FileFormat::Toml);
        let own = source(text);
        let alone = config::Config::builder().add_source(own.clone()).build();
        // A complete file stands alone, so that the optional keys which it leaves out keep their meaning.
        let is_complete = alone.and_then(config::Config::try_deserialize::<Self>).is_ok();
        let built_in = if is_complete { Cow::Borrowed("") } else { read_text(None, base)? };
        let wording: Self = config::Config::builder()
            .add_source(source(&built_in))
            .add_source(own)
            .build()
            .and_then(config::Config::try_deserialize)
            .map_err(|error| invalid_file(error.to_string()))?;
        wording.check(base).map_err(invalid_file)?;
        Ok(wording)
    }

    fn check(&self, base: BaseWording) -> Result<(), String> {
        // In each of these lists, every text needs one of the placeholders.
        let signature: &[&str] = if base == BaseWording::Strict { &["{signature}"] } else { &[""] };
        let lists: [(&str, &Texts, &[&str]); 12] = [
            ("instructions", &self.instructions, &[""]),
            ("headers", &self.headers, &[""]),
            ("function_headers", &self.function_headers, signature),
            ("answers", &self.answers, &["{fence}", "{code}"]),
            ("order.separators", &self.order.separators, &[""]),
            ("order.ends", &self.order.ends, &[""]),
            ("deduction.instructions", &self.deduction.instructions, &[""]),
            ("deduction.questions", &self.deduction.questions, &[""]),
            ("deduction.answers", &self.deduction.answers, &["{output}"]),
            ("abduction.instructions", &self.abduction.instructions, &[""]),
            ("abduction.questions", &self.abduction.questions, &[""]),
            ("abduction.answers", &self.abduction.answers, &["{call}", "{input}"]),
        ];
        for (name, Texts(texts), placeholders) in lists {
            if texts.iter().all(|text| text.weight() == 0) {
                return Err(format!("{name}: at least one text is needed"));
            }
            if let Some(text) =
                texts.iter().map(Text::text).find(|text| !placeholders.iter().any(|it| text.contains(it)))
            {
                return Err(format!("{name}: `{text}` needs {}", placeholders.join(" or ")));
            }
        }
        let all_parts = [PromptPart::Instruction, PromptPart::Function, PromptPart::Examples];
        let is_complete = |arrangement: &Arrangement| all_parts.iter().all(|part| arrangement.parts.contains(part));
        let arrangements = &self.order.arrangements;
        if !arrangements.iter().any(|it| it.weight > 0) || !arrangements.iter().all(is_complete) {
            return Err("each arrangement needs the parts instruction, function and examples, each once".into());
        }
        let Order { header, positional, quoted, .. } = self.order;
        for (name, probability) in [("header", header), ("positional", positional), ("quoted", quoted)] {
            if !(0.0..=1.0).contains(&probability) {
                return Err(format!("order.{name} is {probability}; it must be a probability from 0 to 1"));
            }
        }
        if !self.formats.iter().any(ExampleFormat::is_fallback) {
            return Err(
                "formats: at least one without `asserts` and `quoted` is needed, which can show any value".into()
            );
        }
        match self.formats.iter().find(|it| !it.returns.contains("{output}") || !it.raises.contains("{error}")) {
            Some(it) => Err(format!("format `{}` needs {{output}} in `returns` and {{error}} in `raises`", it.name)),
            None => Ok(()),
        }
    }
}
