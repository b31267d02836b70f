package dev.grapevine.testkit;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth;
import dev.grapevine.RpcMethod;
import dev.grapevine.SeedProvider;
import dev.grapevine.membership.MembershipEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A process starts while its predecessor still holds the name, and is admitted once that has stopped. */
class NameConflictTest {
    private static RpcMethod<String, String> echo(Grapevine node) {
        return node.rpc().method("echo", Codec.STRING, Codec.STRING);
    }

    private static boolean hasConflict(Grapevine node) {
        return node.health().has(NodeHealth.Kind.NAME_CONFLICT);
    }

    @Test
    void aHandlerThatIsRegisteredDuringTheConflictServesAfterIt() {
        try (SimulatedCluster cluster = SimulatedCluster.of(2, 1)) {
            cluster.settings(number -> Grapevine.builder("shop-" + Math.min(number, 1)));
            cluster.awaitJoined();
            Grapevine successor = cluster.add();
            cluster.eventually("it stays out", ofSeconds(10), () -> hasConflict(successor));
            echo(successor).onRequest(request -> request.respond(request.value()));

            cluster.node(1).close();
            cluster.eventually("it is admitted", ofMinutes(2), () -> successor.liveMembers() == 2);
            cluster.runFor(ofSeconds(1));

            assertThat(echo(cluster.node(0)).request("shop-1", "hello").join().value())
                    .isEqualTo("hello");
        }
    }

    @Test
    void aListingThatChangesDuringTheConflictHoldsAfterIt() {
        Map<String, Boolean> isReadyByAddress = new TreeMap<>();
        SeedProvider registry = new SeedProvider() {
            @Override
            public List<String> seeds(Context node) {
                isReadyByAddress.put(node.address().toString(), node.isReady());
                return List.copyOf(isReadyByAddress.keySet());
            }

            @Override
            public Listing list(Context node) {
                List<String> seeds = seeds(node);
                return new Listing(
                        seeds, seeds.stream().filter(isReadyByAddress::get).toList(), Coverage.SOME_MEMBERS);
            }

            @Override
            public void deregister(Context node) {
                isReadyByAddress.remove(node.address().toString());
            }
        };
        try (SimulatedCluster cluster = SimulatedCluster.of(1, 1)) {
            cluster.settings(number -> Grapevine.builder("shop"));
            cluster.seedProvider(registry);
            cluster.runFor(ofSeconds(30));
            Grapevine successor = cluster.add();
            cluster.eventually("it stays out", ofSeconds(10), () -> hasConflict(successor));

            cluster.node(0).close();

            cluster.eventually(
                    "it is ready", ofMinutes(5), () -> successor.health().isReady());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"disconnected", "one way", "no common protocol", "UDP dropped and TCP rejected"})
    void aSeedThatReachesTheHolderOnlyThroughARelayKeepsTheSecondProcessOut(String defect) {
        try (SimulatedCluster cluster = SimulatedCluster.of(5, 1)) {
            cluster.settings(number -> Grapevine.builder("shop-" + (number == 5 ? 3 : number)));
            cluster.awaitJoined();
            switch (defect) {
                case "disconnected" -> cluster.disconnect(0, 3);
                case "one way" -> cluster.oneWay(0, 3);
                default -> {
                    cluster.dropUdp(0);
                    if (defect.endsWith("rejected")) cluster.rejectTcp(3);
                    else cluster.dropTcp(3);
                }
            }
            cluster.runFor(ofMinutes(1));
            List<MembershipEvent.MemberChanged> changes = new ArrayList<>();
            cluster.node(0).onMember(changes::add);

            Grapevine successor = cluster.add();
            cluster.runFor(ofMinutes(2));
            assertThat(changes).isEmpty();
            assertThat(hasConflict(successor)).isTrue();

            cluster.powerOff(3);
            cluster.eventually("it is admitted", ofSeconds(30), () -> successor.liveMembers() == 5);
        }
    }
}
