//! Reads a function that was cut out of its class, as in the rows of CodeSearchNet.

use crate::{
    AllowedImports, Annotations, RepositoryFile,
    extract::{Extract, Outline},
    normalize, with_module_for,
};

/// The source as a top-level function, if it is a single method that does not need its object. `imports` must allow
/// methods.
pub fn standalone(source: &str, imports: &AllowedImports) -> Option<String> {
    let code = source.trim_start();
    let (before, parameters) = code.split_once('(')?;
    let has_object = ["self", "cls"].iter().any(|name| {
        parameters.trim_start().strip_prefix(name).is_some_and(|rest| rest.trim_start().starts_with([',', ':']))
    });
    let is_static = code.starts_with("@staticmethod");
    let is_definition = is_static || code.starts_with("@classmethod") || before.starts_with("def ");
    let is_indented = source[..source.len() - code.len()].ends_with([' ', '\t']);
    if !is_definition || !(has_object || is_static || is_indented) {
        return None;
    }
    let source = normalize(source);
    let lines: Vec<&str> = source.lines().skip_while(|line| line.trim().is_empty()).collect();
    let indent_of = |line: &str| line[..line.len() - line.trim_start().len()].to_owned();
    let header = lines.iter().position(|line| line.trim_start().starts_with("def "))?;
    let mut indent = indent_of(lines[header]);
    if indent.is_empty() {
        // The first line has lost its indentation. It was half of that of the body.
        let body = lines[header + 1..].iter().filter(|line| !line.trim().is_empty()).map(|line| indent_of(line));
        indent = body.filter(|indent| !indent.is_empty()).min_by_key(String::len).unwrap_or_else(|| "  ".into());
        indent.truncate(indent.floor_char_boundary(indent.len() / 2));
    }
    let mut class = String::from("class _:\n");
    if !has_object && !is_static {
        class += &format!("{indent}@staticmethod\n");
    }
    for (at, line) in lines.iter().enumerate() {
        class += &if at <= header { format!("{indent}{}\n", line.trim_start()) } else { format!("{line}\n") };
    }
    let only_method = |module: &crate::Module| {
        let [class] = &module.statements[..] else { return None };
        class.node.as_class_def_stmt().filter(|class| class.body.len() == 1 && imports.is_broad)?;
        let outline = Outline::of(module);
        let method = outline.functions.first().filter(|method| outline.is_independent(method))?;
        let extract = Extract::of(&outline, method).ok()?;
        Some(extract.write(&RepositoryFile::new(module, imports), Annotations::All).source)
    };
    with_module_for(&class, imports, only_method).ok()?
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
