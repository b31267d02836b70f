package dev.grapevine.system.soak;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.RpcException;
import dev.grapevine.Service;
import dev.grapevine.TlsOptions;
import dev.grapevine.TlsProvider;
import dev.grapevine.Topic;
import dev.grapevine.TopicOptions;
import dev.grapevine.core.Guarantee;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.tls.PemTlsProvider;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ThreadLocalRandom;

/**
 * One member of the soak test, in its own process. It uses every feature of the library, and prints one line when it is ready.
 *
 * <p>Arguments: host, member name, address, seeds, the test's directory, number of members.
 */
public final class SoakMember {
    private final Journal journal;
    private final Grapevine node;
    private TrafficLoad traffic;
    private int published;
    private int requests;

    private SoakMember(Journal journal, Grapevine.Builder builder) {
        this.journal = journal;
        this.node = builder.start(this::listen);
    }

    /** Starts the threads that run until the process ends. */
    public static void main(String[] args) {
        String host = args[0];
        Path directory = Path.of(args[4]);
        Journal journal = new Journal(host, directory.resolve(host + ".history"));
        journal.write("started " + journal.processId);
        TlsProvider files = new PemTlsProvider(
                directory.resolve("ca.pem"), directory.resolve(host + ".pem"), directory.resolve(host + ".key"));
        Grapevine.Builder builder = Grapevine.builder(args[1])
                .bind(args[2])
                .seeds(args[3])
                .tls(TlsOptions.of(files))
                .dataDirectory(directory.resolve(host + ".disk").resolve(args[1]))
                .topicBufferBytes(32 << 20)
                .tags(Map.of("role", "soak", "zone", "z" + host.hashCode() % 3));
        new SoakMember(journal, builder).run(directory, Integer.parseInt(args[5]));
    }

    private static Topic<String> topic(Grapevine from) {
        return from.topic(
                "events",
                Codec.STRING,
                TopicOptions.DEFAULT.withGuarantee(Guarantee.FIFO).withRetention(Duration.ofMinutes(10)));
    }

    private void listen(Grapevine starting) {
        traffic = new TrafficLoad(starting, journal);
        starting.onRumor(Codec.STRING, rumor -> journal.write("received " + rumor.value()));
        topic(starting).onMessage(message -> journal.write("received " + message.value()));
        topic(starting).onLost(loss -> journal.write("lost " + loss));
        starting.rpc()
                .method("echo", Codec.STRING, Codec.STRING)
                .onRequest(request -> request.respond(request.value()));
        starting.query("load", Codec.STRING, Codec.STRING).onRequest(request -> request.respond(journal.host));
        starting.onMember(change -> {
            if (change.kind() == Kind.FAILED)
                journal.write("failure " + change.member().name() + " " + change.evidence());
        });
    }

    private void run(Path directory, int members) {
        CacheLoad cache = new CacheLoad(node, journal, directory);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            journal.onShutdown();
            cache.stop();
            node.close();
            journal.write("closed");
        }));
        cache.start(members);
        node.initialSync(Duration.ofMinutes(5)).join();
        node.services().register(Service.named("soak").port(node.port())).join();
        node.aggregate("members").contribute(1).join();
        new CoordinationLoad(node, journal, members).start();
        traffic.start();
        journal.writeEvery(10_000, this::publishAndWrite);
        journal.writeEvery(120_000, this::gossip);
        journal.every(Journal.INTERVAL_MILLIS, this::sendRequests);
        journal.every(10_000, () -> node.aggregate("members").read().join());
        journal.every(10_000, this::report);
        journal.write("ready " + journal.processId);
        System.out.println("ready");
    }

    private void gossip() {
        String text = "rumor " + UUID.randomUUID();
        journal.write("publishing " + text);
        node.gossip(Codec.STRING, text).join();
    }

    /** Publishes a message and writes to the replicated state. */
    private void publishAndWrite() {
        String text = journal.processId + " " + ++published;
        journal.write("publishing " + text);
        topic(node).publish(text).join();
        journal.write("adding " + text);
        var members = node.state().set("members", Codec.STRING);
        CompletableFuture.allOf(
                        node.state().counter("published").add(1),
                        node.state().lwwMap("published", Codec.STRING).put(journal.host, text),
                        node.state()
                                .lwwMap("mode", Codec.STRING)
                                .put("k" + ThreadLocalRandom.current().nextInt(50), text),
                        published % 2 == 1 ? members.add(journal.processId) : members.remove(journal.processId),
                        node.state().nodeState(Codec.STRING).put("number", text))
                .join();
        node.state().flush().join();
        journal.write("added " + text);
    }

    /** Sends a request to one member, and occasionally a query to all. */
    private void sendRequests() {
        List<String> others = node.members().stream()
                .filter(member -> member.isLive() && member.name().startsWith("m"))
                .map(Member::name)
                .filter(other -> !other.equals(node.name()))
                .toList();
        if (others.isEmpty()) return;
        String other = others.get(ThreadLocalRandom.current().nextInt(others.size()));
        String payload = journal.processId + " " + ++requests;
        try {
            boolean isCorrect = node.rpc()
                    .method("echo", Codec.STRING, Codec.STRING)
                    .request(other, payload)
                    .join()
                    .value()
                    .equals(payload);
            if (!isCorrect) journal.write("wrong response of " + other);
        } catch (CompletionException e) {
            if (!(e.getCause() instanceof RpcException error)) throw e;
            journal.write("no-response " + other + " " + error.reason());
        }
        if (requests % 100 != 0) return;
        var result = node.query("load", Codec.STRING, Codec.STRING)
                .tag("role", "soak")
                .send("")
                .join();
        journal.write("query " + result.targets() + " " + result.responses().size());
    }

    /** Records this node's traffic, its health and the state of its replica. */
    private void report() {
        Map<String, Long> metrics = node.metrics();
        journal.write("sent " + (metrics.get("udp_bytes_out") + metrics.get("tcp_bytes_out")));
        node.health().reasons().forEach(reason -> journal.write("unhealthy " + reason.kind() + " " + reason.message()));
        Map<String, String> latest = new TreeMap<>();
        for (String key : node.state().lwwMap("published", Codec.STRING).keys())
            latest.put(
                    key, node.state().lwwMap("published", Codec.STRING).get(key).orElse(""));
        journal.write(
                "state digest=" + Long.toHexString(node.state().status().digest()) + " members=" + node.liveMembers()
                        + " counter=" + node.state().counter("published").value() + " " + latest);
    }
}
