//! The buffers of a glTF document. The `gltf` crate trusts an accessor's sizes, so they are checked here first.

use std::borrow::Cow;

use anyhow::{Context as _, bail, ensure};
use gltf::accessor::{DataType, Item, Iter};
use gltf::buffer::{Source, View};
use gltf::{Accessor, Document};
use percent_encoding::percent_decode_str;

use crate::mesh::triangles::Mesh;
use sn17_glb::EmbeddedFile;

const CUT_OFF: &str = "its data end too early: fetch or export it again";

/// Missing components are 1.
type Vectors<'a> = Box<dyn Iterator<Item = [f32; 4]> + 'a>;

pub(super) struct Buffers<'a>(Vec<Cow<'a, [u8]>>);

/// Reads a data URI, or a file beside the mesh.
pub(super) fn read_uri(uri: &str, mesh: &mut Mesh<'_>) -> anyhow::Result<Vec<u8>> {
    if !uri.starts_with("data:") {
        return mesh.read_beside(&percent_decode_str(uri).decode_utf8_lossy().replace('\\', "/"));
    }
    let decoded = EmbeddedFile::from_data_url(uri).map(|file| file.bytes);
    decoded.context("its embedded data are no valid base64: export it again")
}

impl<'a> Buffers<'a> {
    pub(super) fn load(document: &Document, chunk: &'a [u8], mesh: &mut Mesh<'_>) -> anyhow::Result<Self> {
        let buffers = document.buffers().map(|buffer| match buffer.source() {
            Source::Bin => Ok(Cow::Borrowed(chunk)),
            Source::Uri(uri) => read_uri(uri, mesh).map(Cow::Owned),
        });
        buffers.collect::<anyhow::Result<_>>().map(Self)
    }

    pub(super) fn view(&self, view: &View<'_>) -> anyhow::Result<&[u8]> {
        let rest = self.0[view.buffer().index()].get(view.offset()..);
        rest.and_then(|rest| rest.get(..view.length())).context(CUT_OFF)
    }

    pub(super) fn elements<T: Item>(
        &self,
        accessor: &Accessor<'_>,
    ) -> anyhow::Result<impl Iterator<Item = T> + use<'_, T>> {
        let size = accessor.size();
        ensure!(
            size == size_of::<T>(),
            "its accessor {} has the wrong type: export it again",
            accessor.index()
        );
        let check = |view: View<'_>, offset: usize, count: usize, size: usize| {
            let stride = view.stride().unwrap_or(size);
            let end = || count.checked_sub(1)?.checked_mul(stride)?.checked_add(size)?.checked_add(offset);
            ensure!(stride >= size && end().context(CUT_OFF)? <= self.view(&view)?.len(), CUT_OFF);
            Ok(())
        };
        if let Some(view) = accessor.view() {
            check(view, accessor.offset(), accessor.count(), size)?;
        }
        if let Some(sparse) = accessor.sparse() {
            let (indices, values) = (sparse.indices(), sparse.values());
            check(indices.view(), indices.offset(), sparse.count(), indices.index_type().size())?;
            check(values.view(), values.offset(), sparse.count(), size)?;
        }
        let elements =
            Iter::new(accessor.clone(), |buffer| self.0.get(buffer.index()).map(|bytes| &bytes[..]));
        let mut elements = elements.context("an accessor has no data: export it without compression")?;
        // Not the iterator itself, whose size hint overflows for sparse accessors.
        Ok((0..accessor.count()).map_while(move |_| elements.next()))
    }

    pub(super) fn indices(&self, accessor: &Accessor<'_>) -> anyhow::Result<Vec<u32>> {
        Ok(match accessor.size() {
            _ if accessor.count() == 0 => Vec::new(),
            1 => self.elements::<u8>(accessor)?.map(u32::from).collect(),
            2 => self.elements::<u16>(accessor)?.map(u32::from).collect(),
            _ => self.elements(accessor)?.collect(),
        })
    }

    /// Floats, or the integers of `KHR_mesh_quantization`.
    pub(super) fn vectors(&self, accessor: &Accessor<'_>) -> anyhow::Result<Vectors<'_>> {
        self.scaled(accessor, accessor.normalized())
    }

    /// Colours in integers are normalised, whether or not the file says so.
    pub(super) fn colours(&self, accessor: &Accessor<'_>) -> anyhow::Result<Vectors<'_>> {
        self.scaled(accessor, true)
    }

    fn scaled(&self, accessor: &Accessor<'_>, is_normalised: bool) -> anyhow::Result<Vectors<'_>> {
        let unit = |largest: f32| if is_normalised { largest } else { 1.0 };
        match accessor.data_type() {
            DataType::I8 => self.of_type::<i8>(accessor, unit(127.0)),
            DataType::U8 => self.of_type::<u8>(accessor, unit(255.0)),
            DataType::I16 => self.of_type::<i16>(accessor, unit(32_767.0)),
            DataType::U16 => self.of_type::<u16>(accessor, unit(65_535.0)),
            DataType::F32 => self.of_type::<f32>(accessor, 1.0),
            DataType::U32 => bail!("its accessor {} has the wrong type: export it again", accessor.index()),
        }
    }

    fn of_type<T: Item + Copy + Into<f32> + 'static>(
        &self,
        accessor: &Accessor<'_>,
        unit: f32,
    ) -> anyhow::Result<Vectors<'_>> {
        let widen = move |numbers: &[T]| {
            [0, 1, 2, 3].map(|at| numbers.get(at).map_or(1.0, |one| (*one).into() / unit))
        };
        Ok(match accessor.dimensions().multiplicity() {
            2 => Box::new(self.elements::<[T; 2]>(accessor)?.map(move |numbers| widen(&numbers))),
            3 => Box::new(self.elements::<[T; 3]>(accessor)?.map(move |numbers| widen(&numbers))),
            _ => Box::new(self.elements::<[T; 4]>(accessor)?.map(move |numbers| widen(&numbers))),
        })
    }
}
