//! Turns stored splats into other formats, within the memory for conversions.

use bytes::Bytes;
use futures_util::StreamExt as _;
use sn17_app::ports::BlobRead;
use sn17_splat::{Export, SplatError};

use crate::refusal::Refusal;
use crate::{Holder, Server, Share};

/// Seconds after which to retry a conversion that found no memory.
const CONVERSION_RETRY_SECS: u64 = 2;

impl Server {
    /// Converts an SPZ. Returns the new file with the memory that is reserved for it.
    pub(crate) async fn convert(
        &self,
        mut splat: BlobRead,
        target: Export,
        holder: Holder,
    ) -> Result<(Bytes, Share), Refusal> {
        let rules = &self.app.policy().submissions;
        if splat.bytes > rules.splat_bytes_max {
            tracing::error!(bytes = splat.bytes, "an accepted splat is larger than any may be");
            return Err(Refusal::internal("conversion"));
        }
        let too_little = |shortage| {
            let message = "too many results are being converted";
            Refusal::short_of(shortage, "conversion_memory", message, CONVERSION_RETRY_SECS)
        };
        let spz_bytes = usize::try_from(splat.bytes).unwrap_or(usize::MAX);
        self.check_conversion(spz_bytes)?;
        let mut share = self.conversions.take(holder, spz_bytes).map_err(too_little)?;
        let mut spz = Vec::with_capacity(spz_bytes);
        while let Some(chunk) = splat.stream.next().await {
            spz.extend_from_slice(&chunk?);
        }
        let limits = self.app.splat_limits();
        let broken = |error| {
            tracing::error!(%error, "an accepted splat cannot be decoded");
            Refusal::internal("conversion")
        };
        let needed = usize::try_from(target.memory_bytes(&spz).map_err(broken)?).unwrap_or(usize::MAX);
        let needed = needed.saturating_add(spz_bytes);
        self.check_conversion(needed)?;
        share.grow(needed).map_err(too_little)?;
        let convert = move || {
            let file = target.convert(spz, &limits)?;
            // The work keeps its share of memory, because it goes on even if the client disconnects.
            Ok::<_, SplatError>((Bytes::from(file), share))
        };
        self.options.blocking.run(convert).await?.map_err(broken)
    }

    /// Refuses a conversion that needs more memory than this host allows for a single one, even if no other is
    /// running.
    fn check_conversion(&self, needed_bytes: usize) -> Result<(), Refusal> {
        if self.options.conversion_bytes_max.is_none_or(|bytes_max| needed_bytes <= bytes_max) {
            return Ok(());
        }
        let message = "the result is too large to be turned into another format on this host: ask for it as SPZ (format=spz)";
        Err(Refusal::bad_request("conversion_size", message).upholding("IN-1"))
    }
}
