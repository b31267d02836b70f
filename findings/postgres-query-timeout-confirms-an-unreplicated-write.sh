#!/usr/bin/env bash
# With synchronous replication and no replica, a write that has a JDBC query timeout succeeds when that timeout ends.
#
# The driver cancels the statement, which only ends the server's wait for the replica. The write is committed on the primary
# alone, executeUpdate returns 1, and only a warning tells. So the timeout turns synchronous replication off.
#
# Seen with PostgreSQL 18.6 from conda-forge and pgjdbc 42.7.15. Needs micromamba, mvn and a JDK 17 or newer. Takes about 30 s.
# Output seen:
#   after 2 s: 1 row, warning: canceling wait for synchronous replication due to user request
#   others see 1 row, and there are 0 replicas
set -euo pipefail
dir=$(mktemp -d)
trap 'kill -QUIT $(jobs -p) 2>/dev/null || true; wait; rm -rf "$dir"' EXIT
cd "$dir"
micromamba create --quiet --yes --prefix "$dir/env" --channel conda-forge postgresql=18.6 >/dev/null
mvn -q -B dependency:copy -Dartifact=org.postgresql:postgresql:42.7.15 -DoutputDirectory=lib >/dev/null

user=""
[ "$(id -u)" != 0 ] || user="unshare --map-user=65534 --map-group=65534" # PostgreSQL refuses to run as root
$user env/bin/initdb -D data --no-sync --auth=trust --username=postgres >/dev/null
$user env/bin/postgres -D data -h 127.0.0.82 -k "$dir" -c synchronous_standby_names=replica >server.log 2>&1 &
for _ in $(seq 100); do env/bin/pg_isready -q -h 127.0.0.82 && break; sleep 0.2; done
env/bin/psql -q -h 127.0.0.82 -U postgres -c 'SET synchronous_commit = local; CREATE TABLE orders (id int)'

cat >Write.java <<'JAVA'
import java.sql.DriverManager;
class Write {
    public static void main(String[] args) throws Exception {
        String url = "jdbc:postgresql://127.0.0.82/postgres?user=postgres";
        var write = DriverManager.getConnection(url).createStatement();
        write.setQueryTimeout(2);
        long start = System.nanoTime();
        int rows = write.executeUpdate("INSERT INTO orders VALUES (1)");
        System.out.println("after " + (System.nanoTime() - start) / 1_000_000_000 + " s: " + rows + " row, warning: "
                + write.getWarnings().getMessage());
        var seen = DriverManager.getConnection(url).createStatement()
                .executeQuery("SELECT (SELECT count(*) FROM orders), (SELECT count(*) FROM pg_stat_replication)");
        seen.next();
        System.out.println("others see " + seen.getInt(1) + " row, and there are " + seen.getInt(2) + " replicas");
    }
}
JAVA
java -cp 'lib/*' Write.java | tee seen

diff seen - <<'SEEN'
after 2 s: 1 row, warning: canceling wait for synchronous replication due to user request
others see 1 row, and there are 0 replicas
SEEN
