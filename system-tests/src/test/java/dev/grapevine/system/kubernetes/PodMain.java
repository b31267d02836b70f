package dev.grapevine.system.kubernetes;

import dev.grapevine.Grapevine;
import dev.grapevine.membership.Status;
import java.util.stream.Collectors;

/** What runs in a pod: a node with the settings of {@code deploy/kubernetes}, which prints the live members it knows. */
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
        String before = "";
        while (true) {
            String live = node.members().stream()
                    .filter(member -> member.status() == Status.ALIVE)
                    .map(member -> member.name())
                    .collect(Collectors.joining(" "));
            if (!live.equals(before)) System.out.println("members " + live);
            before = live;
            Thread.sleep(50);
        }
    }
}
