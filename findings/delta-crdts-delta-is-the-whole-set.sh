#!/usr/bin/env bash
# In delta-crdts, the delta for one added element of an add-wins set contains the whole set.
#
# A delta CRDT exists so that a replica can send its change instead of its state. The grow-only set does that. The add-wins
# set, which is the one that allows removals, returns all its elements with each addition: an empty replica that applies
# only the last of 100 deltas has all 100. Replicas converge, so no test notices, but filling a set sends O(n²) elements.
#
# Seen with delta-crdts 0.10.3. Needs npm and Node.js 20. Takes about 10 s.
# Output seen:
#   gset: elements in the last of 100 deltas: 1
#   aworset: elements in the last of 100 deltas: 100
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

echo '{"private":true}' >package.json
npm install --silent --no-audit --no-fund delta-crdts@0.10.3
cat >deltas.js <<'JS'
const crdt = require('delta-crdts');
for (const type of ['gset', 'aworset']) {
  const writer = crdt(type)('writer'), empty = crdt(type)('empty');
  let last;
  for (let i = 0; i < 100; i++) last = writer.add(`element ${i}`);
  empty.apply(last);
  console.log(`${type}: elements in the last of 100 deltas: ${empty.value().size}`);
}
JS
node deltas.js | tee seen

diff seen - <<'SEEN'
gset: elements in the last of 100 deltas: 1
aworset: elements in the last of 100 deltas: 100
SEEN
