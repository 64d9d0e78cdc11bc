//! Replays the recordings in `tests/surface/released/scripts`. The README describes their format.

#![cfg(test)]
#![cfg(unix)]

mod checksums;
mod compare;
mod files;
mod objects;
mod outcome;
mod placeholders;
mod replay;
mod rules;
mod sandbox;
mod script;
mod stdout;

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../surface/released/scripts");

macro_rules! recordings {
    ($($name:ident,)*) => {
        const RECORDINGS: &[&str] = &[$(stringify!($name)),*];

        mod recording {
            $(
                #[test]
                fn $name() -> anyhow::Result<()> {
                    crate::replay::run(stringify!($name))
                }
            )*
        }
    };
}

recordings! {
    api_batches,
    api_errors,
    api_idempotency,
    api_library,
    api_task,
    api_upstream,
    assets,
    batches,
    batches_cancel,
    files_convert,
    files_mesh,
    files_render_score,
    labels_files,
    labels_network,
    list_correction,
    list_formats,
    list_patches,
    list_rerun,
    list_two_generators,
    login,
    make_again,
    make_errors,
    make_formats,
    make_image,
    make_local,
    make_names,
    make_rejected,
    make_results,
    make_text,
    mcp,
    miner_competition,
    miner_daily_limit,
    miner_fal,
    miner_join,
    miner_meshy,
    miner_tripo,
    miner_wallet,
    objects,
    objects_export,
    operator_backup,
    operator_keys,
    operator_miners,
    operator_monitoring,
    operator_policy,
    operator_teams,
    votes,
}
