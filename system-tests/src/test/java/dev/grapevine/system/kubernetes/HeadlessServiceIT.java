package dev.grapevine.system.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.grapevine.system.kubernetes.FakeKubernetes.Pod;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Checks that the pods of a headless service converge through scaling, rolling updates and partitions, and never join
 * another service's cluster.
 */
@Timeout(300)
@Tag("long")
class HeadlessServiceIT {
    private static final String KEY = "MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIzNDU2Nzg5MDE=";

    @Test
    void podsFindEachOther() throws Exception {
        // Both use the same key, so only the cluster name separates them.
        try (FakeKubernetes platform = new FakeKubernetes(Map.of("orders", KEY, "billing", KEY))) {
            step("scale from 0 to 8");
            for (int host = 1; host <= 8; host++) platform.start("orders", host);
            awaitConvergence(platform, "orders");

            step("rolling update: a new pod at a new address, then an old one ends");
            List<Pod> old = platform.pods("orders");
            for (int i = 0; i < 8; i++) {
                platform.start("orders", 11 + i);
                platform.stop(old.get(i));
            }
            awaitConvergence(platform, "orders");

            step("another service gets the addresses of the old pods");
            for (int host = 1; host <= 3; host++) platform.start("billing", host);
            awaitConvergence(platform, "billing");

            step("three pods are drained from their machine at once and start elsewhere");
            for (Pod drained : platform.pods("orders").subList(0, 3)) platform.stop(drained);
            for (int host = 21; host <= 23; host++) platform.start("orders", host);
            awaitConvergence(platform, "orders");

            step("a network policy cuts the service in two, and is withdrawn");
            List<Integer> hosts =
                    platform.pods("orders").stream().map(pod -> pod.host).toList();
            platform.network.cut(hosts.subList(0, 4), hosts.subList(4, 8));
            awaitEveryPod(platform, "orders", pod -> pod.members().size() == 4);
            platform.network.heal(hosts.subList(0, 4), hosts.subList(4, 8));
            awaitConvergence(platform, "orders");
            awaitConvergence(platform, "billing");
        }
    }

    private static void step(String description) {
        System.out.println("-- " + description);
    }

    private static void awaitConvergence(FakeKubernetes platform, String service) throws InterruptedException {
        Set<String> all = platform.pods(service).stream().map(pod -> pod.name).collect(Collectors.toSet());
        awaitEveryPod(platform, service, pod -> pod.members().equals(all));
    }

    private static void awaitEveryPod(FakeKubernetes platform, String service, Predicate<Pod> condition)
            throws InterruptedException {
        long start = System.nanoTime();
        List<Pod> waiting = new ArrayList<>(platform.pods(service));
        await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> {
            waiting.removeIf(condition);
            assertThat(waiting).as("pods that have not converged").isEmpty();
        });
        System.out.println("   after " + (System.nanoTime() - start) / 1_000_000 + " ms");
    }
}
