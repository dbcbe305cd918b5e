//! Measures the length of a row: in tokens if there is a `--tokenizer`, and in characters otherwise.
//!
//! A length is that of the texts as the output stores them, without special tokens and without a chat template.

use dataset::{
    input::Dataset,
    output::{Layout, documents::Document, rows::stored_texts},
};
use records::Sample;
use runtime::error::Failure;
use tokenizers::{EncodeOptions, Tokenizer};

use crate::SelectSettings;

pub(crate) struct Lengths {
    /// The tokenizer, and the hash of its file.
    tokenizer: Option<(Tokenizer, String)>,
    layout: Layout,
    has_documents: bool,
    /// Whether the column `tokens` of the input is still true of the output. Several inputs may have had different tokenizers.
    keeps_tokens: bool,
}

impl Lengths {
    pub fn new(inputs: &[Dataset], settings: &SelectSettings, layout: Layout) -> Result<Self, Failure> {
        let has_documents = settings.writes_documents();
        let keeps_tokens = !has_documents && matches!(inputs, [only] if only.layout.chat == layout.chat);

        let tokenizer = settings.tokenizer_file.as_ref().map(|file| {
            let name = settings.tokenizer.as_deref().unwrap_or_default();
            let bytes =
                std::fs::read(file).map_err(|error| Failure::Unavailable(format!("--tokenizer {name}: {error}")))?;
            let tokenizer = tokenizers::from_bytes(&bytes)
                .map_err(|error| Failure::Usage(format!("--tokenizer {name}: it is no tokenizer.json: {error}")))?;
            Ok::<_, Failure>((tokenizer, blake3::hash(&bytes).to_string()))
        });
        Ok(Self { tokenizer: tokenizer.transpose()?, layout, has_documents, keeps_tokens })
    }

    pub fn tokenizer_hash(&self) -> Option<&str> {
        self.tokenizer.as_ref().map(|(_, hash)| hash.as_str())
    }

    /// Returns the length of a sample's row, and updates its column `tokens`.
    pub fn measure(&self, sample: &mut Sample) -> Result<u32, Failure> {
        let length = if self.has_documents {
            self.length_of(&Document::text_of(sample))?
        } else {
            let [prompt, completion] = stored_texts(sample, self.layout);
            self.length_of(&prompt)? + self.length_of(&completion)?
        };

        let length = u32::try_from(length).unwrap_or(u32::MAX);
        sample.tokens =
            if self.tokenizer.is_some() { Some(length) } else { sample.tokens.filter(|_| self.keeps_tokens) };
        Ok(length)
    }

    fn length_of(&self, text: &str) -> Result<usize, Failure> {
        let Some((tokenizer, _)) = &self.tokenizer else { return Ok(text.chars().count()) };

        // The file of a tokenizer may ask to pad each text, or to cut it off.
        let options = EncodeOptions::no_specials().without_padding().without_truncation();
        let mut tokens = Vec::new();
        tokenizer
            .encode_into(text, &options, &mut tokens)
            .map_err(|error| Failure::Usage(format!("--tokenizer cannot read a sample: {error}")))?;
        Ok(tokens.len())
    }
}
