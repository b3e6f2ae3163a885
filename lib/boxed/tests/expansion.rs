//! `#[boxed]` must behave like the `async fn` or the `#[async_trait]` that it replaces.

use std::sync::Arc;

use futures::FutureExt as _;
use futures::future::BoxFuture;
use headwater_boxed::boxed;

#[async_trait::async_trait]
trait Greeter {
    async fn greet(&self, first: &str, others: &[&str]) -> String;
    async fn rename(&mut self, name: &str);
}

struct Host<'a> {
    greeting: &'a str,
    name: String,
}

#[boxed]
impl Greeter for Host<'_> {
    async fn greet(&self, first: &str, others: &[&str]) -> String {
        format!(
            "{} {first}, {} from {}",
            self.greeting,
            others.join(", "),
            self.name
        )
    }

    async fn rename(&mut self, name: &str) {
        self.name = name.to_owned();
    }
}

impl Host<'_> {
    #[boxed]
    async fn hold(&self, _permit: Arc<()>, (_, _guard): (u8, Arc<()>)) -> &str {
        std::future::pending().await
    }
}

fn host() -> Host<'static> {
    Host {
        greeting: "hello",
        name: "a".to_owned(),
    }
}

#[test]
fn a_trait_object_reaches_the_bodies() {
    let greeter: &mut dyn Greeter = &mut host();
    greeter.rename("b").now_or_never().unwrap();
    let greeting = greeter.greet("x", &["y", "z"]).now_or_never();
    assert_eq!(greeting.unwrap(), "hello x, y, z from b");
}

#[test]
fn an_unused_argument_lives_as_long_as_the_future() {
    let permit = Arc::new(());
    let host = host();
    let mut future: BoxFuture<'_, &str> = host.hold(permit.clone(), (0, permit.clone()));
    assert_eq!((&mut future).now_or_never(), None);
    assert_eq!(Arc::strong_count(&permit), 3);
    drop(future);
    assert_eq!(Arc::strong_count(&permit), 1);
}
