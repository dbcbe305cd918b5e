//! Chooses the statements of an answer that run: the final definition of the function, and what that needs. Drafts,
//! tests and examples of use are left out.
//!
//! Each statement is a [`Piece`], and is identified by its index among all pieces of the answer. The final block is the
//! one with the final definition. A *binder* of a name is a piece that defines, assigns or imports that name.

use std::collections::{BTreeMap, BTreeSet};

use markup::blocks::{Block, BlockKind};
use python::stdlib::is_builtin;

use super::statements::{Names, Piece, StatementKind};

/// The index of the block that collects the code inside sentences and interactive sessions.
const QUOTED_CODE_BLOCK: usize = 0;

/// The calls that belong to a script, and not to the setup of a function. So does `print`, unless the setup needs it.
const SCRIPT_CALLS: [&str; 12] = [
    "input",
    "exit",
    "quit",
    "help",
    "sleep",
    ".exit",
    "._exit",
    ".main",
    ".testmod",
    ".sleep",
    ".timeit",
    ".parse_args",
];

/// Lists for each name the indices of some pieces, in ascending order.
struct PiecesByName<'a>(BTreeMap<&'a str, Vec<usize>>);

impl<'a> PiecesByName<'a> {
    /// Lists each piece under the names that `names_of` returns for it.
    fn new(pieces: &'a [Piece], names_of: fn(&Piece) -> &Names) -> Self {
        let mut lists: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
        for (index, piece) in pieces.iter().enumerate() {
            for name in names_of(piece) {
                lists.entry(name).or_default().push(index);
            }
        }
        Self(lists)
    }

    fn get(&self, name: &str) -> impl Iterator<Item = usize> {
        self.0.get(name).into_iter().flatten().copied()
    }

    fn has(&self, name: &str) -> bool {
        self.0.contains_key(name)
    }

    fn names(&self) -> impl Iterator<Item = &'a str> {
        self.0.keys().copied()
    }
}

/// How surely a piece that binds the name of the function is meant as its definition, from least to most surely.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum DefinitionRank {
    Unlikely,
    Import,
    Assignment,
    /// A definition inside a sentence or an interactive session.
    Quoted,
    Definition,
}

/// Returns the index of the final definition of `name`. Among pieces of the same rank, a later turn wins, then a block
/// inside a tag such as `<answer>`, and then the later piece.
fn final_definition(name: &str, blocks: &[Block], pieces: &[Piece], binders: &PiecesByName) -> Option<usize> {
    let is_defined_or_imported = |other_name: &String| {
        let first_binder = binders.get(other_name).next();
        first_binder
            .is_some_and(|index| matches!(pieces[index].kind, StatementKind::Definition | StatementKind::Import))
    };
    let rank = |piece: &Piece| {
        let is_python = blocks[piece.block].kind != BlockKind::OtherLanguage;
        match piece.kind {
            StatementKind::Definition if piece.block == QUOTED_CODE_BLOCK => DefinitionRank::Quoted,
            StatementKind::Definition => DefinitionRank::Definition,
            StatementKind::Broken if is_python => DefinitionRank::Definition,
            // `f = cache(f)` only changes an earlier definition.
            StatementKind::Alias | StatementKind::Other if piece.reads.contains(name) => DefinitionRank::Unlikely,
            // `f = g` is as good as a definition if `g` is defined or imported.
            StatementKind::Alias if is_python && piece.reads_now.iter().all(is_defined_or_imported) => {
                DefinitionRank::Definition
            }
            StatementKind::Alias | StatementKind::Other => DefinitionRank::Assignment,
            StatementKind::Import => DefinitionRank::Import,
            StatementKind::Broken | StatementKind::Stub | StatementKind::Usage => DefinitionRank::Unlikely,
        }
    };

    binders.get(name).max_by_key(|index| {
        let piece = &pieces[*index];
        let block = &blocks[piece.block];
        (rank(piece), block.turn, block.is_tagged)
    })
}

/// Returns `name` and the names of all functions and classes that use it, directly or through each other.
fn with_callers<'a>(name: &'a str, pieces: &'a [Piece]) -> BTreeSet<&'a str> {
    let readers = PiecesByName::new(pieces, |piece| &piece.reads);
    let mut callers = BTreeSet::new();
    let mut waiting = vec![name];

    while let Some(callee) = waiting.pop() {
        let is_new = callers.insert(callee);
        if !is_new {
            continue;
        }
        for reader in readers.get(callee).map(|index| &pieces[index]) {
            if reader.kind == StatementKind::Definition {
                waiting.extend(reader.binds.iter().map(String::as_str));
            }
        }
    }
    callers
}

/// Returns for each block the index of its first piece that calls one of the `callers`. In the final block, only the
/// pieces after the `definition` count.
fn first_calls(pieces: &[Piece], definition: usize, callers: &BTreeSet<&str>) -> BTreeMap<usize, usize> {
    let mut first_calls = BTreeMap::new();
    for (index, piece) in pieces.iter().enumerate() {
        let leads_up_to_definition = piece.block == pieces[definition].block && index <= definition;
        if !leads_up_to_definition && piece.calls.iter().any(|callee| callers.contains(callee.as_str())) {
            first_calls.entry(piece.block).or_insert(index);
        }
    }
    first_calls
}

/// Which needs of a piece are followed.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Needs {
    /// Only the names that the piece reads.
    Certain,
    /// Also the names in its annotations, and all names if it uses `eval`, `exec` or `globals`.
    Possible,
}

/// What is known about the required pieces when the setup of the function is chosen.
struct RequiredCode<'a> {
    /// The blocks that have a required piece other than an import.
    blocks: BTreeSet<usize>,
    /// The names that the required pieces bind, without imported names.
    names: BTreeSet<&'a String>,
    /// The names that the required pieces read, and whose values other code can change.
    state: BTreeSet<&'a String>,
    /// Whether a required piece reads a name that nothing defines.
    lacks_names: bool,
}

/// Chooses among the pieces of one answer, for one function.
pub(super) struct PieceSelector<'a> {
    function_name: &'a str,
    blocks: &'a [Block],
    pieces: &'a [Piece],
    /// The pieces that bind each name.
    binders: PiecesByName<'a>,
    /// The pieces that change the value of each name.
    changers: PiecesByName<'a>,
    /// The names that the code of the prompt binds.
    given: PiecesByName<'a>,
    /// The index of the final definition.
    definition: usize,
    /// The function, and the functions that use it.
    callers: BTreeSet<&'a str>,
    /// For each block, the index of its first piece that calls one of the `callers`.
    first_calls: BTreeMap<usize, usize>,
}

impl<'a> PieceSelector<'a> {
    /// Returns `None` if no piece binds `function_name`. `given` has the statements of the prompt's code.
    pub fn new(function_name: &'a str, blocks: &'a [Block], pieces: &'a [Piece], given: &'a [Piece]) -> Option<Self> {
        let binders = PiecesByName::new(pieces, |piece| &piece.binds);
        let definition = final_definition(function_name, blocks, pieces, &binders)?;
        let callers = with_callers(function_name, pieces);

        Some(Self {
            function_name,
            blocks,
            pieces,
            binders,
            changers: PiecesByName::new(pieces, |piece| &piece.changes),
            given: PiecesByName::new(given, |piece| &piece.binds),
            definition,
            first_calls: first_calls(pieces, definition, &callers),
            callers,
        })
    }

    /// Returns the final definition and the pieces that it certainly needs.
    pub fn required(&self) -> BTreeSet<usize> {
        self.with_needs(vec![self.definition], Needs::Certain)
    }

    /// Returns the final definition and the pieces that it possibly needs, in an order in which they can run.
    pub fn definition_with_needs(&self) -> Vec<usize> {
        self.ordered(self.with_needs(vec![self.definition], Needs::Possible))
    }

    /// Returns the `required` pieces, the setup of the function, the pieces that provide `other_names`, and what all of
    /// these possibly need. They come in an order in which they can run.
    pub fn all_that_may_be_needed<'n>(
        &self,
        required: &BTreeSet<usize>,
        other_names: impl Iterator<Item = &'n String>,
    ) -> Vec<usize> {
        let mut wanted: Vec<usize> = required.iter().copied().collect();
        wanted.extend(other_names.flat_map(|name| self.providers(name)));
        wanted.extend(self.setup(required));
        self.ordered(self.with_needs(wanted, Needs::Possible))
    }

    fn final_block(&self) -> usize {
        self.pieces[self.definition].block
    }

    /// Whether the answer or the prompt binds the name.
    fn is_bound(&self, name: &str) -> bool {
        self.binders.has(name) || self.given.has(name)
    }

    /// Whether a piece belongs to an example of use. Such an example starts with the first call of the function in a
    /// block.
    fn is_usage(&self, index: usize) -> bool {
        let piece = &self.pieces[index];
        match piece.kind {
            StatementKind::Usage => true,
            StatementKind::Other | StatementKind::Alias => {
                let follows_call = self.first_calls.get(&piece.block).is_some_and(|first_call| index >= *first_call);
                follows_call || piece.calls.contains("input") || piece.calls.contains(self.function_name)
            }
            _ => false,
        }
    }

    /// Whether a piece outside the final block needs a name that nothing defines, as a formula in an explanation does.
    fn is_fragment(&self, piece: &Piece) -> bool {
        // `from module import *` may define any name.
        let has_star_import = self.is_bound("*");
        piece.block != self.final_block() && !has_star_import && piece.reads_now.iter().any(|name| !self.is_bound(name))
    }

    /// Returns the `waiting` pieces together with all pieces that they need, directly or through each other.
    fn with_needs(&self, mut waiting: Vec<usize>, needs: Needs) -> BTreeSet<usize> {
        let mut kept = BTreeSet::new();
        let mut seen_names = BTreeSet::new();

        while let Some(index) = waiting.pop() {
            let is_new_piece = kept.insert(index);
            if !is_new_piece {
                continue;
            }

            let piece = &self.pieces[index];
            let mut names = Vec::from_iter(&piece.reads);
            if needs == Needs::Possible {
                names.extend(&piece.annotations);
            }
            for name in names {
                let is_new_name = seen_names.insert(name);
                if is_new_name {
                    waiting.extend(self.needed_for(name, needs));
                }
            }
        }
        kept
    }

    /// Returns the pieces that code needs if it uses `name`.
    fn needed_for(&self, name: &str, needs: Needs) -> Vec<usize> {
        let mut needed = self.providers(name);

        let can_read_any_name = matches!(name, "eval" | "exec" | "globals");
        if needs == Needs::Possible && can_read_any_name {
            let all_providers = self.binders.names().flat_map(|any_name| self.providers(any_name));
            needed.extend(all_providers.filter(|index| !self.is_usage(*index)));
        }
        needed
    }

    /// Returns the pieces that give a name its value: its best binder, and those that bind or change it along with that
    /// one.
    fn providers(&self, name: &str) -> Vec<usize> {
        // The final definition provides the function. Its other binders are drafts.
        if name == self.function_name {
            return Vec::new();
        }
        let Some(best) = self.best_binder(name) else { return Vec::new() };

        let mut providers = self.binders_along_with(best, name);
        if self.pieces[best].kind != StatementKind::Import {
            let blocks = [self.pieces[best].block, self.final_block()];
            providers.extend(self.changers.get(name).filter(|index| blocks.contains(&self.pieces[*index].block)));
        }
        providers.retain(|index| !self.is_usage(*index));

        // The best binder is kept even if it belongs to an example of use, because then no better one exists.
        providers.push(best);
        providers
    }

    /// Whether the piece is allowed to provide `name`. A variable of an example must not replace a builtin, or a name
    /// that the prompt gives.
    fn may_provide(&self, index: usize, name: &str) -> bool {
        let piece = &self.pieces[index];
        let is_in_final_block = piece.block == self.final_block();
        match piece.kind {
            StatementKind::Usage => false,
            StatementKind::Definition | StatementKind::Import => true,
            _ if is_builtin(name) => is_in_final_block && index < self.definition,
            _ if !self.given.has(name) => true,
            // In the remaining cases, the piece would replace a name that the prompt gives.
            StatementKind::Stub => is_in_final_block,
            _ => piece.block <= self.final_block(),
        }
    }

    /// Returns the piece that most likely holds the intended value of `name`. Among equally likely pieces, the last
    /// wins.
    fn best_binder(&self, name: &str) -> Option<usize> {
        let final_block = self.final_block();
        let candidates = self.binders.get(name).filter(|index| self.may_provide(*index, name));

        candidates.max_by_key(|index| {
            let piece = &self.pieces[*index];
            let block = &self.blocks[piece.block];

            let is_real = !self.is_usage(*index) && !self.is_fragment(piece) && piece.kind != StatementKind::Stub;
            let is_code = piece.block == final_block || block.kind == BlockKind::Code;
            // A piece in a block after the final one ranks lower, unless it could be the corrected version of a helper.
            let may_correct_helper =
                piece.kind == StatementKind::Definition && block.is_tagged == self.blocks[final_block].is_tagged;
            let is_well_placed = piece.block <= final_block || may_correct_helper;
            (is_real, is_code, is_well_placed)
        })
    }

    /// Returns the pieces that bind `name` and run along with its `best` binder. These are the binders in the same
    /// block, the imports of submodules, and the earlier binders if the block builds on them, as `x = x + [1]` does.
    fn binders_along_with(&self, best: usize, name: &str) -> Vec<usize> {
        let block = self.pieces[best].block;
        let first_in_block = self.binders.get(name).map(|index| &self.pieces[index]).find(|piece| piece.block == block);
        let builds_on_earlier_value = first_in_block
            .is_some_and(|piece| piece.source.starts_with(&format!("{name} =")) && piece.reads.contains(name));

        let submodule_import = format!("import {name}.");
        let runs_along = |index: &usize| {
            let piece = &self.pieces[*index];
            if !self.may_provide(*index, name) || matches!(piece.kind, StatementKind::Broken | StatementKind::Stub) {
                return false;
            }

            let is_earlier_value = builds_on_earlier_value && *index < best;
            piece.block == block || piece.source.starts_with(&submodule_import) || is_earlier_value
        };
        self.binders.get(name).filter(runs_along).collect()
    }

    /// Returns the setup: the pieces whose side effects the function may depend on, although it reads none of the names
    /// that they bind. Examples are `fill_table()`, `sys.setrecursionlimit(…)` and `f = cache(f)`.
    fn setup(&self, required: &BTreeSet<usize>) -> Vec<usize> {
        let required_pieces = || required.iter().map(|index| &self.pieces[*index]);
        let without_imports = || required_pieces().filter(|piece| piece.kind != StatementKind::Import);
        let is_undefined = |name: &String| !is_builtin(name) && !self.is_bound(name);

        let containers = without_imports().filter(|piece| piece.binds_state).flat_map(|piece| &piece.binds);
        let assigned = self.pieces.iter().flat_map(|piece| &piece.assigns_later);
        let assigned = assigned.filter(|name| required_pieces().any(|piece| piece.reads.contains(*name)));

        let required = RequiredCode {
            state: containers.chain(assigned).collect(),
            blocks: without_imports().map(|piece| piece.block).collect(),
            names: without_imports().flat_map(|piece| &piece.binds).collect(),
            lacks_names: required_pieces().flat_map(|piece| &piece.reads).any(is_undefined),
        };
        let preambles = self.preambles();
        (0..self.pieces.len()).filter(|index| self.is_setup(*index, &required, &preambles)).collect()
    }

    /// Returns the code blocks before the final block that neither define the function nor call it.
    fn preambles(&self) -> BTreeSet<usize> {
        let drafts: BTreeSet<usize> =
            self.binders.get(self.function_name).map(|index| self.pieces[index].block).collect();
        let is_preamble = |block: &usize| {
            self.blocks[*block].kind == BlockKind::Code
                && !drafts.contains(block)
                && !self.first_calls.contains_key(block)
        };
        (0..self.final_block()).filter(is_preamble).collect()
    }

    fn is_setup(&self, index: usize, required: &RequiredCode, preambles: &BTreeSet<usize>) -> bool {
        let piece = &self.pieces[index];
        let is_in_final_block = piece.block == self.final_block();
        let is_in_required_block = required.blocks.contains(&piece.block);

        // Only `from module import *` can be setup. Other imports are found through the names that they bind.
        if piece.kind == StatementKind::Import {
            return piece.binds.contains("*") && (required.lacks_names || is_in_required_block);
        }
        if !required.state.is_empty() && self.prepares_state(index, required) {
            return true;
        }

        let is_in_relevant_block = is_in_required_block || preambles.contains(&piece.block);
        if !is_in_relevant_block || self.is_usage(index) {
            return false;
        }

        // A piece may wrap the final definition, as `f = cache(f)` does, but it may not replace it.
        if piece.binds.contains(self.function_name) || piece.changes.contains(self.function_name) {
            return is_in_final_block && index > self.definition && piece.reads.contains(self.function_name);
        }

        // A required decorator or base class may register a definition that nothing mentions.
        if piece.kind == StatementKind::Definition && piece.changes.is_empty() {
            let uses_required = piece.reads_now.iter().any(|name| required.names.contains(name));
            let rebinds_required = piece.binds.iter().any(|name| required.names.contains(name));
            return uses_required && (is_in_final_block || !rebinds_required);
        }

        let is_earlier_loop = piece.source.starts_with("for ") && index < self.definition;
        let runs_for_its_effect = piece.binds.is_empty() || is_earlier_loop;
        runs_for_its_effect && !piece.reads_now.is_empty() && !piece.calls.contains("print") && !self.is_script(piece)
    }

    /// Whether a piece may change a value that the function needs: through a helper, as `size = fill(30)` and a
    /// registering decorator do, or through another name, as `for row in table: row.sort()` does.
    fn prepares_state(&self, index: usize, required: &RequiredCode) -> bool {
        let piece = &self.pieces[index];
        let is_in_later_code = piece.block > self.final_block() && self.blocks[piece.block].kind == BlockKind::Code;
        let is_well_placed = is_in_later_code || required.blocks.contains(&piece.block);
        let is_taken = |name: &String| required.names.contains(name) || self.given.has(name);
        let replaces_name = !piece.source.starts_with("for ") && piece.binds.iter().any(is_taken);

        let is_code = matches!(piece.kind, StatementKind::Other | StatementKind::Definition);
        if !is_code || !is_well_placed || replaces_name || self.is_usage(index) || self.is_script(piece) {
            return false;
        }

        // The function calls its own helpers when it needs to. Any other call of one shows how to use it.
        let is_helper = |name: &String| {
            let is_definition = |binder: usize| self.pieces[binder].kind == StatementKind::Definition;
            !required.names.contains(name) && self.best_binder(name).is_some_and(is_definition)
        };
        // A later block that calls the function may change a table only to show its effect.
        let is_demonstration = is_in_later_code && self.first_calls.contains_key(&piece.block);
        let changes_directly = !piece.changes.is_empty() && !is_demonstration;
        if !changes_directly && !piece.reads_now.iter().any(is_helper) {
            return false;
        }

        let providers =
            self.with_needs(piece.reads_now.iter().filter_map(|name| self.best_binder(name)).collect(), Needs::Certain);
        let mut reached = providers.iter().flat_map(|provider| &self.pieces[*provider].reads).chain(&piece.reads_now);
        reached.any(|name| required.state.contains(name))
    }

    /// Whether a piece does what a script does: it exits, runs tests or uses the function.
    fn is_script(&self, piece: &Piece) -> bool {
        SCRIPT_CALLS.iter().any(|call| piece.calls.contains(*call))
            || piece.reads.iter().any(|name| self.callers.contains(name.as_str()))
    }

    /// Puts the pieces into the order in which they run. That is the order of the answer, unless a piece comes from a
    /// block after the final one. Then the imports move to the front, and so does each such piece that can run there.
    fn ordered(&self, kept: BTreeSet<usize>) -> Vec<usize> {
        let is_after_final_block = |index: &usize| self.pieces[*index].block > self.final_block();
        if !kept.iter().any(is_after_final_block) {
            return kept.into_iter().collect();
        }

        let (mut front, others): (Vec<_>, Vec<_>) =
            kept.into_iter().partition(|index| self.pieces[*index].kind == StatementKind::Import);
        let mut back = Vec::new();
        // The names that a piece at the front cannot use yet.
        let mut unready_names = BTreeSet::new();

        for index in others {
            let piece = &self.pieces[index];
            let are_ready = |names: &Names| names.iter().all(|name| !unready_names.contains(name));
            let moves = is_after_final_block(&index) && are_ready(&piece.reads_now) && are_ready(&piece.changes);

            // A function can be defined at the front, and still need names from the back when it is called.
            let is_usable_at_front = moves && are_ready(&piece.reads);
            if !is_usable_at_front {
                unready_names.extend(piece.binds.iter().chain(&piece.changes));
            }

            if moves {
                front.push(index);
            } else {
                back.push(index);
            }
        }
        [front, back].concat()
    }
}
