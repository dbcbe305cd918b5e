//! Finds the names that several statements bind, all by importing the same thing.

use foldhash::HashMap;

use crate::{
    AllowedImports, Import, Module, imports_of, presentation::syntax::Nodes, scope::defined_names, statement::is_import,
};

impl Module<'_> {
    /// For each name that `is_repeated` and has only one meaning, the index of its first statement and the import.
    pub(super) fn repeated_imports(
        &self,
        allowed: &AllowedImports,
        is_repeated: impl Fn(&str) -> bool,
    ) -> HashMap<&str, (usize, Import)> {
        let mut meanings = HashMap::<&str, Option<(usize, Import)>>::default();
        for (index, statement) in self.statements.iter().enumerate() {
            let mut names = statement.bound_names(self.source);
            names.retain(|name| is_repeated(name));
            if names.is_empty() {
                continue;
            }
            let nodes = Nodes::of([statement.node]);
            for (name, import) in nodes.statements.iter().flat_map(|node| imports_of(node, allowed)) {
                if names.contains(&name) {
                    let known = meanings.entry(name).or_insert_with(|| Some((index, import.clone())));
                    *known = known.take().and_then(|(first, earlier)| Some((first, joined(earlier, import)?)));
                }
            }
            let defined = nodes.statements.iter().filter(|node| !is_import(node)).flat_map(|node| defined_names(node));
            let assigned =
                nodes.expressions.iter().filter_map(|node| node.as_name_expr()).filter(|name| !name.ctx.is_load());
            for name in defined.chain(assigned.map(|name| name.id.as_str())).filter(|name| names.contains(name)) {
                meanings.insert(name, None);
            }
        }
        meanings.into_iter().filter_map(|(name, meaning)| Some((name, meaning?))).collect()
    }
}

/// One import that does the work of both, as `import os.path` does for `import os`.
fn joined(one: Import, other: Import) -> Option<Import> {
    let is_same = one.full_name() == other.full_name();
    is_same.then(|| std::cmp::max_by_key(one, other, |import| (import.is_allowed, import.name.len())))
}
