//! The buffers that a device keeps from call to call.

use std::collections::BTreeMap;

use wgpu::BufferUsages;

/// Smallest buffer: a binding needs room for one element of its array.
const BYTES_MIN: u64 = 256;

/// What a buffer holds. There is one buffer for each role.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Role {
    Gaussians,
    Cameras,
    /// The parameters of each dispatch.
    Parameters,
    Survey,
    Projected,
    /// The rectangle of tiles that each projected splat touches.
    Rects,
    DepthKeys(Side),
    Order(Side),
    PairKeys(Side),
    PairValues(Side),
    /// Prefix sums.
    Sums,
    Tiles,
    Pixels,
    /// The only buffer that the host reads.
    Readback,
}

/// One of the two buffers between which the passes of a sort alternate.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Side {
    Front,
    Back,
}

impl Role {
    fn usage(self) -> BufferUsages {
        match self {
            Self::Cameras | Self::Parameters => BufferUsages::UNIFORM | BufferUsages::COPY_DST,
            Self::Gaussians | Self::Tiles => BufferUsages::STORAGE | BufferUsages::COPY_DST,
            Self::Survey | Self::Pixels => {
                BufferUsages::STORAGE | BufferUsages::COPY_SRC | BufferUsages::COPY_DST
            }
            Self::Readback => BufferUsages::MAP_READ | BufferUsages::COPY_DST,
            Self::Projected
            | Self::Rects
            | Self::DepthKeys(_)
            | Self::Order(_)
            | Self::PairKeys(_)
            | Self::PairValues(_)
            | Self::Sums => BufferUsages::STORAGE,
        }
    }
}

#[derive(Debug)]
pub(super) struct Buffers {
    device: wgpu::Device,
    /// Maximum size in bytes of a buffer that a kernel can access.
    pub(super) binding_bytes_max: u64,
    kept: BTreeMap<Role, wgpu::Buffer>,
    /// Number of buffers that were ever created.
    pub(super) created: u64,
}

impl Buffers {
    pub(super) fn new(device: wgpu::Device) -> Self {
        let limits = device.limits();
        let binding_bytes_max = limits.max_storage_buffer_binding_size.min(limits.max_buffer_size);
        Self { device, binding_bytes_max, kept: BTreeMap::new(), created: 0 }
    }

    /// The buffer of a role, with at least `bytes`. Its content is lost if it has to grow.
    pub(super) fn get(&mut self, role: Role, bytes: u64) -> wgpu::Buffer {
        if let Some(buffer) = self.kept.get(&role).filter(|buffer| buffer.size() >= bytes) {
            return buffer.clone();
        }
        // With room to spare, a slightly larger object needs no new buffer.
        let roomy = bytes.max(BYTES_MIN).next_power_of_two();
        let buffer = self.device.create_buffer(&wgpu::BufferDescriptor {
            label: Some(&format!("{role:?}")),
            size: if roomy <= self.binding_bytes_max { roomy } else { bytes },
            usage: role.usage(),
            mapped_at_creation: false,
        });
        self.created += 1;
        self.kept.insert(role, buffer.clone());
        buffer
    }

    /// The size of all kept buffers.
    pub(super) fn bytes(&self) -> u64 {
        self.kept.values().map(wgpu::Buffer::size).sum()
    }

    pub(super) fn release(&mut self) {
        self.kept.clear();
    }
}
