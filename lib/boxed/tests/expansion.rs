//! `#[boxed]` must behave like the `async fn` or the `#[async_trait]` that it replaces.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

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

fn poll<T>(future: &mut Pin<Box<dyn Future<Output = T> + Send + '_>>) -> Poll<T> {
    future
        .as_mut()
        .poll(&mut Context::from_waker(Waker::noop()))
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
    assert!(poll(&mut greeter.rename("b")).is_ready());
    let greeting = poll(&mut greeter.greet("x", &["y", "z"]));
    assert_eq!(greeting, Poll::Ready("hello x, y, z from b".to_owned()));
}

#[test]
fn an_unused_argument_lives_as_long_as_the_future() {
    let permit = Arc::new(());
    let host = host();
    let mut future = host.hold(permit.clone(), (0, permit.clone()));
    assert_eq!(poll(&mut future), Poll::Pending);
    assert_eq!(Arc::strong_count(&permit), 3);
    drop(future);
    assert_eq!(Arc::strong_count(&permit), 1);
}
