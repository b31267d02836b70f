package dev.grapevine.system;

import dev.grapevine.Grapevine;
import java.time.Duration;

/** Starts a node with the arguments {@code BIND ADVERTISE SEED}, each {@code -} for none, and prints its addresses. */
final class AddressChoiceMain {
    private AddressChoiceMain() {}

    public static void main(String[] args) {
        Grapevine.Builder builder = Grapevine.builder("a").allowPlaintext().bind(args[0]);
        if (!args[1].equals("-")) builder.advertise(args[1]);
        if (!args[2].equals("-")) builder.seeds(args[2]);
        Grapevine node = builder.start();
        node.initialSync(Duration.ZERO)
                .exceptionally(timedOut -> null)
                .join(); // the commands of the start are done then
        System.out.println("advertises " + node.member("a").orElseThrow().addresses());
    }
}
