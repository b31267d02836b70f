#!/usr/bin/env bash
# Kubernetes refuses an update of a Lease with an outdated resourceVersion, and accepts the same update once the Lease is deleted.
#
# An update with a resourceVersion is the usual compare-and-set. A Lease may also be created by an update, and the version
# is then ignored, so a former holder's late renewal succeeds. For a ConfigMap it fails. The request here carries no uid.
#
# Seen with Kubernetes 1.34.3 from conda-forge. Needs micromamba, curl, openssl and python3. Takes about 10 s.
# Output seen:
#   configmaps: outdated update 409, the same after deletion 404
#   leases: outdated update 409, the same after deletion 201
set -euo pipefail
dir=$(mktemp -d)
trap 'kill -9 $(jobs -p) 2>/dev/null || true; wait 2>/dev/null || true; rm -rf "$dir"' EXIT
cd "$dir"
micromamba create --quiet --yes --prefix "$dir/env" --channel conda-forge kubernetes-server=1.34.3 etcd=3.4.16 >/dev/null

ip=127.0.0.81
openssl genrsa -out key 2048 2>/dev/null
echo admin,admin,1,system:masters >users
env/bin/etcd --listen-client-urls "http://$ip:2379" --advertise-client-urls "http://$ip:2379" --listen-peer-urls "http://$ip:2380" >etcd.log 2>&1 &
env/bin/kube-apiserver --etcd-servers "http://$ip:2379" --cert-dir . --bind-address $ip --advertise-address $ip --token-auth-file users \
  --endpoint-reconciler-type none --service-account-issuer test --service-account-key-file key --service-account-signing-key-file key \
  >server.log 2>&1 &
api() { # method, path, YAML, options of curl
  curl -sk --noproxy '*' -H 'Authorization: Bearer admin' -H 'Content-Type: application/yaml' -X "$1" "https://$ip:6443/$2" -d "$3" "${@:4}"
}
for _ in $(seq 200); do api GET readyz '' -f >/dev/null && api GET api/v1/namespaces/default '' -f >/dev/null && break; sleep 0.5; done

for path in api/v1/namespaces/default/configmaps apis/coordination.k8s.io/v1/namespaces/default/leases; do
  version=$(api POST $path 'metadata: {name: lock}' | python3 -c 'import json, sys; print(json.load(sys.stdin)["metadata"]["resourceVersion"])')
  update() { api PUT $path/lock "metadata: {name: lock, resourceVersion: '$version', labels: {holder: $1}}" -o /dev/null -w '%{http_code}'; }
  update winner >/dev/null
  before=$(update loser)
  api DELETE $path/lock '' -f >/dev/null
  echo "${path##*/}: outdated update $before, the same after deletion $(update loser)"
done | tee seen

diff seen - <<'SEEN'
configmaps: outdated update 409, the same after deletion 404
leases: outdated update 409, the same after deletion 201
SEEN
