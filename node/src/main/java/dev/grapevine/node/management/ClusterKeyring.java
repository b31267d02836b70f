package dev.grapevine.node.management;

import dev.grapevine.management.Key;
import dev.grapevine.management.KeysReport;
import dev.grapevine.management.KeysReport.MemberKeys;
import dev.grapevine.management.ManagementException;
import dev.grapevine.node.management.PeerClient.Answers;
import dev.grapevine.wire.EncryptionKeys;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Plans the steps of a key rotation on all members. Each checks that the step before it is complete everywhere, so that no order of
 * commands can split the cluster. Keys are named by their fingerprints: only a new one is sent, and none is returned.
 */
record ClusterKeyring(KeyRotation local, PeerClient peers) {
    KeysReport list() {
        Answers<MemberKeys> all = ask(false);
        return new KeysReport(
                local.describe().member(), List.copyOf(all.values().values()), all.errors());
    }

    private Answers<MemberKeys> ask(boolean forWrite) {
        local.checkEncrypted();
        return peers.askAll(new PeerRequest.OwnKeys(forWrite));
    }

    /** Returns the keys of all live members, also of those that take no writes. */
    private Answers<MemberKeys> verified() {
        local.checkEncrypted();
        Answers<MemberKeys> live = peers.askLive(new PeerRequest.OwnKeys(false));
        if (!live.errors().isEmpty())
            throw ManagementException.refused(
                    live.describeErrors("try again, since this could cut off").getFirst());
        return live;
    }

    WritePlan planInstall(Key key) {
        Answers<MemberKeys> all = ask(true);
        refuseIfAny(
                all,
                member -> member.keys().size() == EncryptionKeys.MAX_KEYS
                        && !member.keys().contains(key.fingerprint()),
                "remove a key first: the keyring is full on ");
        return plan(
                "install the key " + key,
                all,
                List.of(),
                audit -> new PeerRequest.InstallOwnKey(local.wrap(key), audit));
    }

    WritePlan planUse(String key) {
        Answers<MemberKeys> all = verified();
        refuseIfAny(all, member -> !member.keys().contains(key), "install the key first: it is missing on ");
        return plan(
                "encrypt with the key " + key, ask(true), List.of(), audit -> new PeerRequest.UseOwnKey(key, audit));
    }

    WritePlan planRemove(String key) {
        Answers<MemberKeys> all = verified();
        refuseIfAny(
                all,
                member -> member.keys().getFirst().equals(key),
                "use another key first: this is the primary key of ");
        List<String> primaries = all.values().values().stream()
                .map(member -> member.keys().getFirst())
                .distinct()
                .toList();
        for (String primary : primaries)
            refuseIfAny(
                    all,
                    member -> !member.keys().contains(primary),
                    "install the primary key " + primary + " first: it is missing on ");
        List<String> lockedOut = names(
                all,
                member -> !member.persistent()
                        && member.initial().contains(key)
                        && Collections.disjoint(member.initial(), primaries));
        List<String> risks = lockedOut.isEmpty()
                ? List.of()
                : List.of("without a data directory, " + PeerClient.list(lockedOut)
                        + " can rejoin after a restart only if the new key has been put into their configuration");
        return plan("remove the key " + key, ask(true), risks, audit -> new PeerRequest.RemoveOwnKey(key, audit));
    }

    private WritePlan plan(
            String step,
            Answers<MemberKeys> all,
            List<String> ownRisks,
            Function<PeerRequest.Audit, PeerRequest.Write> write) {
        List<String> risks = new ArrayList<>(all.describeErrors("this leaves out"));
        risks.addAll(ownRisks);
        Set<String> members = all.values().keySet();
        return new WritePlan(
                step + " on " + PeerClient.list(members),
                risks,
                audit -> peers.ask(members, write.apply(audit)).describeErrors("repeat the command for"));
    }

    private static void refuseIfAny(Answers<MemberKeys> all, Predicate<MemberKeys> test, String message) {
        List<String> names = names(all, test);
        if (!names.isEmpty()) throw ManagementException.refused(message + PeerClient.list(names));
    }

    private static List<String> names(Answers<MemberKeys> all, Predicate<MemberKeys> test) {
        return all.values().values().stream()
                .filter(test)
                .map(MemberKeys::member)
                .toList();
    }
}
