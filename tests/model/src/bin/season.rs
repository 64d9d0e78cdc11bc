//! Plays an eventful season and prints what happened in it, which must be the same on every host.
//!
//! `season SEED MINERS TASKS_HOURLY HOURS`; `--trace HOUR` prints every decision of an hour instead, and `--flip` starts
//! with a single bit that is wrong, to show that this is noticed.

use std::env;
use std::error::Error;
use std::process::ExitCode;

use sn17_model::{Season, Setup};

fn main() -> ExitCode {
    match play(env::args().skip(1)) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: {error}");
            ExitCode::FAILURE
        }
    }
}

fn play(mut arguments: impl Iterator<Item = String>) -> Result<(), Box<dyn Error>> {
    let mut number = || -> Result<u64, Box<dyn Error>> {
        Ok(arguments
            .next()
            .ok_or("season SEED MINERS TASKS_HOURLY HOURS [--flip] [--trace HOUR]")?
            .parse()?)
    };
    let (seed, miners, tasks_hourly, hours) = (number()?, number()?, number()?, number()?);
    let mut season = Season::new(Setup::eventful(seed, u16::try_from(miners)?, tasks_hourly, hours));
    let mut is_traced = false;
    while let Some(option) = arguments.next() {
        match option.as_str() {
            "--flip" => season.flip_a_bit(),
            "--trace" => {
                let hour = arguments.next().ok_or("which hour?")?.parse()?;
                season.trace_hours(hour..hour + 1);
                is_traced = true;
            }
            _ => return Err(format!("what is {option}?").into()),
        }
    }
    let played = season.run();
    if is_traced {
        // A law that is broken is best understood by what was decided before.
        print!("{}", season.trace());
    } else {
        print!("{season}");
    }
    Ok(played?)
}
