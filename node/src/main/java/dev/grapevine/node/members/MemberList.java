package dev.grapevine.node.members;

import dev.grapevine.RejectedException;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.protocol.SortedList;
import dev.grapevine.runtime.Driver;
import dev.grapevine.stack.Arguments;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.swim.MemberCommand;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** A node's member list, for other threads than the event loop. Thread-safe. */
public final class MemberList {
    /** The member list, sorted by name, and its version. */
    public record Snapshot(long version, List<Member> members) {
        /** Returns the member with this name; null if there is none. */
        public @Nullable Member find(String name) {
            int index = SortedList.indexOf(members, member -> member.name().compareTo(name));
            return index < 0 ? null : members.get(index);
        }
    }

    private final String self;
    private final NodeMachine machine;
    private final Driver driver;
    private final LongSupplier version;
    private final IntSupplier live;
    private volatile Snapshot snapshot = new Snapshot(-1, List.of());

    /** {@code version} and {@code live} give what the event loop has last published, without waiting for it. */
    public MemberList(String self, NodeMachine machine, Driver driver, LongSupplier version, IntSupplier live) {
        this.self = self;
        this.machine = machine;
        this.driver = driver;
        this.version = version;
        this.live = live;
    }

    /** Returns what the names of an application's pods have in common. */
    public static String firstWord(String name) {
        int end = 0;
        while (end < name.length() && Character.isLetter(name.codePointAt(end))) end = name.offsetByCodePoints(end, 1);
        return name.substring(0, end);
    }

    /** Returns this node's name. */
    public String self() {
        return self;
    }

    public boolean isPartial() {
        return machine.membership().hasPartialView();
    }

    /** Throws {@link RejectedException} with a partial view. */
    public void requireFull(String features) {
        if (isPartial())
            throw new RejectedException(
                    RejectionReason.UNSUPPORTED,
                    features + " need the full member list and cannot be used with partialView");
    }

    public List<Member> all() {
        return snapshot().members();
    }

    public Snapshot snapshot() {
        Snapshot cached = snapshot;
        if (cached.version() == version.getAsLong()) return cached;
        Snapshot now = driver.read(() -> new Snapshot(
                machine.membership().version(),
                new ArrayList<>(machine.membership().members())));
        now.members().sort(Comparator.comparing(Member::name)); // sorted here to keep the work off the event loop
        Snapshot fresh = new Snapshot(now.version(), List.copyOf(now.members()));
        snapshot = fresh;
        return fresh;
    }

    public Optional<Member> find(String name) {
        Arguments.memberName(name);
        Snapshot cached = snapshot;
        return Optional.ofNullable(
                cached.version() == version.getAsLong()
                        ? cached.find(name)
                        : driver.read(() -> machine.membership().member(name)));
    }

    /** Returns the number of alive or suspect members. */
    public int live() {
        return live.getAsInt();
    }

    public List<Member> failed() {
        return all().stream().filter(member -> member.status() == Status.FAILED).toList();
    }

    public List<Evidence> why(String member) {
        Arguments.memberName(member);
        return driver.read(() -> List.copyOf(machine.membership().why(member)));
    }

    /** Returns whether the data directory listed this member at the start. */
    public boolean wasPeer(String member) {
        return machine.settings().knownPeers().stream()
                .anyMatch(peer -> peer.name().equals(member));
    }

    public CompletableFuture<Void> forceLeave(String member) {
        return driver.perform(new MemberCommand.ForceLeave(Arguments.memberName(member)));
    }
}
