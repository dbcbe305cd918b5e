//! Literals that are written as source are read back unchanged.

use proptest::{collection::vec, prelude::*, test_runner::RngSeed};
use python::literals::{Literal, strings};

/// Any text, including control characters.
fn text() -> impl Strategy<Value = String> {
    vec(any::<char>(), 0..12).prop_map(String::from_iter)
}

fn scalar() -> impl Strategy<Value = Literal> {
    prop_oneof![
        Just(Literal::None),
        any::<bool>().prop_map(Literal::Bool),
        // The digits are read without their sign, so they must fit by themselves.
        (-i64::MAX..=i64::MAX).prop_map(Literal::Int),
        any::<f64>().prop_filter("only finite numbers have a literal", |it| it.is_finite()).prop_map(Literal::Float),
        text().prop_map(Literal::Str),
        vec(any::<u8>(), 0..12).prop_map(Literal::Bytes),
    ]
}

fn literal() -> impl Strategy<Value = Literal> {
    scalar().prop_recursive(3, 24, 4, |inner| {
        prop_oneof![
            vec(inner.clone(), 0..4).prop_map(Literal::List),
            vec(inner.clone(), 0..4).prop_map(Literal::Tuple),
            vec(scalar(), 0..4).prop_map(Literal::Set),
            vec((scalar(), inner), 0..4).prop_map(Literal::Dict),
        ]
    })
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: RngSeed::Fixed(0), failure_persistence: None, ..ProptestConfig::default()
    })]

    #[test]
    fn literals_round_trip(literal in literal()) {
        prop_assert_eq!(Literal::parse(&literal.source()), Some(literal));
    }

    #[test]
    fn strings_round_trip(text in text()) {
        prop_assert_eq!(strings::value(&strings::quote(&text)), Some(text));
    }
}
