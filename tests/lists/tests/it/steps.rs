//! What users and generators do.

use sn17_list_model::{AssetId, Field, Folder, List, ListName, Plan, Run, State, Target, TaskId, Team};

/// A run of a CSV text whose lines are separated by `;`. `name` is `FILE` or `FILE/SHEET`.
pub(crate) fn list(name: &str, csv: &str) -> Run {
    let mut lines = csv.split(';').map(|line| line.split(',').map(str::to_owned));
    let fields = Vec::from_iter(lines.next().unwrap().map(|header| field(&header)));
    let rows = lines.map(|cells| fields.iter().copied().zip(cells).collect()).collect();
    let (file, sheet) = name.split_once('/').map_or((name, None), |(file, sheet)| (file, Some(sheet)));
    let others = ["castle", "space"].into_iter().filter(|other| sheet.is_some_and(|sheet| sheet != *other));
    let name = ListName { file: file.to_owned(), sheet: sheet.map(str::to_owned) };
    let other_sheets = others.map(str::to_owned).collect();
    Run { list: List { name, other_sheets, rows, keeps_images: false }, ..Run::default() }
}

fn field(header: &str) -> Field {
    match header {
        "name" => Field::Name,
        "prompt" => Field::Content,
        "generator" => Field::Generator,
        "seed" => Field::Seed,
        "size" => Field::Size,
        "tags" => Field::Tags,
        _ => panic!("unknown column {header}"),
    }
}

pub(crate) fn with_generator(run: &Run, generator: &str) -> Run {
    Run { flags: [(Field::Generator, generator.to_owned())].into(), ..run.clone() }
}

pub(crate) fn submit(team: &mut Team, folder: &mut Folder, run: &Run) -> (Plan, Vec<AssetId>) {
    let plan = team.plan(folder, run);
    let assets = team.submit(folder, run, &plan).unwrap();
    (plan, assets.into_iter().map(Option::unwrap).collect())
}

/// The first generator that may take the task tries to buy a job.
pub(crate) fn buy(team: &mut Team, task: TaskId) -> bool {
    team.remaining_generators(task).iter().any(|generator| team.buy(task, generator))
}

/// Generators deliver every task that they may buy.
pub(crate) fn generate(team: &mut Team) {
    for task in 0..team.tasks.len() {
        buy(team, task);
        team.end_job(task, State::Done);
    }
}

/// A whole run of `sn17 make`.
pub(crate) fn make(team: &mut Team, folder: &mut Folder, run: &Run) -> Plan {
    let (plan, assets) = submit(team, folder, run);
    generate(team);
    folder.save(team, &assets);
    plan
}

/// A run whose user confirms that the list corrects the first batch, which the plan must offer.
pub(crate) fn correct(team: &mut Team, folder: &mut Folder, run: &Run) {
    assert_eq!(team.plan(folder, run).may_correct, Some(0));
    make(team, folder, &into_first_batch(run.clone()));
}

/// Each file as `NAME: REQUEST SIZE`, in the order of the names.
pub(crate) fn files(team: &Team, folder: &Folder) -> Vec<String> {
    let mut described = Vec::new();
    for file in folder.distinct_files() {
        let request = Vec::from_iter(team.tasks[file.task].request.values().cloned()).join(" ");
        described.push(format!("{}: {request} {}", file.name, file.size).trim().to_owned());
    }
    described.sort();
    described
}

/// A team with two generators, and two output folders.
pub(crate) fn start() -> (Team, Folder, Folder) {
    (Team::new(&["alpha", "beta"]), Folder::default(), Folder::default())
}

pub(crate) fn into_first_batch(run: Run) -> Run {
    Run { target: Target::Batch(0), ..run }
}

/// `sn17 batches download` for the first batch.
pub(crate) fn download(team: &Team, folder: &mut Folder) {
    folder.save(team, &Vec::from_iter(team.assets_of(0)));
}

pub(crate) fn end_job(team: &mut Team, task: TaskId, outcome: State) {
    assert!(buy(team, task));
    team.end_job(task, outcome);
}
