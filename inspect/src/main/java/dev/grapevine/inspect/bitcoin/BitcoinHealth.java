package dev.grapevine.inspect.bitcoin;

import dev.grapevine.bitcoin.BitcoinPeer;
import dev.grapevine.bitcoin.Network;
import dev.grapevine.bitcoin.NetworkReport;
import dev.grapevine.bitcoin.NetworkReport.Tip;
import dev.grapevine.core.Address;
import dev.grapevine.inspect.ClusterHealth;
import dev.grapevine.inspect.Condition;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Judges a Bitcoin network by what its nodes show a peer: whether they respond, agree on a tip, and that tip is recent.
 * Any sample of a public network has stragglers, so nodes that are not required count only if they are a third or more.
 */
final class BitcoinHealth {
    private static final Duration STALE = Duration.ofMinutes(90); // by chance after one block in 8,000
    private static final Duration HALTED = Duration.ofHours(24); // Bitcoin Core's -maxtipage
    private static final Duration MAX_AHEAD = Duration.ofHours(2); // nodes reject blocks with a later time
    private static final int MAX_NAMES = 3;

    private final Network network;
    private final NetworkReport report;
    private final List<Address> required;
    private final List<Address> responding;
    private final Instant now;

    /** @param required the nodes of which each has to respond and agree */
    BitcoinHealth(Network network, NetworkReport report, List<Address> required, Instant now) {
        this.network = network;
        this.report = report;
        this.required = required;
        this.now = now;
        this.responding = report.peers().stream()
                .map(BitcoinPeer::address)
                .filter(address -> !report.silent().contains(address))
                .toList();
    }

    ClusterHealth health() {
        Condition.Builder nodes = new Condition.Builder("nodes", "the nodes respond");
        Condition.Builder agreement = new Condition.Builder("agreement", "they have the same tip");
        Condition.Builder progress = new Condition.Builder("progress", "the tip is recent");
        List<Condition.Builder> all = List.of(nodes, agreement, progress);
        if (responding.isEmpty()) {
            all.forEach(condition ->
                    condition.notObserved("no node responds; they are down, or this host is cut off from them"));
        } else {
            checkNodes(nodes);
            checkAgreement(agreement);
            checkProgress(progress);
        }
        return ClusterHealth.of(
                all.stream().map(Condition.Builder::build).toList(),
                report.tips().isEmpty() ? "" : describeTip());
    }

    private void checkNodes(Condition.Builder nodes) {
        List<Address> missing = new ArrayList<>(required);
        report.silent().stream().filter(address -> !required.contains(address)).forEach(missing::add);
        missing.removeAll(responding);
        int total = responding.size() + missing.size();
        if (matters(missing, total))
            nodes.degraded(missing.size() + " of " + total + " nodes " + (missing.size() == 1 ? "does" : "do")
                    + " not respond");
        else nodes.verified(share(responding, total) + " completed the handshake, with no ping overdue");
    }

    private void checkAgreement(Condition.Builder agreement) {
        int known = peers(tip -> true).size();
        List<Address> forked = peers(BitcoinHealth::isFork);
        List<Address> behind = peers(tip -> isLagging(tip) && !isFork(tip));
        if (matters(dissenting(), known)) {
            if (!forked.isEmpty())
                agreement.degraded("the chain is split, with " + share(forked, known) + " on another branch");
            if (!behind.isEmpty())
                agreement.degraded(share(behind, known) + (behind.size() == 1 ? " is" : " are") + " behind");
        }
        if (matters(withoutTip(), responding.size())) agreement.notObserved(describeUnknownTips());
        else agreement.verified(describeTip());
    }

    private void checkProgress(Condition.Builder progress) {
        Duration age = age(newestTime());
        String howOld = describe(age) + " old by this host's clock";
        if (report.tips().isEmpty()) progress.notObserved(describeUnknownTips());
        else if (network == Network.REGTEST) progress.verified("any age will do on regtest, which mines on demand");
        else if (age.compareTo(STALE) > 0 && peers(tip -> true).size() == 1)
            progress.degraded(
                    "the tip is stale, " + howOld + ", but only one node shows its tip, and it may be cut off");
        else if (age.compareTo(HALTED) > 0) progress.down("the tip is stale, " + howOld);
        else if (age.compareTo(STALE) > 0) progress.degraded("the tip is stale, " + howOld);
        else if (newestTime() > now.plus(MAX_AHEAD).getEpochSecond())
            progress.notObserved("the tip is from the future: check this host's clock");
        else progress.verified("it is " + howOld);
    }

    private String describeUnknownTips() {
        return "the tip of " + share(withoutTip(), responding.size()) + " is not known";
    }

    private String describeTip() {
        Tip tip = report.tips().getFirst();
        int agreeing = tip.peers().size();
        String who = responding.size() == 1
                ? "the only node observed is at"
                : agreeing == responding.size()
                        ? "all " + agreeing + " nodes agree on"
                        : agreeing + " of " + responding.size() + " nodes have";
        return who + " block " + tip.height()
                + (tip.height() == 0 ? "" : ", " + describe(age(tip.timeSeconds())) + " old")
                + (peers(any -> true).size() - dissenting().size() > agreeing ? " and still spreading" : "");
    }

    private List<Address> dissenting() {
        return peers(tip -> isLagging(tip) || isFork(tip));
    }

    private boolean matters(List<Address> nodes, int total) {
        return !nodes.isEmpty() && (nodes.size() * 3 >= total || nodes.stream().anyMatch(required::contains));
    }

    private static boolean isFork(Tip tip) {
        return tip.commonHeight() >= 0 && tip.commonHeight() < tip.height();
    }

    /** Returns whether a tip differs from the first one by more than a block that is still spreading. */
    private boolean isLagging(Tip tip) {
        Tip first = report.tips().getFirst();
        return !tip.equals(first) && !(first.isNew() && tip.commonHeight() == first.height() - 1);
    }

    private List<Address> peers(Predicate<Tip> condition) {
        return report.tips().stream()
                .filter(condition)
                .flatMap(tip -> tip.peers().stream())
                .toList();
    }

    private List<Address> withoutTip() {
        List<Address> known = peers(tip -> true);
        return responding.stream().filter(address -> !known.contains(address)).toList();
    }

    private long newestTime() {
        return report.tips().stream().mapToLong(Tip::timeSeconds).max().orElse(0);
    }

    private Duration age(long timeSeconds) {
        return Duration.ofSeconds(Math.max(0, now.getEpochSecond() - timeSeconds));
    }

    private static String describe(Duration age) {
        if (age.toHours() >= 48) return age.toDays() + " days";
        return age.toHours() >= 3 ? age.toHours() + " h" : age.toMinutes() + " min";
    }

    private static String share(List<Address> nodes, int total) {
        return nodes.size() + " of " + total + (total == 1 ? " node" : " nodes");
    }

    /** Returns a sentence for each tip if they differ, and one for the nodes whose tip is not known. */
    List<String> warnings() {
        List<String> warnings = new ArrayList<>();
        if (!dissenting().isEmpty())
            for (Tip tip : report.tips())
                warnings.add("Block " + tip.height() + " (" + tip.hash() + ") is the tip of " + names(tip.peers())
                        + relation(tip) + ".");
        if (!withoutTip().isEmpty())
            warnings.add("The tip of " + names(withoutTip()) + " is not known: "
                    + (report.isDownloadingHeaders()
                            ? "headers are still being downloaded."
                            : "no recent response to getheaders. Syncing nodes, and some pruned ones, send none."));
        return warnings;
    }

    private String relation(Tip tip) {
        Tip first = report.tips().getFirst();
        if (tip.equals(first)) return "";
        if (tip.commonHeight() < 0) return "; whether it is on the same chain is not known";
        if (isFork(tip)) return "; its branch forks off after block " + tip.commonHeight();
        return ", " + (first.height() - tip.height()) + " behind on the same chain";
    }

    static String names(List<Address> nodes) {
        return nodes.stream().limit(MAX_NAMES).map(Address::toString).collect(Collectors.joining(", "))
                + (nodes.size() > MAX_NAMES ? " and " + (nodes.size() - MAX_NAMES) + " more" : "");
    }
}
