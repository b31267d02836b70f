package dev.grapevine.system.kubernetes;

import dev.grapevine.Grapevine;
import dev.grapevine.membership.Status;
import java.util.stream.Collectors;

/**
 * The process in a pod: a node configured like the Kubernetes example, which prints its live members when they change.
 */
final class PodMain {
    private PodMain() {}

    public static void main(String[] args) throws InterruptedException {
        Grapevine node = Grapevine.builder(System.getenv("HOSTNAME"))
                .cluster(System.getenv("GRAPEVINE_CLUSTER"))
                .bind("0.0.0.0")
                .seeds(System.getenv("GRAPEVINE_SEEDS"))
                .encryptionKey(System.getenv("GRAPEVINE_KEY"))
                .start();
        Runtime.getRuntime().addShutdownHook(new Thread(node::close));
        String previous = "";
        while (true) {
            String live = node.members().stream()
                    .filter(member -> member.status() == Status.ALIVE)
                    .map(member -> member.name())
                    .collect(Collectors.joining(" "));
            if (!live.equals(previous)) System.out.println("members " + live);
            previous = live;
            Thread.sleep(50);
        }
    }
}
