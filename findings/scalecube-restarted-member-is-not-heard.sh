#!/usr/bin/env bash
# A scalecube member with a fixed memberId crashes and restarts at once: it is a member as before, but its gossip is lost.
#
# A member numbers its messages from 0 at each start, and the others remember the numbers that they saw for its id. So they
# drop as many messages as the member sent before the crash, even long after it, and spreadGossip reports success for each.
# They forget the numbers when they remove the member, which a quick restart prevents. The default, a random id for
# each start, loses nothing.
#
# Seen with scalecube-cluster 2.7.10. Needs mvn and a JDK 17 or newer. Takes two to three minutes.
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
cat >Restart.java <<'JAVA'
import io.scalecube.cluster.*;
import io.scalecube.cluster.transport.api.Message;
import io.scalecube.transport.netty.tcp.TcpTransportFactory;
import java.io.*;
import java.util.*;
import java.util.concurrent.atomic.AtomicInteger;
import reactor.core.publisher.Flux;

class Restart {
    static ClusterImpl member(int port) {
        return new ClusterImpl().transportFactory(TcpTransportFactory::new)
                .transport(config -> config.port(port))
                .config(config -> config.externalHost("127.0.0.1"));
    }

    /** The member that crashes, in a process of its own. It takes orders line by line, and confirms each. */
    static class Sender {
        public static void main(String[] args) throws Exception {
            var rehearsal = member(0).startAwait(); // loads the classes, so that a slow machine restarts in time too
            rehearsal.shutdown();
            rehearsal.onShutdown().block();
            System.out.println("ready");
            var orders = new Scanner(System.in);
            var id = orders.nextLine();
            var seed = orders.nextLine();
            var self = member(4942).config(config -> id.equals("fixed") ? config.memberId("b") : config)
                    .membership(config -> config.seedMembers(seed))
                    .startAwait();
            System.out.println("started");
            while (orders.hasNextLine()) {
                var spread = Flux.range(0, Integer.parseInt(orders.nextLine()))
                        .flatMap(i -> self.spreadGossip(Message.fromData(UUID.randomUUID().toString())));
                System.out.println(spread.count().block());
            }
            System.exit(0);
        }
    }

    static class Life {
        final Process process = new ProcessBuilder("java", "-cp", "classes:lib/*", "Restart$Sender")
                .redirectError(ProcessBuilder.Redirect.DISCARD).start();
        final BufferedReader answers = process.inputReader();

        Life() throws IOException {
            answers.readLine();
        }

        String order(String text) throws IOException {
            process.outputWriter().append(text).append('\n').flush();
            return answers.readLine();
        }

        void crash() throws InterruptedException {
            process.destroyForcibly().waitFor();
        }
    }

    static void run(String id) throws Exception {
        var heard = new AtomicInteger();
        var a = member(0).handler(self -> new ClusterMessageHandler() {
            @Override
            public void onGossip(Message message) {
                heard.incrementAndGet();
            }
        }).startAwait();
        Life first = new Life(), second = new Life();
        first.order(id + "\n" + a.address());
        Thread.sleep(3000);
        var sent = first.order("100");
        Thread.sleep(3000);
        System.out.printf("%s id, before the crash: %s spread, %d heard%n", id, sent, heard.getAndSet(0));
        first.crash();
        second.order(id + "\n" + a.address());
        Thread.sleep(35_000); // longer than a suspicion lasts, and than the members wait to compare their lists
        sent = second.order("80");
        Thread.sleep(3000);
        System.out.printf("%s id, 35 s after the restart: %d members, %s spread, %d heard%n",
                id, a.members().size(), sent, heard.getAndSet(0));
        second.order("20");
        Thread.sleep(3000);
        heard.set(0);
        sent = second.order("50");
        Thread.sleep(3000);
        System.out.printf("%s id, after 20 more: %s spread, %d heard%n", id, sent, heard.get());
        second.crash();
        a.shutdown();
        a.onShutdown().block();
    }

    public static void main(String[] args) throws Exception {
        run("random");
        run("fixed");
        System.exit(0);
    }
}
JAVA
javac -cp 'lib/*' -d classes Restart.java
java -cp 'classes:lib/*' Restart 2>log | tee seen

diff seen - <<'SEEN'
random id, before the crash: 100 spread, 100 heard
random id, 35 s after the restart: 2 members, 80 spread, 80 heard
random id, after 20 more: 50 spread, 50 heard
fixed id, before the crash: 100 spread, 100 heard
fixed id, 35 s after the restart: 2 members, 80 spread, 0 heard
fixed id, after 20 more: 50 spread, 50 heard
SEEN
