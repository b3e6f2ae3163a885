"""The pipeline behind a producer. It runs on the SDK's event loop, unless a method says otherwise."""
