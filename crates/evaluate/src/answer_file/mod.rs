//! Reads `--completions` for `solve` and `eval`: a table of answers, in any of the forms that the common tools write.

mod cell;

use std::{collections::BTreeSet, path::Path};

use llm::Answer;
use runtime::error::Failure;
use serde_json::{Map, Value};

use self::cell::listed;
pub use self::cell::{TRUNCATED_MARK, one_answer};
use crate::table::{self, RowKind};

/// In the `custom_id` of a batch of version 0.3.0, this and the number of the attempt follow the id.
const ATTEMPT_MARK: &str = "#attempt-";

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
const REASONS: [&str; 5] = ["finish_reason", "finish_reasons", "stop_reason", "stop_reasons", "done_reason"];
const THOUGHTS: [&str; 5] = ["reasoning", "reasoning_content", "reasonings", "thinking", "thoughts"];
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

/// What differs between the commands.
pub struct Reader<'a> {
    /// The columns of the id, the preferred one first.
    pub ids: [&'static str; 2],
    /// The command's own name for the column of answers.
    pub column: &'static str,
    /// Whether a text is the dataset's own answer for an id.
    pub is_own: &'a dyn Fn(&str, &str) -> bool,
}

/// The answers in one row.
pub struct AnswerRow {
    /// The id of the sample.
    pub id: String,
    /// The number of the attempt, if the row is from a batch of ours.
    pub attempt: Option<u32>,
    /// The prompt that was answered, if the row is from `answers/`. Its rounds have different ones.
    pub prompt: Option<String>,
    /// `None` stands for null. A request that has failed gives an answer that `is_filtered`.
    pub answers: Vec<Option<Answer>>,
}

/// What the user should know about a file.
#[derive(Default)]
struct Notes {
    columns: BTreeSet<&'static str>,
    unused_columns: BTreeSet<&'static str>,
    /// lm-eval repeats its rows for each filter.
    filter: Option<Value>,
    first_columns: String,
    has_several_messages: bool,
    answers: u64,
    own_answers: u64,
    revisions: u64,
    /// Requests that failed or were filtered, and what the provider has said about the first.
    failed: u64,
    first_failure: String,
}

impl Reader<'_> {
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
        let (mut notes, mut hashes) = (Notes::default(), Vec::new());
        for file in table::files(path, &kind)? {
            let (rows, hash) = table::rows::<Map<String, Value>>(&file, &kind)?;
            for (row, number) in rows.zip(1u64..) {
                let invalid =
                    |problem| Failure::Usage(format!("--completions {}: row {number} {problem}", file.display()));
                self.row(&row?, &mut notes).map_err(invalid)?.map(&mut take).transpose()?;
            }
            hashes.push(hash);
        }
        let Notes { failed, answers, first_failure, .. } = &notes;
        if failed == answers && *failed > 0 {
            let problem =
                format!("all {failed} requests have failed, so there is no answer; the first: {first_failure}");
            return Err(Failure::Usage(format!("--completions {}: {problem}", path.display())));
        } else if *failed > 0 {
            tracing::warn!(
                "--completions: {failed} of {answers} requests have failed, and count as unanswered; the first: {first_failure}"
            );
        }
        notes.warn();
        Ok(if hashes.len() == 1 { hashes.concat() } else { blake3::hash(hashes.concat().as_bytes()).to_string() })
    }

    /// `None` if the row holds no attempt.
    fn row(&self, row: &Map<String, Value>, notes: &mut Notes) -> Result<Option<AnswerRow>, String> {
        let get = |name: &str| row.get(name).filter(|it| !it.is_null());
        // In the output of a batch, `id` is that of the request.
        let is_batch = get("custom_id").is_some() && ANSWERS.into_iter().all(|name| get(name).is_none());
        let first = if is_batch { "custom_id" } else { self.ids[0] };
        let names = [first, self.ids[0], self.ids[1], "custom_id", "doc.id", "doc.gen_answer_id"];
        let id = match names.into_iter().find_map(get) {
            Some(Value::String(id)) => id.clone(),
            Some(Value::Number(id)) => id.to_string(),
            _ => return Err(format!("has no `{}`; it has {}", self.ids[0], listed(row.keys()))),
        };
        let numbered = id.rsplit_once(ATTEMPT_MARK).and_then(|(id, it)| Some((id.to_owned(), Some(it.parse().ok()?))));
        let (id, attempt) = numbered.filter(|_| get("custom_id").is_some()).unwrap_or((id, None));
        let is_ours = ["round", "turn", "verdict"].iter().all(|it| get(it).is_some());
        if is_ours && get("turn").is_some_and(|it| *it != 0 && it != "0") {
            notes.revisions += 1;
            return Ok(None);
        }
        if get("resps").and(get("filter")).is_some_and(|it| notes.filter.get_or_insert_with(|| it.clone()) != it) {
            return Ok(None);
        }
        let mut answers = match get("error").filter(|_| is_batch) {
            Some(error) => vec![Some(cell::failed(error))],
            None => self.answers(row, &id, notes)?,
        };
        let count = answers.len();
        if let Some((name, reasons)) = REASONS.iter().find_map(|name| Some((name, get(name)?))) {
            let reasons =
                one_for_each(reasons, count).ok_or(format!("has {count} answers, but not as many `{name}`"))?;
            answers = answers.into_iter().zip(reasons).map(|(answer, reason)| cell::ended(answer, &reason)).collect();
        }
        let thoughts = THOUGHTS
            .into_iter()
            .find_map(get)
            .and_then(|it| one_for_each(it, count).filter(|_| count == 1 || !it.is_string()));
        for (answer, thoughts) in answers.iter_mut().zip(thoughts.into_iter().flatten()) {
            if let (Some(answer), Value::String(thoughts)) = (answer, thoughts) {
                answer.reasoning = thoughts;
            }
        }
        notes.answers += count as u64;
        for failure in answers.iter().flatten().filter(|it| it.is_filtered) {
            notes.failed += 1;
            if notes.first_failure.is_empty() {
                notes.first_failure = failure.text.chars().take(500).collect();
            }
        }
        notes.own_answers += answers.iter().flatten().filter(|it| (self.is_own)(&id, &it.text)).count() as u64;
        if notes.first_columns.is_empty() {
            notes.first_columns = listed(row.keys());
        }
        let prompt = get("prompt").and_then(Value::as_str).filter(|_| is_ours).map(str::to_owned);
        Ok(Some(AnswerRow { id, attempt, prompt, answers }))
    }

    /// The answers in the one column that holds them.
    fn answers(&self, row: &Map<String, Value>, id: &str, notes: &mut Notes) -> Result<Vec<Option<Answer>>, String> {
        let present = || ANSWERS.into_iter().chain(MAYBE_ANSWERS).filter(|name| row.contains_key(*name));
        let mut read = |name| match &row[name] {
            // To TRL, all messages of a `completion` are one answer.
            Value::Array(all)
                if name == "completion" && all.len() > 1 && all.iter().all(|it| it["role"] == "assistant") =>
            {
                notes.has_several_messages = true;
                (name, Ok(vec![Some(cell::message(&row[name]))]))
            }
            cell => (name, cell::answers_in(&unquoted(name, cell))),
        };
        // In other tables, `generation` is a count.
        let is_text = |name: &&str| !row[*name].is_null() && (*name != "generation" || !row[*name].is_number());
        let mut found: Vec<_> = present().filter(is_text).map(&mut read).collect();
        // A script may have kept the dataset's columns. Its own answer does not stand in for a missing one.
        let is_own = |answers: &[Option<Answer>]| matches!(answers, [Some(only)] if (self.is_own)(id, &only.text));
        let is_kept = |(name, answers): &(&str, Result<Vec<_>, _>)| {
            ["completion", "output", "messages"].contains(name) && answers.as_deref().is_ok_and(is_own)
        };
        if present().any(|name| ANSWERS[1..].contains(&name) && name != self.column && name != "completions")
            || !found.iter().all(is_kept)
        {
            found.retain(|it| !is_kept(it));
        }
        // For `eval`, `completion` is a column of the samples.
        let is_sure = |name: &str| ANSWERS.contains(&name) && (name != "completion" || self.column == name);
        if found.iter().any(|it| is_sure(it.0)) {
            notes.unused_columns.extend(found.iter().filter(|it| !is_sure(it.0) && it.1.is_ok()).map(|it| it.0));
            found.retain(|it| is_sure(it.0));
        }
        found.dedup_by(|a, b| a.1 == b.1);
        match found.as_slice() {
            [] if present().next().is_some() => Ok(vec![None]),
            [] => Err(format!("has no `{}`; it has {}", self.column, listed(row.keys()))),
            [(name, answers)] => {
                notes.columns.insert(name);
                answers.clone().map_err(|problem| format!("cannot be read: in `{name}`, {problem}"))
            }
            several => {
                let names = listed(several.iter().map(|it| it.0));
                Err(format!("has the columns {names}, and each may hold the answers; keep only the one that does"))
            }
        }
    }
}

impl Notes {
    fn warn(&self) {
        let Self { answers, own_answers, revisions, .. } = self;
        let columns = listed(&self.columns);
        if !self.unused_columns.is_empty() {
            tracing::warn!(
                "--completions: the answers are read from {columns}, not from {}",
                listed(&self.unused_columns)
            );
        }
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

/// Some tools save a list as text. But the answer to a deduction may be a list too, so its items must look like answers.
fn unquoted(column: &str, cell: &Value) -> Value {
    let is_answer = |it: &Value| match it {
        Value::String(text) => ["```", "def ", "</think>"].iter().any(|it| text.contains(it)),
        Value::Array(_) => column == "resps",
        _ => ["choices", "message", "finish_reason", "role", "status_code"].iter().any(|name| it.get(name).is_some()),
    };
    let holds_answers = |it: &Value| it.as_array().map_or_else(|| is_answer(it), |items| items.iter().any(is_answer));
    cell.as_str().and_then(tables::nested_value).filter(holds_answers).unwrap_or_else(|| cell.clone())
}

/// A list with an entry for each answer, or a value that holds for all of them.
fn one_for_each(cell: &Value, count: usize) -> Option<Vec<Value>> {
    match cell.as_str().and_then(tables::nested_value).as_ref().unwrap_or(cell) {
        Value::Array(items) => {
            let each = items.iter().flat_map(|it| it.as_array().cloned().unwrap_or_else(|| vec![it.clone()]));
            Some(each.collect::<Vec<_>>()).filter(|it| it.len() == count)
        }
        _ => Some(vec![cell.clone(); count]),
    }
}
