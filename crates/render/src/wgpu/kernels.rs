//! Compiles the kernels.

/// Source code of the kernels that project and blend, after the part that both begin with.
const PROJECTED: &str = include_str!("projected.wgsl");
const PROJECT: &str = include_str!("project.wgsl");
const BLEND: &str = include_str!("blend.wgsl");
/// Source code of the kernels that sort and list, after the part that both begin with.
const BLOCKS: &str = include_str!("blocks.wgsl");
const SORT: &str = include_str!("sort.wgsl");
const TILES: &str = include_str!("tiles.wgsl");
/// The computations that must be exact, for devices with f64 and for those without.
const EXACT_F64: &str = include_str!("exact_f64.wgsl");
const EXACT_F32: &str = include_str!("exact_f32.wgsl");

#[derive(Clone, Debug)]
pub(super) struct Kernels {
    pub(super) project: wgpu::ComputePipeline,
    pub(super) count_digits: wgpu::ComputePipeline,
    pub(super) scan: wgpu::ComputePipeline,
    pub(super) scatter: wgpu::ComputePipeline,
    pub(super) sum_blocks: wgpu::ComputePipeline,
    pub(super) emit: wgpu::ComputePipeline,
    pub(super) blend: wgpu::ComputePipeline,
    pub(super) find_depths: wgpu::ComputePipeline,
}

impl Kernels {
    pub(super) fn compile(device: &wgpu::Device) -> Self {
        let has_f64 = device.features().contains(wgpu::Features::SHADER_F64);
        let [project, sort, tiles, blend] =
            sources(has_f64).map(|(label, source)| module(device, label, source));
        Self {
            project: pipeline(device, &project, "project", &[]),
            count_digits: pipeline(device, &sort, "count_digits", &[]),
            scan: pipeline(device, &sort, "scan", &[]),
            scatter: pipeline(device, &sort, "scatter", &[]),
            sum_blocks: pipeline(device, &tiles, "sum_blocks", &[]),
            emit: pipeline(device, &tiles, "emit", &[]),
            blend: pipeline(device, &blend, "blend", &[]),
            find_depths: pipeline(device, &blend, "blend", &[("DEPTHS", 1.0)]),
        }
    }
}

/// The label and the source code of each shader module.
fn sources(has_f64: bool) -> [(&'static str, String); 4] {
    let exact = if has_f64 { EXACT_F64 } else { EXACT_F32 };
    [
        // `exact` comes first, because an `enable` directive must precede every declaration.
        ("project", [exact, PROJECTED, PROJECT].concat()),
        ("sort", [BLOCKS, SORT].concat()),
        ("tiles", [BLOCKS, TILES].concat()),
        ("blend", [PROJECTED, BLEND].concat()),
    ]
}

fn module(device: &wgpu::Device, label: &str, source: String) -> wgpu::ShaderModule {
    device.create_shader_module(wgpu::ShaderModuleDescriptor {
        label: Some(label),
        source: wgpu::ShaderSource::Wgsl(source.into()),
    })
}

fn pipeline(
    device: &wgpu::Device,
    module: &wgpu::ShaderModule,
    entry_point: &str,
    constants: &[(&str, f64)],
) -> wgpu::ComputePipeline {
    device.create_compute_pipeline(&wgpu::ComputePipelineDescriptor {
        label: Some(entry_point),
        layout: None,
        module,
        entry_point: Some(entry_point),
        // Every kernel writes its workgroup memory before it reads it.
        compilation_options: wgpu::PipelineCompilationOptions {
            constants,
            zero_initialize_workgroup_memory: false,
        },
        cache: None,
    })
}

#[cfg(test)]
mod tests {
    use wgpu::naga::front::wgsl;
    use wgpu::naga::valid::{Capabilities, ValidationFlags, Validator};

    use super::*;

    /// Needs no device, so plain `cargo test` notices when a new version of wgpu rejects a shader.
    #[test]
    fn every_shader_is_valid_with_and_without_f64() {
        for (has_f64, capabilities) in [(true, Capabilities::FLOAT64), (false, Capabilities::empty())] {
            for (label, source) in sources(has_f64) {
                let module = wgsl::parse_str(&source)
                    .unwrap_or_else(|error| panic!("{label}: {}", error.emit_to_string(&source)));
                if let Err(error) = Validator::new(ValidationFlags::all(), capabilities).validate(&module) {
                    panic!("{label}: {error:?}");
                }
            }
        }
    }
}
