//! Collects what calls into imported modules show about their arguments.

use ruff_python_ast::Stmt;

use super::{
    evaluate::{Evaluator, NUMBER},
    graph::{Component, Trait, ValueId},
    kind::ValueKind,
    objects::kind_with_member,
    patterns::{formatted_times, matching_texts},
};
use crate::texts::{FragmentPosition, text_in};
use crate::topics::{Topic, has_word};
use python::{AllowedImports, imports_of, literals::Literal};

/// The attributes and methods by which an array of numpy is recognised.
const ARRAY_MEMBERS: &str = "T all any argmax argmin argsort astype cumsum dot dtype flatten max mean min ndim ravel \
                             reshape shape size squeeze std sum tolist transpose var";

/// The attributes and methods by which a data frame of pandas is recognised.
const FRAME_MEMBERS: &str =
    "assign columns dtypes groupby iterrows itertuples melt merge pivot_table select_dtypes set_index";
/// The attributes and methods by which a series is recognised.
const SERIES_MEMBERS: &str = "between map str to_frame unique value_counts";
/// The attributes and methods that both a data frame and a series have.
const PANDAS_MEMBERS: &str = "agg apply diff drop drop_duplicates dropna empty fillna head idxmax iloc isin isna isnull loc \
                              median notna notnull nunique pct_change quantile rank rename reset_index rolling shift \
                              sort_index sort_values tail to_dict to_numpy";

/// Whether `frame.name` is probably a column.
pub(super) fn is_column(name: &str) -> bool {
    [ARRAY_MEMBERS, FRAME_MEMBERS, PANDAS_MEMBERS, "at iat index name values"]
        .iter()
        .all(|members| !has_word(members, name))
}

impl Evaluator<'_> {
    /// Remembers the name under which a statement imports numpy or pandas, such as `np`.
    pub fn add_packages(&mut self, statement: &Stmt) {
        for (name, import) in imports_of(statement, &AllowedImports::all()) {
            match import.full_name().as_str() {
                "numpy" => self.graph.numpy = Some(name.to_owned()),
                "pandas" => self.graph.pandas = Some(name.to_owned()),
                _ => {}
            }
        }
    }

    /// Returns the result of a module's function. `full_name` is the function with its module, such as `os.path.join`.
    pub fn result_of_module_call(&mut self, full_name: &str, arguments: &[ValueId]) -> ValueId {
        let mut components = full_name.split('.');
        let module = components.next().unwrap_or_default();
        let name = components.next_back().unwrap_or_default();
        let Some(&first) = arguments.first() else { return self.graph.new_value() };

        if let Some(result) = self.known_result(module, name, arguments) {
            return result;
        }

        let kinds = match module {
            _ if name == "strptime" => self.note_time_format(arguments),
            "numpy" => self.note_numpy_call(full_name, name, first),
            _ => self.note_other_call(module, name, arguments),
        };
        for argument in arguments {
            self.graph.vote(*argument, kinds, 2);
        }
        self.graph.new_value()
    }

    /// Handles the functions whose result matters, because it is a pattern or stands for one of the arguments. Returns
    /// `None` for all others. There is at least one argument.
    fn known_result(&mut self, module: &str, name: &str, arguments: &[ValueId]) -> Option<ValueId> {
        let first = arguments[0];
        Some(match (module, name) {
            ("re", "compile") => self.new_pattern(first),
            ("re", _) if arguments.len() > 1 => {
                let pattern = self.new_pattern(first);
                self.result_of_pattern_method(pattern, name, &arguments[1..])
            }
            // The caller handles `strptime`, whatever its module is.
            (_, "strptime") => return None,
            ("unicodedata", "normalize") if arguments.len() > 1 => {
                self.graph.add_fragments(arguments[1], FragmentPosition::Inside, ["café", "Zürich", "señor"]);
                self.graph.vote(arguments[1], &[ValueKind::Str], 3)
            }
            ("os" | "ntpath" | "posixpath", _) => {
                arguments.iter().for_each(|argument| self.require_path(*argument));
                // `split` and `splitext` return a tuple. Any other result counts as the path itself.
                if name.starts_with("split") { self.graph.new_value() } else { first }
            }
            ("numpy", "array" | "asanyarray" | "asarray" | "atleast_1d") => self.vote_array(first),
            _ => return None,
        })
    }

    /// Notes that a value is a path. One that is already known as the name of a file keeps that topic.
    fn require_path(&mut self, value: ValueId) {
        self.graph.vote(value, &[ValueKind::Str], 12);
        let facts = self.graph.facts(value);
        let is_file_name = facts.topic.is_some_and(|topic| Topic::named("file") == Some(topic));
        if !is_file_name {
            facts.topic = Topic::named("path");
        }
    }

    /// For `strptime(text, format)`, adds a few sample timestamps in that format to the constants of `text`. Returns
    /// the likely kinds of all arguments.
    fn note_time_format(&mut self, arguments: &[ValueId]) -> &'static [ValueKind] {
        if let [text, format, ..] = *arguments
            && let Some(Literal::Str(format)) = self.graph.facts(format).constants.first()
        {
            let times = formatted_times(format).map(Literal::Str);
            self.graph.facts(text).constants.extend(times);
        }
        &[ValueKind::Str]
    }

    /// Notes what a function of numpy shows about its first argument. Returns the likely kinds of all arguments.
    fn note_numpy_call(&mut self, full_name: &str, name: &str, first: ValueId) -> &'static [ValueKind] {
        match name {
            "arange" | "empty" | "eye" | "full" | "identity" | "linspace" | "ones" | "zeros" => {
                self.graph.add_trait(first, Trait::Small);
                &[]
            }
            "abs" | "cos" | "exp" | "log" | "sin" | "sqrt" => &[ValueKind::Float, ValueKind::Array],
            _ if full_name.contains("linalg") || matches!(name, "diag" | "trace") => {
                self.vote_matrix(first);
                &[ValueKind::Array]
            }
            _ => {
                self.vote_array(first);
                &[ValueKind::Array]
            }
        }
    }

    /// Notes what a function of another module shows about single arguments. Returns the likely kinds of all arguments.
    fn note_other_call(&mut self, module: &str, name: &str, arguments: &[ValueId]) -> &'static [ValueKind] {
        let first = arguments[0];
        match (module, name) {
            ("struct", "unpack" | "unpack_from") if arguments.len() > 1 => {
                self.graph.vote(arguments[1], &[ValueKind::Bytes], 3);
                &[]
            }
            ("unicodedata", "bidirectional" | "category" | "combining" | "east_asian_width" | "name") => {
                self.require_character(first);
                let unusual = ["中", "é", "\u{301}", "\u{a0}"].map(|character| Literal::Str(character.into()));
                self.graph.facts(first).constants.extend(unusual);
                &[]
            }
            ("urllib", "urlparse" | "urlsplit" | "urljoin") | ("json", "loads") | ("base64", "b64decode") => {
                // The topics for `json` and `base64` have the names of these modules.
                self.graph.facts(first).topic = Topic::named(if module == "urllib" { "url" } else { module });
                &[ValueKind::Str]
            }
            ("itertools" | "heapq" | "bisect" | "statistics", _) | ("collections", "Counter" | "deque") => {
                self.graph.vote(first, &[ValueKind::List], 2);
                &[]
            }
            ("pandas", "to_datetime") => {
                let dates = Topic::named("date").into_iter().flat_map(|topic| &topic.texts);
                self.graph.set_choices(first, dates.cloned().map(Literal::Str).collect());
                &[]
            }
            ("pandas", _) => &[ValueKind::Series, ValueKind::Frame],
            ("scipy", _) => &[ValueKind::Float, ValueKind::Array],
            ("math", _) => NUMBER,
            ("base64" | "binascii" | "hashlib" | "zlib", _) | ("io", "BytesIO") => &[ValueKind::Bytes],
            ("html" | "json" | "re" | "shlex" | "string" | "textwrap" | "unicodedata" | "urllib", _) => {
                &[ValueKind::Str]
            }
            _ => &[],
        }
    }

    /// Adds the evidence that an object has the attribute or method `name`. Returns whether it belongs to numpy or pandas.
    pub fn add_member(&mut self, object: ValueId, name: &str) -> bool {
        self.graph.vote(object, kind_with_member(name).as_slice(), 4);

        if self.graph.numpy.is_some() && has_word(ARRAY_MEMBERS, name) {
            if name == "T" {
                self.graph.add_trait(object, Trait::Matrix);
            }
            self.vote_array(object);
            return true;
        }
        if self.graph.pandas.is_none() {
            return false;
        }

        let kinds: &[ValueKind] = if has_word(FRAME_MEMBERS, name) {
            &[ValueKind::Frame]
        } else if has_word(SERIES_MEMBERS, name) {
            &[ValueKind::Series]
        } else if has_word(PANDAS_MEMBERS, name) || has_word(ARRAY_MEMBERS, name) {
            &[ValueKind::Frame, ValueKind::Series]
        } else {
            return false;
        };
        self.graph.vote(object, kinds, 40);
        true
    }

    /// Records each string constant of `names` as the name of a column of `frame`.
    pub fn add_columns(&mut self, frame: ValueId, names: ValueId) {
        for name in self.graph.constants_of(names) {
            if let Literal::Str(name) = name {
                self.graph.component(frame, Component::Entry(name));
            }
        }
    }

    /// Returns a compiled regular expression. Its constants are texts that it matches.
    fn new_pattern(&mut self, source: ValueId) -> ValueId {
        self.graph.vote(source, &[ValueKind::Str], 2);
        let texts = match self.graph.facts(source).constants.first() {
            Some(Literal::Str(source)) => matching_texts(source).into_iter().map(Literal::Str).collect(),
            Some(Literal::Bytes(source)) => {
                let texts = matching_texts(&String::from_utf8_lossy(source));
                texts.into_iter().map(|text| Literal::Bytes(text.into_bytes())).collect()
            }
            _ => Vec::new(),
        };
        let source_text = self.graph.facts(source).constants.first().and_then(text_in);
        let is_anchored = source_text.is_some_and(|text| text.starts_with('^') && text.ends_with('$'));

        let pattern = self.graph.new_value();
        self.graph.add_trait(pattern, Trait::Pattern);
        if is_anchored {
            self.graph.add_trait(pattern, Trait::Piece(FragmentPosition::Whole));
        }
        self.graph.facts(pattern).constants = texts;
        pattern
    }

    /// Notes that the text which a method such as `search` gets should contain matches of the pattern.
    pub fn result_of_pattern_method(&mut self, pattern: ValueId, name: &str, arguments: &[ValueId]) -> ValueId {
        let kind = self.graph.facts(pattern).constants.first().map_or(ValueKind::Str, ValueKind::of);
        let text = self.graph.new_value_of(kind);

        let matches: Vec<String> = self.graph.facts(pattern).constants.iter().filter_map(text_in).collect();
        let is_anchored = self.graph.has_trait(pattern, Trait::Piece(FragmentPosition::Whole));
        let role =
            if name.ends_with("match") || is_anchored { FragmentPosition::Whole } else { FragmentPosition::Inside };
        self.graph.add_fragments(text, role, matches);

        // `sub` and `subn` take the replacement first.
        let text_position = if name.starts_with("sub") { 1 } else { 0 };
        if let Some(argument) = arguments.get(text_position) {
            self.graph.unify(*argument, text);
        }
        if name == "sub" { text } else { self.graph.new_value() }
    }
}
