//! The figures that `sn17-aws deploy --dry-run` adds up.

use std::collections::BTreeMap;

use super::month::{self, Traffic};
use super::stack::{Stack, Stacks};
use super::team::{self, NEW_OBJECTS};
use super::{Operation, generators};

/// Dollars by component, in whole cents: `idle_…` for a month, and `objects_…` for 1,000 objects.
pub fn figures(operations: &[Operation], stacks: &Stacks) -> BTreeMap<&'static str, f64> {
    let idle = |stack: &Stack| month::month(operations, stack, Traffic::of(0));
    let lambda = &stacks.lambda;
    let figures = [
        ("idle_lambda", idle(lambda)),
        ("idle_none", idle(&stacks.unscored)),
        ("idle_cpu", idle(&stacks.fargate)),
        ("idle_cpu_stopped", idle(&stacks.fargate_stopped)),
        ("idle_gpu", idle(&stacks.gpu)),
        ("idle_gpu_stopped", idle(&stacks.gpu_stopped)),
        ("idle_generators", idle(&stacks.with_generators) - idle(lambda)),
        ("idle_chain", idle(&stacks.with_chain) - idle(lambda)),
        ("idle_weights", idle(&stacks.with_weights) - idle(&stacks.with_chain)),
        ("idle_duelist", idle(&stacks.with_model) - idle(&stacks.fargate)),
        ("idle_front", month::front(&stacks.front)),
        ("objects_archived", NEW_OBJECTS * (team::archiving(operations, lambda) + team::storing())),
        ("objects_scored", NEW_OBJECTS * team::scoring(lambda)),
        ("objects_from_generators", NEW_OBJECTS * generators::object(operations, &stacks.with_generators)),
        ("objects_from_miners", NEW_OBJECTS * team::submitting(lambda)),
    ];
    figures.into_iter().map(|(name, dollars)| (name, (dollars * 100.0).round() / 100.0)).collect()
}
