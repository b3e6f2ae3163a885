#!/usr/bin/env bash
# Stands in for the script of Kafka's distribution, which librdkafka's tests run from KAFKA_PATH.
set -euo pipefail
installed="${HEADWATER_KAFKA_CLIENTS:-${XDG_CACHE_HOME:-$HOME/.cache}/headwater-kafka-clients}"
exec java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Dorg.slf4j.simpleLogger.defaultLogLevel=warn \
  -cp "$installed/apache/*" org.apache.kafka.tools.AclCommand "$@"
