package dev.grapevine.serf;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.Backoff;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Joins and rejoins a cluster: on command, from the snapshot after a restart, by periodically reconnecting to failed
 * members, and by retrying every known address while the node is isolated. Source: hashicorp/serf, serf/serf.go, Join,
 * reconnect, and serf/snapshot.go, handleRejoin. Serf has no special handling for an isolated node.
 */
final class Joiner {
    private static final long SECOND = 1_000_000_000L;
    /**
     * How far a join's Lamport time is set ahead of the local clock. A peer that missed our return may report our old
     * leave in a push/pull, and the receiver adds one to that leave's time. If the join had exactly that time, the
     * receiver would see us as leaving until the next push/pull.
     */
    private static final long JOIN_LTIME_OFFSET = 4;

    private static final int MAX_CONCURRENT_JOINS = 8;
    private static final int MAX_RECONNECT_ADDRESSES = 1024;

    /** The state of one join command. */
    private static final class Attempt {
        final long id;
        final SerfCommand.Join command;
        final Deque<Address> waiting = new ArrayDeque<>();
        final Map<String, String> resolving = new LinkedHashMap<>(); // host:port to the target as specified
        final List<String> failures = new ArrayList<>();
        int running;
        int reached;

        Attempt(long id, SerfCommand.Join command) {
            this.id = id;
            this.command = command;
        }
    }

    private final SerfContext context;
    private final Deque<Attempt> queued = new ArrayDeque<>();
    private final SequencedMap<String, Address> reconnectAddresses = new LinkedHashMap<>();
    private final Set<String> resolvingForRejoin = new LinkedHashSet<>();
    private @Nullable Attempt current;
    private boolean isolated;
    private int isolationAttempts;
    private boolean stopped;

    Joiner(SerfContext context) {
        this.context = context;
    }

    /** Returns whether the current join command ignores user events from before the join. */
    boolean ignoresOld() {
        return current != null && current.command.ignoreOld();
    }

    void stop() {
        stopped = true;
        queued.clear();
        context.timers.cancel(Timer.Singleton.ISOLATION);
    }

    /** Contacts the members in the snapshot immediately, as an isolated node would. */
    void rejoin() {
        context.settings.snapshot.alive().forEach((name, address) -> {
            if (!context.isSelf(name)) rememberAddress(name, address);
        });
        if (reconnectAddresses.isEmpty()) checkIsolation();
        else {
            context.info("Attempting re-join to previously known nodes");
            isolationTick();
        }
    }

    void join(long id, SerfCommand.Join command) {
        queued.add(new Attempt(id, command));
        nextCommand();
    }

    private void nextCommand() {
        if (current != null) return;
        Attempt attempt = queued.poll();
        if (attempt == null) return;
        current = attempt;
        for (String target : attempt.command.targets()) {
            String endpoint = target.substring(target.indexOf('/') + 1);
            Address literal = Address.parse(endpoint, context.settings.bindPort);
            if (literal != null) {
                attempt.waiting.add(literal);
                continue;
            }
            String key = hostAndPort(endpoint);
            String error = validate(key);
            if (error != null) attempt.failures.add("Failed to resolve " + target + ": " + error);
            else if (attempt.resolving.putIfAbsent(key, target) == null) resolve(key);
        }
        proceed(attempt);
    }

    /** Returns why {@code host:port} is invalid, or null if it is well formed. */
    private static @Nullable String validate(String hostAndPort) {
        int colon = hostAndPort.lastIndexOf(':');
        String port = hostAndPort.substring(colon + 1);
        if (!port.matches("[0-9]{1,5}") || Integer.parseInt(port) > 0xFFFF) return "invalid port: " + port;
        return colon == 0 ? "lookup : no such host" : null;
    }

    /** Returns {@code host:port}, using the bind port if {@code endpoint} has no port. */
    private String hostAndPort(String endpoint) {
        int colon = endpoint.lastIndexOf(':');
        // Several colons without brackets mean an IPv6 address without a port.
        boolean hasPort =
                endpoint.startsWith("[") ? colon > endpoint.indexOf(']') : colon >= 0 && endpoint.indexOf(':') == colon;
        return hasPort ? endpoint : endpoint + ":" + context.settings.bindPort;
    }

    private void resolve(String hostAndPort) {
        int colon = hostAndPort.lastIndexOf(':');
        int port = Integer.parseInt(hostAndPort.substring(colon + 1));
        context.effects.add(new Effect.Resolve(hostAndPort.substring(0, colon), port));
    }

    void onResolved(String host, int port, List<Address> addresses) {
        String key = host + ":" + port;
        if (resolvingForRejoin.remove(key)) for (Address address : addresses) tryRejoin(address);
        Attempt attempt = current;
        if (attempt == null) return;
        String target = attempt.resolving.remove(key);
        if (target == null) return;
        if (addresses.isEmpty())
            attempt.failures.add("Failed to resolve " + target + ": lookup " + host + ": no such host");
        attempt.waiting.addAll(addresses);
        proceed(attempt);
    }

    private void proceed(Attempt attempt) {
        while (attempt.running < MAX_CONCURRENT_JOINS) {
            Address to = attempt.waiting.poll();
            if (to == null) break;
            attempt.running++;
            context.streams.join(to, error -> {
                attempt.running--;
                if (error == null) {
                    attempt.reached++;
                    rememberAddress("", to);
                } else attempt.failures.add("Failed to join " + to.host() + ": " + error);
                proceed(attempt);
            });
        }
        if (attempt.running > 0 || !attempt.resolving.isEmpty() || current != attempt) return;
        current = null;
        if (attempt.reached > 0) {
            // After a leave intent, peers would treat a join intent as a rejoin and then report a failure.
            if (!context.leaveCoordinator.isLeaving()) context.broadcastJoin(JOIN_LTIME_OFFSET);
            context.complete(attempt.id, new SerfCommand.Joined(attempt.reached, List.copyOf(attempt.failures)));
        } else context.reject(attempt.id, RejectionReason.UNAVAILABLE, summary(attempt.failures));
        nextCommand();
    }

    /** Formats the errors as Serf does. */
    private static String summary(List<String> failures) {
        String count = failures.size() + (failures.size() == 1 ? " error" : " errors");
        StringBuilder text = new StringBuilder(count + " occurred:\n");
        for (String failure : failures) text.append("\t* ").append(failure).append('\n');
        return text.append('\n').toString();
    }

    /** Remembers an address for reconnect attempts. */
    private void rememberAddress(String name, Address address) {
        reconnectAddresses.putLast(name.isEmpty() ? address.toString() : name, address);
        if (reconnectAddresses.size() > MAX_RECONNECT_ADDRESSES) reconnectAddresses.pollFirstEntry();
    }

    /**
     * Keeps the addresses of reaped failed members, since the local node may have been the one that was partitioned.
     */
    void onReaped(List<MemberTable.Entry> reaped) {
        for (MemberTable.Entry entry : reaped) rememberAddress(entry.name, entry.address.address());
    }

    /** Forgets a member that has left. Its address may soon belong to another cluster, which a join would merge. */
    void onLeft(String name, @Nullable Address address) {
        reconnectAddresses.remove(name);
        reconnectAddresses.values().removeIf(known -> known.equals(address));
    }

    /** Likewise forgets the old address of a member that has come back at another one. */
    void onJoined(Node node) {
        MemberTable.Entry before = context.members.get(node.name);
        Address old = before == null ? reconnectAddresses.get(node.name) : before.address.address();
        if (old != null && !old.equals(node.address.address())) onLeft(node.name, old);
    }

    /** Tries to reconnect to a random failed member or, less often if there is none, to a reaped one. */
    void reconnectTick() {
        List<MemberTable.Entry> failed = new ArrayList<>();
        for (MemberTable.Entry entry : context.members.all())
            if (entry.status == MemberStatus.FAILED) failed.add(entry);
        if (!failed.isEmpty()) {
            int alive = context.members.size() - failed.size() - context.members.count(MemberStatus.LEFT);
            double probability = failed.size() / (double) Math.max(1, alive);
            if (context.random.nextDouble() > probability) return;
            MemberTable.Entry member = failed.get(context.random.nextInt(failed.size()));
            context.info("attempting reconnect to " + member.name + " " + member.address);
            context.streams.join(member.address.address(), error -> {});
        } else if (!reconnectAddresses.isEmpty() && context.random.nextInt(10) == 0) {
            List<Address> addresses = new ArrayList<>(reconnectAddresses.values());
            tryRejoin(addresses.get(context.random.nextInt(addresses.size())));
        }
    }

    private void tryRejoin(Address to) {
        if (stopped || to.equals(context.settings.address.address())) return;
        for (MemberTable.Entry entry : context.members.all())
            if (entry.status == MemberStatus.ALIVE && entry.address.address().equals(to)) return;
        context.streams.join(to, error -> {});
    }

    /** Starts or stops the isolation retries after a membership change. */
    void checkIsolation() {
        if (stopped) return;
        Optional<MemberTable.Entry> firstPeer = context.members.alivePeers().findFirst();
        Timer timer = Timer.Singleton.ISOLATION;
        if (firstPeer.isPresent()) {
            if (isolated) {
                isolated = false;
                context.publish(new SerfEvent.Reconnected(firstPeer.get().name));
            }
            isolationAttempts = 0;
            context.timers.cancel(timer);
            return;
        }
        if (knownPeerCount() == 0 || context.timers.isSet(timer)) return;
        context.timers.set(timer, context.now() + SECOND);
    }

    private List<Address> knownAddresses() {
        Set<Address> known = new LinkedHashSet<>();
        for (MemberTable.Entry entry : context.members.all())
            if (!context.isSelf(entry.name) && entry.status != MemberStatus.LEFT) known.add(entry.address.address());
        known.addAll(reconnectAddresses.values());
        known.remove(context.settings.address.address());
        return new ArrayList<>(known);
    }

    private int knownPeerCount() {
        return Math.max(knownAddresses().size(), context.settings.rejoinTargets.size());
    }

    /**
     * While the node is isolated, tries a few known members and all configured targets. Retries indefinitely, with
     * exponential backoff capped at the reconnect interval.
     */
    void isolationTick() {
        if (stopped || context.members.hasOthersAlive()) return;
        if (knownPeerCount() == 0) return;
        if (!isolated && isolationAttempts > 0) {
            isolated = true;
            context.publish(new SerfEvent.Isolated(knownPeerCount()));
        }
        List<Address> known = knownAddresses();
        Collections.shuffle(known, context.random);
        for (Address address : known.subList(0, Math.min(3, known.size()))) tryRejoin(address);
        for (String target : context.settings.rejoinTargets) {
            String endpoint = target.substring(target.indexOf('/') + 1);
            Address literal = Address.parse(endpoint, context.settings.bindPort);
            String key = hostAndPort(endpoint);
            if (literal != null) tryRejoin(literal);
            else if (validate(key) == null && resolvingForRejoin.size() < 64 && resolvingForRejoin.add(key))
                resolve(key);
        }
        long backoff = Backoff.delay(SECOND, ++isolationAttempts, context.settings.reconnectNanos);
        context.timers.set(Timer.Singleton.ISOLATION, context.now() + backoff + context.random.nextLong(SECOND));
    }
}
