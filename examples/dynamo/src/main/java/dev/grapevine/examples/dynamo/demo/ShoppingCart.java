package dev.grapevine.examples.dynamo.demo;

import dev.grapevine.examples.dynamo.demo.NodeProcess.Reply;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** The paper's shopping cart (section 4.4): an "add to cart" is never rejected and never forgotten. */
record ShoppingCart(LocalCluster cluster) {
    private static final List<String> NAMES = List.of("a", "b", "c", "d", "e");
    private static final String CART = "/keys/cart";

    public static void main(String[] args) {
        try {
            System.out.println("Starting five nodes with N=3, R=2, W=2.");
            new ShoppingCart(new LocalCluster(NAMES)).play();
        } catch (Exception e) {
            System.err.println("The demo did not finish: " + e);
            System.exit(1);
        }
    }

    private void play() throws Exception {
        for (String name : NAMES)
            System.out.println("  " + name + " is process " + node(name).pid() + " at "
                    + node(name).url());
        awaitSides(List.of(NAMES));
        List<String> homes = strings(node("a").get("/local/cart").body().path("homes"));

        say("Alice puts a book in her cart, which belongs on the nodes " + homes + ".");
        write("a", Set.of("book"), null);
        awaitCopies(homes, List.of("book"));
        say("She opens the cart on her phone and on her laptop.");
        Reply phone = read("a");
        Reply laptop = read("e");

        say("The network splits into [a, b] and [c, d, e].");
        cluster.network().partition(Set.of(0, 1));
        awaitSides(List.of(NAMES.subList(0, 2), NAMES.subList(2, 5)));
        System.out.println("  gossip has told each side that the other has failed");

        say("She adds milk on her phone and tea on her laptop. Both sides accept: fallbacks stand in for the homes.");
        write("a", itemsOf(phone, "milk"), phone);
        write("e", itemsOf(laptop, "tea"), laptop);
        read("b");
        read("c");

        say("The network heals. Hinted handoff and anti-entropy bring both versions to " + homes + ".");
        cluster.network().heal();
        awaitSides(List.of(NAMES));
        awaitCopies(homes, List.of("book,milk", "book,tea"));

        say("Neither write knew of the other, so a read returns both as siblings.");
        Reply siblings = read("c");

        say("The client merges them, and writes the union with the context of that read.");
        write("c", itemsOf(siblings), siblings);
        awaitCopies(homes, List.of("book,milk,tea"));
        read("a");
        say("One cart again, and nothing was lost.");
    }

    /** The client's merge: the union of all siblings. As the paper notes, an item that was removed can come back. */
    private static Set<String> itemsOf(Reply read, String... added) {
        Set<String> items = new TreeSet<>(List.of(added));
        for (String cart : strings(read.body().path("values"))) items.addAll(List.of(cart.split(",")));
        return items;
    }

    private Reply read(String name) throws Exception {
        Reply reply = untilAvailable(() -> node(name).get(CART));
        System.out.println("  GET at " + name + " -> " + reply.status() + " "
                + reply.body().path("values"));
        return reply;
    }

    private void write(String name, Set<String> items, @Nullable Reply basedOn) throws Exception {
        String cart = String.join(",", items);
        String context = basedOn == null ? null : basedOn.body().path("context").asString();
        Reply reply = untilAvailable(() -> node(name).put(CART, cart, context));
        System.out.println("  PUT " + cart + " at " + name + " -> " + reply.status() + " " + reply.body());
    }

    /** Repeats a request after a 503, as on an overloaded machine. At worst that adds a sibling with the same items. */
    private static Reply untilAvailable(Callable<Reply> request) throws Exception {
        for (int attempt = 1; ; attempt++) {
            Reply reply = request.call();
            if (reply.status() != 503) return reply;
            if (attempt == 10) throw new IOException(reply.body().toString());
            System.out.println("  503 " + reply.body() + "; trying again");
            Thread.sleep(1000);
        }
    }

    private void awaitSides(List<List<String>> sides) throws Exception {
        for (List<String> side : sides)
            for (String name : side)
                waitUntil(name + " sees exactly " + side, () -> {
                    JsonNode members = node(name).get("/members").body();
                    return NAMES.stream()
                            .allMatch(other ->
                                    members.path(other).asString("").equals(side.contains(other) ? "ALIVE" : "FAILED"));
                });
    }

    /** Looks at the nodes' disks, since a read would repair them. */
    private void awaitCopies(List<String> homes, List<String> carts) throws Exception {
        for (String home : homes)
            waitUntil(
                    home + " holds " + carts,
                    () -> Set.copyOf(carts)
                            .equals(Set.copyOf(
                                    node(home).get("/local/cart").body().findValuesAsString("text"))));
    }

    private static void waitUntil(String description, Callable<Boolean> condition) throws Exception {
        for (long start = System.nanoTime(); !condition.call(); Thread.sleep(100))
            if (System.nanoTime() - start > TimeUnit.MINUTES.toNanos(2))
                throw new IOException("timed out waiting until " + description);
    }

    private NodeProcess node(String name) {
        return cluster.node(NAMES.indexOf(name));
    }

    private static List<String> strings(JsonNode array) {
        return array.valueStream().map(JsonNode::asString).toList();
    }

    private static void say(String text) {
        System.out.println("\n" + text);
    }
}
