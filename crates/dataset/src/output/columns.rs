//! The columns of samples and rejections. The Parquet schema and the dataset card are made from the lists in this
//! file.

use std::sync::Arc;

use arrow_schema::{DataType, Field, Schema};

/// A column. It has the same name as the field of the record.
#[derive(Clone, Copy, Debug)]
pub struct Column {
    /// The column's name.
    pub name: &'static str,
    /// The type of its values.
    pub column_type: ColumnType,
    /// The description in the dataset card.
    pub description: &'static str,
    /// Only runs that began in this format version or a later one have the column.
    pub since: u64,
}

impl Column {
    /// Marks the column as added in this format version.
    const fn since(self, since: u64) -> Self {
        Self { since, ..self }
    }
}

/// The type of a column's values. Only the optional ones allow null.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ColumnType {
    /// A string.
    Text,
    /// A string, or null.
    OptionalText,
    /// A list of one message, `{role, content}`, with this role.
    Message(&'static str),
    /// A list of two messages: the prompt and the completion.
    Conversation,
    /// A list of any messages.
    Messages,
    /// A list of `{input, output, error, origin}`. Either `output` or `error` is null.
    Examples,
    /// A list of 32-bit integers.
    Indices,
    /// A list of strings.
    Names,
    /// True or false.
    Flag,
    /// A 32-bit integer.
    Count,
    /// A 32-bit integer, or null.
    OptionalCount,
    /// A number from 0 to 1.
    Share,
    /// A number from 0 to 1, or null.
    OptionalShare,
    /// Any JSON value, as a string. No other type would fit, because the fields differ between rows.
    Json,
    /// Any JSON value as a string, or null.
    OptionalJson,
}

/// Returns a column that all format versions have.
pub const fn column(name: &'static str, column_type: ColumnType, description: &'static str) -> Column {
    Column { name, column_type, description, since: 0 }
}

/// The columns of `data/`. They are the fields of [`records::Sample`].
pub const SAMPLES: [Column; 43] = samples(ColumnType::Text, ColumnType::Text);

/// The columns of `data/` with `--chat`.
pub const CHAT_SAMPLES: [Column; 43] = samples(ColumnType::Message("user"), ColumnType::Message("assistant"));

/// The further columns of `data/` in a run that has stored `legacy_columns`.
pub const LEGACY: [Column; 2] = [
    column("output", ColumnType::Text, "the same text as `completion`"),
    column("messages", ColumnType::Conversation, "question and answer as a conversation; remove this column for TRL"),
];

/// The further columns of `data/` that `solve` writes.
pub const DIFFICULTY: [Column; 3] = [
    column("attempts", ColumnType::Count, "number of scored answers to exactly this prompt"),
    column("pass_rate", ColumnType::OptionalShare, "share of them that passes the tests; null without attempts"),
    column("model", ColumnType::Text, "name of the model that answered"),
];

/// Returns the columns of samples, with these types for the prompt and the completion.
const fn samples(prompt: ColumnType, completion: ColumnType) -> [Column; 43] {
    [
        column(
            "id",
            ColumnType::Text,
            "id of the function, or `{function}/{task}/{k}` if functions have several samples",
        ),
        column(
            "task",
            ColumnType::Text,
            "`induction` shows examples and asks for the function; `deduction` shows the function and an input \
             and asks for the output; `abduction` shows the function and an output and asks for an input",
        ),
        column("prompt", prompt, "the question"),
        column("completion", completion, "the answer"),
        column("function_name", ColumnType::Text, "name of the function"),
        column(
            "code",
            ColumnType::Text,
            "the complete program: the function, the code of its module that it needs, and the imports of its \
             examples",
        ),
        column("given", ColumnType::Text, "the code that the prompt gives, if any; an answer need not repeat it"),
        column(
            "examples",
            ColumnType::Examples,
            "all examples, shown and held out: `input` is the source of the keyword arguments, `output` the \
             `repr` of the returned value, and `error` the type and message of the exception; either `output` or \
             `error` is null; `origin` says where the input comes from: `doctest`, `test`, `call_site`, `model`, \
             `question`, `generator`, `rules` or `search` (null or `unknown` if an older release made it)",
        ),
        column("shown", ColumnType::Indices, "indices (from 0) of the examples that the prompt shows, in this order"),
        column("parameters", ColumnType::Names, "names of the function's parameters, in order"),
        column("lines", ColumnType::Count, "number of the function's executable statements, including nested ones"),
        column(
            "branches",
            ColumnType::Count,
            "number of branches of the function's `if`, `for`, `while`, `match` and `except` statements",
        ),
        column(
            "coverage",
            ColumnType::OptionalShare,
            "share of the statements that the examples reach; null if not measured",
        ),
        column("distinct_outputs", ColumnType::Count, "number of different values that the examples return"),
        column("top_output_share", ColumnType::Share, "share of the most frequent value among all returned values"),
        column("error_share", ColumnType::Share, "share of the examples that raise an exception"),
        column(
            "mutants",
            ColumnType::Count,
            "number of mutants: copies of the function with one small change; 0 if not measured",
        ),
        column("killed", ColumnType::Count, "number of mutants that have another result for at least one example"),
        column("killed_by_shown", ColumnType::Count, "number of mutants that have another result for a shown example"),
        column(
            "steps",
            ColumnType::OptionalCount,
            "for a deduction or an abduction, how many lines its call executes, counting each repetition; null for an \
             induction, and if not measured",
        )
        .since(12),
        column(
            "behaviour",
            ColumnType::Text,
            "equal for behavioural duplicates: functions that have the same results on a fixed set of inputs; empty if not \
             measured",
        )
        .since(4),
        column("prints", ColumnType::Flag, "whether `code` prints in some call; false if not measured").since(4),
        column("changes_arguments", ColumnType::Flag, "whether `code` changes an argument; false if not measured")
            .since(4),
        column("reviewed", ColumnType::Flag, "whether a trusted model has made all judgements of the function and its calls").since(4),
        column(
            "rewritten",
            ColumnType::Flag,
            "whether prompt, completion and measurements are those of a model's rewrite, which had the same \
             results as `code`",
        )
        .since(4),
        column(
            "blind_attempt",
            ColumnType::Text,
            "how the reviewing model fared on the prompt alone: `passed`; `differed` if its answer fitted the \
             shown examples but not the function, so that the prompt got a further example if it could; `failed`; \
             `unknown` if it could not be compared; or `none`",
        )
        .since(4),
        column(
            "generator",
            ColumnType::OptionalText,
            "Python source that runs after `code` and defines `generate(rng)`, which takes a `random.Random` and \
             returns the keyword arguments of one realistic call; a model wrote it; null if there is none",
        )
        .since(5),
        column(
            "parent",
            ColumnType::OptionalText,
            "if a model has derived the function, the id of its parent; else null",
        )
        .since(5),
        column("level", ColumnType::Count, "0 for a collected function; a derived one is one level above its parent")
            .since(5),
        column(
            "family",
            ColumnType::OptionalText,
            "equal for all functions that are derived from the same collected one; null at level 0",
        )
        .since(5),
        column(
            "episodes_only",
            ColumnType::Flag,
            "whether the prompt cannot show all rules of a derived function, so that only an episode is a fair \
             task",
        )
        .since(5),
        column(
            "switched_code",
            ColumnType::OptionalText,
            "for a variant, the source that all variants of its function share, with the switches and their \
             sentences; else null",
        )
        .since(6),
        column("switches", ColumnType::OptionalJson, "for a variant, whether each switch is on; else null").since(6),
        column("rules", ColumnType::OptionalCount, "for a variant, the number of rules that are on; else null")
            .since(6),
        column(
            "mended",
            ColumnType::Flag,
            "whether a model has fixed a bug in the function; `code` is then the fixed one",
        )
        .since(9),
        column(
            "original_code",
            ColumnType::OptionalText,
            "the program before a bug was fixed, or else before the names of its variables were masked; else null",
        )
        .since(9),
        column(
            "masked",
            ColumnType::Flag,
            "whether the function or its variables have names without meaning; a renamed function has `source_name` in `provenance`",
        )
        .since(11),
        column(
            "judgements",
            ColumnType::Names,
            "the judgements of a trusted model that the function has passed: `correct`, `nontrivial`, `inferable`, and \
             `realistic` for its calls",
        )
        .since(13),
        column(
            "verdict",
            ColumnType::OptionalText,
            "the fault that the reviewer has found in the function: `buggy`, `trivial` or `not_inferable`; null if it has \
             found none or was not asked",
        )
        .since(13),
        column("split", ColumnType::Text, "`train`, or `validation` for a sample that is held out").since(13),
        column(
            "tokens",
            ColumnType::OptionalCount,
            "number of tokens in the prompt and the completion, without a chat template; null unless `select --tokenizer` \
             has counted them",
        )
        .since(13),
        column(
            "meta",
            ColumnType::Json,
            "the path, repository and licence of the raw code, and the columns that `--keep-columns` names",
        ),
        column(
            "provenance",
            ColumnType::Json,
            "how the sample was made: model, prompt and its hash, seeds, Python version, sandbox image, pipeline \
             version and licence. `source_method` names the method from which a function was made",
        ),
    ]
}

/// The columns of `rejected/`. They are the fields of [`records::Rejection`].
pub const REJECTIONS: [Column; 5] = [
    column("id", ColumnType::Text, "id of the function, or `path:line` if a row or file could not be read"),
    column("stage", ColumnType::Text, "the stage that rejected it: `collect`, `write-inputs`, `execute` or `assemble`"),
    column("reason", ColumnType::Text, "the reason, one of a fixed set of names"),
    column("detail", ColumnType::Text, "an explanation in one line"),
    column("record", ColumnType::Json, "the complete function; for the stage `collect`, the raw row"),
];

impl ColumnType {
    /// The type in which Arrow and Parquet store the values.
    pub fn arrow_type(self) -> DataType {
        let text = |name| Field::new(name, DataType::Utf8, false);
        let optional_text = |name| Field::new(name, DataType::Utf8, true);
        let list_of_structs = |fields: Vec<Field>| list(DataType::Struct(fields.into()));

        match self {
            Self::Text | Self::OptionalText | Self::Json | Self::OptionalJson => DataType::Utf8,
            Self::Message(_) | Self::Conversation | Self::Messages => {
                list_of_structs(vec![text("role"), text("content")])
            }
            Self::Examples => list_of_structs(vec![
                text("input"),
                optional_text("output"),
                optional_text("error"),
                optional_text("origin"),
            ]),
            Self::Indices => list(DataType::Int32),
            Self::Names => list(DataType::Utf8),
            Self::Flag => DataType::Boolean,
            Self::Count | Self::OptionalCount => DataType::Int32,
            Self::Share | Self::OptionalShare => DataType::Float64,
        }
    }

    /// What the dataset card calls the type.
    pub(super) fn name_in_card(self) -> &'static str {
        match self {
            Self::Text => "string",
            Self::OptionalText => "string or null",
            Self::Message(_) | Self::Conversation | Self::Messages => "list of {role, content}",
            Self::Examples => "list of {input, output, error, origin}",
            Self::Indices => "list of int32",
            Self::Names => "list of string",
            Self::Flag => "bool",
            Self::Count => "int32",
            Self::OptionalCount => "int32 or null",
            Self::Share => "float64",
            Self::OptionalShare => "float64 or null",
            Self::Json => "JSON in a string",
            Self::OptionalJson => "JSON in a string, or null",
        }
    }

    /// Whether a value may be null.
    pub(super) fn is_optional(self) -> bool {
        matches!(self, Self::OptionalText | Self::OptionalCount | Self::OptionalShare | Self::OptionalJson)
    }
}

/// Returns the type of a list. The Parquet format calls the entries of a list `element`.
fn list(data_type: DataType) -> DataType {
    DataType::List(Arc::new(Field::new("element", data_type, false)))
}

/// The Arrow schema of `columns`.
pub fn schema(columns: &[Column]) -> Arc<Schema> {
    let field = |Column { name, column_type, .. }: &Column| {
        Field::new(*name, column_type.arrow_type(), column_type.is_optional())
    };
    Arc::new(Schema::new(columns.iter().map(field).collect::<Vec<_>>()))
}
