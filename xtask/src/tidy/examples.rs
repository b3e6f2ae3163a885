//! A producer and a group member stay short, and the documents show the programs that the tests run.

use std::fs;

use crate::repository;

const SDK_LINES_MAX: usize = 15;
const STUB_LINES_MAX: usize = 40;

const PYTHON: &str = "examples/sdk/python/orders.py";
const GO: &str = "examples/sdk/go/main.go";
const TYPESCRIPT: &str = "examples/sdk/typescript/orders.mts";
const RUST: &str = "client/examples/orders.rs";
const JAVA: &str = "examples/grpc/java/src/main/java/shop/Order.java";

fn read(path: &str) -> String {
    fs::read_to_string(repository().join(path)).unwrap()
}

fn lines(text: &str) -> Vec<&str> {
    let lines = text.lines().map(str::trim);
    lines.filter(|it| !it.is_empty()).collect()
}

/// Go and Java need a line for each import, so their count starts at the first declaration. In Go it
/// ends before `main`, which only handles signals and the exit code.
fn line_count(path: &str) -> usize {
    let text = read(path);
    let start = ["\nfunc run", "\npublic class"].map(|it| text.find(it));
    let program = &text[start.into_iter().flatten().next().unwrap_or(0)..];
    lines(program.split("\nfunc main").next().unwrap()).len()
}

#[test]
fn a_producer_and_a_member_fit_in_a_few_lines() {
    let asyncio = "examples/sdk/python/orders_asyncio.py";
    for path in [PYTHON, asyncio, GO, TYPESCRIPT, RUST] {
        assert!(line_count(path) <= SDK_LINES_MAX, "{path}");
    }
    for path in [
        "examples/grpc/python/order.py",
        "examples/grpc/go/main.go",
        JAVA,
    ] {
        assert!(line_count(path) <= STUB_LINES_MAX, "{path}");
    }
}

#[test]
fn the_first_snippet_of_each_language_is_from_its_example() {
    let guide = "docs/guides/grpc.md";
    for (page, language, example) in [
        ("README.md", "python", PYTHON),
        ("sdk/python/README.md", "python", PYTHON),
        ("sdk/go/README.md", "go", GO),
        ("sdk/typescript/README.md", "ts", TYPESCRIPT),
        (guide, "python", PYTHON),
        (guide, "go", GO),
        (guide, "ts", TYPESCRIPT),
        (guide, "java", JAVA),
        (guide, "rust", RUST),
        ("docs/guides/queues.md", "rust", "client/examples/worker.rs"),
    ] {
        let (text, start) = (read(page), format!("{language}\n"));
        let snippet = text.split("```").find_map(|it| it.strip_prefix(&start));
        let snippet = lines(snippet.unwrap()).join("\n");
        let is_quoted = lines(&read(example)).join("\n").contains(&snippet);
        assert!(is_quoted, "{page} differs from {example}");
    }
}

#[test]
fn each_sdk_shows_its_short_worker() {
    for (sdk, language, file) in [
        ("python", "python", "worker.py"),
        ("go", "go", "worker/main.go"),
        ("typescript", "ts", "worker.mts"),
    ] {
        let (page, example) = (
            format!("sdk/{sdk}/README.md"),
            format!("examples/sdk/{sdk}/{file}"),
        );
        assert!(line_count(&example) <= SDK_LINES_MAX, "{example}");
        let (text, start) = (read(&page), format!("{language}\n"));
        let snippet = text.rsplit("```").find_map(|it| it.strip_prefix(&start));
        let snippet = lines(snippet.unwrap()).join("\n");
        let is_quoted = lines(&read(&example)).join("\n").contains(&snippet);
        assert!(is_quoted, "{page} differs from {example}");
    }
}
