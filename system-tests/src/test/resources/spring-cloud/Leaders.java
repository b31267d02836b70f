package leaders;

import dev.grapevine.Grapevine;
import dev.grapevine.RingOptions;
import dev.grapevine.Subscription;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.coordination.DistributedLock;
import dev.grapevine.examples.LeaderMigration;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.extended.leaderelection.LeaderCallbacks;
import io.fabric8.kubernetes.client.extended.leaderelection.LeaderElectionConfigBuilder;
import io.fabric8.kubernetes.client.extended.leaderelection.resourcelock.LeaseLock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/** Takes three pods from fabric8's election to Grapevine's and back, and prints when one starts or stops to lead. */
public class Leaders {
    private static final Semaphore TERMS = new Semaphore(0);

    static LeaderMigration.LeaseElection fabric8(KubernetesClient client, String pod) {
        return (onStartLeading, onStopLeading) -> {
            CompletableFuture<?> election = client.leaderElector()
                    .withConfig(new LeaderElectionConfigBuilder()
                            .withName("shop")
                            .withLock(new LeaseLock("default", "shop", pod))
                            .withLeaseDuration(Duration.ofSeconds(15))
                            .withRenewDeadline(Duration.ofSeconds(10))
                            .withRetryPeriod(Duration.ofSeconds(2))
                            .withLeaderCallbacks(new LeaderCallbacks(onStartLeading, onStopLeading, leader -> {}))
                            .build())
                    .build()
                    .start();
            return () -> election.cancel(true);
        };
    }

    /** @param args the API server's URL and CA file, and a seed */
    public static void main(String[] args) throws InterruptedException {
        KubernetesClient client = new KubernetesClientBuilder()
                .withConfig(new ConfigBuilder()
                        .withMasterUrl(args[0])
                        .withCaCertFile(args[1])
                        .withOauthToken("admin")
                        .build())
                .build();
        List<Pod> pods = new ArrayList<>();
        int count = 0;
        for (String release : List.of("lease", "both", "lock", "both", "lease")) {
            for (int i = 0; i < 3; i++) {
                if (pods.size() == 3) pods.removeLast().close();
                pods.addFirst(new Pod(release + "-" + count++, client, args[2]));
            }
            while (pods.stream().noneMatch(pod -> pod.isLeading.get())) TERMS.acquire();
        }
        System.exit(0);
    }

    static final class Pod implements LeaderMigration.Leader {
        private final AtomicBoolean isLeading = new AtomicBoolean();
        private final Grapevine node;
        private final Subscription election;

        Pod(String name, KubernetesClient client, String seed) {
            node = Grapevine.builder(name).cluster("shop").seeds(seed).start();
            if (name.startsWith("lease")) election = fabric8(client, name).onElected(this::start, this::stop);
            else if (name.startsWith("both"))
                election = LeaderMigration.onElected(node, lock(), fabric8(client, name), this);
            else
                election = lock().onElected(term -> {
                    start();
                    term.onLost(this::stop);
                });
            node.newFuture().completeOnTimeout(true, 5, TimeUnit.SECONDS).join(); // minReadySeconds
        }

        private DistributedLock lock() {
            return Coordination.open(node, "shop", RingOptions.exclusive(3)).lock("leader");
        }

        @Override
        public void start() {
            System.out.println("starts " + node.name());
            isLeading.set(true);
            TERMS.release();
        }

        @Override
        public void stop() {
            if (isLeading.getAndSet(false)) System.out.println("stops " + node.name());
        }

        void close() {
            election.close();
            node.close();
        }
    }
}
