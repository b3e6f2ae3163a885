version: v2
clean: true
inputs:
  - directory: .
    paths:
      - proto/headwater/v1/cluster_service.proto
      - proto/headwater/v1/consumer_service.proto
      - proto/headwater/v1/producer_service.proto
      - proto/headwater/v1/queue_service.proto
      - proto/headwater/v1/topic_service.proto
plugins:
  # ts-proto writes code for each field, so encoding needs no reflection.
  - local: protoc-gen-ts_proto
    out: gen
    strategy: all
    opt:
      - annotateFilesWithVersion=false
      - enumsAsLiterals=true
      - env=node
      - forceLong=bigint
      - importSuffix=.js
      - outputClientImpl=false
      - outputJsonMethods=false
      - outputServices=grpc-js
      - removeEnumPrefix=true
      - unrecognizedEnum=false
      - useExactTypes=false
