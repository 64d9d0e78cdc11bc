//! Clients' pictures.

use sn17_picture::{Frame, Picture};

const FRAME: Frame = Frame { side_max: 16, bytes_max: 4096 };

pub(crate) fn picture(input: &[u8]) -> bool {
    let Ok(fitted) = Picture::new(input).and_then(|picture| picture.fitted(FRAME, 1 << 20)) else {
        return false;
    };
    let (width, height) = Picture::new(&fitted).and_then(|fitted| fitted.size()).expect("it is a picture");
    assert!(width.max(height) <= FRAME.side_max, "{width} by {height} do not fit");
    true
}
