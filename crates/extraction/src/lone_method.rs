//! Turns a method that was cut out of its class into a function. The rows of the dataset CodeSearchNet contain such
//! methods. The object of a method is its `self` or `cls` parameter.

use markup::normalize;
use python::{AllowedImports, Module, with_module_for};

use crate::{
    Annotations, RepositoryFile,
    methods::{Extract, Outline},
};

/// Returns the source as a top-level function, if it is a single method that does not need its object. The result is
/// always `None` unless `imports.is_broad` is set, which the option `--collect broad` does.
pub fn standalone(source: &str, imports: &AllowedImports) -> Option<String> {
    let code = source.trim_start();
    let (before_parameters, parameters) = code.split_once('(')?;

    let is_static = code.starts_with("@staticmethod");
    let is_definition = is_static || code.starts_with("@classmethod") || before_parameters.starts_with("def ");
    let has_object = starts_with_object(parameters);
    let is_indented = indent_of(source).ends_with([' ', '\t']);
    let looks_like_method = has_object || is_static || is_indented;
    if !is_definition || !looks_like_method {
        return None;
    }

    // Without `@staticmethod`, the first parameter would be taken for the object once the method is in a class.
    let needs_static_decorator = !has_object && !is_static;
    let class = wrapped_in_class(&normalize(source), needs_static_decorator)?;
    with_module_for(&class, imports, |module| only_method_as_function(module, imports)).ok()?
}

/// Whether a list of parameters starts with `self` or `cls`, followed by a comma or an annotation.
fn starts_with_object(parameters: &str) -> bool {
    ["self", "cls"].iter().any(|name| {
        parameters.trim_start().strip_prefix(name).is_some_and(|rest| rest.trim_start().starts_with([',', ':']))
    })
}

/// Puts a class around a method, so that it can be parsed and extracted like any other method.
fn wrapped_in_class(method: &str, needs_static_decorator: bool) -> Option<String> {
    let lines: Vec<&str> = method.lines().skip_while(|line| line.trim().is_empty()).collect();
    let def_line = lines.iter().position(|line| line.trim_start().starts_with("def "))?;
    let (header, body) = lines.split_at(def_line + 1);
    let indent = match indent_of(lines[def_line]) {
        "" => lost_indent(body),
        indent => indent,
    };

    let mut class = String::from("class _:\n");
    if needs_static_decorator {
        class += &format!("{indent}@staticmethod\n");
    }
    for line in header {
        class += &format!("{indent}{}\n", line.trim_start());
    }
    for line in body {
        class += &format!("{line}\n");
    }
    Some(class)
}

/// Returns the indentation that the `def` line had before that line was trimmed. This is taken to be half of the
/// indentation of the body, because a method stands one level deep in its class, and its body two levels.
fn lost_indent<'a>(body: &[&'a str]) -> &'a str {
    let indents = body.iter().filter(|line| !line.trim().is_empty()).map(|line| indent_of(line));
    let body_indent = indents.filter(|indent| !indent.is_empty()).min_by_key(|indent| indent.len()).unwrap_or("  ");
    &body_indent[..body_indent.floor_char_boundary(body_indent.len() / 2)]
}

/// Returns the white space at the start of a text.
fn indent_of(text: &str) -> &str {
    &text[..text.len() - text.trim_start().len()]
}

/// Writes the method as a function, if the module is one class with one method that does not need its object.
fn only_method_as_function(module: &Module, imports: &AllowedImports) -> Option<String> {
    let [statement] = &module.statements[..] else { return None };
    let class = statement.node.as_class_def_stmt()?;
    if class.body.len() != 1 || !imports.is_broad {
        return None;
    }

    let outline = Outline::of(module);
    let method = outline.functions.first().filter(|method| outline.is_independent(method))?;
    let extract = Extract::of(&outline, method).ok()?;
    Some(extract.write(&RepositoryFile::new(module, imports), Annotations::All).source)
}

#[cfg(test)]
mod tests {
    use super::{AllowedImports, standalone};

    #[test]
    fn methods_become_functions() {
        let function = Some("def f(n):\n    return n + 1\n");
        let cases = [
            ("def f(self, n):\n        return n + 1\n", function),
            ("    def f(self, n):\r\n        return n + 1", function),
            ("@classmethod\n    def f(cls, n):\n        return n + 1\n", function),
            ("@staticmethod\n    def f(n):\n        return n + 1\n", function),
            ("    def f(n):\n        return n + 1\n", function),
            ("def f(self, n):\n        return n + self.k\n", None),
            ("def f(self, n):\n    return n\n\ndef g(n):\n    return n\n", None),
            ("def f(n):\n    return n + 1\n", None),
        ];
        for (source, expected) in cases {
            assert_eq!(standalone(source, &AllowedImports::new(&[], true)).as_deref(), expected, "{source}");
        }
    }
}
