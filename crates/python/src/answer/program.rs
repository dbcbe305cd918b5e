//! Chooses the statements of an answer that run: the final definition, and what it needs.

use std::collections::{BTreeMap, BTreeSet};

use super::{
    blocks::{Block, BlockKind, blocks, inline_code},
    statements::{Names, Piece, StatementKind, pieces},
};
use crate::{literals::strings::quote, stdlib::is_builtin};

/// Bounds the work for text that must be parsed again and again.
pub(super) const MAX_PARSED_BYTES: usize = 16 << 20;
/// Calls that belong to a script, not to the setup of a function.
const SCRIPT_CALLS: [&str; 13] = [
    "print",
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
/// The flag of `compile` for `from __future__ import annotations`.
const LAZY_ANNOTATIONS: u32 = 0x100_0000;

/// The code of an answer that runs.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Program {
    /// The statements as the model wrote them.
    pub statements: String,
    /// The code to run. It evaluates no annotation, and goes on if a statement fails that the function may not need.
    pub source: String,
}

impl Program {
    /// Finds the final definition of `name`. The code `given` runs before it, and the code `inputs` after it.
    pub fn defining(name: &str, answer: &str, given: &str, inputs: &str) -> Option<Self> {
        let mut budget = MAX_PARSED_BYTES;
        let (blocks, all) = split(answer, &mut budget)?;
        let (given, inputs) = (pieces(given, &mut budget)?, pieces(inputs, &mut budget)?);
        let answer = Answer::new(name, &blocks, &all, &given)?;
        let required = answer.with_needs(vec![answer.definition], false);
        let others = given.iter().chain(&inputs).flat_map(|piece| &piece.reads).flat_map(|it| answer.providers(it));
        let kept =
            answer.with_needs(required.iter().copied().chain(others).chain(answer.setup(&required)).collect(), true);
        let mut program = Self::default();
        for at in answer.ordered(kept) {
            program.push(&all[at], required.contains(&at));
        }
        Some(program)
    }

    fn push(&mut self, piece: &Piece, is_required: bool) {
        let source = &piece.source;
        let compiled = || {
            format!(
                "exec(__import__('builtins').compile({}, '<program>', 'exec', {LAZY_ANNOTATIONS}))\n",
                quote(source)
            )
        };
        self.statements += &format!("{source}\n");
        self.source += &match (is_required, piece.has_annotation) {
            (true, false) => format!("{source}\n"),
            (true, true) => compiled(),
            (false, _) => format!("try: {}except (Exception, SystemExit): pass\n", compiled()),
        };
    }
}

/// The blocks of an answer, and all their statements.
pub(super) fn split(answer: &str, budget: &mut usize) -> Option<(Vec<Block>, Vec<Piece>)> {
    let (mut blocks, mut all) = (blocks(answer), Vec::new());
    let quoted = blocks.iter().flat_map(quoted_code).collect::<Vec<_>>().join("\n");
    blocks.insert(0, Block { text: quoted, kind: BlockKind::OtherLanguage, ..Block::default() });
    for (block, Block { text, .. }) in blocks.iter().enumerate() {
        all.extend(pieces(text, budget)?.into_iter().map(|piece| Piece { block, ..piece }));
    }
    Some((blocks, all))
}

/// The final definition of `name` and the statements that it needs, in an order in which they can run.
pub(super) fn needed_by<'a>(name: &'a str, blocks: &'a [Block], pieces: &'a [Piece]) -> Option<Vec<&'a Piece>> {
    let answer = Answer::new(name, blocks, pieces, &[])?;
    let kept = answer.ordered(answer.with_needs(vec![answer.definition], true));
    Some(kept.into_iter().map(|at| &pieces[at]).collect())
}

/// The code in sentences and after the prompts of an interactive session. It counts only if there is no other.
fn quoted_code(block: &Block) -> impl Iterator<Item = &str> {
    let inline =
        inline_code(&block.text).filter(|code| ["def ", "import ", "lambda"].iter().any(|it| code.contains(it)));
    let after_label = block.text.find(": def ").map(|at| &block.text[at + 2..]);
    let typed = block.text.lines().filter_map(|line| line.strip_prefix(">>> ").or_else(|| line.strip_prefix("... ")));
    inline.chain(after_label).filter(|_| block.kind == BlockKind::Prose).chain(typed)
}

/// For each name, the indices of some pieces in ascending order.
type Index<'a> = BTreeMap<&'a str, Vec<usize>>;

fn index<'a>(pieces: &'a [Piece], names: fn(&Piece) -> &Names) -> Index<'a> {
    let mut index = Index::new();
    for (at, piece) in pieces.iter().enumerate() {
        names(piece).iter().for_each(|name| index.entry(name).or_default().push(at));
    }
    index
}

fn listed<'a>(index: &'a Index, name: &str) -> std::iter::Copied<std::slice::Iter<'a, usize>> {
    index.get(name).map_or(&[][..], Vec::as_slice).iter().copied()
}

struct Answer<'a> {
    name: &'a str,
    blocks: &'a [Block],
    pieces: &'a [Piece],
    binders: Index<'a>,
    changers: Index<'a>,
    given: Index<'a>,
    /// The index of the final definition.
    definition: usize,
    /// The function, and the functions that use it.
    callers: BTreeSet<&'a str>,
    /// For each block, the index of its first call of one of them.
    first_usage: BTreeMap<usize, usize>,
}

impl<'a> Answer<'a> {
    fn new(name: &'a str, blocks: &'a [Block], pieces: &'a [Piece], given: &'a [Piece]) -> Option<Self> {
        let binders = index(pieces, |it| &it.binds);
        let is_code = |name: &String| {
            listed(&binders, name)
                .next()
                .is_some_and(|at| matches!(pieces[at].role, StatementKind::Definition | StatementKind::Import))
        };
        let definition = listed(&binders, name).max_by_key(|at| {
            let (piece, block) = (&pieces[*at], &blocks[pieces[*at].block]);
            let is_python = block.kind != BlockKind::OtherLanguage;
            let rank = match piece.role {
                StatementKind::Definition if piece.block == 0 => 3,
                StatementKind::Definition => 4,
                StatementKind::Broken if is_python => 4,
                StatementKind::Alias
                    if is_python && !piece.reads.contains(name) && piece.reads_now.iter().all(is_code) =>
                {
                    4
                }
                StatementKind::Alias | StatementKind::Other if !piece.reads.contains(name) => 2,
                StatementKind::Import => 1,
                _ => 0,
            };
            (rank, block.turn, block.is_tagged)
        })?;
        let (readers, mut callers, mut waiting) = (index(pieces, |it| &it.reads), BTreeSet::new(), vec![name]);
        while let Some(name) = waiting.pop() {
            if callers.insert(name) {
                let users =
                    listed(&readers, name).map(|at| &pieces[at]).filter(|it| it.role == StatementKind::Definition);
                waiting.extend(users.flat_map(|it| &it.binds).map(String::as_str));
            }
        }
        let mut first_usage = BTreeMap::new();
        for (at, piece) in pieces.iter().enumerate() {
            let precedes = piece.block == pieces[definition].block && at <= definition;
            if !precedes && piece.calls.iter().any(|it| callers.contains(it.as_str())) {
                first_usage.entry(piece.block).or_insert(at);
            }
        }
        let (changers, given) = (index(pieces, |it| &it.changes), index(given, |it| &it.binds));
        Some(Self { name, blocks, pieces, binders, changers, given, definition, callers, first_usage })
    }

    fn final_block(&self) -> usize {
        self.pieces[self.definition].block
    }

    /// Whether a piece belongs to an example of use. That starts with the first call of the function in a block.
    fn is_usage(&self, at: usize) -> bool {
        let piece = &self.pieces[at];
        let follows_call = self.first_usage.get(&piece.block).is_some_and(|first| at >= *first);
        match piece.role {
            StatementKind::Usage => true,
            StatementKind::Other | StatementKind::Alias => {
                follows_call || piece.calls.contains("input") || piece.calls.contains(self.name)
            }
            _ => false,
        }
    }

    /// Whether a piece needs a name that nothing defines, as a formula in an explanation does.
    fn is_fragment(&self, piece: &Piece) -> bool {
        let is_known = |name: &str| self.binders.contains_key(name) || self.given.contains_key(name);
        piece.block != self.final_block() && !is_known("*") && !piece.reads_now.iter().all(|name| is_known(name))
    }

    /// The pieces that give a name its value.
    fn providers(&self, name: &str) -> Vec<usize> {
        if name == self.name {
            return Vec::new();
        }
        let (home, is_given) = (self.final_block(), self.given.contains_key(name));
        // A variable of an example must not replace a builtin or what the prompt gives.
        let may_bind = |at: &usize| match &self.pieces[*at] {
            Piece { role: StatementKind::Usage, .. } => false,
            Piece { role: StatementKind::Definition | StatementKind::Import, .. } => true,
            piece if is_builtin(name) => piece.block == home && *at < self.definition,
            piece => !is_given || piece.block == home || piece.block < home && piece.role != StatementKind::Stub,
        };
        let best = listed(&self.binders, name).filter(may_bind).max_by_key(|at| {
            let piece = &self.pieces[*at];
            let is_real = !self.is_usage(*at) && !self.is_fragment(piece) && piece.role != StatementKind::Stub;
            let is_code = piece.block == home || self.blocks[piece.block].kind == BlockKind::Code;
            let corrects_helper = piece.role == StatementKind::Definition
                && self.blocks[piece.block].is_tagged == self.blocks[home].is_tagged;
            (is_real, is_code, piece.block <= home || corrects_helper)
        });
        let Some(best) = best else { return Vec::new() };
        let block = self.pieces[best].block;
        let first = listed(&self.binders, name).map(|at| &self.pieces[at]).find(|it| it.block == block);
        let extends_earlier_block =
            first.is_some_and(|it| it.source.starts_with(&format!("{name} =")) && it.reads.contains(name));
        let binders = listed(&self.binders, name).filter(may_bind).filter(|at| {
            let piece = &self.pieces[*at];
            let is_submodule = piece.source.starts_with(&format!("import {name}."));
            let is_extended = *at < best && extends_earlier_block;
            (piece.block == block || is_submodule || is_extended)
                && !matches!(piece.role, StatementKind::Broken | StatementKind::Stub)
        });
        let changers = listed(&self.changers, name).filter(|at| {
            self.pieces[best].role != StatementKind::Import && [block, home].contains(&self.pieces[*at].block)
        });
        binders.chain(changers).filter(|at| !self.is_usage(*at)).chain([best]).collect()
    }

    /// Adds what the pieces need. With `is_generous`, also what they may need: the names in annotations and for `eval`.
    fn with_needs(&self, mut waiting: Vec<usize>, is_generous: bool) -> BTreeSet<usize> {
        let (mut kept, mut seen) = (BTreeSet::new(), BTreeSet::new());
        while let Some(at) = waiting.pop() {
            if !kept.insert(at) {
                continue;
            }
            let piece = &self.pieces[at];
            for name in piece.reads.iter().chain(piece.annotations.iter().filter(|_| is_generous)) {
                if seen.insert(name) {
                    waiting.extend(self.providers(name));
                    if is_generous && matches!(name.as_str(), "eval" | "exec" | "globals") {
                        waiting.extend(
                            self.binders.keys().flat_map(|it| self.providers(it)).filter(|at| !self.is_usage(*at)),
                        );
                    }
                }
            }
        }
        kept
    }

    /// The pieces that may prepare the function although it reads no name of theirs, such as `fill_table()`,
    /// `sys.setrecursionlimit(…)` and `f = cache(f)`.
    fn setup(&self, required: &BTreeSet<usize>) -> Vec<usize> {
        let (home, required) = (self.final_block(), required.iter().map(|at| &self.pieces[*at]));
        let used_blocks: BTreeSet<usize> =
            required.clone().filter(|it| it.role != StatementKind::Import).map(|it| it.block).collect();
        let is_unbound =
            |name: &str| !is_builtin(name) && !self.binders.contains_key(name) && !self.given.contains_key(name);
        let lacks_names = required.clone().flat_map(|it| &it.reads).any(|name| is_unbound(name));
        let needed: BTreeSet<&String> =
            required.filter(|it| it.role != StatementKind::Import).flat_map(|it| &it.binds).collect();
        let drafts: BTreeSet<usize> = listed(&self.binders, self.name).map(|at| self.pieces[at].block).collect();
        let is_setup = |at: &usize| {
            let piece = &self.pieces[*at];
            let is_preamble = self.blocks[piece.block].kind == BlockKind::Code
                && !drafts.contains(&piece.block)
                && !self.first_usage.contains_key(&piece.block);
            if piece.role == StatementKind::Import {
                return piece.binds.contains("*") && (lacks_names || used_blocks.contains(&piece.block));
            }
            if self.is_usage(*at) || !(used_blocks.contains(&piece.block) || is_preamble && piece.block < home) {
                return false;
            }
            if piece.binds.contains(self.name) || piece.changes.contains(self.name) {
                return piece.block == home && *at > self.definition && piece.reads.contains(self.name);
            }
            let uses_needed = piece.reads_now.iter().any(|it| needed.contains(it));
            if piece.role == StatementKind::Definition && piece.changes.is_empty() {
                // A decorator or a base class may register it.
                return uses_needed && (piece.block == home || piece.binds.iter().all(|it| !needed.contains(it)));
            }
            let is_script = SCRIPT_CALLS.iter().any(|it| piece.calls.contains(*it))
                || piece.reads.iter().any(|it| self.callers.contains(it.as_str()));
            let is_loop = piece.source.starts_with("for ") && *at < self.definition;
            !is_script && !piece.reads_now.is_empty() && (piece.binds.is_empty() || is_loop)
        };
        (0..self.pieces.len()).filter(is_setup).collect()
    }

    /// Keeps the order of the answer, but moves what later blocks add to the front if it can run there.
    fn ordered(&self, kept: BTreeSet<usize>) -> Vec<usize> {
        let is_later = |at: &usize| self.pieces[*at].block > self.final_block();
        if !kept.iter().any(is_later) {
            return kept.into_iter().collect();
        }
        let (mut front, others): (Vec<_>, Vec<_>) =
            kept.into_iter().partition(|at| self.pieces[*at].role == StatementKind::Import);
        let (mut back, mut unready) = (Vec::new(), BTreeSet::new());
        for at in others {
            let piece = &self.pieces[at];
            let is_ready = |names: &Names| names.iter().all(|name| !unready.contains(name));
            let moves = is_later(&at) && is_ready(&piece.reads_now) && is_ready(&piece.changes);
            if !moves || !is_ready(&piece.reads) {
                unready.extend(piece.binds.iter().chain(&piece.changes));
            }
            if moves { &mut front } else { &mut back }.push(at);
        }
        [front, back].concat()
    }
}
