//! What new tasks can cost at most.

use anyhow::Context as _;
use sn17_wire::v1::{Cost, Generator, GeneratorList};

use super::journal::{Request, sum_of};
use crate::wording;

#[derive(Debug, Default)]
pub(super) struct Estimate {
    /// If every generator that may take a task has its try, as happens when the others fail.
    pub(super) at_most: Cost,
    /// If the dearest ones make the wanted results, and none fails.
    without_failures: Cost,
    has_unpriced_calls: bool,
    /// Whether some task is meant to pay more than one generator.
    pub(super) pays_several: bool,
}

impl Estimate {
    /// Adds a task. Fails if it names a generator that there is not.
    pub(super) fn add(
        &mut self,
        list: &GeneratorList,
        request: &Request,
        is_picture: bool,
    ) -> anyhow::Result<()> {
        let mut calls = Vec::new();
        let mut prices = Vec::new();
        for generator in chosen(list, &request.generators)? {
            let count = if is_picture { generator.image_calls } else { generator.text_calls };
            let Some(count @ 1..) = count else { continue };
            calls.push(u64::from(count));
            prices.extend(generator.usd_per_call.map(|usd| usd * f64::from(count)));
        }
        calls.sort_by(|one, other| other.cmp(one));
        prices.sort_by(|one, other| other.total_cmp(one));
        let of_dearest = |count: usize| {
            let mut cost = Cost::default();
            cost.calls = calls.iter().take(count).sum();
            cost.usd = (!prices.is_empty()).then(|| prices.iter().take(count).sum());
            cost
        };
        let wanted = usize::from(request.results.unwrap_or(u8::MAX).min(list.results_max));
        self.at_most = sum_of([self.at_most, of_dearest(usize::MAX)]);
        self.without_failures = sum_of([self.without_failures, of_dearest(wanted)]);
        self.has_unpriced_calls |= prices.len() < calls.len();
        self.pays_several |= wanted.min(calls.len()) > 1;
        Ok(())
    }

    pub(super) fn words(&self) -> String {
        if self.at_most.calls == 0 {
            return "no paid calls".to_owned();
        }
        let mut words = format!("at most {}", wording::cost(self.at_most));
        if self.without_failures.calls < self.at_most.calls {
            words += &format!("; if no generator fails, at most {}", wording::cost(self.without_failures));
        }
        if self.has_unpriced_calls {
            words += "; the operator has not given every generator's price";
        }
        words
    }
}

/// The generators with these names or addresses, or all if none is named.
pub(super) fn chosen<'a>(list: &'a GeneratorList, names: &[String]) -> anyhow::Result<Vec<&'a Generator>> {
    let is_called = |generator: &Generator, name: &str| {
        generator.name.eq_ignore_ascii_case(name) || generator.hotkey == name
    };
    for name in names {
        list.generators.iter().find(|generator| is_called(generator, name)).with_context(|| {
            let known: Vec<&str> = list.generators.iter().map(|generator| generator.name.as_str()).collect();
            format!("there is no generator `{name}`; there are: {}", known.join(", "))
        })?;
    }
    let is_chosen =
        |generator: &&Generator| names.is_empty() || names.iter().any(|name| is_called(generator, name));
    Ok(list.generators.iter().filter(is_chosen).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of_two_tasks(names: &[&str], results: Option<u8>, is_picture: bool) -> anyhow::Result<String> {
        let mut list = GeneratorList::default();
        list.results_max = 4;
        for (name, text_calls, usd) in
            [("own", Some(0), None), ("twice", Some(2), Some(0.1)), ("dear", Some(1), Some(0.5))]
        {
            let mut generator = Generator::default();
            generator.name = name.to_owned();
            generator.text_calls = text_calls;
            generator.image_calls = usd.is_none().then_some(1);
            generator.usd_per_call = usd;
            list.generators.push(generator);
        }
        let request =
            Request { results, seed: None, generators: names.iter().map(ToString::to_string).collect() };
        let mut estimate = Estimate::default();
        estimate.add(&list, &request, is_picture)?;
        estimate.add(&list, &request, is_picture)?;
        Ok(estimate.words())
    }

    #[test]
    fn the_most_includes_generators_that_step_in() {
        assert_eq!(of_two_tasks(&[], None, false).unwrap(), "at most 6 paid calls, about $1.40");
        assert_eq!(
            of_two_tasks(&[], Some(1), false).unwrap(),
            "at most 6 paid calls, about $1.40; if no generator fails, at most 4 paid calls, about $1.00"
        );
        assert_eq!(of_two_tasks(&["OWN"], None, false).unwrap(), "no paid calls");
        assert!(
            of_two_tasks(&[], None, true).unwrap().starts_with("at most 2 paid calls; the operator has not")
        );
        assert!(of_two_tasks(&["onw"], None, false).unwrap_err().to_string().ends_with("own, twice, dear"));
    }
}
