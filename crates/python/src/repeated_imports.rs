//! Finds the names that a module binds several times, but always by importing the same thing.

use foldhash::HashMap;

use crate::{AllowedImports, Import, Module, imports_of, scope::defined_names, statement::is_import, syntax::Nodes};

/// The imports of one name that all mean the same.
pub struct RepeatedImport {
    /// The index of the first top-level statement that imports the name.
    pub first_index: usize,
    /// One import that does the work of all of them.
    pub import: Import,
}

impl Module<'_> {
    /// Looks at the names for which `is_repeated` is true, and returns those that have only one meaning.
    pub fn repeated_imports(
        &self,
        allowed: &AllowedImports,
        is_repeated: impl Fn(&str) -> bool,
    ) -> HashMap<&str, RepeatedImport> {
        // A name with several meanings has the value `None`.
        let mut meanings = HashMap::<&str, Option<RepeatedImport>>::default();

        for (index, statement) in self.statements.iter().enumerate() {
            let mut names = statement.bound_names(self.source);
            names.retain(|name| is_repeated(name));
            if names.is_empty() {
                continue;
            }

            let nodes = Nodes::of([statement.node]);
            let imports = nodes.statements.iter().flat_map(|node| imports_of(node, allowed));
            for (name, import) in imports.filter(|(name, _)| names.contains(name)) {
                if let Some(meaning) = meanings.get_mut(name) {
                    *meaning = meaning.take().and_then(|earlier| earlier.joined_with(import));
                } else {
                    meanings.insert(name, Some(RepeatedImport { first_index: index, import }));
                }
            }

            for name in names_bound_without_import(&nodes).filter(|name| names.contains(name)) {
                meanings.insert(name, None);
            }
        }

        meanings.into_iter().filter_map(|(name, meaning)| Some((name, meaning?))).collect()
    }
}

impl RepeatedImport {
    /// Adds a later import of the name. Returns `None` if it imports something else.
    fn joined_with(self, later: Import) -> Option<Self> {
        if self.import.full_name() != later.full_name() {
            return None;
        }

        // An allowed import is preferred, and then the longer one: `import os.path` also does the work of `import os`.
        let import = std::cmp::max_by_key(self.import, later, |import| (import.is_allowed, import.name.len()));
        Some(Self { first_index: self.first_index, import })
    }
}

/// Returns the names that the code defines, assigns or deletes.
fn names_bound_without_import<'a>(nodes: &Nodes<'a>) -> impl Iterator<Item = &'a str> {
    let defined = nodes.statements.iter().copied().filter(|node| !is_import(node)).flat_map(defined_names);
    let variables = nodes.expressions.iter().copied().filter_map(|node| node.as_name_expr());
    let assigned = variables.filter(|name| !name.ctx.is_load()).map(|name| name.id.as_str());
    defined.chain(assigned)
}
