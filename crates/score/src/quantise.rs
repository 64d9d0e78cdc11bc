//! Rounds the weights of linear layers to integers, for the graphs that the crate `models` writes.
//!
//! It is in this crate because every profile optimises it, and a set has 400 million weights. Only operations that IEEE 754
//! defines exactly are used, in a fixed order, so the bytes are the same on every machine.
//!
//! A *matrix* is given as it is published: little-endian 32-bit floats, a row of `width` figures for each output.

/// Inputs are mixed in groups of this many.
pub const GROUP: usize = 32;
/// The byte that stands for 0.
pub const ZERO: u8 = 128;
/// The largest figure of a row is this many steps from 0, in 8 bits.
pub const STEPS: f32 = 127.0;
/// The largest weight of a row is this many steps from 0, in 7 bits.
///
/// Processors with AVX2 but no VNNI multiply unsigned bytes with signed ones fastest, but add each pair of products in 16 bits.
/// With weights this small, that sum cannot saturate.
const SIGNED_STEPS: f32 = 63.0;
/// The inputs of a group whose sign is changed before they are mixed; any irregular pattern does. Without it, the mean of a
/// group would end up in a single figure.
const NEGATED: u32 = 0x9e37_79b9;

/// A matrix in integers.
#[derive(Debug)]
pub struct Rounded {
    pub bytes: Vec<u8>,
    /// The size of a step, for each row of the published matrix.
    pub scales: Vec<f32>,
}

/// The orthogonal matrix that mixes a group, row by row: a Hadamard matrix with some rows negated.
///
/// Transformers have a few figures that are far larger than the rest, and would take all of 8 bits' range. Mixing spreads them
/// over their group. A product stays the same if both its sides are mixed (Ashkboos et al. 2024, `QuaRot`).
pub fn mixing() -> Vec<f32> {
    let row = |input: usize| {
        let mut group = [0.0; GROUP];
        group[input] = sign(input) / (GROUP as f32).sqrt();
        hadamard(&mut group);
        group
    };
    (0..GROUP).flat_map(row).collect()
}

/// A factor for each input of the matrices: the square root of the length of its weights. Inputs with small weights are those
/// with large values, so multiplying the inputs and dividing the weights by it evens out both.
pub fn balance(matrices: &[Vec<u8>], width: usize) -> Vec<f32> {
    let mut squares = vec![0.0_f32; width];
    for row in matrices.iter().flat_map(|matrix| matrix.chunks_exact(4 * width)) {
        for (sum, weight) in squares.iter_mut().zip(floats(row)) {
            *sum += weight * weight;
        }
    }
    squares.into_iter().map(|sum| sum.max(f32::MIN_POSITIVE).sqrt().sqrt()).collect()
}

/// A matrix in signed integers of 7 bits, one in each byte, and transposed. It is for inputs that were multiplied by `balance` and then
/// mixed. The length of `balance` is its width, a multiple of [`GROUP`].
pub fn mixed_to_7_bits(matrix: &[u8], balance: &[f32]) -> Rounded {
    let (width, length) = (balance.len(), (GROUP as f32).sqrt());
    let factors: Vec<f32> =
        balance.iter().enumerate().map(|(input, factor)| sign(input % GROUP) / (factor * length)).collect();
    let (mut bytes, mut scales) = (Vec::with_capacity(matrix.len() / 4), Vec::new());
    let mut mixed = vec![0.0; width];
    for row in matrix.chunks_exact(4 * width) {
        for ((mixed, weight), factor) in mixed.iter_mut().zip(floats(row)).zip(&factors) {
            *mixed = weight * factor;
        }
        mixed.as_chunks_mut().0.iter_mut().for_each(hadamard);
        scales.push(push_signed_bytes(&mixed, &mut bytes));
    }
    Rounded { bytes: transposed(&bytes, width), scales }
}

/// A matrix in 8 bits.
pub fn to_8_bits(matrix: &[u8], width: usize) -> Rounded {
    let mut bytes = Vec::with_capacity(matrix.len() / 4);
    let rows = matrix.chunks_exact(4 * width);
    let scales = rows.map(|row| push_bytes(&floats(row).collect::<Vec<_>>(), &mut bytes)).collect();
    Rounded { bytes, scales }
}

/// A matrix in signed integers of 16 bits.
pub fn to_16_bits(matrix: &[u8], width: usize) -> Rounded {
    let (mut bytes, mut scales) = (Vec::with_capacity(matrix.len() / 2), Vec::new());
    for row in matrix.chunks_exact(4 * width) {
        let scale = step(floats(row), f32::from(i16::MAX));
        #[expect(clippy::cast_possible_truncation, reason = "the scale makes it fit")]
        let rounded = |weight: f32| (weight / scale + 0.5_f32.copysign(weight)) as i16;
        bytes.extend(floats(row).flat_map(|weight| rounded(weight).to_le_bytes()));
        scales.push(scale);
    }
    Rounded { bytes, scales }
}

/// Appends a row in 8 bits, and returns its scale.
fn push_bytes(row: &[f32], bytes: &mut Vec<u8>) -> f32 {
    let scale = step(row.iter().copied(), STEPS);
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the scale makes it fit")]
    bytes.extend(row.iter().map(|figure| (figure / scale + (f32::from(ZERO) + 0.5)) as u8));
    scale
}

/// Appends a row in signed integers of 7 bits, and returns its scale.
fn push_signed_bytes(row: &[f32], bytes: &mut Vec<u8>) -> f32 {
    let scale = step(row.iter().copied(), SIGNED_STEPS);
    #[expect(clippy::cast_possible_truncation, reason = "the scale makes it fit")]
    bytes.extend(
        row.iter().map(|&weight| ((weight / scale + 0.5_f32.copysign(weight)) as i8).cast_unsigned()),
    );
    scale
}

/// The size of a step that puts the largest of the figures `steps` from 0.
fn step(figures: impl Iterator<Item = f32>, steps: f32) -> f32 {
    // Positive floats are ordered as their bits, and the largest of integers is found several at a time.
    let largest = figures.map(|figure| figure.abs().to_bits()).fold(0, u32::max);
    (f32::from_bits(largest) / steps).max(f32::MIN_POSITIVE)
}

fn floats(bytes: &[u8]) -> impl Iterator<Item = f32> {
    bytes.as_chunks().0.iter().map(|bytes| f32::from_le_bytes(*bytes))
}

const fn sign(input: usize) -> f32 {
    if (NEGATED >> input) & 1 == 1 { -1.0 } else { 1.0 }
}

/// The fast Walsh-Hadamard transform, which makes a vector √[`GROUP`] times as long.
fn hadamard(group: &mut [f32; GROUP]) {
    for _ in 0..GROUP.ilog2() {
        let before = *group;
        for pair in 0..GROUP / 2 {
            group[2 * pair] = before[pair] + before[pair + GROUP / 2];
            group[2 * pair + 1] = before[pair] - before[pair + GROUP / 2];
        }
    }
}

fn transposed(bytes: &[u8], width: usize) -> Vec<u8> {
    /// So many rows at a time stay in the processor's cache.
    const ROWS: usize = 16;
    let height = (bytes.len() / width).max(1);
    let mut columns = vec![0; bytes.len()];
    for (number, rows) in bytes.chunks(ROWS * width).enumerate() {
        for (input, column) in columns.chunks_exact_mut(height).enumerate() {
            for (byte, row) in column[number * ROWS..].iter_mut().zip(rows.chunks_exact(width)) {
                *byte = row[input];
            }
        }
    }
    columns
}

#[cfg(test)]
mod tests {
    use super::*;

    const WIDTH: usize = 2 * GROUP;
    const HEIGHT: usize = 19;

    /// Irregular weights of -1 to 1. Those of one input are small, and one row is 0.
    fn weights() -> Vec<f32> {
        let weight = |index: usize| match (index / WIDTH, index % WIDTH) {
            (3, _) => 0.0,
            (_, 5) => (index as f32).sin() / 100.0,
            _ => ((index * index) as f32).sin(),
        };
        (0..WIDTH * HEIGHT).map(weight).collect()
    }

    fn matrix() -> Vec<u8> {
        weights().into_iter().flat_map(f32::to_le_bytes).collect()
    }

    fn dot(left: &[f32], right: impl Iterator<Item = f32>) -> f32 {
        left.iter().zip(right).map(|(left, right)| left * right).sum()
    }

    #[test]
    fn a_product_stays_the_same_if_both_sides_are_balanced_and_mixed() {
        let input: Vec<f32> = (0..WIDTH).map(|at| if at == 5 { 100.0 } else { (at as f32).cos() }).collect();
        let (balance, mixing) = (balance(&[matrix()], WIDTH), mixing());
        let balanced: Vec<f32> = input.iter().zip(&balance).map(|(figure, factor)| figure * factor).collect();
        let mix = |at: usize| {
            dot(&balanced[at / GROUP * GROUP..], mixing[at % GROUP..].iter().step_by(GROUP).copied())
        };
        let mixed: Vec<f32> = (0..WIDTH).map(mix).collect();
        let Rounded { bytes, scales } = mixed_to_7_bits(&matrix(), &balance);
        for (output, row) in weights().chunks(WIDTH).enumerate() {
            let column = bytes[output..].iter().step_by(HEIGHT).map(|byte| f32::from(byte.cast_signed()));
            let (found, exact) = (dot(&mixed, column) * scales[output], dot(&input, row.iter().copied()));
            assert!((found - exact).abs() < 0.3, "output {output}: {found} for {exact}");
        }
    }

    #[test]
    fn two_products_of_a_byte_and_a_7_bit_weight_fit_into_16_bits() {
        let Rounded { bytes, .. } = mixed_to_7_bits(&matrix(), &balance(&[matrix()], WIDTH));
        let steps = || bytes.iter().map(|byte| i32::from(byte.cast_signed()));
        let extremes = [steps().min().unwrap(), steps().max().unwrap()];
        assert_eq!(extremes, [-63, 63]);
        assert!(extremes.iter().all(|weight| i16::try_from(2 * i32::from(u8::MAX) * weight).is_ok()));
    }

    #[test]
    fn each_weight_is_within_half_a_step() {
        let (coarse, fine) = (to_8_bits(&matrix(), WIDTH), to_16_bits(&matrix(), WIDTH));
        for (index, weight) in weights().into_iter().enumerate() {
            let byte = f32::from(coarse.bytes[index]) - f32::from(ZERO);
            let short = f32::from(i16::from_le_bytes(fine.bytes.as_chunks().0[index]));
            assert!((byte * coarse.scales[index / WIDTH] - weight).abs() <= 0.501 / 127.0, "{index}");
            assert!((short * fine.scales[index / WIDTH] - weight).abs() <= 0.51 / 32_767.0, "{index}");
        }
    }
}
