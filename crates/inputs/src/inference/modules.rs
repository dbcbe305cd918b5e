//! Collects what calls into imported modules show about their arguments.

use ruff_python_ast::Stmt;

use super::{
    evaluate::{Evaluator, NUMBER},
    graph::{Part, Trait, Value},
    kind::Kind,
    objects::kind_with_member,
    patterns::{formatted_times, matching_texts},
};
use crate::texts::{FragmentPosition, text_in};
use crate::topics::{Topic, has_word};
use python::{AllowedImports, imports_of, literals::Literal};

/// The attributes and methods by which an array of numpy is recognised.
const ARRAY_MEMBERS: &str = "T all any argmax argmin argsort astype cumsum dot dtype flatten max mean min ndim ravel \
                             reshape shape size squeeze std sum tolist transpose var";

/// The same for a data frame of pandas.
const FRAME_MEMBERS: &str =
    "assign columns dtypes groupby iterrows itertuples melt merge pivot_table select_dtypes set_index";
/// The same for a series.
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

    /// `full_name` is the function with its module, such as `os.path.join`.
    pub fn result_of_module_call(&mut self, full_name: &str, arguments: &[Value]) -> Value {
        let mut parts = full_name.split('.');
        let (module, name) = (parts.next().unwrap_or_default(), parts.next_back().unwrap_or_default());
        let Some(&first) = arguments.first() else { return self.graph.new_value() };
        let kinds: &[Kind] = match (module, name) {
            ("re", "compile") => return self.new_pattern(first),
            ("re", _) if arguments.len() > 1 => {
                let pattern = self.new_pattern(first);
                return self.result_of_pattern_method(pattern, name, &arguments[1..]);
            }
            (_, "strptime") => {
                if let Some(Literal::Str(format)) =
                    arguments.get(1).and_then(|it| self.graph.facts(*it).constants.first())
                {
                    let times = formatted_times(format).map(Literal::Str);
                    self.graph.facts(first).constants.extend(times);
                }
                &[Kind::Str]
            }
            ("struct", "unpack" | "unpack_from") if arguments.len() > 1 => {
                self.graph.vote(arguments[1], &[Kind::Bytes], 3);
                &[]
            }
            ("unicodedata", "bidirectional" | "category" | "combining" | "east_asian_width" | "name") => {
                self.require_character(first);
                self.graph
                    .facts(first)
                    .constants
                    .extend(["中", "é", "\u{301}", "\u{a0}"].map(|it| Literal::Str(it.into())));
                &[]
            }
            ("unicodedata", "normalize") if arguments.len() > 1 => {
                self.graph.add_fragments(arguments[1], FragmentPosition::Inside, ["café", "Zürich", "señor"]);
                return self.graph.vote(arguments[1], &[Kind::Str], 3);
            }
            ("urllib", "urlparse" | "urlsplit" | "urljoin") | ("json", "loads") | ("base64", "b64decode") => {
                self.graph.facts(first).topic = Topic::named(if module == "urllib" { "url" } else { module });
                &[Kind::Str]
            }
            ("itertools" | "heapq" | "bisect" | "statistics", _) | ("collections", "Counter" | "deque") => {
                self.graph.vote(first, &[Kind::List], 2);
                &[]
            }
            ("os" | "ntpath" | "posixpath", _) => {
                for argument in arguments {
                    self.graph.vote(*argument, &[Kind::Str], 12);
                    let facts = self.graph.facts(*argument);
                    facts.topic = facts.topic.filter(|it| Topic::named("file") == Some(it)).or(Topic::named("path"));
                }
                return if name.starts_with("split") { self.graph.new_value() } else { first };
            }
            ("numpy", "arange" | "empty" | "eye" | "full" | "identity" | "linspace" | "ones" | "zeros") => {
                self.graph.facts(first).traits.insert(Trait::Small);
                &[]
            }
            ("numpy", "array" | "asanyarray" | "asarray" | "atleast_1d") => return self.vote_array(first, false),
            ("numpy", "abs" | "cos" | "exp" | "log" | "sin" | "sqrt") => &[Kind::Float, Kind::Array],
            ("numpy", _) => {
                self.vote_array(first, full_name.contains("linalg") || matches!(name, "diag" | "trace"));
                &[Kind::Array]
            }
            ("scipy", _) => &[Kind::Float, Kind::Array],
            ("pandas", "to_datetime") => {
                let dates = Topic::named("date")
                    .into_iter()
                    .flat_map(|topic| &topic.texts)
                    .map(|date| Literal::Str(date.to_string()));
                self.graph.facts(first).constants = dates.collect();
                self.graph.facts(first).traits.insert(Trait::Choice);
                &[]
            }
            ("pandas", _) => &[Kind::Series, Kind::Frame],
            ("math", _) => NUMBER,
            ("base64" | "binascii" | "hashlib" | "zlib", _) | ("io", "BytesIO") => &[Kind::Bytes],
            ("html" | "json" | "re" | "shlex" | "string" | "textwrap" | "unicodedata" | "urllib", _) => &[Kind::Str],
            _ => &[],
        };
        arguments.iter().for_each(|argument| _ = self.graph.vote(*argument, kinds, 2));
        self.graph.new_value()
    }

    /// Adds strong evidence that a value is an array. Returns the value.
    pub fn vote_array(&mut self, value: Value, is_matrix: bool) -> Value {
        self.graph.facts(value).traits.extend(is_matrix.then_some(Trait::Matrix));
        self.graph.vote(value, &[Kind::Array], 30)
    }

    /// Adds the evidence that an object has the attribute or method `name`. Returns whether it belongs to numpy or pandas.
    pub fn add_member(&mut self, object: Value, name: &str) -> bool {
        self.graph.vote(object, kind_with_member(name).as_slice(), 4);
        let kinds: &[Kind] = match name {
            _ if self.graph.numpy.is_some() && has_word(ARRAY_MEMBERS, name) => {
                self.vote_array(object, name == "T");
                return true;
            }
            _ if self.graph.pandas.is_none() => &[],
            _ if has_word(FRAME_MEMBERS, name) => &[Kind::Frame],
            _ if has_word(SERIES_MEMBERS, name) => &[Kind::Series],
            _ if has_word(PANDAS_MEMBERS, name) || has_word(ARRAY_MEMBERS, name) => &[Kind::Frame, Kind::Series],
            _ => &[],
        };
        self.graph.vote(object, kinds, 40);
        !kinds.is_empty()
    }

    /// Takes the constant texts in `names` for columns of a data frame.
    pub fn add_columns(&mut self, frame: Value, names: Value) {
        for name in self.graph.constants_of(names) {
            if let Literal::Str(name) = name {
                self.graph.part(frame, Part::Entry(name));
            }
        }
    }

    /// A compiled regular expression. Its constants are texts that it matches.
    fn new_pattern(&mut self, source: Value) -> Value {
        self.graph.vote(source, &[Kind::Str], 2);
        let texts = match self.graph.facts(source).constants.first() {
            Some(Literal::Str(source)) => matching_texts(source).into_iter().map(Literal::Str).collect(),
            Some(Literal::Bytes(source)) => {
                let texts = matching_texts(&String::from_utf8_lossy(source));
                texts.into_iter().map(|text| Literal::Bytes(text.into_bytes())).collect()
            }
            _ => Vec::new(),
        };
        let pattern = self.graph.new_value();
        self.graph.facts(pattern).traits.insert(Trait::Pattern);
        if self
            .graph
            .facts(source)
            .constants
            .first()
            .and_then(text_in)
            .is_some_and(|it| it.starts_with('^') && it.ends_with('$'))
        {
            self.graph.facts(pattern).traits.insert(Trait::Piece(FragmentPosition::Whole));
        }
        self.graph.facts(pattern).constants = texts;
        pattern
    }

    pub fn result_of_pattern_method(&mut self, pattern: Value, name: &str, arguments: &[Value]) -> Value {
        let kind = self.graph.facts(pattern).constants.first().map_or(Kind::Str, Kind::of);
        let text = self.graph.new_value_of(kind);
        let matches: Vec<String> = self.graph.facts(pattern).constants.iter().filter_map(text_in).collect();
        let is_anchored = self.graph.facts(pattern).traits.contains(&Trait::Piece(FragmentPosition::Whole));
        let role =
            if name.ends_with("match") || is_anchored { FragmentPosition::Whole } else { FragmentPosition::Inside };
        self.graph.add_fragments(text, role, matches);
        if let Some(argument) = arguments.get(usize::from(name.starts_with("sub"))) {
            self.graph.unify(*argument, text);
        }
        if name == "sub" { text } else { self.graph.new_value() }
    }
}
