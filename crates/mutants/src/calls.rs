//! Makes the mutants of calls. They drop the call, call a similar function, or change the arguments.
//!
//! The parameter `whole` is always the call as an expression. The lists of names are separated by spaces.

use python::{
    literals::Literal,
    syntax::{last_name, text_of, variable},
};
use records::MutantKind as Kind;
use ruff_python_ast::{Expr, ExprCall, token::TokenKind};
use ruff_text_size::{Ranged, TextRange};

use crate::sites::SiteFinder;

/// Methods for which `x.f()` becomes `x`. Other methods are not listed, because without their call the next operation
/// would fail on every input.
const DROPPED_METHODS: &str = "capitalize casefold center difference expandtabs intersection ljust lower lstrip quantize \
    removeprefix removesuffix replace rjust rstrip strip swapcase title translate union upper zfill";
/// Functions for which `f(x)` becomes `x`.
const DROPPED_FUNCTIONS: &str = "abs basename ceil dedent dirname escape fabs floor normpath quote quote_plus reversed \
    round set sqrt unescape unquote";
/// Keyword arguments that are optional, and that usually change the result.
const DROPPED_KEYWORDS: &str = "base count default ensure_ascii fillvalue flags indent keepends key maxsplit ndigits \
    reverse rounding safe separators signed sort_keys start";
/// The string arguments of these functions get no mutants. They are names, formats or single characters, and the call
/// would fail with a changed string.
const WITH_FIXED_TEXTS: &str = "Decimal Fraction Struct TypeVar attrgetter bytearray bytes calcsize cast center decode \
    encode float from_bytes fromhex getLogger getattr group ljust maketrans namedtuple normalize ord pack rjust str \
    strptime to_bytes unpack unpack_from";

fn is_among(name: &str, words: &str) -> bool {
    words.split(' ').any(|word| word == name)
}

/// Returns the functions that somebody might call by mistake instead of the function `name`.
fn near_functions(name: &str, call: &ExprCall) -> &'static [&'static str] {
    let only_argument = if call.arguments.len() == 1 { call.arguments.args.first() } else { None };
    let may_be_fraction = |argument: &Expr| argument.is_bin_op_expr() && !crate::texts::is_sequence(argument);
    match name {
        "min" => &["max"],
        "max" => &["min"],
        "any" => &["all"],
        "all" => &["any"],
        "sum" if only_argument.is_some() => &["max"],
        "sorted" if only_argument.is_some() => &["list"],
        "round" | "ceil" if only_argument.is_some() => &["int"],
        "int" | "floor" if only_argument.is_some_and(may_be_fraction) => &["round"],
        _ => &[],
    }
}

/// Returns the methods that somebody might call by mistake instead of the method `name`. `is_of_module` says that the
/// callee is a function of a module, such as `re.split`.
fn near_methods(name: &str, argument_count: usize, is_of_module: bool) -> &'static [&'static str] {
    match name {
        "strip" => &["lstrip", "rstrip"],
        "lstrip" | "rstrip" => &["strip"],
        "splitlines" if argument_count == 0 => &["split"],
        "split" if argument_count == 2 && !is_of_module => &["rsplit"],
        "rsplit" if argument_count == 2 => &["split"],
        "find" => &["rfind"],
        "rfind" => &["find"],
        "rindex" => &["index"],
        "partition" => &["rpartition"],
        "rpartition" => &["partition"],
        "match" => &["search", "fullmatch"],
        "search" | "fullmatch" => &["match"],
        "floor" => &["ceil"],
        "ceil" => &["floor"],
        "title" => &["capitalize"],
        "capitalize" => &["title"],
        "isalpha" | "isdigit" | "isdecimal" | "isnumeric" => &["isalnum"],
        "isalnum" | "isupper" | "islower" => &["isalpha"],
        "ljust" => &["rjust"],
        "rjust" | "center" => &["ljust"],
        "popleft" => &["pop"],
        "bisect_left" => &["bisect_right"],
        "bisect" | "bisect_right" => &["bisect_left"],
        "urlsafe_b64encode" => &["b64encode"],
        _ => &[],
    }
}

impl SiteFinder<'_, '_> {
    /// Adds all mutants of a call.
    pub fn change_call(&mut self, whole: &Expr, call: &ExprCall) {
        let name = last_name(&call.func);
        if is_among(name, WITH_FIXED_TEXTS) {
            let keyword_values = call.arguments.keywords.iter().map(|keyword| &keyword.value);
            self.fixed_texts.extend(call.arguments.args.iter().chain(keyword_values).map(Ranged::range));
        }
        // With `*args`, the number of arguments is unknown. In `f(x)(y)`, the callee has no name of its own.
        if call.arguments.args.iter().any(Expr::is_starred_expr) || call.func.is_call_expr() {
            return;
        }

        // In `text.strip()`, the object is `text`. A module, as in `math.floor(x)`, is no object.
        let object = call.func.as_attribute_expr().map(|method| &*method.value).filter(|owner| !self.is_import(owner));

        self.drop_arguments(whole, call);
        self.change_binary_format(name, call);
        self.swap_callee(whole, call, object.is_none());
        match object {
            Some(object) => self.simplify_method_call(whole, call, object),
            None => self.simplify_function_call(whole, call),
        }
    }

    /// Adds the mutants that call a similar function or method.
    fn swap_callee(&mut self, whole: &Expr, call: &ExprCall, is_of_module: bool) {
        let name = last_name(&call.func);
        let Some(method) = call.func.as_attribute_expr() else {
            for other in near_functions(name, call) {
                self.add(Kind::Call, whole, call.func.range(), *other);
            }
            return;
        };

        for other in near_methods(name, call.arguments.len(), is_of_module) {
            if !self.anchors_make_equivalent(call, name, other) {
                self.add(Kind::Call, whole, method.attr.range(), *other);
            }
        }
    }

    /// Adds the mutants in which a method of `object` does only part of its work, or none of it.
    fn simplify_method_call(&mut self, whole: &Expr, call: &ExprCall, object: &Expr) {
        let name = last_name(&call.func);
        let source = self.module.source;
        let code = |expression: &Expr| as_operand(source, expression);

        match (name, &call.arguments.args[..]) {
            ("splitlines", _) => {
                self.replace(Kind::Call, whole, format!("[{}]", code(object)));
                self.replace(Kind::Call, whole, format!("{}.split('\\n')", code(object)));
            }
            ("split", []) => self.replace(Kind::Call, whole, format!("{}.split(' ')", code(object))),
            ("startswith" | "endswith", [part]) if !part.is_tuple_expr() => {
                self.replace(Kind::Call, whole, format!("({} in {})", code(part), code(object)));
            }
            ("get", [key, ..]) => self.replace(Kind::Call, whole, format!("{}[{}]", code(object), code(key))),
            ("replace", [_, _]) => self.add_argument(whole, call, ", 1"),
            ("sub", [_, text]) => self.limit_substitution(whole, call, text),
            _ => {}
        }

        if is_among(name, DROPPED_METHODS) {
            self.replace(Kind::Call, whole, code(object));
            self.note_dropped(name);
        }
    }

    /// Adds the mutants in which a function does only part of its work, or none of it.
    fn simplify_function_call(&mut self, whole: &Expr, call: &ExprCall) {
        let name = last_name(&call.func);
        let source = self.module.source;
        let is_defined_in_program = variable(&call.func).is_some_and(|callee| self.function_names.contains(&callee));
        let is_helper_with_one_argument = is_defined_in_program && call.arguments.args.len() == 1;

        match (name, &call.arguments.args[..]) {
            ("sub", [_, _, text]) => self.limit_substitution(whole, call, text),
            // This mutant joins the fields without quoting them.
            ("urlencode", [_]) => self.add_argument(whole, call, ", quote_via=lambda text, *_: text"),
            ("min" | "max", [first, second]) => {
                self.replace(Kind::Call, whole, as_operand(source, first));
                self.replace(Kind::Call, whole, as_operand(source, second));
            }
            (_, [first, ..]) if is_among(name, DROPPED_FUNCTIONS) || is_helper_with_one_argument => {
                self.replace(Kind::DroppedCall(name.to_owned()), whole, as_operand(source, first));
                self.note_dropped(name);
            }
            _ => {}
        }
    }

    /// Adds one mutant in which `sub` replaces only the first match in `text`, and one in which it replaces nothing.
    fn limit_substitution(&mut self, whole: &Expr, call: &ExprCall, text: &Expr) {
        self.add_argument(whole, call, ", count=1");
        self.replace(Kind::Call, whole, as_operand(self.module.source, text));
    }

    /// Adds an argument to a call that has only positional ones.
    fn add_argument(&mut self, whole: &Expr, call: &ExprCall, argument: &str) {
        // A generator without parentheses must be the only argument.
        let is_bare_generator =
            |argument: &Expr| argument.as_generator_expr().is_some_and(|generator| !generator.parenthesized);
        if !call.arguments.keywords.is_empty() || call.arguments.args.iter().any(is_bare_generator) {
            return;
        }

        // The new argument goes before a trailing comma and before the closing parenthesis, so `skip(1)` skips that
        // parenthesis.
        let mut tokens_backwards = self.module.tokens.in_range(call.arguments.range()).iter().rev().skip(1);
        if let Some(last) = tokens_backwards.find(|token| !token.kind().is_trivia() && token.kind() != TokenKind::Comma)
        {
            self.add(Kind::Call, whole, TextRange::empty(last.end()), argument);
        }
    }

    /// Gives a format of `struct` the other byte order, and its integers the other signedness.
    fn change_binary_format(&mut self, name: &str, call: &ExprCall) {
        if !is_among(name, "Struct pack unpack unpack_from") {
            return;
        }
        let Some(literal @ Expr::StringLiteral(format)) = call.arguments.args.first() else { return };
        let format = format.value.to_str();

        // `pack` writes the same bytes for a number that fits both the signed and the unsigned type. So it gets no
        // mutant of signedness.
        let other_signs: String = format.chars().map(with_other_signedness).collect();
        if name != "pack" && other_signs != format {
            self.replace(Kind::Pattern, literal, Literal::Str(other_signs).source());
        }

        // The byte order matters only for numbers of several bytes.
        let has_wide_number = format.contains(|code| "hilqHILQefd".contains(code));
        let other_order =
            if format.starts_with('<') { format.replace('<', ">") } else { format.replace(['>', '!'], "<") };
        if has_wide_number && other_order != format {
            self.replace(Kind::Pattern, literal, Literal::Str(other_order).source());
        }
    }

    /// Whether the call's pattern has an anchor with which the methods `name` and `other` do the same. For example,
    /// `search` is the same as `match` if the pattern starts with `^`.
    fn anchors_make_equivalent(&self, call: &ExprCall, name: &str, other: &str) -> bool {
        let involves_search = [name, other].contains(&"search");
        let involves_fullmatch = [name, other].contains(&"fullmatch");

        let used_patterns = self.patterns.iter().filter(|pattern| self.uses_pattern(call, pattern));
        used_patterns.filter_map(|pattern| text_of(pattern)).any(|pattern| {
            let has_start_anchor = pattern.starts_with('^') || pattern.starts_with(r"\A");
            let has_end_anchor = pattern.ends_with('$') || pattern.ends_with(r"\Z");
            (involves_search && has_start_anchor) || (involves_fullmatch && has_end_anchor)
        })
    }

    /// Adds one mutant for each keyword argument that the call can do without.
    fn drop_arguments(&mut self, whole: &Expr, call: &ExprCall) {
        let source = self.module.source;
        for keyword in &call.arguments.keywords {
            let name = keyword.arg.as_deref().unwrap_or_default();
            if matches!(name, "encoding" | "errors") {
                self.fixed_texts.push(keyword.value.range());
            }

            // Truth values and flags such as `re.I` have mutants of their own, so they are not dropped here.
            let is_spelled_out_flag = name == "flags" && !keyword.value.is_name_expr();
            if !is_among(name, DROPPED_KEYWORDS) || keyword.value.is_boolean_literal_expr() || is_spelled_out_flag {
                continue;
            }

            let next_token = self.module.tokens.after(keyword.end()).iter().find(|token| !token.kind().is_trivia());
            let comma = next_token.filter(|token| &source[token.range()] == ",");
            let end = comma.map_or(keyword.end(), Ranged::end);
            self.add(Kind::Call, whole, TextRange::new(keyword.start(), end), "");
        }
    }
}

/// Returns the code of an expression, in parentheses unless it binds tighter than any operator.
fn as_operand(source: &str, expression: &Expr) -> String {
    let code = &source[expression.range()];
    match expression {
        Expr::Name(_) | Expr::Call(_) | Expr::Attribute(_) | Expr::Subscript(_) => code.to_owned(),
        _ => format!("({code})"),
    }
}

/// Swaps the signed and the unsigned code of an integer in a format of `struct`. Other characters stay.
fn with_other_signedness(code: char) -> char {
    match code {
        'b' | 'h' | 'i' | 'l' | 'q' => code.to_ascii_uppercase(),
        'B' | 'H' | 'I' | 'L' | 'Q' => code.to_ascii_lowercase(),
        _ => code,
    }
}
