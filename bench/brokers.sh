# shellcheck shell=bash
# Runs a cluster on loopback for the scripts beside this file. Set `program` to a build of `headwater` and `ids` to the brokers' ids, and
# source this file. It needs jq. The brokers stop and their data is removed when the script exits.
: "${program:?}" "${ids:?}"
data="$(mktemp -d)"
brokers=()
trap 'kill $(jobs -p) 2>/dev/null; wait; rm -rf "$data"' EXIT
ln -s "$program" "$data/headwater-broker"
(umask 077 && od -An -N32 -tx1 /dev/urandom | tr -d ' \n' >"$data/secret")
export HEADWATER_ENDPOINT=127.0.0.1:27711

live() { "$program" cluster brokers -o json 2>/dev/null | jq '[.brokers[] | select(.state == "live")] | length'; }

# Starts the brokers with these arguments, and waits until all are live. Their process ids are in `brokers`. `BROKER` names another
# program for them, such as that of the previous release.
start() {
  local id membership pid
  brokers=()
  for id in "${ids[@]}"; do
    membership=--set=join=127.0.0.1:27721
    [ "$id" != 1 ] || membership=--form
    "${BROKER:-$data/headwater-broker}" "$membership" --set "data_dir=$data/$id" --set "node_name=broker-$id" --set "listen.client=127.0.0.1:2771$id" \
      --set "listen.internal=127.0.0.1:2772$id" --set "listen.http=127.0.0.1:2773$id" --set listen.kafka=none --set listen.web=none \
      --set "internal.secret_file=$data/secret" "$@" >>"$data/$id.log" 2>&1 &
    brokers+=($!)
  done
  until [ "$(live)" = "${#ids[@]}" ]; do
    for pid in "${brokers[@]}"; do kill -0 "$pid" || { tail "$data"/*.log && exit 1; }; done
    sleep 0.2
  done
}
