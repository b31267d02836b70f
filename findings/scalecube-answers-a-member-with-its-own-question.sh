#!/usr/bin/env bash
# A scalecube member that sends a request to its own address gets its own question back as the answer.
#
# Who asks the owner of a key is sometimes that owner. requestResponse takes the first incoming message with the request's
# correlation id, and at the own address that is the request. No error tells of it. The handler runs and answers as usual,
# but too late. Questions to other members work, so in a cluster of n members one key in n gets the wrong answer.
#
# Seen with scalecube-cluster 2.7.10. Needs mvn and a JDK 17 or newer. Takes 10 to 30 s.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

cat >pom.xml <<'XML'
<project><modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version><dependencies>
<dependency><groupId>io.scalecube</groupId><artifactId>scalecube-cluster</artifactId><version>2.7.10</version></dependency>
<dependency><groupId>io.scalecube</groupId><artifactId>scalecube-transport-netty</artifactId><version>2.7.10</version></dependency>
</dependencies></project>
XML
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib >/dev/null
cat >Ask.java <<'JAVA'
import io.scalecube.cluster.*;
import io.scalecube.cluster.transport.api.Message;
import io.scalecube.transport.netty.tcp.TcpTransportFactory;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;

class Ask {
    static final Semaphore handled = new Semaphore(0);

    static Cluster member(String... seeds) {
        return new ClusterImpl().transportFactory(TcpTransportFactory::new)
                .config(config -> config.externalHost("127.0.0.1"))
                .membership(config -> config.seedMembers(seeds))
                .handler(self -> new ClusterMessageHandler() {
                    @Override
                    public void onMessage(Message request) {
                        if (!"request".equals(request.qualifier())) return;
                        var response = Message.withData("the answer").qualifier("response");
                        self.transport().send(request.sender(), response.correlationId(request.correlationId()).build())
                                .subscribe();
                        handled.release();
                    }
                })
                .startAwait();
    }

    static void ask(Cluster from, Cluster to, String title) throws Exception {
        var results = new TreeMap<String, Integer>();
        for (int i = 0; i < 20; i++) {
            var request = Message.withData("the question").qualifier("request").correlationId(UUID.randomUUID().toString());
            var response = from.transport().requestResponse(to.address(), request.build()).block(Duration.ofSeconds(30));
            results.merge(response.data(), 1, Integer::sum);
        }
        System.out.println(title + ": " + results + ", all handled: " + handled.tryAcquire(20, 10, TimeUnit.SECONDS));
    }

    public static void main(String[] args) throws Exception {
        var a = member();
        var b = member(a.address());
        ask(a, b, "a asks b");
        ask(a, a, "a asks a");
        System.exit(0);
    }
}
JAVA
javac -cp 'lib/*' -d classes Ask.java
java -cp 'classes:lib/*' Ask 2>log | tee seen

diff seen - <<'SEEN'
a asks b: {the answer=20}, all handled: true
a asks a: {the question=20}, all handled: true
SEEN
