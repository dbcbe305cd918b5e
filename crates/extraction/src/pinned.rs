//! The numbers and the hash function behind stored hashes. They must never change, so they come neither from the order
//! of ruff's enums nor from the standard library.

use std::hash::Hasher as _;

use ruff_python_ast::{BoolOp, CmpOp, NodeKind, Operator, Singleton, UnaryOp, token::TokenKind};
use siphasher::sip::SipHasher13;

/// A kind of token, node or operator.
pub(crate) trait Pinned {
    /// The number that stands for it in stored hashes.
    fn number(self) -> u8;
}

/// Numbers the variants of an enum in the order of the list. If ruff adds one, put it at the end. If ruff removes one,
/// the later ones must keep their numbers.
macro_rules! pin_numbers {
    ($kind:ident: $($variant:ident)*) => {
        impl Pinned for $kind {
            fn number(self) -> u8 {
                enum Position { $($variant),* }
                match self { $(Self::$variant => Position::$variant as u8),* }
            }
        }
    };
}

pin_numbers! {
    TokenKind:
    Identifier Int Float Complex String FStringStart FStringMiddle FStringEnd TStringStart TStringMiddle TStringEnd
    IpyEscapeCommand Comment Newline NonLogicalNewline Indent Dedent EndOfFile Question Exclamation Lpar Rpar Lsqb Rsqb
    Colon Comma Semi Plus Minus Star Slash Vbar Amper Less Greater Equal Dot Percent Lbrace Rbrace EqEqual NotEqual
    LessEqual GreaterEqual Tilde CircumFlex LeftShift RightShift DoubleStar DoubleStarEqual PlusEqual MinusEqual
    StarEqual SlashEqual PercentEqual AmperEqual VbarEqual CircumflexEqual LeftShiftEqual RightShiftEqual DoubleSlash
    DoubleSlashEqual ColonEqual At AtEqual Rarrow Ellipsis And As Assert Async Await Break Class Continue Def Del Elif
    Else Except False Finally For From Global If Import In Is Lambda None Nonlocal Not Or Pass Raise Return True Try
    While With Yield Case Lazy Match Type Unknown
}

pin_numbers! {
    NodeKind:
    ModModule ModExpression StmtFunctionDef StmtClassDef StmtReturn StmtDelete StmtTypeAlias StmtAssign StmtAugAssign
    StmtAnnAssign StmtFor StmtWhile StmtIf StmtWith StmtMatch StmtRaise StmtTry StmtAssert StmtImport StmtImportFrom
    StmtGlobal StmtNonlocal StmtExpr StmtPass StmtBreak StmtContinue StmtIpyEscapeCommand ExprBoolOp ExprNamed ExprBinOp
    ExprUnaryOp ExprLambda ExprIf ExprDict ExprSet ExprListComp ExprSetComp ExprDictComp ExprGenerator ExprAwait
    ExprYield ExprYieldFrom ExprCompare ExprCall ExprFString ExprTString ExprStringLiteral ExprBytesLiteral
    ExprNumberLiteral ExprBooleanLiteral ExprNoneLiteral ExprEllipsisLiteral ExprAttribute ExprSubscript ExprStarred
    ExprName ExprList ExprTuple ExprSlice ExprIpyEscapeCommand ExceptHandlerExceptHandler InterpolatedElement
    InterpolatedStringLiteralElement PatternMatchValue PatternMatchSingleton PatternMatchSequence PatternMatchMapping
    PatternMatchClass PatternMatchStar PatternMatchAs PatternMatchOr TypeParamTypeVar TypeParamTypeVarTuple
    TypeParamParamSpec InterpolatedStringFormatSpec PatternArguments PatternKeyword Comprehension Arguments Parameters
    Parameter ParameterWithDefault Keyword Alias WithItem MatchCase Decorator ElifElseClause TypeParams FString TString
    StringLiteral BytesLiteral Identifier
}

pin_numbers! { BoolOp: And Or }
pin_numbers! { Operator: Add Sub Mult MatMult Div Mod Pow LShift RShift BitOr BitXor BitAnd FloorDiv }
pin_numbers! { UnaryOp: Invert Not UAdd USub }
pin_numbers! { CmpOp: Eq NotEq Lt LtE Gt GtE Is IsNot In NotIn }
pin_numbers! { Singleton: None True False }

/// Hashes a word for the bands of near duplicates.
pub(crate) fn word_hash(word: &str) -> u64 {
    let mut hasher = SipHasher13::new();
    hasher.write(word.as_bytes());
    hasher.write(&[0xff]);
    hasher.finish()
}

#[cfg(test)]
mod tests {
    use python::with_module;

    use crate::{CanonicalFunction, definitions, similarity_hashes, token_hash, word_hashes};

    /// It has each kind of detail that a hash takes from ruff.
    const PROGRAM: &str = r#"
def f(a, /, b=1.5, *rest, c: int = 0x10, **more):
    """Doc."""
    total, data = -a + ~b * 2j ** 10000000000000000000000 // 3 % 4 << 1 | 6, b'\x00' + 'é'.encode()
    while not a and b or c is None:
        total -= a[1:2] if a <= b != c else {k: v for k, v in more.items() if k not in {*rest}}
    match a:
        case [None, *others] | {'k': True} | int(real=0): return f'{a!r:>{b}} {c=}'
    try:
        with a as b: del b.x
    except* ValueError as error:
        raise error from None
    assert (n := lambda x: ...), t'{a}'
"#;

    /// Runs of earlier releases have stored such values. If this fails after an upgrade, change the code and not them.
    #[test]
    fn stored_hashes_never_change() {
        assert_eq!(word_hashes("Total größe"), [0x3997a2ce42ca0d99, 0xeecff95af1573daa]);

        let hashes = with_module(PROGRAM, |module| {
            let function = &definitions(module)[0];
            let similarity = similarity_hashes(module, function, None);
            let canonical = CanonicalFunction::of_program(PROGRAM).expect("a function");
            [token_hash(module, function, None), similarity.structure, similarity.shape, canonical.duplicate_key()]
        });
        let numbers = hashes.expect("it is Python").map(|hash| u128::from_be_bytes(hash.0));
        let stored = [
            0x0456a8472d92210a148d2853b13829c1,
            0x8ad61f12ca069d0d8524052262adf2f9,
            0x79bd82f9fb75c76fe52734e69424ba73,
            0xd1f2a1ad02815ac33a89af23c1723147,
        ];
        assert_eq!(numbers, stored);
    }
}
