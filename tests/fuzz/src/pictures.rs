//! Clients' pictures.

use sn17_picture::{Frame, Picture};

const FRAME: Frame = Frame { side_max: 16, bytes_max: 4096 };

/// What is made of a picture fits and can be decoded.
pub(crate) fn picture(input: &[u8]) -> bool {
    let Ok(fitted) = Picture::new(input).and_then(|picture| picture.fitted(FRAME, 1 << 20)) else {
        return false;
    };
    let picture = Picture::new(&fitted).expect("it is a picture");
    let (width, height) = picture.size().expect("it has a header");
    assert!(width.max(height) <= FRAME.side_max, "{width} by {height} do not fit");
    picture.decode().expect("its pixels can be read");
    true
}
