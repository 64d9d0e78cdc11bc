//! What operators and other gateways hand over as JSON.

use sn17_wire::metagraph::Metagraph;
use sn17_wire::standings::{Standings, original};
use sn17_wire::validators::TasksReply;

/// Standings, ours and the original's; metagraphs; the tasks of another gateway. What is read can be written and read again.
pub(crate) fn standings(input: &[u8]) -> bool {
    let ours = Standings::read(input).inspect(|snapshot| {
        let again = Standings::of(snapshot).check().expect("what was read is valid");
        assert_eq!(again.miners.len(), snapshot.miners.len());
    });
    let roster = Metagraph::read(input).inspect(|neurons| {
        assert_eq!(&Metagraph::of(neurons).check().expect("what was read is valid"), neurons);
    });
    let (miners, ratings) = (original::read_state(input), original::read_ratings(input));
    if let (Ok(miners), Ok(ratings), Ok(roster)) = (&miners, &ratings, &roster) {
        let (taken, skipped) = original::standings(miners, ratings, roster);
        assert!(taken.len() + skipped.len() <= miners.len());
    }
    let tasks = TasksReply::read(input).inspect(|reply| {
        assert_eq!(TasksReply::read(&reply.to_json()).expect("it reads its own").tasks, reply.tasks);
    });
    ours.is_ok() || roster.is_ok() || miners.is_ok() || tasks.is_ok_and(|reply| reply.tasks.is_some())
}
