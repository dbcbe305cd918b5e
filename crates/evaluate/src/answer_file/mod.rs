//! Reads `--completions` for `solve` and `eval`: a table of answers, in any of the forms that the common tools write.
//!
//! A batch is a file of requests for a provider's batch API, or the output for such a file. The dataset's own answer is
//! the correct answer that is stored with a sample.

mod cell;
mod compat;

use std::{collections::BTreeSet, path::Path};

use llm::Answer;
use runtime::error::Failure;
use serde_json::{Map, Value};

pub use self::cell::{TRUNCATED_MARK, one_answer};
use self::cell::{listed, non_null};
use crate::table::{self, RowKind};

/// The provider's error message is cut after this many characters.
const MAX_FAILURE_CHARS: usize = 500;

/// Columns that hold nothing but a model's answers.
const ANSWERS: [&str; 6] = ["completion", "completions", "generation", "generations", "resps", "choices"];
/// Columns that may hold answers, or texts of the dataset. They are read only if a row has none of [`ANSWERS`].
const MAYBE_ANSWERS: [&str; 13] = [
    "response",
    "responses",
    "result",
    "answer",
    "answers",
    "output",
    "outputs",
    "message",
    "messages",
    "generated_text",
    "model_output",
    "prediction",
    "predictions",
];
/// Columns that may hold lists.
const LISTS: [&str; 10] = [
    "completions",
    "generations",
    "resps",
    "choices",
    "responses",
    "answers",
    "outputs",
    "messages",
    "predictions",
    "finish_reasons",
];
/// Columns that say why the model has stopped.
const REASONS: [&str; 5] = ["finish_reason", "finish_reasons", "stop_reason", "stop_reasons", "done_reason"];
/// Columns that hold the model's thoughts.
const THOUGHTS: [&str; 5] = ["reasoning", "reasoning_content", "reasonings", "thinking", "thoughts"];
/// All other columns that are read.
const OTHERS: [&str; 11] = [
    "id",
    "gen_answer_id",
    "custom_id",
    "doc.id",
    "doc.gen_answer_id",
    "error",
    "filter",
    "prompt",
    "turn",
    "round",
    "verdict",
];

/// Reads a table of answers. Its fields hold what differs between the commands.
pub struct AnswerTableReader<'a> {
    /// The names of the columns that may hold the id, the preferred one first.
    pub ids: [&'static str; 2],
    /// The command's own name for the column of answers.
    pub column: &'static str,
    /// Says, given an id and a text, whether the text is the dataset's own answer rather than a model's.
    pub is_own: &'a dyn Fn(&str, &str) -> bool,
}

/// The answers in one row.
pub struct AnswerRow {
    /// The id of the sample.
    pub id: String,
    /// The number of the attempt, if the row is from a batch of ours.
    pub attempt: Option<u32>,
    /// The prompt that was answered, if `solve` wrote the row to `answers/`. The prompt differs between its rounds.
    pub prompt: Option<String>,
    /// `None` stands for null. A request that has failed gives an answer that `is_filtered`.
    pub answers: Vec<Option<Answer>>,
}

/// The answers that one column of a row holds, or why it cannot be read.
struct AnswerColumn {
    name: &'static str,
    answers: Result<Vec<Option<Answer>>, String>,
}

/// What has been seen in the rows so far. Most of it ends up in warnings.
#[derive(Default)]
struct ReadingNotes {
    /// The columns from which answers were read.
    columns: BTreeSet<&'static str>,
    /// The columns that might have held answers, but were not read.
    unused_columns: BTreeSet<&'static str>,
    /// lm-eval repeats its rows for each of its filters. Only the rows with this first filter are read.
    filter: Option<Value>,
    /// The names of the columns of the first row.
    first_columns: String,
    /// Whether several messages of the assistant in `completion` were read as one answer.
    has_several_messages: bool,
    answers: u64,
    /// The number of answers that equal the dataset's own.
    own_answers: u64,
    /// The number of rows that were left out, because they revise an earlier answer.
    revisions: u64,
    /// The number of requests that failed or were filtered.
    failed: u64,
    /// What the provider has said about the first of these requests.
    first_failure: String,
}

impl AnswerTableReader<'_> {
    /// Passes each row of a table, or of the tables in a folder, to `take`. Returns the hash of their bytes.
    ///
    /// # Errors
    /// [`Failure::Usage`] if a row lacks the id or the answers, or if it is unclear which column holds these.
    pub fn read(&self, path: &Path, mut take: impl FnMut(AnswerRow) -> Result<(), Failure>) -> Result<String, Failure> {
        let columns = [&ANSWERS[..], &MAYBE_ANSWERS, &REASONS, &THOUGHTS, &OTHERS].concat();
        let nullable = [self.column, "completion", "completions", "generation"];
        let kind = RowKind {
            flag: "--completions",
            name: "row",
            columns: &columns,
            list_columns: &LISTS,
            nullable: &nullable,
        };

        let mut notes = ReadingNotes::default();
        let mut hashes = Vec::new();
        for file in table::files(path, &kind)? {
            let (rows, hash) = table::rows::<Map<String, Value>>(&file, &kind)?;
            for (row, number) in rows.zip(1u64..) {
                let invalid =
                    |problem| Failure::Usage(format!("--completions {}: row {number} {problem}", file.display()));
                if let Some(answer_row) = self.row(&row?, &mut notes).map_err(invalid)? {
                    take(answer_row)?;
                }
            }
            hashes.push(hash);
        }

        notes.report_failed_requests(path)?;
        notes.warn();
        Ok(table::combined_hash(&hashes))
    }

    /// Reads one row. Returns `None` if it holds no attempt.
    fn row(&self, row: &Map<String, Value>, notes: &mut ReadingNotes) -> Result<Option<AnswerRow>, String> {
        let get = |name: &str| non_null(row.get(name));
        let is_from_batch = get("custom_id").is_some() && ANSWERS.into_iter().all(|name| get(name).is_none());
        let is_from_solve = ["round", "turn", "verdict"].iter().all(|name| get(name).is_some());
        let (id, attempt) = self.id_and_attempt(row, is_from_batch)?;

        // A turn above 0 revises an earlier answer, and is no attempt of its own. CSV has the number as a text.
        if is_from_solve && get("turn").is_some_and(|turn| *turn != 0 && turn != "0") {
            notes.revisions += 1;
            return Ok(None);
        }
        // A row with `resps` is from lm-eval, which repeats it for each filter. Only the first filter's rows are read.
        if get("resps").is_some()
            && let Some(filter) = get("filter")
        {
            let first_filter = notes.filter.get_or_insert_with(|| filter.clone());
            if first_filter != filter {
                return Ok(None);
            }
        }

        let answers = match get("error") {
            Some(error) if is_from_batch => vec![Some(cell::failed(error))],
            _ => self.answers(row, &id, notes)?,
        };
        let mut answers = with_finish_reasons(answers, row)?;
        add_thoughts(&mut answers, row);

        notes.count_answers(&answers, |text| (self.is_own)(&id, text));
        if notes.first_columns.is_empty() {
            notes.first_columns = listed(row.keys());
        }

        let prompt = if is_from_solve { get("prompt").and_then(Value::as_str).map(str::to_owned) } else { None };
        Ok(Some(AnswerRow { id, attempt, prompt, answers }))
    }

    /// Returns the id of the sample that a row answers, and the number of the attempt if the id includes one.
    fn id_and_attempt(&self, row: &Map<String, Value>, is_from_batch: bool) -> Result<(String, Option<u32>), String> {
        let get = |name: &str| non_null(row.get(name));
        // In the output of a batch, `id` names the request and not the sample.
        let preferred = if is_from_batch { "custom_id" } else { self.ids[0] };
        let names = [preferred, self.ids[0], self.ids[1], "custom_id", "doc.id", "doc.gen_answer_id"];
        let id = match names.into_iter().find_map(get) {
            Some(Value::String(id)) => id.clone(),
            Some(Value::Number(id)) => id.to_string(),
            _ => return Err(format!("has no `{}`; it has {}", self.ids[0], listed(row.keys()))),
        };

        if get("custom_id").is_some()
            && let Some((sample_id, attempt)) = compat::split_custom_id(&id)
        {
            return Ok((sample_id, Some(attempt)));
        }
        Ok((id, None))
    }

    /// Finds the one column of a row that holds the model's answers, and returns them.
    fn answers(
        &self,
        row: &Map<String, Value>,
        id: &str,
        notes: &mut ReadingNotes,
    ) -> Result<Vec<Option<Answer>>, String> {
        let mut candidates = Vec::new();
        for name in answer_columns(row) {
            // Some tables have a count in `generation`.
            let is_count = name == "generation" && row[name].is_number();
            if !row[name].is_null() && !is_count {
                candidates.push(read_column(name, &row[name], notes));
            }
        }

        self.drop_dataset_columns(&mut candidates, row, id);
        self.prefer_certain_columns(&mut candidates, notes);
        candidates.dedup_by(|a, b| a.answers == b.answers);

        match candidates.as_slice() {
            // The row has a column for answers, but no answer of the model in it.
            [] if answer_columns(row).next().is_some() => Ok(vec![None]),
            [] => Err(format!("has no `{}`; it has {}", self.column, listed(row.keys()))),
            [AnswerColumn { name, answers }] => {
                notes.columns.insert(name);
                answers.clone().map_err(|problem| format!("cannot be read: in `{name}`, {problem}"))
            }
            several => {
                let names = listed(several.iter().map(|column| column.name));
                Err(format!("has the columns {names}, and each may hold the answers; keep only the one that does"))
            }
        }
    }

    /// Drops the columns with the dataset's own answer, which a script may have copied next to the model's.
    ///
    /// Such columns are kept only if the row has no other column with answers. A column that only a model fills, such
    /// as `generation`, counts even if it is null: the dataset's answer must not stand in for a missing one.
    fn drop_dataset_columns(&self, candidates: &mut Vec<AnswerColumn>, row: &Map<String, Value>, id: &str) {
        let is_from_dataset = |column: &AnswerColumn| {
            ["completion", "output", "messages"].contains(&column.name)
                && matches!(column.answers.as_deref(), Ok([Some(only)]) if (self.is_own)(id, &only.text))
        };
        let is_model_column =
            |name: &str| ANSWERS.contains(&name) && !["completion", "completions", self.column].contains(&name);

        if answer_columns(row).any(is_model_column) || !candidates.iter().all(is_from_dataset) {
            candidates.retain(|column| !is_from_dataset(column));
        }
    }

    /// If some columns can hold nothing but a model's answers, drops all others.
    fn prefer_certain_columns(&self, candidates: &mut Vec<AnswerColumn>, notes: &mut ReadingNotes) {
        // `completion` is certain only if it is the command's own column for answers. For `eval` it is not, and may be
        // the column of that name in the samples.
        let is_certain = |column: &AnswerColumn| {
            ANSWERS.contains(&column.name) && (column.name != "completion" || self.column == column.name)
        };
        if !candidates.iter().any(is_certain) {
            return;
        }

        let unused = candidates.iter().filter(|column| !is_certain(column) && column.answers.is_ok());
        notes.unused_columns.extend(unused.map(|column| column.name));
        candidates.retain(is_certain);
    }
}

impl ReadingNotes {
    /// Counts the answers of a row. `is_own` says whether a text is the dataset's own answer.
    fn count_answers(&mut self, answers: &[Option<Answer>], is_own: impl Fn(&str) -> bool) {
        self.answers += answers.len() as u64;
        self.own_answers += answers.iter().flatten().filter(|answer| is_own(&answer.text)).count() as u64;

        for failure in answers.iter().flatten().filter(|answer| answer.is_filtered) {
            self.failed += 1;
            if self.first_failure.is_empty() {
                self.first_failure = failure.text.chars().take(MAX_FAILURE_CHARS).collect();
            }
        }
    }

    /// Fails if all requests have failed, and warns if some have.
    fn report_failed_requests(&self, path: &Path) -> Result<(), Failure> {
        let Self { failed, answers, first_failure, .. } = self;
        if *failed == 0 {
            return Ok(());
        }
        if failed == answers {
            let problem =
                format!("all {failed} requests have failed, so there is no answer; the first: {first_failure}");
            return Err(Failure::Usage(format!("--completions {}: {problem}", path.display())));
        }

        tracing::warn!(
            "--completions: {failed} of {answers} requests have failed, and count as unanswered; the first: {first_failure}"
        );
        Ok(())
    }

    fn warn(&self) {
        let Self { answers, own_answers, revisions, .. } = self;
        let columns = listed(&self.columns);
        if !self.unused_columns.is_empty() {
            tracing::warn!(
                "--completions: the answers are read from {columns}, not from {}",
                listed(&self.unused_columns)
            );
        }

        // At least half of the answers are the dataset's own.
        if 2 * own_answers >= (*answers).max(1) {
            tracing::warn!(
                "--completions: {own_answers} of the {answers} answers in {columns} equal the dataset's own; check that \
                 this column holds what the model has written. The file has {}",
                self.first_columns
            );
        }
        if self.has_several_messages {
            tracing::warn!(
                "--completions: all messages in `completion` are one answer; for several, call it `completions`"
            );
        }
        if *revisions > 0 {
            tracing::warn!("--completions: answers in further turns are no attempts, so {revisions} are left out");
        }
    }
}

/// Returns the names of the columns of a row that may hold answers.
fn answer_columns(row: &Map<String, Value>) -> impl Iterator<Item = &'static str> {
    ANSWERS.into_iter().chain(MAYBE_ANSWERS).filter(|name| row.contains_key(*name))
}

fn read_column(name: &'static str, value: &Value, notes: &mut ReadingNotes) -> AnswerColumn {
    // To TRL, all messages of a `completion` are one answer.
    if name == "completion"
        && let Value::Array(messages) = value
        && messages.len() > 1
        && messages.iter().all(|message| message["role"] == "assistant")
    {
        notes.has_several_messages = true;
        return AnswerColumn { name, answers: Ok(vec![Some(cell::message(value))]) };
    }

    AnswerColumn { name, answers: cell::answers_in(&unquoted(name, value)) }
}

/// Marks the answers that were cut off or filtered, if a column of the row says why the model has stopped.
fn with_finish_reasons(answers: Vec<Option<Answer>>, row: &Map<String, Value>) -> Result<Vec<Option<Answer>>, String> {
    let Some((name, reasons)) = REASONS.iter().find_map(|name| Some((name, non_null(row.get(*name))?))) else {
        return Ok(answers);
    };

    let count = answers.len();
    let reasons = one_for_each(reasons, count).ok_or(format!("has {count} answers, but not as many `{name}`"))?;
    Ok(answers.into_iter().zip(reasons).map(|(answer, reason)| cell::ended(answer, &reason)).collect())
}

/// Gives each answer its thoughts, if a column of the row holds them. If the column has a single text and the row has
/// several answers, the text is not used.
fn add_thoughts(answers: &mut [Option<Answer>], row: &Map<String, Value>) {
    let Some(column) = THOUGHTS.into_iter().find_map(|name| non_null(row.get(name))) else { return };
    if column.is_string() && answers.len() != 1 {
        return;
    }

    let Some(all_thoughts) = one_for_each(column, answers.len()) else { return };
    for (answer, thoughts) in answers.iter_mut().zip(all_thoughts) {
        if let (Some(answer), Value::String(thoughts)) = (answer, thoughts) {
            answer.reasoning = thoughts;
        }
    }
}

/// Parses a list or an object that a tool has saved as text. Any other cell is returned as it is.
///
/// The answer to a deduction task, which asks for the result of a call, may be the text of a list too. So the parsed
/// value is used only if it seems to hold answers.
fn unquoted(column: &str, cell: &Value) -> Value {
    let is_answer = |value: &Value| match value {
        Value::String(text) => ["```", "def ", "</think>"].iter().any(|sign| text.contains(sign)),
        Value::Array(_) => column == "resps",
        _ => {
            ["choices", "message", "finish_reason", "role", "status_code"].iter().any(|name| value.get(name).is_some())
        }
    };
    let holds_answers = |value: &Value| match value {
        Value::Array(items) => items.iter().any(is_answer),
        _ => is_answer(value),
    };

    cell.as_str().and_then(tables::nested_value).filter(holds_answers).unwrap_or_else(|| cell.clone())
}

/// Returns one value for each of `count` answers. The cell holds either a list of them, or one value for all.
/// Returns `None` if the list has another length.
fn one_for_each(cell: &Value, count: usize) -> Option<Vec<Value>> {
    let parsed = cell.as_str().and_then(tables::nested_value);
    let Value::Array(items) = parsed.as_ref().unwrap_or(cell) else { return Some(vec![cell.clone(); count]) };

    let mut values = Vec::new();
    for item in items {
        match item {
            Value::Array(nested) => values.extend_from_slice(nested),
            _ => values.push(item.clone()),
        }
    }
    (values.len() == count).then_some(values)
}
