"""The group member behind a `GroupConsumer`. It runs on the SDK's event loop, unless a method says otherwise."""
