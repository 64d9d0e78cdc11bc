//! Where the networks under test run, and what makes one test for each such place.

use serde_json::{Value, json};

use crate::cannot_run;
use crate::deployment::{self, DeployedHost, Deployment};
use crate::miner::WAIT_SECS;
use crate::server::{Server, Setup};
use crate::turns::Actors;

#[derive(Clone, Copy, Debug)]
pub(crate) enum Host {
    /// In a network of its own, which the test starts.
    Embedded,
    /// On a host that was deployed before and that all tests share.
    Deployed(&'static Deployment),
}

/// Makes a test on every host of each of these functions, which take a [`Host`].
///
/// An attribute before a name, such as `#[ignore = "…"]`, is for the embedded test: those of deployments are always ignored.
macro_rules! on_every_host {
    ($($(#[$attribute:meta])* $test:ident),+ $(,)?) => {
        $crate::host::on_embedded!($($(#[$attribute])* $test),+);
        $crate::host::on_lambda!($($test),+);
        $crate::host::on_edges!($($test),+);
    };
}

/// Makes a test with a network of its own of each of these functions, which take a [`Host`].
macro_rules! on_embedded {
    ($($(#[$attribute:meta])* $test:ident),+ $(,)?) => {
        mod embedded {
            $(
                #[tokio::test]
                $(#[$attribute])*
                async fn $test() {
                    super::$test($crate::host::Host::Embedded).await;
                }
            )+
        }
    };
}

/// Makes a test on the deployed functions of each of these functions, which take a [`Host`].
macro_rules! on_lambda {
    ($($test:ident),+ $(,)?) => {
        $crate::host::on_deployed!(
            #[ignore = "needs a deployment; `cargo xtask ci aws` runs it"]
            lambda, Lambda: $($test),+
        );
    };
}

/// Makes a test on every edge of each of these functions, which take a [`Host`].
macro_rules! on_edges {
    ($($test:ident),+ $(,)?) => {
        $crate::host::on_deployed!(
            #[ignore = "needs a deployment; `cargo xtask ci edges` runs it"]
            worker, Worker: $($test),+
        );
        $crate::host::on_deployed!(
            #[ignore = "needs a deployment; `cargo xtask ci edges` runs it"]
            spin, Spin: $($test),+
        );
    };
}

macro_rules! on_deployed {
    (#[$ignore:meta] $module:ident, $host:ident: $($test:ident),+) => {
        #[cfg(feature = "hosts")]
        mod $module {
            $(
                #[tokio::test]
                #[$ignore]
                async fn $test() {
                    let wanted = $crate::deployment::DeployedHost::$host;
                    super::$test($crate::host::Host::deployed(wanted).await).await;
                }
            )+
        }
    };
}

pub(crate) use {on_deployed, on_edges, on_embedded, on_every_host, on_lambda};

impl Host {
    /// The deployment that the environment names. The test cannot run unless `wanted` serves it.
    pub(crate) async fn deployed(wanted: DeployedHost) -> Self {
        match deployment::given(wanted).await {
            Ok(deployment) => Self::Deployed(deployment),
            Err(reason) => cannot_run(&reason),
        }
    }

    /// The deployment that tests of this host share; none where each test has a network of its own.
    pub(crate) const fn deployment(self) -> Option<&'static Deployment> {
        match self {
            Self::Embedded => None,
            Self::Deployed(deployment) => Some(deployment),
        }
    }

    /// A network with scripted verdicts, in which nobody but these miners works.
    pub(crate) async fn mining(self, miners: u16) -> Server {
        // A scoring that fails is tried again after pauses, which alone take most of the default wait.
        let policy = json!({ "submissions": { "wait_secs": WAIT_SECS } });
        self.start(Setup { miners, policy, ..Setup::default() }).await
    }

    /// A network with scripted verdicts whose clients have tasks. `policy` is what differs from the default one, where
    /// a test may choose: a deployment has its own, with short cooldowns, long deadlines and two copies of a task.
    ///
    /// There a task ends a second after its first result, so no test of every host can count on a second one.
    pub(crate) async fn with_clients(self, miners: u16, policy: Value) -> Server {
        self.start(Setup { miners, policy, actors: Actors::Both, ..Setup::default() }).await
    }

    /// The same where nobody takes the clients' tasks.
    pub(crate) async fn without_miners(self, policy: Value) -> Server {
        self.start(Setup { policy, actors: Actors::Clients, ..Setup::default() }).await
    }

    async fn start(self, setup: Setup) -> Server {
        match self {
            Self::Embedded => Server::start(Setup { arguments: vec!["--simulate".into()], ..setup }).await,
            Self::Deployed(deployment) => Server::deployed(deployment, &setup).await,
        }
    }
}
