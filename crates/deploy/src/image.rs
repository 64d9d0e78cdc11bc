//! Pushes a static program to ECR as a container image. One layer with one file needs no container tools.

use std::io::Write;
use std::path::Path;

use anyhow::Context;
use flate2::Compression;
use flate2::write::GzEncoder;
use fs_err as fs;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use crate::account::Account;
use crate::sdk;

const MEDIA_TYPE: &str = "application/vnd.oci.image";
const PROGRAM: &str = "redirector";

/// Returns the image's address, by its digest. The same program gives the same one.
pub(crate) fn push(account: &Account, repository: &str, program: &Path) -> anyhow::Result<String> {
    let (manifest, blobs) = build(&fs::read(program)?)?;
    let sdk = &account.sdk;
    sdk.call_unless(
        "RepositoryAlreadyExistsException",
        "ecr",
        "create_repository",
        json!({ "repositoryName": repository }),
    )?;
    blobs.iter().try_for_each(|blob| upload(account, repository, blob))?;
    let digest = digest(manifest.as_bytes());
    let image = json!({
        "repositoryName": repository,
        "imageManifest": manifest,
        "imageManifestMediaType": format!("{MEDIA_TYPE}.manifest.v1+json"),
        "imageDigest": digest,
        "imageTag": env!("CARGO_PKG_VERSION"),
    });
    sdk.call_unless("ImageAlreadyExistsException", "ecr", "put_image", image)?;
    Ok(format!("{}.dkr.ecr.{}.amazonaws.com/{repository}@{digest}", account.id, account.region))
}

/// The manifest, and the configuration and the layer that it names (OCI Image Format 1.1).
fn build(program: &[u8]) -> anyhow::Result<(String, [Vec<u8>; 2])> {
    let (mut files, mut header) = (tar::Builder::new(Vec::new()), tar::Header::new_ustar());
    header.set_size(program.len() as u64);
    header.set_mode(0o755);
    files.append_data(&mut header, PROGRAM, program)?;
    let (files, mut layer) = (files.into_inner()?, GzEncoder::new(Vec::new(), Compression::fast()));
    layer.write_all(&files)?;
    let layer = layer.finish()?;
    let config = serde_json::to_vec(&json!({
        "architecture": "arm64",
        "os": "linux",
        "config": { "Entrypoint": [format!("/{PROGRAM}")], "User": "65532:65532" },
        "rootfs": { "type": "layers", "diff_ids": [digest(&files)] },
    }))?;
    let manifest = json!({
        "schemaVersion": 2,
        "mediaType": format!("{MEDIA_TYPE}.manifest.v1+json"),
        "config": descriptor("config.v1+json", &config),
        "layers": [descriptor("layer.v1.tar+gzip", &layer)],
    });
    Ok((manifest.to_string(), [config, layer]))
}

fn descriptor(kind: &str, blob: &[u8]) -> Value {
    json!({ "mediaType": format!("{MEDIA_TYPE}.{kind}"), "digest": digest(blob), "size": blob.len() })
}

fn digest(bytes: &[u8]) -> String {
    format!("sha256:{}", hex::encode(Sha256::digest(bytes)))
}

fn upload(account: &Account, repository: &str, blob: &[u8]) -> anyhow::Result<()> {
    let begun = account.sdk.call("ecr", "initiate_layer_upload", json!({ "repositoryName": repository }))?;
    let id = sdk::text(&begun, "/uploadId")?;
    let part_bytes = usize::try_from(
        begun["partSize"].as_u64().filter(|bytes| *bytes > 0).context("ECR names no part size")?,
    )?;
    for (part, first) in blob.chunks(part_bytes).zip((0..).step_by(part_bytes)) {
        let input = json!({
            "repositoryName": repository,
            "uploadId": id,
            "partFirstByte": first,
            "partLastByte": first + part.len() - 1,
            "layerPartBlob": hex::encode(part),
        });
        account.sdk.call("ecr", "upload_layer_part", input)?;
    }
    let input = json!({ "repositoryName": repository, "uploadId": id, "layerDigests": [digest(blob)] });
    account.sdk.call_unless("LayerAlreadyExistsException", "ecr", "complete_layer_upload", input).map(drop)
}
