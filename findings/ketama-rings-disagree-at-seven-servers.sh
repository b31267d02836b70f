#!/usr/bin/env bash
# Three ketama rings get the same servers with equal weights: they agree for 6 and for 8 servers, but not for 7 or 25.
#
# Ketama gives each server 160 points. hashring and spymemcached (if it is given weights) compute that number from the
# server's share in floating point and round down. So for some sizes of the cluster each server gets 156 points, and the two
# libraries do this at different sizes. Clients in two languages then look for one or two keys in 100 on different servers.
# Consistent hashing's own promise breaks too: when the eighth server joins, hashring moves keys among the seven old ones.
#
# Seen with uhashring 2.5 (Python), hashring 3.2.0 (npm) and spymemcached 2.12.3. Only their rings run, nothing is sent.
# Needs Python 3.11 with venv, mvn, a JDK 17 or newer, npm and Node.js 20. Takes 20 to 60 s.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

# Each program prints a line for each size, with the owners of the same 10,000 keys.
sizes=(6 7 8 24 25 26)

python3 -m venv python
python/bin/pip install -q --disable-pip-version-check uhashring==2.5
cat >owners.py <<'PY'
import sys
from uhashring import HashRing
for size in map(int, sys.argv[1:]):
    ring = HashRing([f'10.0.0.{i + 1}:11211' for i in range(size)], hash_fn='ketama')
    print(*(ring.get_node(f'key{key}') for key in range(10_000)))
PY
python/bin/python owners.py "${sizes[@]}" >uhashring

echo '{"private":true}' >package.json
npm install --silent --no-audit --no-fund hashring@3.2.0
cat >owners.js <<'JS'
const HashRing = require('hashring');
for (const size of process.argv.slice(2)) {
  const ring = new HashRing(Array.from({ length: Number(size) }, (_, i) => `10.0.0.${i + 1}:11211`));
  console.log(Array.from({ length: 10000 }, (_, key) => ring.get(`key${key}`)).join(' '));
}
JS
node owners.js "${sizes[@]}" >hashring

cat >pom.xml <<'XML'
<project><modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version><dependencies>
<dependency><groupId>net.spy</groupId><artifactId>spymemcached</artifactId><version>2.12.3</version></dependency>
</dependencies></project>
XML
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib >/dev/null
cat >Owners.java <<'JAVA'
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.util.*;
import net.spy.memcached.*;

class Owners {
    /** The ring asks a server only for its address. */
    static MemcachedNode server(InetSocketAddress address) {
        return (MemcachedNode) Proxy.newProxyInstance(Owners.class.getClassLoader(), new Class<?>[] {MemcachedNode.class},
                (self, method, arguments) -> switch (method.getName()) {
                    case "getSocketAddress" -> address;
                    case "hashCode" -> address.hashCode();
                    case "equals" -> self == arguments[0];
                    case "toString" -> address.getHostString() + ":" + address.getPort();
                    default -> throw new UnsupportedOperationException(method.getName());
                });
    }

    public static void main(String[] sizes) {
        for (var size : sizes) {
            var servers = new ArrayList<MemcachedNode>();
            var weights = new HashMap<InetSocketAddress, Integer>();
            for (int i = 0; i < Integer.parseInt(size); i++) {
                var address = new InetSocketAddress("10.0.0." + (i + 1), 11211);
                servers.add(server(address));
                weights.put(address, 1);
            }
            var ring = new KetamaNodeLocator(
                    servers, DefaultHashAlgorithm.KETAMA_HASH, KetamaNodeKeyFormatter.Format.SPYMEMCACHED, weights);
            var owners = new StringJoiner(" ");
            for (int key = 0; key < 10_000; key++) owners.add(ring.getPrimary("key" + key).toString());
            System.out.println(owners);
        }
    }
}
JAVA
java -cp 'lib/*' Owners.java "${sizes[@]}" >spymemcached

cat >compare.py <<'PY'
import sys
sizes = [int(size) for size in sys.argv[1:]]
owners = {name: dict(zip(sizes, map(str.split, open(name)))) for name in ('uhashring', 'hashring', 'spymemcached')}
for size in sizes:
    differ = {name: sum(a != b for a, b in zip(owners['uhashring'][size], owners[name][size], strict=True))
              for name in ('hashring', 'spymemcached')}
    print(f'{size} servers, owners unlike those of uhashring:', differ)
for size in 7, 25:
    moved = {name: sum(new not in (old, f'10.0.0.{size + 1}:11211') for old, new in zip(ring[size], ring[size + 1]))
             for name, ring in owners.items()}
    print(f'server {size + 1} joins, keys that move between old servers:', moved)
PY
python/bin/python compare.py "${sizes[@]}" | tee seen

diff seen - <<'SEEN'
6 servers, owners unlike those of uhashring: {'hashring': 0, 'spymemcached': 0}
7 servers, owners unlike those of uhashring: {'hashring': 152, 'spymemcached': 0}
8 servers, owners unlike those of uhashring: {'hashring': 0, 'spymemcached': 0}
24 servers, owners unlike those of uhashring: {'hashring': 0, 'spymemcached': 0}
25 servers, owners unlike those of uhashring: {'hashring': 0, 'spymemcached': 204}
26 servers, owners unlike those of uhashring: {'hashring': 0, 'spymemcached': 0}
server 8 joins, keys that move between old servers: {'uhashring': 0, 'hashring': 121, 'spymemcached': 0}
server 26 joins, keys that move between old servers: {'uhashring': 0, 'hashring': 0, 'spymemcached': 203}
SEEN
