#!/usr/bin/env bash
# One service definition has two meanings in Consul: with a warning, it gets a share of the traffic or none.
#
# The definition sets only the weight for "passing". Loaded from a file, the weight for "warning" defaults to 1. Sent over HTTP,
# the same JSON gets 0. That is the SRV weight of the instance while a check warns.
#
# Seen with Consul 1.7.3 from conda-forge. Needs micromamba, curl and python3. Takes about 15 s.
# Output seen:
#   from a file: {'Passing': 10, 'Warning': 1}
#   over HTTP: {'Passing': 10, 'Warning': 0}
set -euo pipefail
dir=$(mktemp -d)
trap 'kill $(jobs -p) 2>/dev/null || true; wait 2>/dev/null || true; rm -rf "$dir"' EXIT
cd "$dir"
micromamba create --quiet --yes --prefix "$dir/env" --channel conda-forge consul=1.7.3 >/dev/null

ip=127.0.0.71
definition() { echo "{\"Name\": \"$1\", \"Port\": 80, \"Weights\": {\"Passing\": 10}}"; }
weights() {
  curl -sf --noproxy '*' "$ip:8500/v1/agent/service/$1" | python3 -c 'import json, sys; print(json.load(sys.stdin)["Weights"])'
}
echo "{\"service\": $(definition filed)}" >service.json
CHECKPOINT_DISABLE=1 env/bin/consul agent -dev -node n1 -bind $ip -client $ip -config-file service.json >log 2>&1 &
for _ in $(seq 100); do weights filed >/dev/null 2>&1 && break; sleep 0.2; done
curl -sf --noproxy '*' -X PUT -d "$(definition sent)" "$ip:8500/v1/agent/service/register"
{
  echo "from a file: $(weights filed)"
  echo "over HTTP: $(weights sent)"
} | tee seen

diff seen - <<'SEEN'
from a file: {'Passing': 10, 'Warning': 1}
over HTTP: {'Passing': 10, 'Warning': 0}
SEEN
