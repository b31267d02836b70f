package dev.grapevine.state;

import static dev.grapevine.state.DrivenReplica.INTERVAL;
import static dev.grapevine.state.DrivenReplica.REMOTE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.state.StateMessage.Comparison;
import dev.grapevine.state.StateMessage.Entries;
import dev.grapevine.state.StateMessage.Fetch;
import dev.grapevine.state.StateMessage.Finished;
import dev.grapevine.state.StateMessage.PullEntries;
import dev.grapevine.state.reconcile.ReconcileMessage.Compare;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Late and duplicate messages of a full reconciliation. A node that adopted versions without their entries would take
 * those for deleted, and delete them everywhere.
 */
@Tag("mutation")
class StaleSessionTest {
    /** The sizes lead to equal sets, a listing, cached symbols and an encoder. */
    @ParameterizedTest
    @CsvSource({"5, 5", "9, 1", "300, 305", "5000, 5400"})
    @Tag("slow")
    void aDuplicateRequestReachesTheRespondersNextProcess(int local, int remote) {
        DrivenReplica initiator = withWrites(local);
        List<StateMessage> compare = start(initiator);
        List<StateMessage> fetch = compare(initiator, withWrites(remote), compare);
        DrivenReplica restarted = withWrites(remote + 1);
        deliver(compare, restarted);

        run(initiator, restarted, fetch);

        assertNothingIsLost(initiator);
        initiator.runFor(4 * INTERVAL); // the backoff after one failure
        run(initiator, restarted, start(initiator));
        assertThat(initiator.replica.store().visibleVersion(REMOTE)).isEqualTo(Math.max(local, remote + 1));
        assertNothingIsLost(initiator);
    }

    @Test
    void aDuplicateRequestArrivesAfterItsSessionWasEvicted() {
        DrivenReplica initiator = withWrites(5);
        DrivenReplica responder = withWrites(5);
        List<StateMessage> compare = start(initiator);
        List<StateMessage> fetch = compare(initiator, responder, compare);
        for (int other = 2; other < 100; other++) responder.receive(other, compare.getFirst());
        addWrites(responder, 6);
        deliver(compare, responder);

        run(initiator, responder, fetch);

        assertNothingIsLost(initiator);
    }

    @Test
    void aResponseReachesTheInitiatorsNextProcess() {
        DrivenReplica responder = withWrites(5);
        List<StateMessage> same = deliver(start(withWrites(5)), responder);
        DrivenReplica restarted = withWrites(0);
        start(restarted); // with the same exchange number

        run(restarted, responder, deliver(same, restarted));

        assertNothingIsLost(restarted);
    }

    /** The new process has less than its predecessor, so the response leaves out entries that it needs. */
    @Test
    void theEntriesForOneProcessReachTheNextAfterItsOwnComparison() {
        DrivenReplica responder = withWrites(50);
        DrivenReplica predecessor = withWrites(5);
        List<StateMessage> late = deliver(compare(predecessor, responder, start(predecessor)), responder);
        DrivenReplica restarted = nextProcess();
        compare(restarted, responder, start(restarted)); // with the same exchange number

        deliver(late, restarted);

        assertNothingIsLost(restarted);
    }

    @Test
    void theFetchesOfTwoProcessesReachOneSessionThatWaitsForBandwidth() {
        DrivenReplica responder = new DrivenReplica(10_000);
        addWrites(responder, 5);
        DrivenReplica predecessor = withWrites(5);
        List<StateMessage> late = compare(predecessor, responder, start(predecessor));
        DrivenReplica restarted = nextProcess();
        addWrites(restarted, 5);
        List<StateMessage> fetch = compare(restarted, responder, start(restarted));
        addWrites(responder, 6);
        responder.put("large", 30_000);
        responder.receive(2, new Comparison(new Compare(1, 0, 0, new byte[12])));
        responder.receive(2, new Fetch(1, 1, Fetch.Scope.ALL_OTHERS, new long[0], List.of())); // uses up the budget

        deliver(late, responder);
        deliver(fetch, responder);
        responder.runFor(50 * INTERVAL);
        deliver(responses(responder), restarted);

        assertNothingIsLost(restarted);
    }

    @Test
    void aDuplicateRequestArrivesBetweenTwoFetches() {
        DrivenReplica initiator = withWrites(0);
        DrivenReplica responder = withWrites(5);
        List<StateMessage> compare = start(initiator);
        List<StateMessage> few = deliver(compare, responder);
        for (int version = 1; version <= 5; version++) // so that no count of entries tells the sessions apart
        responder.replica.store().collect(key(version), write(version), Entry.ABSENT);
        List<StateMessage> finished = deliver(deliver(few, initiator), responder);
        initiator.replica.store().merge(key(1), write(1)); // from a third node
        List<StateMessage> second = deliver(finished, initiator);
        assertThat(second).hasExactlyElementsOfTypes(Fetch.class);
        addWrites(responder, 6);
        deliver(compare, responder);

        run(initiator, responder, second);

        assertThat(initiator.replica.store().visibleVersion(REMOTE))
                .as("it lacks write 6")
                .isLessThan(6);
    }

    @Test
    void theEndOfAnAbandonedSessionArrivesWhileTheNextOneCompares() {
        DrivenReplica initiator = withWrites(5);
        DrivenReplica responder = withWrites(4);
        responder.replica.store().finishReconciliation(VersionVector.of(REMOTE, 6), VersionVector.of(REMOTE, 6));
        List<StateMessage> compare = start(initiator);
        for (int session = 0; session < 256; session++) { // every exchange number
            List<StateMessage> late = deliver(compare(initiator, responder, compare), responder);
            initiator.runFor(200 * INTERVAL);
            compare = start(initiator);

            deliver(late, initiator);

            assertThat(initiator.replica.store().visibleVersion(REMOTE))
                    .as("it still shows the value that version 6 has deleted")
                    .isEqualTo(5);
        }
    }

    @ParameterizedTest
    @CsvSource({"5, 5", "0, 5", "9, 1", "300, 305", "5000, 5170", "5000, 5400"})
    @Tag("slow")
    void neitherARetryNorWritesInBetweenFailASession(int local, int remote) {
        DrivenReplica initiator = withWrites(local);
        DrivenReplica responder = withWrites(remote - 1);
        Origin other = new Origin("n2", 1000, true);
        responder.replica.store().finishReconciliation(VersionVector.of(other, 1), VersionVector.EMPTY);
        List<StateMessage> requests = start(initiator);
        deliver(requests, responder); // the response is lost

        for (int step = 0; !requests.isEmpty(); step++) {
            addWrites(responder, remote + step);
            initiator.put("own" + step, 1);
            requests = deliver(deliver(requests, responder), initiator);
        }

        assertThat(initiator.replica.store().visibleVersion(other)).isOne();
        assertNothingIsLost(initiator);
    }

    private static void assertNothingIsLost(DrivenReplica node) {
        StateStore store = node.replica.store();
        for (int version = 1; version <= store.visibleVersion(REMOTE); version++)
            assertThat(store.entryOf(key(version)).hasValue())
                    .as("has write %d", version)
                    .isTrue();
    }

    private static StateKey key(int version) {
        return StateKey.shared("m", "k" + version);
    }

    private static Entry write(int version) {
        return Entry.ofSingleWrite(new Sibling(REMOTE, version, 0, Value.of(new byte[1])));
    }

    private static DrivenReplica withWrites(int count) {
        DrivenReplica node = new DrivenReplica(StateSettings.UNLIMITED);
        if (count > 0) addWrites(node, count);
        return node;
    }

    private static DrivenReplica nextProcess() {
        return new DrivenReplica(StateSettings.UNLIMITED, 1001);
    }

    private static void addWrites(DrivenReplica node, int upTo) {
        StateStore store = node.replica.store();
        for (int version = 1; version <= upTo; version++) store.merge(key(version), write(version));
        store.finishReconciliation(VersionVector.of(REMOTE, upTo), VersionVector.EMPTY);
    }

    private static List<StateMessage> start(DrivenReplica initiator) {
        Segment notice = Segment.collectedNotice(REMOTE, 0, Origin.MAX_VERSION);
        return deliver(List.of(new StateMessage.Delta(List.of(notice), false)), initiator);
    }

    /** Returns the initiator's {@link Fetch}, without delivering it. */
    private static List<StateMessage> compare(
            DrivenReplica initiator, DrivenReplica responder, List<StateMessage> requests) {
        while (requests.getFirst() instanceof Comparison) requests = deliver(deliver(requests, responder), initiator);
        return requests;
    }

    private static void run(DrivenReplica initiator, DrivenReplica responder, List<StateMessage> requests) {
        while (!requests.isEmpty()) requests = deliver(deliver(requests, responder), initiator);
    }

    /** Returns the messages of a reconciliation that the receiver sends in turn. */
    private static List<StateMessage> deliver(List<StateMessage> messages, DrivenReplica to) {
        List<StateMessage> sent = new ArrayList<>();
        for (StateMessage message : messages) {
            to.receive(1, message);
            to.runFor(1);
            sent.addAll(responses(to));
        }
        return sent;
    }

    private static List<StateMessage> responses(DrivenReplica node) {
        List<StateMessage> sent = new ArrayList<>();
        for (var type : List.of(Comparison.class, Fetch.class, Entries.class, PullEntries.class, Finished.class))
            sent.addAll(node.sent(type));
        return sent;
    }
}
