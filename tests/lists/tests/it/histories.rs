//! Laws that hold after any history. Few names and prompts make lists collide often.

use proptest::collection::{btree_map, vec};
use proptest::prelude::*;
use proptest::sample::{Index, select};
use sn17_list_model::{Field, Folder, Object, Plan, Row, Run, State, Target, Team, request};

use crate::steps::{generate, list, make, submit};

const FOLDERS: usize = 3;
const GENERATORS: [&str; 2] = ["1", "2"];

#[derive(Clone, Debug)]
enum Event {
    Submit(usize, Run),
    Make(usize, Run),
    Buy(Index, String),
    EndJob(Index, State),
    Cancel(Index, bool),
    Remove(Index),
    Trash(Index),
    Restore(Index),
    Edit(Index, Field, String),
    Redo(Index, Option<String>),
    Select(Index, Index),
    CopyFolder(usize, usize),
}

fn text(choices: &'static [&'static str]) -> impl Strategy<Value = String> + Clone {
    select(choices).prop_map(str::to_owned)
}

fn row() -> impl Strategy<Value = Row> {
    let cells = btree_map(select(&[Field::Generator, Field::Seed, Field::Size]), text(&["", "1", "2"]), 0..3);
    (prop::option::weighted(0.8, text(&["a", "b", "c"])), text(&["x", "y", "z"]), cells).prop_map(
        |(name, content, mut row)| {
            row.extend(name.map(|name| (Field::Name, name)));
            row.insert(Field::Content, content);
            row
        },
    )
}

fn run() -> impl Strategy<Value = Run> {
    let name = select(&["kit", "kit", "other", "kit/castle", "kit/space"]);
    let flags = btree_map(Just(Field::Generator), text(&GENERATORS), 0..2);
    let options = (flags, prop::bool::weighted(0.1), prop::bool::weighted(0.1));
    (name, vec(row(), 1..4), options).prop_map(|(name, rows, (flags, is_new, overrides_conflicts))| {
        let mut list = list(name, "name").list;
        list.rows = rows;
        let target = if is_new { Target::NewBatch } else { Target::Find };
        Run { list, target, flags, overrides_conflicts }
    })
}

fn event() -> impl Strategy<Value = Event> {
    let outcome = select(&[State::Waiting, State::Done, State::Rejected, State::Failed]);
    let edit = (select(&[Field::Name, Field::Size]), text(&["a", "b", "1"]));
    prop_oneof![
        4 => (0..FOLDERS, run()).prop_map(|(folder, run)| Event::Submit(folder, run)),
        4 => (0..FOLDERS, run()).prop_map(|(folder, run)| Event::Make(folder, run)),
        4 => (any::<Index>(), text(&GENERATORS)).prop_map(|(task, generator)| Event::Buy(task, generator)),
        3 => (any::<Index>(), outcome).prop_map(|(task, outcome)| Event::EndJob(task, outcome)),
        1 => any::<(Index, bool)>().prop_map(|(batch, running)| Event::Cancel(batch, running)),
        1 => any::<Index>().prop_map(Event::Remove),
        1 => any::<Index>().prop_map(Event::Trash),
        1 => any::<Index>().prop_map(Event::Restore),
        1 => (any::<Index>(), edit).prop_map(|(asset, (field, new))| Event::Edit(asset, field, new)),
        1 => (any::<Index>(), prop::option::of(text(&["x", "y"]))).prop_map(|(asset, new)| Event::Redo(asset, new)),
        1 => any::<(Index, Index)>().prop_map(|(asset, version)| Event::Select(asset, version)),
        1 => (0..FOLDERS, 0..FOLDERS).prop_map(|(from, to)| Event::CopyFolder(from, to)),
    ]
}

struct World {
    team: Team,
    folders: [Folder; FOLDERS],
    confirmed_calls: usize,
}

impl World {
    fn after(history: &[Event]) -> Self {
        let mut world =
            Self { team: Team::new(&GENERATORS), folders: Default::default(), confirmed_calls: 0 };
        // Gives the first event a batch, an asset and a task to act on.
        world.apply(&Event::Submit(0, list("kit", "name,prompt;a,x")));
        history.iter().for_each(|event| world.apply(event));
        world
    }

    fn apply(&mut self, event: &Event) {
        let Self { team, folders, confirmed_calls } = self;
        let (batches, assets, tasks) = (team.batches.len(), team.assets.len(), team.tasks.len());
        match event {
            Event::Submit(at, run) => {
                *confirmed_calls += submit(team, &mut folders[*at], run).0.paid_calls_max;
            }
            Event::Make(at, run) => *confirmed_calls += make(team, &mut folders[*at], run).paid_calls_max,
            Event::Buy(task, generator) => drop(team.buy(task.index(tasks), generator)),
            Event::EndJob(task, outcome) => team.end_job(task.index(tasks), *outcome),
            Event::Cancel(batch, running) => team.cancel(batch.index(batches), *running),
            Event::Remove(asset) => team.remove(asset.index(assets)),
            Event::Trash(task) => team.trash(task.index(tasks)),
            Event::Restore(task) => team.restore(task.index(tasks)),
            Event::Edit(asset, field, new) => team.edit(asset.index(assets), *field, new),
            Event::Redo(asset, content) => {
                team.redo(asset.index(assets), content.as_deref());
            }
            Event::Select(asset, version) => {
                let asset = asset.index(assets);
                let task = version.get(&team.assets[asset].versions).task;
                if team.tasks[task].has_object() {
                    team.select(asset, task);
                }
            }
            Event::CopyFolder(from, to) => folders[*to] = folders[*from].clone(),
        }
    }
}

fn history() -> impl Strategy<Value = Vec<Event>> {
    vec(event(), 0..12)
}

fn changes_nothing(plan: &Plan) -> bool {
    let edits = plan.rows.iter().flat_map(|row| &row.changes).filter(|change| !change.is_conflict);
    plan.paid_calls_max == 0 && plan.files.is_empty() && edits.count() == 0
}

proptest! {
    #[test]
    fn the_bill_stays_within_the_confirmed_calls(history in history()) {
        let mut world = World::after(&history);
        generate(&mut world.team);
        let planned = world.team.tasks.iter().filter(|task| !task.is_redo());
        prop_assert!(planned.map(|task| task.jobs.len()).sum::<usize>() <= world.confirmed_calls);
    }

    #[test]
    fn nothing_is_bought_after_every_batch_is_cancelled(history in history()) {
        let mut team = World::after(&history).team;
        let bill = team.bill();
        (0..team.batches.len()).for_each(|batch| team.cancel(batch, false));
        for task in 0..team.tasks.len() {
            team.end_job(task, State::Waiting);
        }
        generate(&mut team);
        prop_assert_eq!(team.bill(), bill);
    }

    #[test]
    fn a_run_changes_exactly_the_files_of_its_plan(history in history(), run in run()) {
        let World { mut team, folders: [mut folder, ..], .. } = World::after(&history);
        let (plan, assets) = submit(&mut team, &mut folder, &run);
        generate(&mut team);
        prop_assume!(team.tasks.iter().all(|task| task.state != State::Failed));
        prop_assert_eq!(folder.save(&team, &assets), plan.files);
    }

    #[test]
    fn a_second_run_changes_nothing_in_any_order(history in history(), mut run in run(), reverses: bool) {
        let World { mut team, folders: [mut folder, ..], .. } = World::after(&history);
        generate(&mut team);
        make(&mut team, &mut folder, &run);
        run.target = Target::Find;
        let names = Vec::from_iter(run.list.rows.iter().map(|row| row.get(&Field::Name)));
        // Rows with one name are told apart only by their order.
        if reverses && names.iter().all(|name| names.iter().filter(|other| *other == name).count() == 1) {
            run.list.rows.reverse();
        }
        let plan = team.plan(&folder, &run);
        prop_assert!(changes_nothing(&plan), "{plan:#?}");
    }

    #[test]
    fn a_new_folder_gets_what_its_rows_and_flags_ask_for(history in history(), run in run()) {
        let (mut team, mut folder) = (World::after(&history).team, Folder::default());
        generate(&mut team);
        let (plan, assets) = submit(&mut team, &mut folder, &run);
        generate(&mut team);
        folder.save(&team, &assets);
        for ((row, planned), asset) in run.list.rows.iter().zip(&plan.rows).zip(assets) {
            if planned.object == Object::InTrash || planned.changes.iter().any(|change| change.is_conflict) {
                continue;
            }
            let asked = request(row, &request(&team.assets[asset].values, &run.flags));
            prop_assert!(team.tasks[folder.files[&asset].task].fulfils(&asked), "{plan:#?}");
        }
    }

    #[test]
    fn a_colleague_s_run_without_edits_replaces_no_file(history in history(), run in run(), flag in text(&GENERATORS)) {
        let World { mut team, folders: [mut folder, ..], .. } = World::after(&history);
        generate(&mut team);
        make(&mut team, &mut folder, &run);
        let run = Run { target: Target::Find, overrides_conflicts: false, ..run };
        let copy = Run { flags: [(Field::Generator, flag)].into(), ..run.clone() };
        let plan = make(&mut team, &mut Folder::default(), &copy);
        let edits = plan.rows.iter().filter(|row| row.asset.is_some()).flat_map(|row| &row.changes);
        if edits.filter(|change| !change.is_conflict).count() == 0 {
            prop_assert_eq!(team.plan(&folder, &run).files, []);
        }
    }
}
