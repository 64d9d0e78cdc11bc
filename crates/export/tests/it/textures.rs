//! Textures are PNG or JPEG, within the requested size.

use image::{DynamicImage, ImageFormat, Rgb, RgbImage, Rgba, RgbaImage};
use serde_json::json;
use sn17_export::Outcome;
use sn17_glb::Document;
use sn17_splat::MeshFormat::{Glb, Obj, ObjZip, Usdz};
use sn17_teams::model::mesh_export::{ExportOptions, Origin, TextureFormat};

use crate::meshes::{PLAIN, Source, encoded, sphere, unzip, warning_codes};

const KEEP: ExportOptions = ExportOptions { texture_format: TextureFormat::Keep, ..PLAIN };

fn textured(file: Vec<u8>, alpha_mode: &str) -> Source {
    let mut source = Source::of(&sphere(4));
    let texture = source.add_texture(file);
    source.set_material(
        json!({ "alphaMode": alpha_mode, "pbrMetallicRoughness": { "baseColorTexture": texture } }),
    );
    source
}

fn orange(format: ImageFormat) -> Vec<u8> {
    encoded(RgbImage::from_pixel(64, 32, Rgb([250, 120, 10])), format)
}

fn exported_file(source: &Source, options: ExportOptions) -> Vec<u8> {
    let export = source.export(Glb, ExportOptions { origin: Some(Origin::Base), ..options });
    let document = Document::parse(&export.file).unwrap();
    let image = document.item("images", &document.json["textures"][0]["source"]).unwrap();
    let file = document.image_file(image).unwrap().into_owned();
    assert_eq!(image["mimeType"], image::guess_format(&file).unwrap().to_mime_type());
    assert!(
        document.json.get("extensionsUsed").is_none() && document.json.get("extensionsRequired").is_none()
    );
    file
}

fn exported(source: &Source, options: ExportOptions) -> (ImageFormat, DynamicImage) {
    let file = exported_file(source, options);
    (image::guess_format(&file).unwrap(), image::load_from_memory(&file).unwrap())
}

#[test]
fn png_and_jpeg_keep_their_bytes() {
    for file in [orange(ImageFormat::Png), orange(ImageFormat::Jpeg)] {
        let options = ExportOptions { texture_size: Some(64), ..PLAIN };
        assert_eq!(exported_file(&textured(file.clone(), "OPAQUE"), options), file);
    }
}

#[test]
fn webp_becomes_png_even_without_options() {
    let source = textured(orange(ImageFormat::WebP), "OPAQUE");
    assert!(!Document::parse(&source.export(Glb, PLAIN).file).unwrap().uses_extension("EXT_texture_webp"));
    let (format, image) = exported(&source, PLAIN);
    assert_eq!(format, ImageFormat::Png);
    assert_eq!(image.to_rgb8().get_pixel(5, 5).0, [250, 120, 10]);
}

#[test]
fn a_size_limit_keeps_the_proportions_and_the_format() {
    for source_format in [ImageFormat::Png, ImageFormat::Jpeg] {
        let source = textured(orange(source_format), "OPAQUE");
        let (format, image) = exported(&source, ExportOptions { texture_size: Some(16), ..PLAIN });
        assert_eq!((format, image.width(), image.height()), (source_format, 16, 8));
    }
}

#[test]
fn jpeg_is_not_used_where_transparency_would_be_lost() {
    let file = encoded(RgbaImage::from_pixel(32, 32, Rgba([0, 200, 0, 128])), ImageFormat::Png);
    let options = ExportOptions { texture_format: TextureFormat::Jpeg, texture_size: Some(16), ..PLAIN };
    assert_eq!(exported(&textured(file.clone(), "OPAQUE"), options).0, ImageFormat::Jpeg);
    let (format, image) = exported(&textured(file, "BLEND"), options);
    assert_eq!((format, image.to_rgba8().get_pixel(3, 3).0), (ImageFormat::Png, [0, 200, 0, 128]));
}

#[test]
fn a_texture_that_would_expand_beyond_the_limit_is_not_decoded() {
    let mut file = orange(ImageFormat::Jpeg);
    let frame = file.windows(2).position(|marker| marker == [0xff, 0xc0]).unwrap();
    file[frame + 5..frame + 9]
        .copy_from_slice([8192_u16.to_be_bytes(), 8193_u16.to_be_bytes()].as_flattened());
    let error = textured(file, "OPAQUE").error(Glb, ExportOptions { texture_size: Some(16), ..PLAIN });
    assert!(error.contains("image 0") && error.contains("8193 x 8192 pixels"), "{error}");
}

#[test]
fn webp_that_grows_a_lot_has_a_warning_unless_a_format_was_chosen() {
    let source = textured(include_bytes!("lossy.webp").to_vec(), "OPAQUE");
    for format in [Glb, Obj, ObjZip, Usdz] {
        assert_eq!(warning_codes(&source.export(format, PLAIN)), ["textures_enlarged"]);
    }
    for texture_format in [TextureFormat::Png, TextureFormat::Jpeg] {
        assert!(source.export(Glb, ExportOptions { texture_format, ..PLAIN }).warnings.is_empty());
    }
    assert!(textured(orange(ImageFormat::WebP), "OPAQUE").export(Glb, PLAIN).warnings.is_empty());
}

#[test]
fn keep_leaves_webp_in_a_glb_only() {
    let source = textured(orange(ImageFormat::WebP), "OPAQUE");
    assert!(matches!(source.outcome(Glb, KEEP).unwrap(), Outcome::Unchanged));
    let export = source.export(Glb, ExportOptions { origin: Some(Origin::Base), ..KEEP });
    let document = Document::parse(&export.file).unwrap();
    assert_eq!(document.image_file(&document.json["images"][0]).unwrap(), orange(ImageFormat::WebP));
    assert_eq!(document.json["extensionsRequired"], json!(["EXT_texture_webp"]));
    assert!(unzip(&source.export(Usdz, KEEP).file).contains_key("texture.color.png"));
}

#[test]
fn keep_converts_only_the_webp_that_must_be_scaled() {
    let mut source = textured(orange(ImageFormat::WebP), "OPAQUE");
    assert!(matches!(
        source.outcome(Glb, ExportOptions { texture_size: Some(64), ..KEEP }).unwrap(),
        Outcome::Unchanged
    ));
    let options = ExportOptions { texture_size: Some(63), ..KEEP };
    assert_eq!(exported(&source, options).0, ImageFormat::Png);

    source.0.json["materials"][0]["emissiveTexture"] =
        source.add_texture(encoded(RgbImage::new(8, 8), ImageFormat::WebP));
    let export = source.export(Glb, options);
    let document = Document::parse(&export.file).unwrap();
    let textures = json!([{ "source": 0 }, { "extensions": { "EXT_texture_webp": { "source": 1 } } }]);
    assert_eq!(document.json["textures"], textures);
    assert!(document.uses_extension("EXT_texture_webp"));
}
