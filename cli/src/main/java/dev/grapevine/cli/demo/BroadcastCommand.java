package dev.grapevine.cli.demo;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Progress;
import dev.grapevine.core.Guarantee;
import dev.grapevine.topic.TopicAim;
import dev.grapevine.transfer.ContentId;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code grapevine demo broadcast}. */
@Command(
        name = "broadcast",
        description = "Publish messages on a topic of real nodes on loopback, and check the topic's guarantee.",
        mixinStandardHelpOptions = true,
        exitCodeList = {"0:the guarantee held", "1:it did not", "2:wrong usage"},
        footer = {
            "  grapevine demo broadcast",
            "  grapevine demo broadcast --nodes 50 --guarantee ordered --loss 5% --kill 3 --report tree.html",
            "  grapevine demo broadcast --guarantee best-effort --coverage 99.9% --budget 200KB/s --loss 5%",
            "  grapevine demo broadcast --nodes 200 --partial",
            "  grapevine demo broadcast --nodes 20 --size 1MB --messages 50 --senders 5 --json"
        })
public final class BroadcastCommand implements Callable<Integer> {
    private static final int MOST_DELIVERIES = 50_000_000;

    @Option(names = "--nodes", paramLabel = "N", description = "How many nodes, 2 to 1000 (default: 20).")
    int nodes = 20;

    @Option(names = "--partial", description = "Each node knows five neighbours, not every member.")
    boolean partial;

    @Option(
            names = "--guarantee",
            paramLabel = "KIND",
            description = "best-effort (99%% arrive while links lose at most 10%%), repaired (all arrive) or ordered"
                    + " (all arrive in order). Default: repaired.")
    Guarantee guarantee = Guarantee.RELIABLE;

    @Option(
            names = "--size",
            paramLabel = "SIZE",
            converter = Numbers.Size.class,
            description = "Size of a message, such as 10KB (default: 128B).")
    int size = 128;

    @Option(names = "--messages", paramLabel = "N", description = "How many messages (default: 1000).")
    int messages = 1_000;

    @Option(names = "--senders", paramLabel = "N", description = "Nodes that publish in turn (default: 1).")
    int senders = 1;

    @Option(names = "--rate", paramLabel = "N", description = "Messages a second; 0 for the most (default: 200).")
    int rate = 200;

    @Option(names = "--loss", paramLabel = "P", description = "Share of datagrams to drop, such as 20%% (default: 0).")
    double loss;

    @Option(
            names = "--coverage",
            paramLabel = "P",
            description = "For best-effort: share of the nodes to reach, 50%% to 99.9999%%; 0 for as many as possible"
                    + " (default: 0).")
    double coverage;

    @Option(
            names = "--budget",
            paramLabel = "RATE",
            converter = Numbers.Rate.class,
            description = "What a node may send for topics, such as 200KB/s (default: no limit).")
    int budget;

    @Option(names = "--kill", paramLabel = "N", description = "Nodes that crash after a third of the messages.")
    int kill;

    @Mixin
    private Output.Seeded output = new Output.Seeded();

    @Override
    public Integer call() throws Exception {
        output.within("--nodes", nodes, 2, 1_000);
        output.within("--messages", messages, 1, MOST_DELIVERIES / nodes);
        output.within("--size", size, 1, ContentId.MAX_BYTES);
        output.within("--kill", kill, 0, nodes - 2);
        output.within("--senders", senders, 1, nodes - kill);
        output.within("--rate", rate, 0, Integer.MAX_VALUE);
        output.within("--loss", loss, 0, 0.9);
        TopicAim aim = output.checked(() -> new TopicAim(budget == 0 ? Long.MAX_VALUE : budget, coverage));
        if (coverage != 0 && guarantee != Guarantee.BEST_EFFORT)
            throw output.wrong(
                    "--coverage is for --guarantee best-effort: " + guarantee + " messages reach every node");
        BroadcastResult result;
        try (Progress progress = output.progress("delivered", messages);
                BroadcastDemo demo = new BroadcastDemo(this, aim, output.seed(), progress)) {
            result = demo.run();
        }
        return output.show(result, result.page(), result.held());
    }
}
