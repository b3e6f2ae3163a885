"""The internals of a producer. They run on the SDK's event loop, unless a method says otherwise."""
