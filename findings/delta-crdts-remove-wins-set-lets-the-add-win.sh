#!/usr/bin/env bash
# In the remove-wins LWW set of delta-crdts, an addition wins against a removal with the same timestamp.
#
# The later timestamp decides in an LWW set, so "remove-wins" says only what happens in a tie. In a tie the element stays on
# both replicas. It also stays if one replica adds it and then removes it within one tick of its clock.
#
# Seen with delta-crdts 0.10.3. Needs npm and Node.js 20. Takes about 10 s.
# Output seen:
#   added at 5, removed elsewhere at 6: absent, absent
#   added at 5, removed elsewhere at 5: present, present
#   added, then removed by the same replica, both at 5: present
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

echo '{"private":true}' >package.json
npm install --silent --no-audit --no-fund delta-crdts@0.10.3
cat >tie.js <<'JS'
const replica = require('delta-crdts')('rwlwwset');
const show = set => (set.value().has('admin') ? 'present' : 'absent');
for (const time of [6, 5]) {
  const one = replica('one'), two = replica('two');
  const added = one.add(5, 'admin'), removed = two.remove(time, 'admin');
  one.apply(removed);
  two.apply(added);
  console.log(`added at 5, removed elsewhere at ${time}: ${show(one)}, ${show(two)}`);
}
const alone = replica('alone');
alone.add(5, 'admin');
alone.remove(5, 'admin');
console.log(`added, then removed by the same replica, both at 5: ${show(alone)}`);
JS
node tie.js | tee seen

diff seen - <<'SEEN'
added at 5, removed elsewhere at 6: absent, absent
added at 5, removed elsewhere at 5: present, present
added, then removed by the same replica, both at 5: present
SEEN
