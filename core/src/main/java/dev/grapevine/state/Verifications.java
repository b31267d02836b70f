package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.state.AuditMessage.Findings;
import dev.grapevine.state.AuditResult.Difference;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/** The {@link StateCommand.Verify} commands of this node. Each asks all live members to run a {@link Verifier}. */
final class Verifications {
    private static final class Verification {
        final long commandId;
        final long deadlineNanos;
        final Map<Address, String> awaited = new LinkedHashMap<>();
        final Set<String> verified = new TreeSet<>();
        final Map<StateKey, Difference> differences = new TreeMap<>();

        Verification(long commandId, long deadlineNanos) {
            this.commandId = commandId;
            this.deadlineNanos = deadlineNanos;
        }
    }

    private final ReplicaContext context;
    private final Outbox outbox;
    private final Verifier verifier;
    private final BiConsumer<Long, Object> complete;
    private final Map<Integer, Verification> running = new LinkedHashMap<>();

    Verifications(ReplicaContext context, Outbox outbox, Verifier verifier, BiConsumer<Long, Object> complete) {
        this.context = context;
        this.outbox = outbox;
        this.verifier = verifier;
        this.complete = complete;
    }

    void start(long commandId, long timeoutNanos) {
        long deadlineNanos = context.nowNanos + Math.clamp(timeoutNanos, 0, Long.MAX_VALUE / 2);
        Verification verification = new Verification(commandId, deadlineNanos);
        int id = context.random.nextInt();
        while (running.containsKey(id)) id++;
        running.put(id, verification);
        ask(id, verification);
    }

    /** Asks the live members that have not finished. Those that have joined meanwhile count too. */
    private void ask(int id, Verification verification) {
        verification.awaited.clear();
        for (Member member : context.members.live())
            if (!verification.verified.contains(member.name()))
                verification.awaited.put(member.address(), member.name());
        verification.awaited.forEach((address, name) -> {
            if (name.equals(context.nodeStateOrigin.node())) verifier.onVerify(address, id);
            else outbox.sendBulk(address, new StateMessage.Audit(new AuditMessage.Verify(id)), false);
        });
    }

    void onFindings(Address from, Findings findings) {
        Verification verification = running.get(findings.id());
        String name = verification == null ? null : verification.awaited.get(from);
        if (verification == null || name == null) return;
        for (Difference found : findings.differences())
            verification.differences.merge(found.key(), found, Verifications::join);
        if (!findings.isFinished()) return;
        verification.awaited.remove(from);
        verification.verified.add(name);
    }

    private static Difference join(Difference first, Difference other) {
        List<String> members = Stream.concat(first.members().stream(), other.members().stream())
                .distinct()
                .sorted()
                .toList();
        return new Difference(first.key(), members, first.isRepairable() && other.isRepairable());
    }

    void onStep() {
        running.forEach(this::ask);
    }

    /** Completes the commands for which all members have finished, or whose time is up. */
    void advance() {
        for (int id : List.copyOf(running.keySet())) {
            if (verifier.findings(id) instanceof Findings own)
                onFindings(context.node().self().address(), own);
            Verification verification = running.get(id);
            if (verification == null) continue;
            if (verification.awaited.isEmpty()) ask(id, verification);
            if (verification.awaited.isEmpty() || context.nowNanos >= verification.deadlineNanos) {
                running.remove(id);
                complete.accept(verification.commandId, resultOf(verification));
            } else {
                long stepNanos = context.nowNanos + Auditor.stepNanos(context);
                context.schedule(ReplicaContext.Timer.AUDIT, Math.min(stepNanos, verification.deadlineNanos));
            }
        }
    }

    private AuditResult resultOf(Verification verification) {
        Set<String> unverified = new TreeSet<>(context.view.names());
        unverified.addAll(context.members.unreachable());
        unverified.removeAll(verification.verified);
        return new AuditResult(
                List.copyOf(verification.verified),
                List.copyOf(unverified),
                new ArrayList<>(verification.differences.values()));
    }
}
