use std::fs;
use std::os::unix::fs::PermissionsExt as _;

use tempfile::TempDir;

use super::scope::{STARTED_PROGRAMS, WALKERS};
use super::*;

const APP_DEPENDENCIES: &str = r#"
[dependencies]
base = { path = "../base" }
[dev-dependencies]
helper = { path = "../helper" }
"#;

/// Creates a workspace in which `app` depends on `base`, and the tests of `app` depend on `helper`.
/// Only the tests of `base` depend on `app/nested`.
fn workspace() -> TempDir {
    let root = tempfile::tempdir().unwrap();
    let add = |file: &str, content: &str| write(root.path(), file, content);
    let base_dependencies = "[dev-dependencies]\nnested = { path = '../app/nested' }";
    for (directory, name, dependencies) in [
        ("app", "app", APP_DEPENDENCIES),
        ("app/nested", "nested", ""),
        ("base", "base", base_dependencies),
        ("helper", "helper", ""),
    ] {
        let manifest = format!("[package]\nname = '{name}'\nedition = '2024'\n{dependencies}");
        add(&format!("{directory}/Cargo.toml"), &manifest);
        add(&format!("{directory}/src/lib.rs"), "");
    }
    add(
        "Cargo.toml",
        "[workspace]\nresolver = '3'\nmembers = ['app']",
    );
    add(".gitignore", "*.log");
    add(
        "base/src/lib.rs",
        r#"include_str!("../../data/a.csv"); read("data/b.csv")"#,
    );
    add("base/tests/t.rs", "");
    add(
        "app/tests/one/main.rs",
        r#"#[path = "../../../shared/mod.rs"] mod shared;"#,
    );
    add(
        "app/tests/two.rs",
        r#"format!("{}/../data/cases/{name}.json")"#,
    );
    add("shared/mod.rs", "mod pages;");
    add("shared/pages.rs", r#"read("docs/read.md")"#);
    for file in ["a.csv", "b.csv", "cases/c.json", "cases/README.md"] {
        add(&format!("data/{file}"), "");
    }
    for file in ["app/README.md", "docs/read.md", "docs/plain.md"] {
        add(file, "");
    }
    git(root.path(), &["init", "--quiet"]).unwrap();
    root
}

fn write(root: &Path, file: &str, content: &str) {
    let path = root.join(file);
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, content).unwrap();
}

fn app(part: Part) -> Inputs {
    Inputs {
        packages: vec![("app".to_owned(), part)],
        ..Inputs::default()
    }
}

fn hash(root: &TempDir, inputs: &Inputs) -> String {
    Checkout::read(root.path()).unwrap().hash(inputs).unwrap()
}

#[test]
fn each_part_of_a_package_adds_what_it_compiles_and_reads() {
    let root = workspace();
    let checkout = Checkout::read(root.path()).unwrap();
    let added = |part, known: &str| {
        let files = checkout.files_of(&app(part)).unwrap();
        let files = files.iter().map(|file| file.to_str().unwrap());
        Vec::from_iter(files.filter(|file| !known.split(' ').any(|it| it == *file))).join(" ")
    };
    let code =
        "Cargo.toml app/Cargo.toml app/src/lib.rs base/Cargo.toml base/src/lib.rs data/a.csv";
    assert_eq!(added(Part::Code, ""), code);
    let helper = "helper/Cargo.toml helper/src/lib.rs";
    assert_eq!(added(Part::UnitTests, code), helper);
    let known = format!("{code} {helper}");
    let one = "app/tests/one/main.rs docs/read.md shared/mod.rs shared/pages.rs";
    assert_eq!(added(Part::Test("one".into()), &known), one);
    let two = "app/tests/two.rs data/cases/c.json";
    assert_eq!(added(Part::Test("two".into()), &known), two);
    assert_eq!(added(Part::Everything, &format!("{known} {one}")), two);
}

#[test]
fn the_hash_follows_contents_names_modes_and_texts() {
    let root = workspace();
    let mut inputs = app(Part::Code);
    let mut seen = vec![hash(&root, &inputs)];
    let mut expect_new = |inputs: &Inputs| {
        let hash = hash(&root, inputs);
        assert!(!seen.contains(&hash), "change {}", seen.len());
        seen.push(hash);
    };
    write(root.path(), "data/a.csv", "1");
    expect_new(&inputs);
    write(root.path(), "base/new", "");
    expect_new(&inputs);
    let renamed = root.path().join("base/renamed");
    fs::rename(root.path().join("base/new"), &renamed).unwrap();
    expect_new(&inputs);
    fs::set_permissions(&renamed, fs::Permissions::from_mode(0o755)).unwrap();
    expect_new(&inputs);
    inputs.texts = vec!["ab".into(), "c".into()];
    expect_new(&inputs);
    inputs.texts = vec!["a".into(), "bc".into()];
    expect_new(&inputs);
    git(root.path(), &["add", "."]).unwrap();
    fs::remove_file(renamed).unwrap();
    expect_new(&inputs);
}

#[test]
fn the_hash_ignores_the_location_the_index_ignored_files_and_the_results() {
    let everything = Inputs {
        paths: vec![".".into()],
        ..app(Part::Everything)
    };
    let root = workspace();
    git(root.path(), &["add", "."]).unwrap();
    write(root.path(), "app/run.log", "");
    write(root.path(), RESULTS_FILE, "{}");
    assert_eq!(hash(&root, &everything), hash(&workspace(), &everything));
    write(
        root.path(),
        "docs/plain.md",
        "A path includes its Markdown.",
    );
    assert_ne!(hash(&root, &everything), hash(&workspace(), &everything));
}

#[test]
fn an_unknown_package_or_path_is_an_error() {
    let root = workspace();
    let checkout = Checkout::read(root.path()).unwrap();
    let package = Inputs {
        packages: vec![("ap".into(), Part::Code)],
        ..Inputs::default()
    };
    assert!(checkout.hash(&package).is_err());
    for path in ["dat", "../data", "/data"] {
        let inputs = Inputs {
            paths: vec![path.into()],
            ..Inputs::default()
        };
        assert!(checkout.hash(&inputs).is_err(), "{path}");
    }
}

#[test]
fn the_listed_harnesses_and_walkers_exist() {
    let checkout = Checkout::read(crate::repository()).unwrap();
    for (harness, _) in STARTED_PROGRAMS {
        checkout.package(harness).unwrap();
    }
    for walker in WALKERS {
        assert!(checkout.files.contains(Path::new(walker)), "{walker}");
    }
}
