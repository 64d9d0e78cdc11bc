//! Which command and option stands where in the help, and its examples.

/// Each reader's main commands, and the others.
pub(super) const READERS: [(&str, &[&str], &[&str]); 4] = [
    ("For clients", &["make", "login"], &["batches", "assets", "objects", "votes", "generators", "mcp"]),
    ("For miners", &["miner", "bench"], &["score", "duel"]),
    (
        "For operators",
        &["demo", "serve", "miners", "status"],
        &[
            "keys",
            "storage",
            "admin",
            "backup",
            "restore",
            "policy",
            "models",
            "devices",
            "judge",
            "prompts",
            "signer",
            "redirector",
        ],
    ),
    ("Files and shell", &["spz"], &["render", "completions", "manual"]),
];

/// The options that `-h` shows of commands that have many.
pub(super) const MAIN_OPTIONS: [(&str, &str); 11] = [
    ("serve", "generator open listen data policy models"),
    ("make", "task name generator out mesh results wait yes dry-run url"),
    ("batches download", "out format wait url"),
    ("miner", "hotkey validator join generator"),
    ("miner doctor", "hotkey validator join generator splat prompt"),
    ("bench", "generator against prompts count out open"),
    ("duel", "prompt image up output json policy models"),
    ("render", "output size up grid contact-sheet"),
    ("judge try", "votes pairs out policy judge-url judge-model"),
    ("prompts generate", "endpoint bundled count out submit key"),
    ("prompts serve", "listen data metagraph policy"),
];

/// The headings of their other options. `*` stands for the rest of a name.
pub(super) const TOPICS: [(&str, &str); 18] = [
    (
        "Generators",
        "name up turn price timeout image-* calls-per-day concurrency paid-jobs yes splats procedural known-only flawed",
    ),
    ("Bittensor", "validator-hotkey metagraph subtensor* network netuid spec-versions wallet.*"),
    (
        "Scoring",
        "policy competition models renderer provider graphs render-secs processes in-flight no-score no-slowdown no-worker",
    ),
    ("Judge", "judge*"),
    ("Prompts", "prompt prompts prompt-* method categories collector"),
    ("Moderation", "refused-words moderation-*"),
    ("Connections", "tls-* rate-limits trusted-proxies public-url url data key trust-certificate"),
    ("Web UI", "network-name contact"),
    ("Cluster", "peers gateways signer"),
    ("Development", "private-webhooks simulate"),
    ("Mesh", "triangles size height origin texture-* rebuild"),
    (
        "Task",
        "task again same-seed new-prompt image front left back right option tag wait-for webhook refused keep share",
    ),
    ("Lists of prompts", "dry-run remake-missing batch new-batch overwrite sheet"),
    ("Generation", "seed attempts at-once"),
    ("When to stop", "submissions forever within"),
    ("Output", "format to json report save-image notify"),
    ("View", "azimuth elevation radius bbox center upside-down backend"),
    ("Language model", "model api-key plain-http timeout-secs extra-body"),
];

pub(super) const EXAMPLES: [(&str, &[&str]); 20] = [
    (
        "",
        &["sn17 demo", "sn17 serve --generator builtin:procedural --open", "sn17 make 'a red wooden robot'"],
    ),
    (
        "serve",
        &[
            "sn17 serve --generator triposplat:http://gpu:7860 --open",
            "sn17 serve --policy small --listen 0.0.0.0:4443",
        ],
    ),
    (
        "make",
        &[
            "sn17 make 'a red wooden robot' --name robot",
            "sn17 make chair.jpg -o chair.stl --size 80",
            "sn17 make props.csv -n 1",
        ],
    ),
    ("batches", &["sn17 batches show props", "sn17 batches download props -o Assets/Props"]),
    ("assets", &["sn17 assets use Chair 1 --batch props"]),
    ("objects", &["sn17 objects list chair --tag props --since 2027-01-31"]),
    (
        "votes",
        &[
            "sn17 votes blind --tag props --open",
            "sn17 votes prefer TASK meshy",
            "sn17 votes export -o votes.csv",
        ],
    ),
    ("judge try", &["sn17 judge try --votes --pairs 100 --judge-url https://models.example/v1"]),
    (
        "login",
        &["sn17 login --url https://network.example", "sn17 login 'https://network.example/#/login/TOKEN'"],
    ),
    ("miners invite", &["sn17 miners invite ann --address network.example:4443"]),
    ("miner", &["sn17 miner --network finney --wallet.name mine --generator triposplat:http://gpu:7860"]),
    ("miner doctor", &["sn17 miner doctor --generator triposplat:http://gpu:7860"]),
    ("bench", &["sn17 bench --generator triposplat:http://gpu:7860 --against builtin:procedural --open"]),
    ("score", &["sn17 score robot.spz --prompt 'a red wooden robot'"]),
    ("duel", &["sn17 duel mine.glb rival.spz --prompt 'a red wooden robot'"]),
    (
        "devices",
        &["sn17 devices --renderer gpu --provider cuda", "sn17 devices --renderer cpu --provider cpu"],
    ),
    ("render", &["sn17 render robot.spz --contact-sheet -o robot.png"]),
    (
        "spz",
        &["sn17 spz convert scan.ply scan.spz --upside-down", "sn17 spz mesh robot.spz robot.3mf --size 80"],
    ),
    ("keys", &["sn17 keys add --owner ann --daily 100", "sn17 keys invite Bo --team props"]),
    ("policy", &["sn17 policy small --changes"]),
];
