version: v2
modules:
  - path: proto
lint:
  use:
    - STANDARD
    - COMMENTS
  ignore_only:
    # The persisted formats are internal, so a field needs a comment only where its name is not enough.
    COMMENT_ENUM_VALUE: [proto/headwater/storage]
    COMMENT_FIELD: [proto/headwater/storage]
    COMMENT_ONEOF: [proto/headwater/storage]
    # Released data gives these enums a meaningful zero.
    ENUM_ZERO_VALUE_SUFFIX: [proto/headwater/storage/metadata]
    # Internal messages have comments only where a name is not enough.
    COMMENTS:
      - proto/headwater/internal/v1/forward_append.proto
      - proto/headwater/internal/v1/forward_group.proto
      - proto/headwater/internal/v1/forward_queue.proto
      - proto/headwater/internal/v1/transaction.proto
breaking:
  use:
    - FILE
  except:
    # Released files have no `go_package`, so their users already set the package when they generate, which takes precedence.
    - FILE_SAME_GO_PACKAGE
