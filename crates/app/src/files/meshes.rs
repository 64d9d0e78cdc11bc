//! The meshes of results. Each is made when it is first asked for, and kept beside the result's pictures.
//!
//! The store deletes that folder by age, so a task that is kept for longer may have its mesh made again.

pub(crate) mod variants;

use std::collections::BTreeMap;
use std::fmt::Display;
use std::sync::Arc;

use futures_channel::oneshot;
use futures_util::future::BoxFuture;
use futures_util::lock::OwnedMutexGuard;
use parking_lot::Mutex;
use sn17_core::fairness::may_take;
use sn17_core::ledger::LoadSpec;
use sn17_core::state::{Key, KeyHash, Task, TaskResult};
use sn17_core::{TaskId, UnixMs};
use sn17_splat::{Limits, MeshFormat, MeshOptions};

use crate::files::blobs::{blob_if_any, put, whole};
use crate::files::meshes::variants::count_variant;
use crate::files::results::withholds_files;
use crate::ports::{BlobKey, BlobRead, PortError, PortErrorKind, PortResult};
use crate::{App, Ports};

pub use variants::MeshRequest;

/// Meshes that a process makes or has waiting. It makes one at a time, which bounds the memory.
const WANTED_MAX: usize = 8;
/// A surface of 200,000 triangles has about 10 MB.
const SURFACE_BYTES_MAX: u64 = 64 << 20;

type Work = BoxFuture<'static, ()>;
type MakeSurface = dyn Fn(&[u8], &Limits, MeshOptions) -> PortResult<Vec<u8>> + Send + Sync;
type Encode = dyn Fn(&[u8], MeshFormat, MeshOptions) -> PortResult<Vec<u8>> + Send + Sync;

/// Why a result's mesh is not given out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoMesh {
    /// The task is open, and a miner could hand in a copy.
    NotEnded,
    /// It has not been made yet, and this host makes none.
    NotMadeHere,
    /// Too many others are being made.
    Busy,
    /// The splats have no surface.
    NoSurface,
    /// The task was deleted while the request waited.
    Deleted,
    TooManyVariants,
}

impl NoMesh {
    /// What a client is told.
    pub const fn words(self) -> &'static str {
        match self {
            Self::NotEnded => {
                "meshes can be downloaded only after the task has ended, so that no miner can submit a copy"
            }
            Self::NotMadeHere => {
                "this host does not build meshes: use the network's main URL, or download splat.spz and run `sn17 \
                 spz mesh`"
            }
            Self::Deleted => "the task has been deleted",
            Self::TooManyVariants => {
                "too many variants of this mesh have been made: omit the options, or download original.glb or splat.spz and run `sn17 spz mesh`"
            }
            Self::Busy => "too many meshes are being made",
            Self::NoSurface => {
                "this result has no mesh, because its splats form no surface within the triangle budget: download \
                 splat.glb instead"
            }
        }
    }
}

/// How this process makes meshes.
pub(crate) struct Maker {
    surface: Arc<MakeSurface>,
    encode: Arc<Encode>,
    spawn: Box<dyn Fn(Work) + Send + Sync>,
    /// Held while a mesh is made and stored.
    turn: Arc<futures_util::lock::Mutex<()>>,
    /// For each mesh that is waited for, whose it is and how many wait.
    wanted: Mutex<BTreeMap<BlobKey, (KeyHash, usize)>>,
}

impl std::fmt::Debug for Maker {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Maker").finish_non_exhaustive()
    }
}

/// One request that waits for a mesh.
pub(crate) struct Waiting<'a>(&'a Maker, &'a BlobKey);

impl Maker {
    /// None if there is no place, or if one API key's meshes would leave too few for others.
    pub(crate) fn enter<'a>(&'a self, key: &'a BlobKey, owner: KeyHash) -> Option<Waiting<'a>> {
        let mut wanted = self.wanted.lock();
        let (own, free) = (wanted.values().filter(|(of, _)| *of == owner).count(), WANTED_MAX - wanted.len());
        if !wanted.contains_key(key) && (free == 0 || !may_take(own, 1, free)) {
            return None;
        }
        wanted.entry(key.clone()).or_insert((owner, 0)).1 += 1;
        Some(Waiting(self, key))
    }

    pub(crate) async fn take_turn(&self) -> OwnedMutexGuard<()> {
        Arc::clone(&self.turn).lock_owned().await
    }

    /// Runs `work` on the maker's thread. The work keeps the turn, because it goes on if the client disconnects.
    pub(crate) async fn run<T: Send + 'static>(
        &self,
        turn: OwnedMutexGuard<()>,
        work: impl Future<Output = PortResult<T>> + Send + 'static,
    ) -> PortResult<T> {
        let (sender, receiver) = oneshot::channel();
        (self.spawn)(Box::pin(async move {
            let outcome = work.await;
            drop(turn);
            drop(sender.send(outcome));
        }));
        receiver.await.map_err(|_| failed("its thread has panicked"))?
    }
}

impl Drop for Waiting<'_> {
    fn drop(&mut self) {
        self.0.wanted.lock().retain(|key, (_, waiting)| {
            *waiting -= usize::from(key == self.1);
            *waiting > 0
        });
    }
}

fn failed(reason: impl Display) -> PortError {
    PortError::new(PortErrorKind::Corrupt, format!("cannot make a mesh: {reason}"))
}

impl App {
    /// Makes a `surface` once, empty for splats that have none, and `encode`s every file from it. That takes seconds, so `spawn` must
    /// poll the work on a thread that serves no requests. A process without this gives out the meshes that others have made.
    #[must_use]
    pub fn with_meshes<E: Display + 'static>(
        mut self,
        surface: impl Fn(&[u8], &Limits, MeshOptions) -> Result<Vec<u8>, E> + Send + Sync + 'static,
        encode: impl Fn(&[u8], MeshFormat, MeshOptions) -> Result<Vec<u8>, E> + Send + Sync + 'static,
        spawn: impl Fn(Work) + Send + Sync + 'static,
    ) -> Self {
        self.meshes = Some(Maker {
            surface: Arc::new(move |spz, limits, options| surface(spz, limits, options).map_err(failed)),
            encode: Arc::new(move |surface, format, options| {
                encode(surface, format, options).map_err(failed)
            }),
            spawn: Box::new(spawn),
            turn: Arc::default(),
            wanted: Mutex::default(),
        });
        self
    }

    /// The mesh of one of the task's results. The first request for it waits while it is made.
    pub async fn result_mesh(
        &self,
        id: TaskId,
        task: &Task,
        result: &TaskResult,
        request: MeshRequest,
    ) -> PortResult<Result<BlobRead, NoMesh>> {
        if withholds_files(self, task) {
            return Ok(Err(NoMesh::NotEnded));
        }
        let key = request.file_key(id, result.hotkey);
        let mesh = match blob_if_any(self, &key).await? {
            Some(mesh) => mesh,
            None => match make_mesh(self, id, task.owner, result, request).await? {
                Ok(()) => self.ports.blobs.get(&key).await?,
                Err(reason) => return Ok(Err(reason)),
            },
        };
        Ok(if mesh.bytes == 0 { Err(NoMesh::NoSurface) } else { Ok(mesh) })
    }
}

/// Stores a mesh, unless a request that came earlier does.
pub(crate) async fn make_mesh(
    app: &App,
    id: TaskId,
    owner: KeyHash,
    result: &TaskResult,
    request: MeshRequest,
) -> PortResult<Result<(), NoMesh>> {
    let key = request.file_key(id, result.hotkey);
    let Some(maker) = &app.meshes else { return Ok(Err(NoMesh::NotMadeHere)) };
    let Some(_waiting) = maker.enter(&key, owner) else { return Ok(Err(NoMesh::Busy)) };
    let turn = maker.take_turn().await;
    if blob_if_any(app, &key).await?.is_some() {
        return Ok(Ok(()));
    }
    app.ports.blobs.check_room().await?;
    if !count_variant(app, id, result.hotkey, request).await? {
        return Ok(Err(NoMesh::TooManyVariants));
    }
    let surface_key = request.surface_key(id, result.hotkey);
    let (source, is_surface) = if let Some(surface) = blob_if_any(app, &surface_key).await? {
        (whole(surface, &surface_key.0, SURFACE_BYTES_MAX, |_| true).await?, true)
    } else if let Some(splat) = blob_if_any(app, &BlobKey(result.blob.clone())).await? {
        (whole(splat, &result.blob, app.policy.submissions.splat_bytes_max, |_| true).await?, false)
    } else {
        return Ok(Err(NoMesh::Deleted));
    };
    let make = Arc::clone(&maker.surface);
    let encode = Arc::clone(&maker.encode);
    let ports = app.ports.clone();
    let limits = app.splat_limits();
    let now = app.now();
    let key = key.clone();
    let work = async move {
        let blobs = &*ports.blobs;
        let mut surface = source;
        if !is_surface {
            surface = make(&surface, &limits, request.options)?.into();
            put(blobs, &surface_key, surface.clone()).await?;
        }
        let file =
            if surface.is_empty() { Vec::new() } else { encode(&surface, request.format, request.options)? };
        put(blobs, &key, file.into()).await?;
        delete_if_task_is_gone(&ports, id, now, &[key, surface_key]).await
    };
    maker.run(turn, work).await
}

/// A task may be deleted while its mesh is being made, and then nothing else would delete the new blobs.
pub(crate) async fn delete_if_task_is_gone(
    ports: &Ports,
    id: TaskId,
    now: UnixMs,
    blobs: &[BlobKey],
) -> PortResult<Result<(), NoMesh>> {
    if ports.ledger.read(now, LoadSpec::keys([Key::Task(id)])).await?.task(id).is_some() {
        return Ok(Ok(()));
    }
    for blob in blobs {
        ports.blobs.delete(blob).await?;
    }
    Ok(Err(NoMesh::Deleted))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn in_1_eight_meshes_are_waited_for_by_any_number_of_requests() {
        let maker = Maker {
            surface: Arc::new(|_, _, _| Ok(Vec::new())),
            encode: Arc::new(|_, _, _| Ok(Vec::new())),
            spawn: Box::new(drop),
            turn: Arc::default(),
            wanted: Mutex::default(),
        };
        let keys: Vec<BlobKey> = (0..=WANTED_MAX).map(|number| BlobKey(number.to_string())).collect();
        let enter = |number: u8| maker.enter(&keys[usize::from(number)], KeyHash([number; 32]));
        let mut waiting: Vec<Waiting<'_>> = (0..8).map(|number| enter(number).unwrap()).collect();
        let again = enter(7);
        waiting.pop();
        assert!(again.is_some() && enter(8).is_none(), "a request still waits for the eighth");
        drop(again);
        assert!(enter(8).is_some());
    }
}
