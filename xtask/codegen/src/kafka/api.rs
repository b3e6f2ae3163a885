//! Generates the parent module of the APIs: the table of supported versions and the `Request` and
//! `Response` enums.

use std::fmt::Write as _;

use super::Api;

/// Returns the module's source code.
pub(super) fn module(apis: &[Api]) -> String {
    let for_each_api = |line: &dyn Fn(&Api) -> String| apis.iter().map(line).collect::<String>();
    let mut code = String::from(
        "//! Messages of the protocol, a module for each API. Made by `cargo xtask codegen` from Kafka's definitions.\n\n",
    );
    code += &for_each_api(&|api| format!("pub mod {};", api.module()));
    for name in super::CONSUMER_PROTOCOL {
        code += &format!("pub mod {};", super::snake_case(name));
    }
    code += "\n\nmod bodies;\n\nuse std::ops::RangeInclusive;\n\n";
    code += &for_each_api(&|api| {
        let module = api.module();
        format!(
            "pub use {module}::{{{}, {}}};",
            api.request.name, api.response.name
        )
    });
    code += "\n\npub use self::bodies::{Request, Response};\n\n";

    let variants = for_each_api(&|api| format!("{} = {},", api.name, api.request.api_key));
    let keys = for_each_api(&|api| format!("ApiKey::{},", api.name));
    let versions = for_each_api(&|api| {
        let (first, last) = (api.versions.first, api.versions.last);
        format!("ApiKey::{} => {first}..={last},", api.name)
    });
    let flexible = for_each_api(&|api| {
        let flexible = api.request.flexible_versions;
        if flexible.is_empty() {
            format!("ApiKey::{} => false,", api.name)
        } else {
            format!("ApiKey::{} => version >= {},", api.name, flexible.first)
        }
    });
    let _ = write!(
        code,
        "/// The supported APIs, with Kafka's key numbers.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
        #[repr(i16)]
        pub enum ApiKey {{ {variants} }}

        impl ApiKey {{
            /// All supported APIs.
            pub const ALL: [ApiKey; {}] = [{keys}];

            /// Returns the supported versions.
            pub fn versions(self) -> RangeInclusive<i16> {{
                match self {{ {versions} }}
            }}

            /// Whether messages of this version have tagged fields and compact lengths.
            pub(crate) fn is_flexible(self, version: i16) -> bool {{
                match self {{ {flexible} }}
            }}
        }}\n\n",
        apis.len()
    );

    code
}

/// Returns the source code of the `Request` and `Response` enums.
pub(super) fn bodies(apis: &[Api]) -> String {
    let for_each_api = |line: &dyn Fn(&Api) -> String| apis.iter().map(line).collect::<String>();
    let mut code = String::from(
        "//! The bodies of all APIs. Made by `cargo xtask codegen` from Kafka's definitions.\n\n",
    );
    code +=
        "use super::*;\nuse crate::error::CodecError;\nuse crate::wire::{Field, Wire, read};\n\n";
    for (name, about) in [
        ("Request", "The body of a request."),
        ("Response", "The body of a response."),
    ] {
        let variants = for_each_api(&|api| format!("{0}({0}{name}),", api.name));
        let reads =
            for_each_api(&|api| format!("ApiKey::{0} => {name}::{0}(read(wire)?),", api.name));
        let fields =
            for_each_api(&|api| format!("{name}::{0}(body) => (ApiKey::{0}, body),", api.name));
        let _ = write!(
            code,
            "/// {about}
            #[derive(Debug, Clone, PartialEq)]
            pub enum {name} {{ {variants} }}

            impl {name} {{
                pub(crate) fn read_body(api: ApiKey, wire: &mut dyn Wire) -> Result<{name}, CodecError> {{
                    Ok(match api {{ {reads} }})
                }}

                pub(crate) fn body(&mut self) -> (ApiKey, &mut dyn Field) {{
                    match self {{ {fields} }}
                }}
            }}\n\n"
        );
    }

    let throttle_times = for_each_api(&|api| {
        let mut fields = api.response.fields.iter();
        if fields.any(|it| it.name == "ThrottleTimeMs") {
            format!(
                "Response::{}(body) => body.throttle_time_ms = ms,",
                api.name
            )
        } else {
            String::new()
        }
    });
    let _ = write!(
        code,
        "impl Response {{
            /// Tells the client to pause, if the response has a field for that.
            pub fn set_throttle_time_ms(&mut self, ms: i32) {{
                match self {{ {throttle_times} _ => {{}} }}
            }}
        }}\n"
    );
    code
}
