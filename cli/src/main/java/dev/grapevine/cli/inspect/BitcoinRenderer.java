package dev.grapevine.cli.inspect;

import dev.grapevine.agent.http.ClusterEvent;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Page;
import dev.grapevine.inspect.InspectionSnapshot;
import dev.grapevine.inspect.InspectionSnapshot.MemberInfo;
import dev.grapevine.inspect.bitcoin.BitcoinInspector;
import dev.grapevine.inspect.bitcoin.UserAgents;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/** Fits a snapshot of a Bitcoin network on one screen, however many nodes and transactions it has. */
final class BitcoinRenderer {
    private static final int MAX_NODES = 12;
    private static final int MAX_WARNINGS = 8;
    private static final int MAX_EVENTS = 3; // of each kind
    private static final int HASH_SUFFIX = 12; // the first digits of a block hash are zeros

    private BitcoinRenderer() {}

    static Page render(InspectionSnapshot snapshot) {
        Page page = new Page(snapshot.health().describe(snapshot.system()));
        SnapshotRenderer.addConditions(page, snapshot.health());
        if (!snapshot.warnings().isEmpty()) page.plain("\n" + Output.bold("Warnings"));
        snapshot.warnings().stream().limit(MAX_WARNINGS).forEach(line -> page.text(line.replace('\n', ' ')));
        addRemainder(page, snapshot.warnings().size() - MAX_WARNINGS);
        page.table(
                "Nodes",
                List.of("address", "status", "RTT, ms", "height", "tip", "client"),
                snapshot.members().stream()
                        .sorted(Comparator.comparing(member -> member.tags().containsKey("lastSeen")))
                        .limit(MAX_NODES)
                        .map(BitcoinRenderer::row)
                        .toList());
        addRemainder(page, snapshot.members().size() - MAX_NODES);
        snapshot.notes().forEach(line -> page.text(line.replace('\n', ' ')));
        addEvents(page, "Blocks", BitcoinInspector.BLOCK, snapshot);
        addEvents(page, "Transactions", BitcoinInspector.TRANSACTION, snapshot);
        addEvents(page, "Protocol violations", BitcoinInspector.MISBEHAVED, snapshot);
        return page;
    }

    private static List<String> row(MemberInfo member) {
        String tip = member.tags().get("tip");
        String startHeight = member.tags().get("startHeight");
        return List.of(
                member.address(),
                member.status(),
                member.rttMillis() == null ? "" : String.format(Locale.ROOT, "%.1f", member.rttMillis()),
                member.tags().getOrDefault("height", startHeight == null ? "" : "was " + startHeight),
                tip == null ? "unknown" : "..." + tip.substring(tip.length() - HASH_SUFFIX),
                UserAgents.shorten(member.tags().getOrDefault("agent", "")));
    }

    private static void addRemainder(Page page, int count) {
        if (count > 0) page.text("... and " + count + " more: --json has all");
    }

    private static void addEvents(Page page, String heading, String kind, InspectionSnapshot snapshot) {
        List<ClusterEvent> events = snapshot.events().stream()
                .filter(event -> event.kind().equals(kind))
                .toList();
        if (!events.isEmpty()) page.plain("\n" + Output.bold(heading));
        for (ClusterEvent event : events.subList(Math.max(0, events.size() - MAX_EVENTS), events.size()))
            page.text((Output.faint(event.time()) + " " + event.subject() + " " + event.message()).replace('\n', ' '));
    }
}
