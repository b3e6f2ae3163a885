//! Finds the paths by which a crate's modules name each other, outside `#[cfg(test)]`.

/// A path into the crate, in a `use` declaration or elsewhere.
pub(super) struct Import {
    pub(super) file: String,
    /// The importing module. It is empty for `lib.rs`.
    pub(super) module: Vec<String>,
    /// The segments after `crate::`.
    pub(super) path: Vec<String>,
    /// The name that a `use` declaration binds.
    pub(super) name: String,
}

/// Returns the top-level modules and all imports. `read` takes a path relative to `src`.
pub(super) fn imports(read: &dyn Fn(&str) -> Option<String>) -> (Vec<String>, Vec<Import>) {
    let mut walk = Walk {
        read,
        modules: Vec::new(),
        imports: Vec::new(),
    };
    walk.file(&[]);
    (walk.modules, walk.imports)
}

struct Walk<'a> {
    read: &'a dyn Fn(&str) -> Option<String>,
    modules: Vec<String>,
    imports: Vec<Import>,
}

impl Walk<'_> {
    fn file(&mut self, module: &[String]) {
        let candidates = match module.join("/") {
            root if root.is_empty() => vec!["lib.rs".to_owned()],
            stem => vec![format!("{stem}.rs"), format!("{stem}/mod.rs")],
        };
        let (file, text) = candidates
            .iter()
            .find_map(|file| Some((file, (self.read)(file)?)))
            .unwrap_or_else(|| panic!("none of {candidates:?} exists"));
        self.module(file, module, &tokens(&text));
    }

    fn module<'t>(&mut self, file: &str, module: &[String], mut rest: &'t [&'t str]) {
        loop {
            rest = match rest {
                [] => return,
                ["#", "[", "cfg", "(", "test", ")", "]", item @ ..] => after_item(item),
                ["pub", "(", "crate" | "super", ")", after @ ..] => after,
                ["mod", name, body @ ..] => {
                    if module.is_empty() {
                        self.modules.push((*name).to_owned());
                    }
                    let child = [module, &[(*name).to_owned()]].concat();
                    let after = after_item(body);
                    match &body[..body.len() - after.len()] {
                        [";"] => self.file(&child),
                        inline => self.module(file, &child, inline),
                    }
                    after
                }
                // A `use` without `crate::` or `super::` can reach a top-level module only from the
                // crate root.
                ["use", tree @ ..] if module.is_empty() => self.tree(file, module, &[], tree),
                ["crate" | "super", ..] => self.tree(file, module, module, rest),
                [_, after @ ..] => after,
            };
        }
    }

    /// Records a path, or each path of a `use` tree. Returns the tokens after it.
    fn tree<'t>(
        &mut self,
        file: &str,
        module: &[String],
        prefix: &[String],
        mut rest: &'t [&'t str],
    ) -> &'t [&'t str] {
        let mut path = prefix.to_vec();
        while let [segment, after @ ..] = rest {
            rest = after;
            match *segment {
                "{" => loop {
                    rest = match rest {
                        ["}", after @ ..] => return after,
                        [",", after @ ..] => after,
                        _ => self.tree(file, module, &path, rest),
                    };
                },
                "crate" => path.clear(),
                "super" => drop(path.pop()),
                "self" => {}
                name => path.push(name.to_owned()),
            }
            let [":", ":", after @ ..] = rest else { break };
            rest = after;
        }
        let mut name = path.last().cloned().unwrap_or_default();
        if let ["as", alias, after @ ..] = rest {
            name = (*alias).to_owned();
            rest = after;
        }
        self.imports.push(Import {
            file: file.to_owned(),
            module: module.to_vec(),
            path,
            name,
        });
        rest
    }
}

/// Skips an item, a statement, a field or a variant.
fn after_item<'t>(tokens: &'t [&'t str]) -> &'t [&'t str] {
    let mut depth = 0;
    let mut may_have_generics = false;
    for (index, token) in tokens.iter().enumerate() {
        match (*token, depth) {
            ("fn" | "impl" | "struct" | "enum" | "type" | "trait", 0) => may_have_generics = true,
            (",", 0) if may_have_generics => {}
            (";" | ",", 0) | ("}", 1) => return &tokens[index + 1..],
            (")" | "]" | "}", 0) => return &tokens[index..],
            ("(" | "[" | "{", _) => depth += 1,
            (")" | "]" | "}", _) => depth -= 1,
            _ => {}
        }
    }
    &[]
}

/// Splits source text into words and single punctuation marks, without comments and quoted literals.
fn tokens(mut rest: &str) -> Vec<&str> {
    let mut tokens = Vec::new();
    while let Some(first) = rest.chars().next() {
        if let Some(after) = after_comment(rest).or_else(|| after_literal(rest)) {
            rest = after;
            continue;
        }
        let after_word = rest.trim_start_matches(|c: char| c.is_alphanumeric() || c == '_');
        let (token, after) = rest.split_at((rest.len() - after_word.len()).max(first.len_utf8()));
        if !first.is_whitespace() {
            tokens.push(token);
        }
        rest = after;
    }
    tokens
}

fn after_comment(text: &str) -> Option<&str> {
    if text.starts_with("//") {
        return Some(text.split_once('\n').map_or("", |(_, after)| after));
    }
    let mut rest = text.strip_prefix("/*")?;
    while !rest.starts_with("*/") {
        rest = if rest.starts_with("/*") {
            after_comment(rest)?
        } else {
            rest.strip_prefix(|_| true)?
        };
    }
    Some(&rest[2..])
}

/// If `text` starts with a string or character literal, returns the text after it. The quote in a
/// lifetime such as `'a` does not start a literal.
fn after_literal(text: &str) -> Option<&str> {
    if let Some(raw) = ["r", "br", "cr"]
        .iter()
        .find_map(|it| text.strip_prefix(it))
    {
        let quoted = raw.trim_start_matches('#');
        let body = quoted.strip_prefix('"')?;
        let end = format!("\"{}", &raw[..raw.len() - quoted.len()]);
        return Some(body.split_once(&end)?.1);
    }
    let mut characters = text.chars();
    let quote = characters.next().filter(|it| ['"', '\''].contains(it))?;
    if quote == '\'' && !text.starts_with("'\\") {
        characters.next();
        return characters.as_str().strip_prefix('\'');
    }
    loop {
        match characters.next()? {
            '\\' => _ = characters.next(),
            last if last == quote => return Some(characters.as_str()),
            _ => {}
        }
    }
}
