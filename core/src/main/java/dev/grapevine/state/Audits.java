package dev.grapevine.state;

import dev.grapevine.core.Address;
import java.util.function.BiConsumer;

/** Routes inputs to the parts that compare the contents of replicas: in the background, and on demand. */
final class Audits {
    private final Auditor auditor;
    private final Verifier verifier;
    private final Verifications verifications;

    Audits(
            ReplicaContext context,
            Outbox outbox,
            GossipRounds rounds,
            SizeLimit limit,
            Purges purges,
            BiConsumer<Long, Object> complete) {
        verifier = new Verifier(context, outbox);
        auditor = new Auditor(context, outbox, rounds, limit, purges, verifier);
        verifications = new Verifications(context, outbox, verifier, complete);
    }

    void onHeartbeat() {
        auditor.onHeartbeat();
    }

    void onNextSlice() {
        auditor.sendSlice();
    }

    void verify(long commandId, long timeoutNanos) {
        verifications.start(commandId, timeoutNanos);
        advance();
    }

    void onMessage(Address from, AuditMessage message) {
        switch (message) {
            case AuditMessage.Slice slice -> auditor.onSlice(from, slice);
            case AuditMessage.Mismatch mismatch -> {
                auditor.onMismatch(from, mismatch);
                verifier.onMismatch(mismatch);
            }
            case AuditMessage.Poll poll -> auditor.onPoll(from, poll);
            case AuditMessage.Ballot ballot -> auditor.onBallot(from, ballot);
            case AuditMessage.Outvoted outvoted -> auditor.onOutvoted(from, outvoted);
            case AuditMessage.Verify(int id) -> verifier.onVerify(from, id);
            case AuditMessage.Findings findings -> verifications.onFindings(from, findings);
        }
        advance();
    }

    void onStep() {
        auditor.onStep();
        verifications.onStep();
        verifier.onStep();
        advance();
    }

    private void advance() {
        verifier.advance(auditor);
        verifications.advance();
    }
}
