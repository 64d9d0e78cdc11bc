//! The clients' bodies and error texts.

use serde_json::json;
use sn17_core::TaskId;
use sn17_core::scoring::PromptKind;
use sn17_core::state::Origin;
use sn17_wire::client::{
    AddTaskJson, AddTaskReply, ClientError, FormField, LegacyStatus, ResultFormat, StatusBody, check_model,
    check_prompt, choose_prompt, meant_path, misnamed_parameter, missing_api_key, read_all, read_api_key,
    read_origin, read_prompt, read_seed, read_task_id,
};

const ID: TaskId = TaskId(0x123e_4567_e89b_12d3_a456_4266_1417_4001);

/// Status and text of the answer to a refused request.
fn answer<T: core::fmt::Debug>(refused: Result<T, ClientError>) -> (u16, String) {
    let error = refused.unwrap_err();
    (error.status(), error.to_string())
}

fn check(refused: Result<impl core::fmt::Debug, ClientError>, status: u16, text: &str) {
    assert_eq!(answer(refused), (status, text.to_owned()));
}

#[test]
fn prompts_are_measured_in_characters() {
    let check_prompt = |prompt: &str| check_prompt(prompt, 3, 384);
    assert_eq!(check_prompt("car"), Ok(()));
    assert_eq!(check_prompt(&"a".repeat(384)), Ok(()));
    assert_eq!(check_prompt("A red-hot 3.5t truck (50% off!), isn't it? yes/no; a+b: c"), Ok(()));
    let short = "Bad request: Prompt is too short: minimum length is 3 characters (got 2)";
    check(check_prompt("ab"), 400, short);
    check(check_prompt("🤖é"), 400, short);
    check(check_prompt(" 🤖e\u{301} \n"), 400, short);
    let long = "Bad request: Prompt is too long: maximum length is 384 characters (got 385)";
    check(check_prompt(&"a".repeat(385)), 400, long);
    let longest = "é".repeat(384);
    assert_eq!(read_prompt(&format!(" {}\n", "e\u{301}".repeat(384)), 3, 384), Ok(longest));
    let wrong = "Bad request: Prompt contains invalid characters: character 6 is U+0007, a control character";
    check(check_prompt("robot\u{7}"), 400, wrong);
}

#[test]
fn a_request_brings_one_prompt() {
    assert_eq!(choose_prompt(Some("robot"), None), Ok(PromptKind::Text));
    assert_eq!(choose_prompt(Some(""), Some(b"x")), Ok(PromptKind::Image));
    assert_eq!(choose_prompt(Some(" \n"), Some(b"x")), Ok(PromptKind::Image));
    let both = "Bad request: Cannot provide both prompt and image. Choose one.";
    check(choose_prompt(Some("robot"), Some(b"x")), 400, both);
    for (prompt, image) in
        [(None, None), (Some(""), None), (Some(""), Some(&b""[..])), (Some("      "), None)]
    {
        check(choose_prompt(prompt, image), 400, "Bad request: Must provide either prompt or image");
    }
}

#[test]
fn json_requests_have_three_fields_and_others_are_ignored() {
    let parse = |body: &str| AddTaskJson::parse(body.as_bytes());
    let robot = AddTaskJson { prompt: Some("robot".into()), seed: None };
    assert_eq!(parse(r#"{"prompt": "robot"}"#), Ok(robot.clone()));
    assert_eq!(parse(r#"{"prompt": "robot", "model": "404-3dgs", "seed": null}"#), Ok(robot));
    assert_eq!(parse(r#"{"seed": 4294967295}"#).unwrap().seed, Some(-1));
    assert_eq!(parse("{}"), Ok(AddTaskJson::default()));
    let unused = r#"{"prompt": "robot", "image": null, "images": [], "steps": 30, "Seed": "x"}"#;
    assert_eq!(parse(unused).unwrap().prompt.as_deref(), Some("robot"));
    let form = "images are sent in a form, not in JSON: curl -F image=@photo.jpg -H \"x-api-key: $KEY\" https://HOST/add_task";
    for (name, body) in [
        ("image", r#"{"image": "iVBORw0KGgo="}"#),
        ("image_url", r#"{"prompt": "x", "image_url": "https://example.org/1.png"}"#),
        ("Pictures", r#"{"Pictures": ["/9j/4AAQ"]}"#),
    ] {
        check(parse(body), 400, &format!("Bad request: Field error: unknown field `{name}`: {form}"));
    }
    for name in ["text", "Prompt", "promt"] {
        let text = format!("Bad request: Field error: unknown field `{name}`: did you mean `prompt`?");
        check(parse(&format!(r#"{{"{name}": "a robot"}}"#)), 400, &text);
    }
    check(
        parse(r#"{"model":"404-voxel"}"#),
        400,
        "Bad request: Unsupported model '404-voxel'. Supported models: [\"404-3dgs\", \"404-mesh\", \"404-mesh-v2\"]",
    );
    for body in [
        "",
        "[]",
        "null",
        "{",
        r#"{"prompt":1}"#,
        r#"{"prompt":"\ud800"}"#,
        r#"{"seed":"1"}"#,
        r#"{"seed":NaN}"#,
    ] {
        let (status, text) = answer(parse(body));
        assert!(status == 400 && text.starts_with("Bad request: Invalid JSON: "), "{body}: {text}");
    }
    for body in [r#"{"seed":1.5}"#, r#"{"seed":18446744073709551616}"#, r#"{"seed":-9223372036854775809}"#] {
        let (status, text) = answer(parse(body));
        assert!(status == 400 && text.starts_with("Bad request: Invalid seed value: "), "{body}: {text}");
    }
}

/// Comparing a wrong name with the right ones takes far longer than reading it.
#[test]
fn in_1_a_hundred_unknown_fields_are_looked_at() {
    let with_others = |count: usize| {
        let others: String = (0..count).map(|number| format!(r#""a{number:03}": 0, "#)).collect();
        AddTaskJson::parse(format!(r#"{{{others}"image": "iVBORw0KGgo="}}"#).as_bytes())
    };
    assert!(matches!(with_others(99), Err(ClientError::PictureInJson(_))));
    assert_eq!(with_others(100), Ok(AddTaskJson::default()));
}

#[test]
fn json_is_read_in_every_encoding_and_explained_if_it_is_none() {
    let robot = AddTaskJson { prompt: Some("grüner Käfer".into()), seed: None };
    let text = "\u{feff}{\"prompt\": \"grüner Käfer\"}";
    let utf16: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
    for body in [text.as_bytes(), &utf16] {
        assert_eq!(AddTaskJson::parse(body), Ok(robot.clone()));
    }
    let by_shell = "the shell has probably taken or changed the quotes; write the JSON to a file";
    for (body, cause) in [
        (&b"'{prompt: a tulip}'"[..], by_shell),
        (b"{prompt:a tulip}", by_shell),
        (b"{'prompt': 'a tulip'}", "JSON needs double quotes"),
        (b"------tulip", "omit the Content-Type header"),
        (br#"{\"prompt\": \"tulip\"}"#, "left the backslashes in"),
        (b"@tulip.json", "a file name"),
        ("{“prompt”: “tulip”}".as_bytes(), "the quotes are typographic"),
        (b"{\"prompt\": \"tulip, gr\xfcn\"}", "line 1 is not UTF-8: save the text as UTF-8"),
        (b"\"tulip\"", "a value has the wrong type, expected "),
        (b"\x1b[1m", "expected value"),
    ] {
        let (status, text) = answer(AddTaskJson::parse(body));
        assert!(status == 400 && text.starts_with("Bad request: Invalid JSON: "), "{text}");
        assert!(text.contains(cause) && !text.contains("tulip"), "{text}");
    }
    check(AddTaskJson::parse(b""), 400, "Bad request: Invalid JSON: the body is empty");
}

#[test]
fn wrong_names_are_answered_with_the_right_one() {
    let key = |names: &[&'static str]| missing_api_key(names.iter().copied()).to_string();
    for name in ["authorization", "api-key", "x_api_key", "X-API-Token"] {
        let text = format!(
            "Unauthorized request: Missing API key: it goes into the header `x-api-key`, not into `{name}`"
        );
        assert_eq!(key(&["accept", "user-agent", name]), text);
    }
    assert_eq!(key(&["accept", "host", "cookie"]), "Unauthorized request: Missing API key");

    let parameter = |names: &[&'static str]| {
        let refusal = misnamed_parameter(names.iter().copied(), &["id", "all", "format"]);
        refusal.map(|refusal| refusal.to_string())
    };
    for name in ["task_id", "taskId", "ID", "uuid"] {
        let text = format!("Bad request: Missing task ID: its parameter is `id`, not `{name}`");
        assert_eq!(parameter(&[name, "all"]), Some(text));
    }
    let text = "Bad request: Unknown parameter `fromat`: did you mean `format`?";
    assert_eq!(parameter(&["id", "fromat"]).as_deref(), Some(text));
    for right in [&["id", "all", "format"][..], &["id", "task_id"], &["id", "_", "t", "compression"], &[]] {
        assert_eq!(parameter(right), None, "{right:?}");
    }

    for (path, right) in [
        ("/add-task", "/add_task"),
        ("/addTask/", "/add_task"),
        ("/status", "/get_status"),
        ("/getStatus", "/get_status"),
        ("/get_status/123e4567-e89b-12d3-a456-426614174001", "/get_status"),
        ("/v1/get-result", "/get_result"),
    ] {
        assert_eq!(meant_path(path), Some(right), "{path}");
    }
    for path in ["", "/", "/nope", "/favicon.ico", "/a/b/c/d/e/status"] {
        assert_eq!(meant_path(path), None, "{path}");
    }
}

#[test]
fn seeds_count_by_their_lowest_32_bits() {
    for (text, seed) in [
        ("0", 0),
        (" 7 ", 7),
        ("-2147483648", i32::MIN),
        ("2147483648", i32::MIN),
        ("4294967295", -1),
        ("4294967303", 7),
    ] {
        assert_eq!(read_seed(text), Ok(seed), "{text}");
    }
    for text in ["", "x", "18446744073709551616", "-9223372036854775809", "1e3", "0x1"] {
        assert_eq!(read_seed(text).unwrap_err().status(), 400, "{text}");
    }
}

#[test]
fn forms_have_four_fields() {
    for (name, field) in [
        ("prompt", FormField::Prompt),
        ("image", FormField::Image),
        ("model", FormField::Model),
        ("seed", FormField::Seed),
        ("model_params", FormField::ModelParams),
    ] {
        assert_eq!(FormField::of(Some(name)), Ok(field));
    }
    for (name, right) in [("Prompt", "prompt"), ("text", "prompt"), ("file", "image"), ("image[]", "image")] {
        let text = format!("Bad request: Field error: unknown field `{name}`: did you mean `{right}`?");
        check(FormField::of(Some(name)), 400, &text);
    }
    let text = "Bad request: Field error: unknown field `steps`: the fields are `prompt`, `image`, `model` and `seed`";
    check(FormField::of(Some("steps")), 400, text);
    check(FormField::of(None), 400, "Bad request: Field error: a part has no name");
    let (_, text) = answer(FormField::of(Some(&"a\r\n".repeat(1000))));
    assert!(text.len() < 180 && !text.contains('\n'), "{text}");
    assert_eq!(check_model("404-3dgs"), Ok(()));
    assert_eq!(check_model("").unwrap_err().status(), 400);
}

#[test]
fn keys_and_ids_are_hyphenated_uuids() {
    let key = "123e4567-e89b-12d3-a456-426614174001";
    assert_eq!(read_api_key(Some(key.as_bytes())), Ok(key));
    check(read_api_key(None), 401, "Unauthorized request: Missing API key");
    let (status, text) = answer(read_api_key(Some(b" ")));
    assert!(
        status == 400 && text.starts_with("Bad request: Invalid API key format: the key is empty"),
        "{text}"
    );
    for key in ["123e4567e89b12d3a456426614174001", "123e4567-e89b-12d3-a456-42661417400g", "{x}"] {
        check(read_api_key(Some(key.as_bytes())), 400, "Bad request: Invalid API key format");
    }
    assert_eq!(read_task_id(Some(key)), Ok(ID));
    check(read_task_id(None), 400, "Bad request: Missing task ID");
    check(read_task_id(Some("1")), 400, "Bad request: Invalid task ID format");
}

#[test]
fn every_other_error_has_its_status_and_text() {
    let rows = [
        (ClientError::UnknownApiKey, 401, "Unauthorized request: Invalid API key"),
        (ClientError::MissingContentType, 400, "Bad request: Missing content-type"),
        (ClientError::MissingBoundary, 400, "Bad request: Missing boundary in content-type"),
        (
            ClientError::ImageTooLarge { bytes: 2_097_153, bytes_max: 2_097_152 },
            400,
            "Bad request: Image too large: 2097153 bytes (maximum is 2097152 bytes)",
        ),
        (ClientError::ImageUnreadable("no".into()), 400, "Bad request: Failed to guess image format: no"),
        (
            ClientError::ImageFormat("gif".into()),
            400,
            "Bad request: Image format 'gif' not allowed. Allowed formats: [\"png\", \"jpg\", \"webp\"]",
        ),
        (
            ClientError::ImageFormat("heic".into()),
            400,
            "Bad request: Image format 'heic' not allowed. Allowed formats: [\"png\", \"jpg\", \"webp\"]. Convert it, for example with ImageMagick: magick photo.heic photo.jpg",
        ),
        (
            ClientError::ImagePixels { width: 9000, height: 6000, megapixels_max: 50 },
            400,
            "Bad request: Image too large: 9000 x 6000 pixels (maximum is 50 megapixels)",
        ),
        (
            ClientError::ImageTooWide { pixels: 1025, pixels_max: 1024 },
            400,
            "Bad request: Image too wide: 1025 pixels (maximum is 1024 pixels)",
        ),
        (
            ClientError::ImageTooTall { pixels: 1025, pixels_max: 1024 },
            400,
            "Bad request: Image too tall: 1025 pixels (maximum is 1024 pixels)",
        ),
        (
            ClientError::BodyTooLarge { bytes_max: 9 },
            413,
            "Bad request: Payload too large: maximum is 9 bytes",
        ),
        (
            ClientError::JsonTooLarge { bytes_max: 9 },
            413,
            "Bad request: Payload too large: maximum is 9 bytes of JSON; an image is sent in a form: curl -F image=@photo.jpg -H \"x-api-key: $KEY\" https://HOST/add_task",
        ),
        (ClientError::TaskNotFound(ID), 404, "Task ID 123e4567-e89b-12d3-a456-426614174001 not found"),
        (
            ClientError::NoResults(ID),
            404,
            "No results found for task ID 123e4567-e89b-12d3-a456-426614174001",
        ),
        (
            ClientError::NoSuccess { id: ID, reason: "timeout".into() },
            404,
            "No successful results found for task ID 123e4567-e89b-12d3-a456-426614174001. Failure reason: timeout",
        ),
        (ClientError::UserRate, 429, "Too many requests: User rate limit exceeded"),
        (ClientError::AddressRate, 429, "Too many requests: Rate limit exceeded"),
        (ClientError::KeyRate, 429, "Too many requests: Rate limit exceeded"),
        (ClientError::QueueFull, 503, "Service unavailable: Task queue is full"),
    ];
    for (error, status, text) in rows {
        check(Err::<(), _>(error), status, text);
    }
}

#[test]
fn bodies_leave_out_what_is_not_known() {
    assert_eq!(json!(AddTaskReply { id: ID }), json!({"id": "123e4567-e89b-12d3-a456-426614174001"}));
    assert_eq!(json!(StatusBody::bare(LegacyStatus::NoResult)), json!({"status": "NoResult"}));
    assert_eq!(
        json!(StatusBody::bare(LegacyStatus::PartialResult(2))),
        json!({"status": "PartialResult(2)"})
    );
    let success = StatusBody {
        miner_hotkey: Some("5C".into()),
        miner_uid: Some(7),
        miner_rating: Some(1500.5),
        ..StatusBody::bare(LegacyStatus::Success)
    };
    let expected = json!({"status": "Success", "miner_hotkey": "5C", "miner_uid": 7, "miner_rating": 1500.5});
    assert_eq!(json!(success), expected);
    let failure = StatusBody { reason: Some("timeout".into()), ..StatusBody::bare(LegacyStatus::Failure) };
    assert_eq!(json!(failure), json!({"status": "Failure", "reason": "timeout"}));
}

#[test]
fn origins_and_formats_are_read_from_the_request() {
    let origins = [
        (None, Origin::Api),
        (Some("api"), Origin::Api),
        (Some("something"), Origin::Api),
        (Some("blender"), Origin::Blender),
        (Some("unity"), Origin::Unity),
        (Some("discord"), Origin::Discord),
        (Some("gen.404.xyz"), Origin::Web),
    ];
    for (header, origin) in origins {
        assert_eq!(read_origin(header.map(str::as_bytes)), origin);
    }
    let formats = [
        (None, None, ResultFormat::Spz),
        (Some("spz"), None, ResultFormat::Spz),
        (Some("ply"), None, ResultFormat::Ply),
        (None, Some("off"), ResultFormat::Ply),
        (Some("ply"), Some("1"), ResultFormat::Spz),
        (Some("PLY"), None, ResultFormat::Ply),
        (None, Some("False"), ResultFormat::Ply),
    ];
    for (format, compress, expected) in formats {
        assert_eq!(ResultFormat::of_query(format, compress), Ok(expected));
    }
    check(ResultFormat::of_query(Some("glb"), None), 400, "Bad request: Invalid value of `format`");
    check(ResultFormat::of_query(None, Some("maybe")), 400, "Bad request: Invalid value of `compress`");
    assert_eq!(ResultFormat::Ply.content_disposition(), "attachment; filename=\"result.ply\"");
    for all in ["true", "True", "TRUE", "1", "yes", "on"] {
        assert!(read_all(Some(all)), "{all}");
    }
    for all in [None, Some(""), Some("False"), Some("0"), Some("no"), Some("17")] {
        assert!(!read_all(all), "{all:?}");
    }
}
