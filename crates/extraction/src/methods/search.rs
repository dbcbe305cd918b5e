//! Finds all pieces of a function, and the attributes that each of them reads.

use records::reason::Reason;
use ruff_text_size::Ranged;

use super::{
    outline::{FoundFunction, Outline, Problem, has_decorator},
    pieces::{FUNCTION, PROPERTIES, Piece, ReferenceTarget, needs_self},
    references,
};

// A function with more pieces or attributes than this is too large for a sample of the dataset.
const MAX_PIECES: usize = 40;
const MAX_ATTRIBUTES: usize = 8;

/// A problem, with the index of the piece that has it.
struct FailedPiece {
    index: usize,
    problem: Problem,
}

/// Returns the function, followed by all pieces that it needs.
pub(super) fn needed_by<'a>(
    outline: &Outline<'_, 'a>,
    function: &FoundFunction<'a>,
) -> Result<Vec<Piece<'a>>, Problem> {
    // If a property cannot become a function, its value can still be passed in as a parameter, like that of an
    // attribute. The search then starts again, and no longer looks into that property.
    let mut given_properties = Vec::new();
    loop {
        let mut pieces = vec![Piece::function(function)];
        let Err(FailedPiece { index, problem }) = scan_all(outline, &mut pieces, &given_properties) else {
            assign_attributes(outline, &mut pieces)?;
            check_that_attributes_can_be_passed(&pieces)?;
            return Ok(pieces);
        };

        let (reason, message) = problem;
        let may_retry = reason == Reason::NeedsSelf && given_properties.len() < MAX_ATTRIBUTES;
        if may_retry && let Some(property) = property_leading_to(&pieces, index) {
            given_properties.push(property);
        } else if index == FUNCTION {
            return Err((reason, message));
        } else {
            return Err((reason, format!("needs `{}`, which {message}", pieces[index].name)));
        }
    }
}

/// Scans each piece for its references. A scan appends the new pieces that it finds, and these are scanned in turn.
fn scan_all<'a>(
    outline: &Outline<'_, 'a>,
    pieces: &mut Vec<Piece<'a>>,
    given_properties: &[&'a str],
) -> Result<(), FailedPiece> {
    let mut index = 0;
    while index < pieces.len() {
        references::scan(outline, pieces, index, given_properties).map_err(|problem| FailedPiece { index, problem })?;
        if pieces.len() > MAX_PIECES {
            let problem = (Reason::TooLarge, format!("needs more than {MAX_PIECES} members of its class"));
            return Err(FailedPiece { index: FUNCTION, problem });
        }
        index += 1;
    }
    Ok(())
}

/// Goes back from a piece towards the function, along the references by which the pieces were found, and returns the
/// first property on that way. The piece itself counts, and the function does not.
fn property_leading_to<'a>(pieces: &[Piece<'a>], mut index: usize) -> Option<&'a str> {
    while index != FUNCTION {
        if has_decorator(pieces[index].node, &PROPERTIES) {
            return Some(pieces[index].name);
        }
        index = pieces[..index].iter().position(|reader| reader.refers_to(index))?;
    }
    None
}

/// Gives each piece the attributes that it reads, in the order of their declarations.
fn assign_attributes(outline: &Outline, pieces: &mut [Piece]) -> Result<(), Problem> {
    for index in 0..pieces.len() {
        let mut attributes = attributes_reached_from(pieces, index)?;

        let class = pieces[index].class;
        attributes.sort_by_cached_key(|name| Some(outline.declaration(class?, name)?.node.start()));
        pieces[index].attributes = attributes;
    }
    Ok(())
}

/// Returns the attributes that a piece reads, directly or through other pieces. Fails if there are too many.
fn attributes_reached_from<'a>(pieces: &[Piece<'a>], start: usize) -> Result<Vec<&'a str>, Problem> {
    let mut attributes = Vec::new();
    let mut reached = vec![start];
    let mut next = 0;

    while let Some(index) = reached.get(next).copied() {
        for reference in &pieces[index].references {
            if let ReferenceTarget::Attribute(name) = reference.target
                && !attributes.contains(&name)
            {
                attributes.push(name);
            }
            if let Some(piece) = reference.target.piece()
                && !reached.contains(&piece)
            {
                reached.push(piece);
            }
            if attributes.len() > MAX_ATTRIBUTES {
                return needs_self(format!("reads more than {MAX_ATTRIBUTES} attributes"));
            }
        }
        next += 1;
    }
    Ok(attributes)
}

/// A method that reads attributes gets them as arguments. That works only where it is called on the object, and not
/// where it is passed on or reached through its class.
fn check_that_attributes_can_be_passed(pieces: &[Piece]) -> Result<(), Problem> {
    for reference in pieces.iter().flat_map(|piece| &piece.references) {
        let Some(index) = reference.target.piece() else { continue };
        let needed = &pieces[index];

        let is_called_on_object = reference.is_through_object && !matches!(reference.target, ReferenceTarget::Name(_));
        if !is_called_on_object && !needed.attributes.is_empty() {
            return needs_self(format!("needs `{}` together with its object", needed.name));
        }
    }
    Ok(())
}
