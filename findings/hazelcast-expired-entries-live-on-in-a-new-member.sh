#!/usr/bin/env bash
# Entries of a Hazelcast ReplicatedMap expire on the old member and live on in one that joined later, which hands them on.
#
# A new member starts the whole time to live again for each entry that it copies. So one member has forgotten an entry, and
# the other still returns it. The next member to join copies these expired entries, and their time starts once more: a
# rolling restart keeps them alive. The new member does not agree with itself either: containsKey is true for all of them,
# and get finds only a part. An IMap with the same entries expires on time.
#
# Seen with Hazelcast 5.7.0. Needs mvn and a JDK 17 or newer. Takes about 90 s.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

cat >pom.xml <<'XML'
<project><modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version><dependencies>
<dependency><groupId>com.hazelcast</groupId><artifactId>hazelcast</artifactId><version>5.7.0</version></dependency>
</dependencies></project>
XML
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib >/dev/null
cat >Expiry.java <<'JAVA'
import com.hazelcast.config.Config;
import com.hazelcast.core.*;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

class Expiry {
    static final int KEYS = 100, LIFE = 30;
    static long written;

    static HazelcastInstance member() {
        var config = new Config().setClusterName("expiry");
        config.setProperty("hazelcast.logging.type", "none").setProperty("hazelcast.phone.home.enabled", "false");
        config.setProperty("hazelcast.socket.bind.any", "false").setProperty("hazelcast.wait.seconds.before.join", "0");
        var network = config.getNetworkConfig().setPort(5941);
        network.getInterfaces().setEnabled(true).addInterface("127.0.0.1");
        network.getJoin().getAutoDetectionConfig().setEnabled(false);
        network.getJoin().getTcpIpConfig().setEnabled(true).addMember("127.0.0.1:5941").addMember("127.0.0.1:5942");
        var member = Hazelcast.newHazelcastInstance(config);
        member.getReplicatedMap("sessions");
        return member;
    }

    static void await(int second) throws Exception {
        long left = written + second * 1000L - System.currentTimeMillis();
        if (left < 0) throw new IllegalStateException("this machine is too slow for the timetable");
        Thread.sleep(left);
    }

    static String count(IntPredicate test) {
        long keys = IntStream.range(0, KEYS).filter(test).count();
        return keys == 0 ? "none" : keys == KEYS ? "all" : "some";
    }

    static void show(int second, String name, HazelcastInstance member) {
        Map<Object, Object> replicated = member.getReplicatedMap("sessions"), partitioned = member.getMap("sessions");
        System.out.printf("after %d s on %s: ReplicatedMap contains %s and gets %s, IMap gets %s%n", second, name,
                count(replicated::containsKey), count(key -> replicated.get(key) != null),
                count(key -> partitioned.get(key) != null));
    }

    public static void main(String[] args) throws Exception {
        try {
            var a = member();
            for (int key = 0; key < KEYS; key++) {
                a.getReplicatedMap("sessions").put(key, "valid", LIFE, TimeUnit.SECONDS);
                a.getMap("sessions").put(key, "valid", LIFE, TimeUnit.SECONDS);
            }
            written = System.currentTimeMillis();
            await(15);
            var b = member();
            await(25);
            show(25, "a", a);
            show(25, "b", b);
            await(34);
            show(34, "a", a);
            show(34, "b", b);
            a.shutdown();
            var c = member();
            await(60);
            show(60, "b", b);
            show(60, "c", c);
        } finally {
            Hazelcast.shutdownAll();
        }
    }
}
JAVA
javac -proc:none -cp 'lib/*' -d classes Expiry.java
java -cp 'classes:lib/*' Expiry 2>log | tee seen || { cat log; exit 1; }

# The entries are to live for 30 s. Member b joins after 15 s, and c replaces a after 34 s.
diff seen - <<'SEEN'
after 25 s on a: ReplicatedMap contains all and gets all, IMap gets all
after 25 s on b: ReplicatedMap contains all and gets all, IMap gets all
after 34 s on a: ReplicatedMap contains none and gets none, IMap gets none
after 34 s on b: ReplicatedMap contains all and gets some, IMap gets none
after 60 s on b: ReplicatedMap contains none and gets none, IMap gets none
after 60 s on c: ReplicatedMap contains all and gets some, IMap gets none
SEEN
