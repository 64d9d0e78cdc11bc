//! The measurements, one file each.

mod add_task;
mod batch;
mod cluster;
mod day;
mod edge;
mod get_result;
mod get_status;
mod get_tasks;
mod library;
mod many_tasks;
mod mesh;
mod mesh_import;
mod mesh_to_score;
mod on_demand;
mod pull;
mod render_cpu;
mod render_gsplat;
mod render_splat_transform;
mod render_wgpu;
pub(crate) mod score;
mod score_networks;
mod spz_decode;
mod submit;

use crate::contest::Benchmark;

/// Every measurement, in the order in which they are made.
pub(crate) const BENCHMARKS: [Benchmark; 35] = [
    // First, since they measure the memory of this process.
    mesh_import::GLB,
    mesh_import::PLY,
    mesh_import::OBJ,
    mesh_import::GROWTH,
    spz_decode::BENCHMARK,
    mesh::BENCHMARK,
    mesh::GROWTH,
    render_cpu::BENCHMARK,
    render_cpu::AGAINST_LIMIT,
    render_wgpu::BENCHMARK,
    render_gsplat::BENCHMARK,
    render_splat_transform::BENCHMARK,
    score::BENCHMARK,
    score_networks::BENCHMARK,
    mesh_to_score::IMAGE,
    mesh_to_score::TEXT,
    mesh_to_score::COMPETITION,
    pull::BENCHMARK,
    library::BENCHMARK,
    batch::BENCHMARK,
    get_status::BENCHMARK,
    get_status::OVER_HTTP3,
    add_task::BENCHMARK,
    get_tasks::BENCHMARK,
    get_result::BENCHMARK,
    get_result::OVER_TLS,
    day::BENCHMARK,
    day::ON_ONE,
    submit::BENCHMARK,
    cluster::BENCHMARK,
    many_tasks::BENCHMARK,
    edge::BENCHMARK,
    on_demand::SERVE,
    on_demand::LAMBDA,
    on_demand::BUSY,
];
