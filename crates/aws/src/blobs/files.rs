//! Objects that people have put into the bucket. Their names need not be those of blobs.

use futures_util::TryStreamExt as _;
use sn17_app::ports::{PortErrorKind, PortResult};

use super::{S3Blobs, broken};
use crate::error::port_error;

/// An object as it is listed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListedFile {
    pub name: String,
    /// Its `ETag`, which changes with its content.
    pub tag: String,
    pub bytes: u64,
}

impl S3Blobs {
    /// The objects whose names begin with `prefix`, by name. Each thousand takes one request, and none is made once there
    /// are more than `files_max`.
    pub async fn list_files(&self, prefix: &str, files_max: usize) -> PortResult<Vec<ListedFile>> {
        let (mut files, mut token) = (Vec::new(), None);
        loop {
            let request = self.objects.client.list_objects_v2().bucket(&self.objects.bucket).prefix(prefix);
            let page = request.set_continuation_token(token).send().await;
            let page = page.map_err(|error| port_error(&format!("list `{prefix}`"), &error))?;
            files.extend(page.contents.unwrap_or_default().into_iter().map(|object| ListedFile {
                name: object.key.unwrap_or_default(),
                tag: object.e_tag.unwrap_or_default(),
                bytes: object.size.and_then(|bytes| bytes.try_into().ok()).unwrap_or_default(),
            }));
            token = page.next_continuation_token;
            if token.is_none() || files.len() > files_max {
                return Ok(files);
            }
        }
    }

    /// Reads an object that was listed with this size.
    ///
    /// # Errors
    /// Those of S3, and `Conflict` if it has grown since.
    pub async fn read_file(&self, name: &str, bytes: u64) -> PortResult<Vec<u8>> {
        let read = self.get_object(name.to_owned()).await?;
        if read.bytes > bytes {
            return Err(broken(PortErrorKind::Conflict, &format!("read `{name}`"), "it has just changed"));
        }
        read.stream.map_ok(Vec::from).try_concat().await
    }
}
