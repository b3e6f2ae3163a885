//! Suggestions for an unknown topic name.

use super::*;
use crate::limits::NEAREST_NAMES_COMPARED_MAX;

#[test]
fn an_unknown_name_yields_similar_names() {
    let mut image = cluster(1);
    for (number, topic) in (1..).zip(["orders", "order", "shop/orders", "payments", "zebra"]) {
        create_topic(&mut image, topic, number, 1);
    }
    let nearest = |topic: &str| image.nearest_topics(&name(topic), |_| true);
    assert_eq!(nearest("ordres"), ["default/orders", "default/order"]);
    assert_eq!(nearest("web/orders"), ["default/orders", "shop/orders"]);
    assert_eq!(nearest("paymnts"), ["default/payments"]);
    assert_eq!(nearest("zebr"), ["default/zebra"]);
    assert!(nearest("zeb").is_empty(), "more than a third differs");
    assert!(nearest("unheard-of").is_empty());
}

#[test]
fn only_a_bounded_number_of_neighbouring_names_are_compared() {
    let add_topics = |image: &mut Image, namespaces: [&str; 2], topic: &str| {
        for namespace in namespaces {
            let number = image.topic_count() as u128;
            create_topic(image, &format!("{namespace}/{topic}"), number, 1);
        }
    };
    let (mut image, unknown) = (cluster(1), name("m/orders"));
    add_topics(&mut image, ["a", "z"], "orders");
    for number in 1..NEAREST_NAMES_COMPARED_MAX / 2 {
        add_topics(&mut image, ["b", "y"], &format!("t{number}"));
    }
    assert_eq!(
        image.nearest_topics(&unknown, |_| true),
        ["a/orders", "z/orders"]
    );
    add_topics(&mut image, ["b", "y"], "last");
    assert!(image.nearest_topics(&unknown, |_| true).is_empty());
}
