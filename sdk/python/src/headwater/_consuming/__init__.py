"""The member behind a group consumer. It runs on the SDK's event loop, unless a method says otherwise."""
