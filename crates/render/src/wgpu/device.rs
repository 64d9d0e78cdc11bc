//! Opens a device, and moves data between it and the host.

use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

use super::buffers::{Buffers, Role};
use super::kernels::Kernels;
use crate::render::RenderError;

/// Which devices may be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Adapters {
    /// Only graphics hardware.
    Hardware,
    /// Graphics hardware if there is any, otherwise drivers that run on the processor, such as lavapipe.
    Any,
}

/// There is no device to render on.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NoDevice {
    /// No device was found.
    #[error(
        "no graphics device found; install its Vulkan driver (on Debian, mesa-vulkan-drivers has one for the CPU)"
    )]
    NotFound,
    /// A device was found but cannot be opened.
    #[error("{device} cannot be used: {message}")]
    Refused {
        /// The device's name.
        device: String,
        /// The driver's message.
        message: String,
    },
}

/// When a call must be finished.
#[derive(Clone, Copy, Debug)]
pub(super) struct Deadline {
    begun: Instant,
    maximum: Duration,
}

impl Deadline {
    pub(super) fn after(maximum: Duration) -> Self {
        Self { begun: Instant::now(), maximum }
    }
}

/// What the host has done for a device since it was opened.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Traffic {
    pub(super) bytes_written: u64,
    pub(super) bytes_read: u64,
    pub(super) waits: u64,
}

#[derive(Debug)]
pub(super) struct Gpu {
    pub(super) name: String,
    pub(super) device: wgpu::Device,
    pub(super) queue: wgpu::Queue,
    pub(super) kernels: Kernels,
    pub(super) buffers: Buffers,
    pub(super) traffic: Traffic,
    /// The first error that no call could return, such as out of memory or a lost device.
    fault: Arc<Mutex<Option<String>>>,
}

impl Gpu {
    /// Opens the best device, with f64 if it supports that.
    pub(super) fn open(adapters: Adapters, pci_address: Option<&str>) -> Result<Self, NoDevice> {
        Self::open_with(adapters, pci_address, wgpu::Features::SHADER_F64)
    }

    /// Opens the best device, with those of `features` that it supports.
    pub(super) fn open_with(
        adapters: Adapters,
        pci_address: Option<&str>,
        features: wgpu::Features,
    ) -> Result<Self, NoDevice> {
        pollster::block_on(async {
            let instance = wgpu::Instance::new(wgpu::InstanceDescriptor::new_without_display_handle());
            let found = instance.enumerate_adapters(wgpu::Backends::PRIMARY).await;
            let usable = found.into_iter().filter(|adapter| {
                let info = adapter.get_info();
                (adapters == Adapters::Any || info.device_type != wgpu::DeviceType::Cpu)
                    && pci_address.is_none_or(|address| address == info.device_pci_bus_id)
            });
            let adapter = usable.min_by_key(rank).ok_or(NoDevice::NotFound)?;
            Self::of(&adapter, features).await
        })
    }

    async fn of(adapter: &wgpu::Adapter, features: wgpu::Features) -> Result<Self, NoDevice> {
        let info = adapter.get_info();
        let name = format!("{} ({})", info.name, info.backend);
        let descriptor = wgpu::DeviceDescriptor {
            label: Some("sn17"),
            required_features: adapter.features() & features,
            required_limits: adapter.limits(),
            ..wgpu::DeviceDescriptor::default()
        };
        let opened = adapter.request_device(&descriptor).await;
        let (device, queue) =
            opened.map_err(|error| NoDevice::Refused { device: name.clone(), message: error.to_string() })?;
        let fault = Arc::new(Mutex::new(None));
        let note = |fault: &Arc<Mutex<Option<String>>>| {
            let fault = Arc::clone(fault);
            move |message: String| {
                fault.lock().get_or_insert(message);
            }
        };
        let (uncaptured, lost) = (note(&fault), note(&fault));
        device.on_uncaptured_error(Arc::new(move |error: wgpu::Error| uncaptured(error.to_string())));
        device.set_device_lost_callback(move |reason, message| lost(format!("{reason:?} {message}")));
        let (kernels, buffers) = (Kernels::compile(&device), Buffers::new(device.clone()));
        Ok(Self { name, device, queue, kernels, buffers, traffic: Traffic::default(), fault })
    }

    /// Fills the start of a role's buffer. Commands that are already submitted still see the old content.
    pub(super) fn write(&mut self, role: Role, bytes: &[u8]) -> wgpu::Buffer {
        let buffer = self.buffers.get(role, bytes.len() as u64);
        self.queue.write_buffer(&buffer, 0, bytes);
        self.traffic.bytes_written += bytes.len() as u64;
        buffer
    }

    /// Waits for the end of all submitted commands.
    pub(super) fn wait(&mut self, deadline: Deadline) -> Result<(), RenderError> {
        self.traffic.waits += 1;
        let timeout = Some(deadline.maximum.saturating_sub(deadline.begun.elapsed()));
        let polled = self.device.poll(wgpu::PollType::Wait { submission_index: None, timeout });
        if let Some(fault) = self.fault.lock().take() {
            return Err(RenderError::Device(fault));
        }
        match polled {
            Ok(_) => Ok(()),
            Err(wgpu::PollError::Timeout) => Err(RenderError::TooLong { maximum: deadline.maximum }),
            Err(error) => Err(RenderError::Device(error.to_string())),
        }
    }

    /// Waits once for all submitted commands, and passes the first `bytes` of a buffer to `take`, as little-endian words.
    pub(super) fn read<T>(
        &mut self,
        buffer: &wgpu::Buffer,
        bytes: u64,
        deadline: Deadline,
        take: impl FnOnce(&[[u8; 4]]) -> T,
    ) -> Result<T, RenderError> {
        let readback = self.buffers.get(Role::Readback, bytes);
        let mut encoder = self.device.create_command_encoder(&wgpu::CommandEncoderDescriptor::default());
        encoder.copy_buffer_to_buffer(buffer, 0, &readback, 0, bytes);
        self.queue.submit([encoder.finish()]);
        // The callback can ignore errors: the wait reports them, and the range below is then unavailable.
        readback.map_async(wgpu::MapMode::Read, ..bytes, |_mapped| {});
        self.wait(deadline)?;
        let range =
            readback.get_mapped_range(..bytes).map_err(|error| RenderError::Device(error.to_string()))?;
        let taken = take(range.as_chunks().0);
        drop(range);
        readback.unmap();
        self.traffic.bytes_read += bytes;
        Ok(taken)
    }
}

/// The preference for a device; lower is better.
fn rank(adapter: &wgpu::Adapter) -> u8 {
    match adapter.get_info().device_type {
        wgpu::DeviceType::DiscreteGpu => 0,
        wgpu::DeviceType::IntegratedGpu => 1,
        wgpu::DeviceType::VirtualGpu => 2,
        wgpu::DeviceType::Other => 3,
        wgpu::DeviceType::Cpu => 4,
    }
}
