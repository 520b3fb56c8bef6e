//! Deprecated methods that have code of their own.
#![allow(deprecated, reason = "they are the subject")]

#[test]
fn the_methods_with_plain_numbers_agree_with_the_typed_ones() {
    use ::engine::state::units::Lots;
    use sbe_schemas::types::Side;
    let [mut plain, mut typed] = [::engine::claim::Position::default(); 2];
    plain.step(Side::Buy, 7, 3);
    typed.add(Side::Buy, Lots(7), Lots(3));
    assert_eq!((plain, plain.open(Side::Buy)), (typed, 7));
    assert_eq!(plain.reach(Side::Buy, 2, 5), typed.reach_with(Side::Buy, Lots(2), Lots(5)));
}
