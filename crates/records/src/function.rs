//! The first two records of the pipeline: a row of the input, and a function that was collected from it.

use serde::{Deserialize, Serialize};
use serde_json::Map;

use crate::{
    is_false,
    lineage::{Ancestor, Lineage},
};

/// Columns of an input row that are copied to the sample as they are: licence, repository, path.
pub type Meta = Map<String, serde_json::Value>;

/// The keys of [`Meta`] that may name the repository, the best first.
pub const REPOSITORY_KEYS: [&str; 3] = ["repo_url", "repo_name", "max_stars_repo_name"];

/// The arguments of one call: the name and the Python source of each, in order. Positional arguments are one list with
/// the name `*`, and an unpacked dict has the name `**`.
pub type Call = Vec<(String, String)>;

/// One row of the input: a whole Python file or a single function.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RawCode {
    /// The value of the row's id column. Without such a column: `path:line`, the path being relative to the input
    /// argument.
    pub id: String,
    /// Python source.
    pub content: String,
    /// Import statements that `content` needs. They become part of [`Function::context`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub import_code: Vec<String>,
    /// The columns named by `--keep-columns`, and those with licence, repository and path.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    pub meta: Meta,
    /// With `--derive`: if the row is a sample of an earlier run, what the new function inherits from it.
    #[serde(skip)]
    pub ancestor: Option<Ancestor>,
    /// With `--derive`: whether `content` is a topic described in words, instead of code.
    #[serde(skip)]
    pub is_subject: bool,
    /// If the row was written by `case2code collect`, this is its function, without `id` and `meta`.
    #[serde(skip)]
    pub collected: Option<Box<Function>>,
}

/// One top-level function and the statements of its module that it needs.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Function {
    /// [`RawCode::id`] if the content has exactly one top-level `def`, otherwise `{id}#{line of the def}`.
    pub id: String,
    /// The name after `def`.
    pub name: String,
    /// Names of the parameters in order. `*args` and `**kwargs` are left out.
    pub parameters: Vec<String>,
    /// The source with its decorators. Ends in a newline.
    pub code: String,
    /// The module-level statements that the function needs, imports included, in file order. Empty if it needs none.
    #[serde(default)]
    pub context: String,
    /// Whether the function's samples belong to the validation split (`--validation`).
    #[serde(default, skip_serializing_if = "is_false")]
    pub validation: bool,
    /// See [`RawCode::meta`].
    #[serde(default)]
    pub meta: Meta,
    /// Calls of the function that people wrote, the most telling ones first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub calls: Vec<KnownCall>,
    /// Where the function is derived from. Only a run with `--derive` sets this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lineage: Option<Box<Lineage>>,
    /// How the function differs from its file. This is set only if it was a method, or has lost annotations.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub extraction: Option<Box<Extraction>>,
    /// Whether the reviewer may mend this collected function. The flag is set only while the function travels between
    /// the workers. Stored outcomes never have it.
    #[serde(default, skip_serializing_if = "is_false")]
    pub is_mendable: bool,
    /// Whether the function needs too much other code for an induction. Only a run with other tasks collects it.
    #[serde(default, skip_serializing_if = "is_false")]
    pub has_long_context: bool,
}

/// How a function differs from the code in its file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Extraction {
    /// The method that the function is made from, as `Class.name`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub method: Option<String>,
    /// The parameters that stand for attributes of the object.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub attributes: Vec<String>,
    /// Lines of the file that show what real arguments look like. They are no valid program.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub notes: String,
}

/// A call in a docstring, a test or other code of the repository.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KnownCall {
    /// Where the call was found. [`Origin::Rules`] marks a mere hint, which lacks arguments or calls a related
    /// function.
    pub origin: Origin,
    /// `[name, source]` of each argument, in the order of the parameters.
    pub arguments: Call,
    /// The source of the result that a test or a doctest expects, if that is a literal.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expected: Option<String>,
    /// Whether the function itself must return `expected`. That is not so in a test that patches something, for example.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_binding: bool,
}

impl KnownCall {
    /// Creates a call that is no complete input, and only hints at what real arguments look like.
    pub fn hint(arguments: Call) -> Self {
        Self { origin: Origin::Rules, arguments, expected: None, is_binding: false }
    }
}

/// Where an input comes from. The most natural inputs come first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, strum::IntoStaticStr)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum Origin {
    /// An example in a docstring or in the documentation.
    Doctest,
    /// A test of the repository.
    Test,
    /// Another call in the repository.
    CallSite,
    /// A model wrote it.
    Model,
    /// The blind reader, a model that sees only the prompt, has asked for its result.
    Question,
    /// The function's generator has made it.
    Generator,
    /// The builtin writer, which infers inputs from the code without a model, wrote it.
    Rules,
    /// It is a changed copy of another input.
    Search,
}

impl Origin {
    /// Whether the function's own repository checks the result of such a call.
    pub fn is_test(self) -> bool {
        matches!(self, Self::Doctest | Self::Test)
    }
}

impl Function {
    /// Reads the function from the JSON of any record that contains one. For a mended function, it reads the original.
    pub fn collected_in(record: &[u8]) -> serde_json::Result<Self> {
        #[derive(Deserialize)]
        struct AnyRecord {
            function: Function,
            original: Option<Box<AnyRecord>>,
        }

        let AnyRecord { function, original } = serde_json::from_slice(record)?;
        Ok(original.map_or(function, |original| original.function))
    }

    /// Whether a reviewer that finds a bug may still mend the function. A derived function may be mended once.
    pub fn may_be_mended(&self) -> bool {
        self.is_mendable || self.lineage.as_ref().is_some_and(|lineage| !lineage.is_mended)
    }

    /// See [`Extraction::attributes`].
    pub fn attributes(&self) -> &[String] {
        self.extraction.as_ref().map_or(&[], |extraction| &extraction.attributes)
    }

    /// Appends statements to `context`.
    pub fn add_to_context(&mut self, statements: &str) {
        self.context = format!("{}\n{statements}", self.context.trim_end()).trim_start().to_owned();
    }

    /// Joins `context` and `code` to a program that defines the function.
    pub fn program(&self) -> String {
        if self.context.is_empty() {
            return self.code.clone();
        }
        format!("{}\n\n{}", self.context.trim_end(), self.code)
    }
}
