//! The result for one module: which of its own values may change, and which imported ones.

use foldhash::{HashMap, HashSet};
use python::{Import, Module};

use super::{
    heap::{Change, ChangeKind, Heap, MAX_DEPTH, Object},
    mutability::Mutability,
    walker::{Walker, WatchedValue},
};

/// Which code of a module is followed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Extent {
    /// The code that may run when the module is imported.
    Import,
    /// Also the functions that another file could call.
    AllFunctions,
}

/// What the code of a module may change. Each number is a line that does so.
#[derive(Clone, Debug, Default)]
pub(crate) struct ModuleChanges {
    pub(super) own_names: HashMap<String, OwnChange>,
    /// The changed values in the bodies of its classes.
    pub class_attributes: HashSet<String>,
    /// Code that reaches variables without naming them, as `globals()` does.
    pub(super) reads_any_name: Option<u32>,
    /// Code that assigns variables without naming them, as `exec` does.
    pub(super) writes_any_name: Option<u32>,
    pub(super) imported: Vec<ImportedChange>,
    /// The imports that run.
    pub imports: Vec<Import>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct OwnChange {
    pub kind: ChangeKind,
    pub line: u32,
}

/// A change of something in another module.
#[derive(Clone, Debug)]
pub(super) struct ImportedChange {
    /// The full name, such as `tables.RATES`.
    pub path: String,
    pub kind: ChangeKind,
    /// How deep inside that value the changed object is.
    pub depth: u8,
    pub line: u32,
}

impl ModuleChanges {
    pub fn of(module: &Module, extent: Extent) -> Self {
        let mut walker = Walker::new(module);
        walker.follow_import(module);
        if extent == Extent::AllFunctions {
            walker.follow_all_functions();
        }

        walker.follow_operators();
        pass_changes_on(&mut walker.heap, &walker.watched);

        let mut changes = Self { imports: std::mem::take(&mut walker.imports), ..Self::default() };
        changes.add_own(module, &mut walker);
        changes.add_imported(module, walker);
        changes
    }

    fn add_own(&mut self, module: &Module, walker: &mut Walker) {
        let Walker { heap, watched, .. } = walker;
        let mut add = |name: &str, kind, offset| {
            let change = OwnChange { kind, line: module.line(offset) };
            let known = self.own_names.entry(name.to_owned()).or_insert(change);
            *known = change.min(*known);
        };

        for value in watched.iter() {
            if let Some(change) = outermost_changes(heap, value.variable, value.mutability).next() {
                add(value.owner, change.kind, change.offset);
                self.class_attributes.extend(value.attribute.map(str::to_owned));
            }
        }
        for (name, offset) in &walker.replaced_functions {
            add(name, ChangeKind::Replaced, *offset);
        }

        // `cls.count += 1` may concern any class whose methods run.
        if let Some(offset) = heap.marks(walker.any_class).written {
            let classes = watched.iter().filter(|value| value.mutability == Mutability::Class);
            for class in classes.filter(|class| walker.running_names.contains(class.owner)) {
                add(class.owner, ChangeKind::Written, offset);
            }
        }

        let namespace = *heap.marks(walker.namespace);
        self.reads_any_name = namespace.read.map(|offset| module.line(offset));
        self.writes_any_name = namespace.written.map(|offset| module.line(offset));
    }

    fn add_imported(&mut self, module: &Module, mut walker: Walker) {
        let mut changes = walker.imported_changes;
        for (path, object) in walker.imported {
            let of_object = outermost_changes(&mut walker.heap, object, Mutability::UNKNOWN);
            changes.extend(of_object.map(|change| (path.clone(), change)));
        }

        changes.sort_by_key(|(path, change)| (path.clone(), change.kind, change.offset));
        changes.dedup_by_key(|(path, change)| (path.clone(), change.kind));
        for (path, Change { kind, depth, offset }) in changes {
            self.imported.push(ImportedChange { path, kind, depth, line: module.line(offset) });
        }
    }
}

/// Merges each value that is changed in any way with the objects that it was made of.
fn pass_changes_on(heap: &mut Heap, watched: &[WatchedValue]) {
    // Later values are made of earlier ones, so in the opposite order a second round is rarely needed.
    let mut apart = Vec::from_iter(watched.iter().filter_map(|value| Some((value.variable, value.origin?))));
    for (variable, origin) in &apart {
        let is_lazy = heap.marks(*origin).is_lazy;
        heap.marks(*variable).is_lazy |= is_lazy;
    }
    apart.reverse();

    loop {
        heap.touch_exposed();
        let count_before = apart.len();
        apart.retain(|&(variable, origin)| {
            let is_changed = outermost_changes(heap, variable, Mutability::UNKNOWN).next().is_some();
            if is_changed {
                heap.merge(variable, origin);
            }
            !is_changed
        });

        if apart.len() == count_before {
            return;
        }
    }
}

/// Returns the outermost write into a value, and then the outermost other change, as far as the value can be changed.
fn outermost_changes(heap: &mut Heap, object: Object, mutability: Mutability) -> impl Iterator<Item = Change> + use<> {
    let mut written = None;
    let mut touched = None;

    let mut part = Some(object);
    for depth in 0..MAX_DEPTH {
        let Some(object) = part else { break };
        let marks = *heap.marks(object);
        let change_of = |kind| move |offset| Change { kind, depth, offset };

        if mutability.can_be_written(depth) {
            written = written.or(marks.written.map(change_of(ChangeKind::Written)));
        }
        if mutability.can_be_touched(depth) {
            let used_up = marks.read.filter(|_| marks.is_lazy && mutability == Mutability::UNKNOWN);
            touched = touched.or(marks.touched.or(used_up).map(change_of(ChangeKind::Touched)));
        }
        part = heap.known_content(object);
    }
    written.into_iter().chain(touched)
}
