//! What each top-level name of a file means, in a form that outlasts its syntax tree.

use std::sync::{Arc, OnceLock};

use foldhash::{HashMap, HashSet};
use ruff_text_size::Ranged;

use super::{
    AllowedImports, Module, SyntaxError,
    changes::changed_names,
    dependencies::postpones_annotations,
    imports::{Import, imports_of},
    optional_annotations::{Annotations, names_in, removals},
    presentation::syntax::{edited, rewritten},
    scope::defined_names,
    stdlib, with_module,
};

/// The search gives up if a function needs more lines than this, docstrings included. The sample would be too long.
pub(super) const MAX_LINES: usize = 400;

/// No plain value imitates those of these packages, so a function needs the annotations that name them.
const PACKAGES_WITH_VALUES: [&str; 10] =
    ["jax", "numpy", "pandas", "pathlib", "polars", "scipy", "sympy", "tensorflow", "torch", "xarray"];

/// The names that a file offers to the other files of its repository.
#[derive(Clone, Debug)]
pub struct RepositoryFile {
    names: HashMap<String, BoundName>,
    /// Imports of values that the module changes, such as `TABLE` in `TABLE["a"] = 1`.
    pub(super) changed_imports: Vec<Import>,
    pub(super) postpones_annotations: bool,
    /// The names that are imported twice in the same way. `names` has them as unusable.
    repeated_imports: HashMap<String, BoundName>,
}

/// The statement that binds a name. `index` is its position in the module.
#[derive(Clone, Debug)]
pub(super) enum BoundName {
    Definition {
        index: usize,
        source: Arc<str>,
        lines: usize,
        /// The names that it reads, found on demand. `None` if it contains an import, which may need the repository.
        reads: OnceLock<Option<Vec<String>>>,
        /// The same definition without the annotations that name code of the project, found on demand.
        lean: OnceLock<Box<BoundName>>,
    },
    /// The name is bound twice or under a condition, or the module changes its value.
    Unusable,
    Import {
        index: usize,
        import: Import,
    },
}

impl RepositoryFile {
    /// Parses the source of a file.
    ///
    /// # Errors
    /// The source is not valid Python.
    pub fn parse(source: &str, allowed_imports: &AllowedImports) -> Result<Self, SyntaxError> {
        with_module(source, |module| Self::new(module, allowed_imports))
    }

    /// The names that other files can import from this module.
    pub fn new(module: &Module, allowed_imports: &AllowedImports) -> Self {
        let statements = &module.statements;
        let (mut names, mut changed_imports) = (HashMap::<String, BoundName>::default(), Vec::new());
        let mut imported = HashSet::default();
        let changed = changed_names(statements.iter().map(|statement| statement.node));
        for (index, statement) in statements.iter().enumerate() {
            let mut imports: HashMap<&str, Import> = imports_of(statement.node, allowed_imports).into_iter().collect();
            let lines = memchr::memchr_iter(b'\n', module.source[statement.node.range()].as_bytes()).count() + 1;
            for name in statement.bound_names(module.source) {
                imported.extend(imports.contains_key(name).then_some(name));
                let bound = match imports.remove(name) {
                    import if changed.contains(name) => {
                        changed_imports.extend(import);
                        BoundName::Unusable
                    }
                    Some(import) => BoundName::Import { index, import },
                    None if lines <= MAX_LINES && defined_names(statement.node) == [name] => {
                        let source = module.statement_source(index).into();
                        BoundName::Definition { index, source, lines, reads: OnceLock::new(), lean: OnceLock::new() }
                    }
                    None => BoundName::Unusable,
                };
                names.entry(name.to_owned()).and_modify(|known| *known = BoundName::Unusable).or_insert(bound);
            }
        }
        let hidden = module.names_hidden_by_star_imports();
        imported.retain(|name| {
            matches!(names[*name], BoundName::Unusable) && !changed.contains(name) && !hidden.contains(name)
        });
        let repeated =
            (!imported.is_empty()).then(|| module.repeated_imports(allowed_imports, |name| imported.contains(name)));
        let repeated_imports = repeated
            .into_iter()
            .flatten()
            .map(|(name, (index, import))| (name.to_owned(), BoundName::Import { index, import }))
            .collect();
        names.extend(hidden.into_iter().map(|name| (name.to_owned(), BoundName::Unusable)));
        let postpones_annotations = statements.iter().any(|statement| postpones_annotations(statement.node));
        Self { names, changed_imports, postpones_annotations, repeated_imports }
    }

    /// Whether it has code to copy, and not only imports.
    pub fn has_definitions(&self) -> bool {
        self.names.iter().any(|(name, bound)| matches!(bound, BoundName::Definition { .. }) && !name.ends_with("__"))
    }

    pub(crate) fn binds(&self, name: &str) -> bool {
        self.names.contains_key(name)
    }

    fn bound(&self, name: &str) -> Option<&BoundName> {
        self.repeated_imports.get(name).or_else(|| self.names.get(name))
    }

    /// Whether an annotation with this name costs nothing, or cannot be left out.
    pub(crate) fn stays_in_annotations(&self, name: &str) -> bool {
        match self.bound(name) {
            None => stdlib::is_builtin(name),
            Some(BoundName::Import { import, .. }) => {
                import.is_allowed
                    || PACKAGES_WITH_VALUES.contains(&import.full_name().split('.').next().unwrap_or_default())
            }
            Some(_) => false,
        }
    }

    /// The flag of `collect` that would allow these names, if all are imported and one flag is enough.
    pub fn flag_for(&self, names: &[&str]) -> Option<String> {
        let full_name = |name: &&str| match self.bound(name)? {
            BoundName::Import { import, .. } => Some(import.full_name()),
            _ => None,
        };
        let full_names: Vec<String> = names.iter().map(full_name).collect::<Option<_>>()?;
        AllowedImports::flag_for(full_names.iter().map(String::as_str))
    }

    /// Whether the name is a builtin, or comes from an allowed import.
    pub fn is_standard(&self, name: &str) -> bool {
        self.bound(name).map_or_else(
            || stdlib::is_builtin(name),
            |bound| matches!(bound, BoundName::Import { import, .. } if import.is_allowed),
        )
    }

    /// What a search copies for a name. Without `annotations`, it takes statements only as they are.
    pub(super) fn meaning(&self, name: &str, annotations: Option<Annotations>) -> Option<&BoundName> {
        let bound = if annotations.is_some() { self.bound(name) } else { self.names.get(name) }?;
        let (BoundName::Definition { index, source, lines, lean, .. }, Some(Annotations::Needed)) =
            (bound, annotations)
        else {
            return Some(bound);
        };
        Some(lean.get_or_init(|| {
            let source = rewritten(source, |module| {
                let all = module.statements.iter().flat_map(|statement| removals(statement.node, source));
                let needless = all
                    .filter(|(annotation, _)| !names_in(annotation).iter().all(|name| self.stays_in_annotations(name)));
                edited(source, needless.map(|(_, edit)| edit).collect())
            });
            let (reads, lean) = Default::default();
            Box::new(BoundName::Definition { index: *index, source: source.into(), lines: *lines, reads, lean })
        }))
    }
}
