//! Ordinary mistakes on the command line get a short message with a remedy.

use sn17_test_support::harness::closed_url;

use crate::user::new_user;

#[test]
fn an_error_has_no_low_level_causes() {
    let user = new_user();
    user.is_told("spz info missing.spz", 1, &["No such file or directory\n"]);
    let line = format!("make 'a lamp' --key k --url {}", closed_url());
    user.is_told(&line, 1, &["cannot be reached (start the network, or check --url): Connection refused\n"]);
}

#[test]
fn a_missing_input_file_gets_a_remedy() {
    let user = new_user();
    for line in ["score missing.spz --prompt lamp", "render missing.spz -o a.png"] {
        user.is_refused(line, &["cannot read missing.spz: No such file or directory; correct the path"]);
    }
}

#[test]
fn a_file_in_place_of_a_prompt_gets_a_remedy() {
    let user = new_user();
    for name in ["photo.png", "chair.glb"] {
        std::fs::write(user.path(name), "").unwrap();
    }
    user.is_told("score missing.spz --prompt photo.png", 1, &["use --image photo.png"]);
    user.is_told("make chair.glb -o chair.stl", 1, &["run `sn17 spz mesh INPUT OUTPUT`"]);
}

#[test]
fn a_text_file_in_place_of_an_object_gets_a_remedy() {
    let user = new_user();
    std::fs::write(user.path("notes.txt"), "hi\n").unwrap();
    user.is_refused("render notes.txt -o a.png", &["pass a splat or mesh file", "this is a text file"]);
}

#[test]
fn a_wrong_command_line_gets_a_hint() {
    new_user().is_told("make a red robot", 2, &["put a value that has spaces in quotes"]);
}

#[test]
fn login_takes_a_url_in_place_of_a_link() {
    let user = new_user();
    let url = closed_url();
    user.is_told(&format!("login {url} --key k"), 1, &[&url, "cannot be reached"]);
    user.is_told("login my-key", 1, &["not a login link"]);
}

#[test]
fn fbx_is_answered_with_glb() {
    let line = format!("make 'a chair' -o chair.fbx --key k --url {}", closed_url());
    new_user().is_refused(&line, &[".fbx files are not supported", "with -o chair.glb"]);
}

#[test]
fn a_tiny_length_without_a_unit_gets_a_warning() {
    let user = new_user();
    for (height, has_warning) in [("9.9", true), ("10", false), ("2mm", false)] {
        let ended = user.run(&format!("spz mesh missing.spz a.stl --height {height}"));
        assert_eq!(
            String::from_utf8_lossy(&ended.stderr).contains("read as millimetres"),
            has_warning,
            "{height}"
        );
    }
}

#[test]
fn a_damaged_login_link_gets_no_key_and_is_not_printed() {
    let user = new_user();
    for rest in [
        "#/logi/t0ken",
        "%23%2Flogin%2Ft0ken",
        "login/t0ken",
        "url?u=https-3A__host_-23_login_t0ken",
        "c/t0ken",
        "s/t0ken0123456789a",
    ] {
        let ended = user.run(&format!("login '{}/{rest}' --key k", closed_url()));
        let said = String::from_utf8_lossy(&ended.stderr);
        assert!(said.contains("not a login link"), "{rest}: {said}");
        assert!(!said.contains("t0ken"), "{rest}: {said}");
    }
}

#[test]
fn login_rejects_two_different_networks() {
    let user = new_user();
    let url = closed_url();
    user.is_told(&format!("login {url}/other --url {url} --key k"), 1, &["names another network"]);
    user.is_told(&format!("login {url}/ --url {url} --key k"), 1, &["cannot be reached"]);
}

#[test]
fn wrong_input_or_output_of_make_gets_a_remedy() {
    let user = new_user();
    let access = format!("--key k --url {}", closed_url());
    for (arguments, remedy) in [
        ("'a chair' -o stl", "a file name, such as chair.stl"),
        ("'a chair' -o .stl", "a file name, such as chair.stl"),
        ("--prompt=", "the prompt is empty"),
    ] {
        user.is_told(&format!("make {arguments} {access}"), 1, &[remedy]);
    }
}

#[test]
fn a_folder_without_images_is_not_offered_as_a_list() {
    let user = new_user();
    user.write("empty/notes.txt", "");
    let access = format!("--key k --url {}", closed_url());
    user.is_told(
        &format!("make empty {access}"),
        1,
        &["folder of that name has no images", "cannot be reached"],
    );
    user.is_told(&format!("make ./empty {access}"), 1, &["a folder needs PNG, JPEG or WebP files"]);
}
