//! Records dispatches, and submits them with their parameters.

use std::num::NonZeroU64;

use super::buffers::Role;
use super::device::Gpu;

/// Bytes for the parameters of a dispatch: the coarsest alignment that a device may demand of a uniform binding.
const SLOT_BYTES: usize = 256;
/// Maximum number of dispatches in a submission. A batch needs five, and three for each of at most 15 passes of its sorts.
const DISPATCHES_MAX: u64 = 64;

/// The commands of one submission.
#[derive(Debug)]
pub(super) struct Commands<'a> {
    pub(super) gpu: &'a mut Gpu,
    encoder: wgpu::CommandEncoder,
    parameters: Vec<u8>,
    parameter_buffer: wgpu::Buffer,
}

impl<'a> Commands<'a> {
    pub(super) fn new(gpu: &'a mut Gpu) -> Self {
        let encoder = gpu.device.create_command_encoder(&wgpu::CommandEncoderDescriptor::default());
        let parameter_buffer = gpu.buffers.get(Role::Parameters, DISPATCHES_MAX * SLOT_BYTES as u64);
        Self { gpu, encoder, parameters: Vec::new(), parameter_buffer }
    }

    /// The buffer of a role, with room for `count` words.
    pub(super) fn words(&mut self, role: Role, count: u64) -> wgpu::Buffer {
        self.gpu.buffers.get(role, count * 4)
    }

    pub(super) fn clear(&mut self, buffer: &wgpu::Buffer, bytes: u64) {
        self.encoder.clear_buffer(buffer, 0, Some(bytes));
    }

    /// Runs a kernel with `parameters` at binding 0, and `buffers` from binding 1 on.
    pub(super) fn dispatch(
        &mut self,
        kernel: &wgpu::ComputePipeline,
        parameters: &[u32],
        buffers: &[&wgpu::Buffer],
        groups: [u32; 2],
    ) {
        let offset = self.parameters.len();
        self.parameters.extend(parameters.iter().copied().flat_map(u32::to_le_bytes));
        self.parameters.resize(offset + SLOT_BYTES, 0);
        let slot = wgpu::BindingResource::Buffer(wgpu::BufferBinding {
            buffer: &self.parameter_buffer,
            offset: offset as u64,
            size: NonZeroU64::new(SLOT_BYTES as u64),
        });
        let resources = [slot].into_iter().chain(buffers.iter().map(|buffer| buffer.as_entire_binding()));
        let entries: Vec<_> = (0..)
            .zip(resources)
            .map(|(binding, resource)| wgpu::BindGroupEntry { binding, resource })
            .collect();
        let bound = self.gpu.device.create_bind_group(&wgpu::BindGroupDescriptor {
            label: None,
            layout: &kernel.get_bind_group_layout(0),
            entries: &entries,
        });
        let mut pass = self.encoder.begin_compute_pass(&wgpu::ComputePassDescriptor::default());
        pass.set_pipeline(kernel);
        pass.set_bind_group(0, &bound, &[]);
        pass.dispatch_workgroups(groups[0], groups[1], 1);
    }

    /// Queues the commands, and does not wait for them.
    pub(super) fn submit(self) {
        self.gpu.write(Role::Parameters, &self.parameters);
        self.gpu.queue.submit([self.encoder.finish()]);
    }
}
