//! Writes the file of `--requests`. It has the format of OpenAI's Batch API, which `vllm run-batch` also reads.

use std::path::{Path, PathBuf};

use evaluate::{
    answer_index::custom_id,
    model::{ModelSettings, attempt_key},
};
use llm::{Request, batch::write_request_files, request_seed};
use records::Sample;
use runtime::error::Failure;

use crate::input::InputShard;

/// Writes the requests that a server would get for the first prompts. Returns a description of the files.
///
/// # Errors
/// A setting is wrong, or a file cannot be read or written.
pub fn write(path: &Path, shards: &[InputShard], attempts: u32, asked: ModelSettings) -> Result<String, Failure> {
    let ModelSettings { llm: settings, seed, .. } = asked;
    let template = asked.template()?;
    let model = settings.model.as_deref().ok_or_else(|| Failure::Usage("--requests needs --model NAME".into()))?;

    let requests_about = |sample: Result<Sample, Failure>| -> Result<Vec<_>, Failure> {
        let sample = sample?;
        let question = template.render(&sample.prompt, &sample.function_name)?;
        let request = |attempt| {
            // `solve` derives the seed of a request from `ROUND/ATTEMPT`, and first prompts are round 0. So this is the
            // seed that it would send to a server.
            let seed = request_seed(seed, &attempt_key(&sample.id, format!("0/{attempt}")));
            Ok((custom_id(&sample.id, attempt), Request::for_batch(settings, model, &question, seed)?))
        };
        Ok((0..attempts).map(request).collect())
    };

    let samples = shards.iter().flat_map(InputShard::samples);
    let requests = samples
        .flat_map(|sample| requests_about(sample.map_err(Failure::from)).unwrap_or_else(|failure| vec![Err(failure)]));
    let counts = write_request_files(requests, |index| numbered(path, index))?;

    // If a file has the next number after ours, an earlier command wrote more files than this one.
    let stale = numbered(path, counts.len());
    if stale.exists() {
        tracing::warn!(file = %stale.display(), "this file is from an earlier command; do not send it");
    }

    let line = |(index, count)| format!("{}: {count} requests\n", numbered(path, index).display());
    let files: String = counts.into_iter().enumerate().map(line).collect();
    Ok(files + "Nothing was sent. Give the output of the batch to --completions, as one file or as a folder.")
}

/// Returns the path of the file with this index: `NAME.jsonl`, `NAME-2.jsonl` and so on.
fn numbered(first: &Path, index: usize) -> PathBuf {
    let stem = first.file_stem().unwrap_or_default().display();
    let extension = first.extension().map(|extension| format!(".{}", extension.display())).unwrap_or_default();
    if index == 0 { first.to_owned() } else { first.with_file_name(format!("{stem}-{}{extension}", index + 1)) }
}
