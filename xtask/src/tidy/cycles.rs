//! The top-level modules of `headwater-core` import each other in one direction only (ADR 48).

mod imports;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fs;

use self::imports::{Import, imports};
use super::expect_none;
use crate::repository;

/// Maps each top-level module to the modules that it imports. The innermost value is one file that
/// has such an import.
type Graph<'a> = BTreeMap<&'a str, BTreeMap<&'a str, &'a str>>;

#[test]
fn the_core_has_no_import_cycle() {
    let source = repository().join("broker/core/src");
    let read = |file: &str| fs::read_to_string(source.join(file)).ok();
    assert!(
        imports(&read).1.len() > 500,
        "too few imports found: has the crate moved?"
    );
    expect_none("import cycles in broker/core/src", &findings(&read));
}

/// Reports the shortest import cycle through each module, and any import that could hide a cycle
/// from this check.
fn findings(read: &dyn Fn(&str) -> Option<String>) -> Vec<String> {
    let (modules, imports) = imports(read);
    let mut findings = Vec::new();
    let mut graph = Graph::new();
    for import in &imports {
        let Some(from) = import.module.first() else {
            continue;
        };
        match origin(import, &modules, &imports) {
            Some(to) if to == from => {}
            Some(to) => {
                let edges = graph.entry(from).or_default();
                edges.entry(to).or_insert(&import.file);
            }
            None => findings.push(format!(
                "{}: `crate::{}` hides its module; import it from there",
                import.file,
                import.path.join("::")
            )),
        }
    }
    let cycles = graph.keys().filter_map(|it| shortest_cycle(&graph, it));
    for cycle in cycles.collect::<BTreeSet<_>>() {
        let next = cycle.iter().cycle().skip(1);
        let edges = cycle.iter().zip(next);
        let edges = edges.map(|(from, to)| format!("{} imports {to}", graph[from][to]));
        findings.push(format!(
            "{} -> {}: {}",
            cycle.join(" -> "),
            cycle[0],
            edges.collect::<Vec<_>>().join(", ")
        ));
    }
    findings
}

/// Returns the top-level module that an import leads to, directly or through a `use` in `lib.rs`.
fn origin<'a>(import: &Import, modules: &'a [String], imports: &[Import]) -> Option<&'a str> {
    let module = |name: &String| modules.iter().find(|it| *it == name).map(String::as_str);
    let first = import.path.first()?;
    module(first).or_else(|| {
        let mut in_root = imports.iter().filter(|it| it.module.is_empty());
        let reexport = in_root.find(|it| it.name == *first && it.name != "*")?;
        module(reexport.path.first()?)
    })
}

/// Returns the modules of the shortest cycle through `start`. The list is rotated to a fixed first
/// module, so that one cycle gives the same list for every `start`.
fn shortest_cycle<'a>(graph: &Graph<'a>, start: &'a str) -> Option<Vec<&'a str>> {
    let mut visited = BTreeSet::new();
    let mut paths = VecDeque::from([vec![start]]);
    while let Some(mut path) = paths.pop_front() {
        for &next in graph.get(path.last()?).into_iter().flat_map(BTreeMap::keys) {
            if next == start {
                let first = (0..path.len()).min_by_key(|&index| path[index])?;
                path.rotate_left(first);
                return Some(path);
            }
            if visited.insert(next) {
                paths.push_back([path.as_slice(), &[next]].concat());
            }
        }
    }
    None
}

/// Checks a crate in which `a` imports `b`, and `b` imports `c`. `files` are added to that crate.
fn check(files: &[(&str, &str)]) -> Vec<String> {
    let base = [
        ("lib.rs", "pub mod a; mod b; pub(crate) mod c;"),
        ("a.rs", "use crate::b::B;"),
        ("b/mod.rs", "use crate::c::C;"),
        ("c.rs", ""),
    ];
    findings(&|file| {
        let parts = base.iter().chain(files).filter(|(name, _)| *name == file);
        let parts: Vec<_> = parts.map(|(_, text)| *text).collect();
        (!parts.is_empty()).then(|| parts.join("\n"))
    })
}

const CYCLE: &str = "a -> b -> c -> a: a.rs imports b, b/mod.rs imports c, c.rs imports a";

#[test]
fn a_cycle_is_printed_once_with_its_files() {
    assert_eq!(check(&[("a.rs", "use crate::c::C;")]), [""; 0]);
    assert_eq!(check(&[("c.rs", "use crate::a::A;")]), [CYCLE]);
}

#[test]
fn every_spelling_of_an_import_counts() {
    for source in [
        "use crate::{c::C, a::A};",
        "use crate::{c::{self, C}, {a as other}};",
        "use {std::fmt, crate::a::*};",
        "use super::a;",
        "use self::super::a::A;",
        "mod inner { mod innermost { use super::super::super::a::A; } }",
        "mod inner { fn f() {} } use super::a::A;",
        "fn f<'a>(_: &'a str) -> char { crate::a::f::<u8>('\"', '\\'', \"\\\"\") }",
        "fn f() { g('\"', r\"\\\", crate::a::A) }",
        "macro_rules! m { () => { $crate::a::f() } }",
        "#[cfg(not(test))] use crate::a::A;",
        "#[cfg(test)] mod tests { fn f() {} } use crate::a::A;",
        "struct C { #[cfg(test)] first: u8, second: crate::a::A }",
    ] {
        assert_eq!(check(&[("c.rs", source)]), [CYCLE], "{source}");
    }
}

#[test]
fn super_is_resolved_from_the_depth_of_its_file() {
    let inner = |source| check(&[("b/mod.rs", "mod inner;"), ("b/inner.rs", source)]);
    assert_eq!(inner("use super::a::A;"), [""; 0]);
    assert_eq!(
        inner("use super::super::a::A;"),
        ["a -> b -> a: a.rs imports b, b/inner.rs imports a"]
    );
}

#[test]
fn a_reexport_counts_for_the_module_that_defines_it() {
    let import = ("c.rs", "use crate::Item;");
    for root in [
        "pub use a::Item;",
        "pub use self::a::{A as Item, Other};",
        "use crate::{a::Item, c::C};",
    ] {
        assert_eq!(check(&[("lib.rs", root), import]), [CYCLE], "{root}");
    }
    let own = ("lib.rs", "pub use a::A; pub use c::Item;");
    assert_eq!(check(&[own, import]), [""; 0]);
}

#[test]
fn an_import_without_a_known_module_is_rejected() {
    for source in ["use crate::A;", "use super::*;", "use crate as root;"] {
        let findings = check(&[("lib.rs", "pub use a::*;"), ("c.rs", source)]);
        assert!(
            matches!(&findings[..], [only] if only.contains("hides its module")),
            "{source}: {findings:?}"
        );
    }
}

#[test]
fn tests_comments_strings_and_visibilities_do_not_count() {
    for source in [
        "#[cfg(test)] use crate::{a::A, b::B};",
        "#[cfg(test)] mod checks { fn f() {} use crate::a::A; }",
        "#[cfg(test)] pub(crate) mod testing;",
        "#[cfg(test)] #[inline] fn f<X, Y>(_: [u8; 1]) -> crate::a::A { crate::a::f() }",
        "/// See [`crate::a::A`].\n/* /* nested */ crate::a::A */ struct C;",
        "const C: [&str; 2] = [\"\\\" crate::a\", r#\"\" crate::a\"#];",
        "pub(crate) struct C(pub(super) u8);",
    ] {
        let files = [("c.rs", source), ("c/testing.rs", "use crate::a::A;")];
        assert_eq!(check(&files), [""; 0], "{source}");
    }
}
