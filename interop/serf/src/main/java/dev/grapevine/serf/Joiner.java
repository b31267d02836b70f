package dev.grapevine.serf;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Joins a cluster, and joins it again: by command, from the snapshot after a restart, by trying failed members now and
 * then, and by trying every known address while this node is alone. Source: hashicorp/serf, serf/serf.go, Join,
 * reconnect, and serf/snapshot.go, handleRejoin. The reference has no attempts of an isolated node.
 */
final class Joiner {
    private static final long SECOND = 1_000_000_000L;
    /**
     * How far the Lamport time of a join is ahead of our clock. A peer that has not noticed our return may report our
     * old departure in a full exchange. The receiver adds one to the time of that departure. If our join had that very
     * time, the receiver would see us leaving until the next exchange.
     */
    private static final long JOIN_AHEAD = 4;

    private static final int MAX_AT_ONCE = 8;
    private static final int MAX_LOST = 1024;

    /** One join command. */
    private static final class Attempt {
        final long id;
        final boolean ignoreOld;
        final Deque<Address> waiting = new ArrayDeque<>();
        final Map<String, String> resolving = new LinkedHashMap<>(); // by host:port, the target as it was given
        final List<String> failures = new ArrayList<>();
        int running;
        int reached;

        Attempt(long id, boolean ignoreOld) {
            this.id = id;
            this.ignoreOld = ignoreOld;
        }
    }

    private record Pending(long id, SerfCommand.Join command) {}

    private final SerfContext context;
    private final Deque<Pending> queued = new ArrayDeque<>();
    private final Map<String, Address> lost = new LinkedHashMap<>();
    private final Set<String> resolvingAlone = new LinkedHashSet<>();
    private @Nullable Attempt current;
    private boolean isolated;
    private int isolationTries;
    private boolean stopped;

    Joiner(SerfContext context) {
        this.context = context;
    }

    /** Whether the running join command drops user events from before the join. */
    boolean ignoresOld() {
        return current != null && current.ignoreOld;
    }

    void stop() {
        stopped = true;
        queued.clear();
        context.timers.cancel(Timer.Only.ISOLATION);
    }

    /** Tries the members of the snapshot at once, as an isolated node does. */
    void rejoin() {
        context.settings.snapshot.alive().forEach((name, address) -> {
            if (!context.isSelf(name)) lose(name, address);
        });
        if (lost.isEmpty()) watchIsolation();
        else {
            context.info("Attempting re-join to previously known nodes");
            isolationTick();
        }
    }

    void join(long id, SerfCommand.Join command) {
        queued.add(new Pending(id, command));
        nextCommand();
    }

    private void nextCommand() {
        if (current != null) return;
        Pending pending = queued.poll();
        if (pending == null) return;
        Attempt attempt = new Attempt(pending.id, pending.command.ignoreOld());
        current = attempt;
        for (String target : pending.command.targets()) {
            String place = target.substring(target.indexOf('/') + 1);
            Address literal = Address.parse(place, context.settings.bindPort);
            if (literal != null) {
                attempt.waiting.add(literal);
                continue;
            }
            String key = hostAndPort(place);
            String wrong = problemWith(key);
            if (wrong != null) attempt.failures.add("Failed to resolve " + target + ": " + wrong);
            else if (attempt.resolving.putIfAbsent(key, target) == null) resolve(key);
        }
        proceed(attempt);
    }

    /** Why {@code host:port} cannot be resolved, in the reference's words; null if it looks right. */
    private static @Nullable String problemWith(String hostAndPort) {
        int colon = hostAndPort.lastIndexOf(':');
        String port = hostAndPort.substring(colon + 1);
        boolean number = !port.isEmpty() && port.length() < 6;
        for (int i = 0; number && i < port.length(); i++) number = port.charAt(i) >= '0' && port.charAt(i) <= '9';
        if (!number || Integer.parseInt(port) > 0xFFFF)
            return "strconv.ParseUint: parsing \"" + port + "\": invalid syntax";
        return colon == 0 ? "lookup : no such host" : null;
    }

    /** {@code host:port}, with our own port if {@code place} names none. */
    private String hostAndPort(String place) {
        int colon = place.lastIndexOf(':');
        // Several colons without brackets are an IPv6 address, which has no port.
        boolean hasPort =
                place.startsWith("[") ? colon > place.indexOf(']') : colon >= 0 && place.indexOf(':') == colon;
        return hasPort ? place : place + ":" + context.settings.bindPort;
    }

    private void resolve(String hostAndPort) {
        int colon = hostAndPort.lastIndexOf(':');
        int port = Integer.parseInt(hostAndPort.substring(colon + 1));
        context.effects.add(new Effect.Resolve(hostAndPort.substring(0, colon), port));
    }

    void onResolved(String host, int port, List<Address> addresses) {
        String key = host + ":" + port;
        if (resolvingAlone.remove(key)) for (Address address : addresses) exchangeAlone(address);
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
        while (attempt.running < MAX_AT_ONCE) {
            Address to = attempt.waiting.poll();
            if (to == null) break;
            attempt.running++;
            context.exchanger.join(to, error -> {
                attempt.running--;
                if (error == null) {
                    attempt.reached++;
                    lose("", to);
                } else attempt.failures.add("Failed to join " + to.host() + ": " + error);
                proceed(attempt);
            });
        }
        if (attempt.running > 0 || !attempt.resolving.isEmpty() || current != attempt) return;
        current = null;
        if (attempt.reached > 0) {
            // After a leave intent, others would take it for a return, and then see a failure.
            if (!context.departure.isLeaving()) context.announceJoin(JOIN_AHEAD);
            context.answer(attempt.id, new SerfCommand.Joined(attempt.reached, List.copyOf(attempt.failures)));
        } else context.refuse(attempt.id, summary(attempt.failures));
        nextCommand();
    }

    /** As the reference lists several errors. */
    private static String summary(List<String> failures) {
        StringBuilder text = new StringBuilder();
        text.append(failures.size())
                .append(failures.size() == 1 ? " error" : " errors")
                .append(" occurred:\n");
        for (String failure : failures) text.append("\t* ").append(failure).append('\n');
        return text.append('\n').toString();
    }

    /** Remembers an address for attempts to reconnect. */
    private void lose(String name, Address address) {
        String key = name.isEmpty() ? address.toString() : name;
        lost.remove(key);
        lost.put(key, address);
        if (lost.size() > MAX_LOST) lost.remove(lost.keySet().iterator().next());
    }

    /**
     * Keeps the addresses of members that were forgotten after a long failure: perhaps this node was cut off, not they.
     */
    void onForgotten(List<MemberTable.Entry> forgotten) {
        for (MemberTable.Entry entry : forgotten) lose(entry.name, entry.address.address());
    }

    /** Tries one failed member now and then. If there is none, tries a forgotten one, more rarely. */
    void reconnectTick() {
        List<MemberTable.Entry> failed = new ArrayList<>();
        for (MemberTable.Entry entry : context.members.all())
            if (entry.status == MemberStatus.FAILED) failed.add(entry);
        if (!failed.isEmpty()) {
            int others = context.members.size() - failed.size() - context.members.count(MemberStatus.LEFT);
            double probability = failed.size() / (double) Math.max(1, others);
            if (context.random.nextDouble() > probability) return;
            MemberTable.Entry one = failed.get(context.random.nextInt(failed.size()));
            context.info("attempting reconnect to " + one.name + " " + one.address);
            context.exchanger.join(one.address.address(), error -> {});
        } else if (!lost.isEmpty() && context.random.nextInt(10) == 0) {
            List<Address> addresses = new ArrayList<>(lost.values());
            exchangeAlone(addresses.get(context.random.nextInt(addresses.size())));
        }
    }

    private void exchangeAlone(Address to) {
        if (stopped || to.equals(context.settings.address.address())) return;
        for (MemberTable.Entry entry : context.members.all())
            if (entry.status == MemberStatus.ALIVE && entry.address.address().equals(to)) return;
        context.exchanger.join(to, error -> {});
    }

    /** Starts or ends the attempts of an isolated node after members came or went. */
    void watchIsolation() {
        if (stopped) return;
        boolean others = context.members.hasOthersAlive();
        Timer timer = Timer.Only.ISOLATION;
        if (others) {
            if (isolated) {
                isolated = false;
                for (MemberTable.Entry entry : context.members.all()) {
                    if (entry.status != MemberStatus.ALIVE || context.isSelf(entry.name)) continue;
                    context.publish(new SerfEvent.Reconnected(entry.name));
                    break;
                }
            }
            isolationTries = 0;
            context.timers.cancel(timer);
            return;
        }
        if (others() == 0 || context.timers.isSet(timer)) return;
        context.timers.set(timer, context.now() + SECOND);
    }

    private List<Address> known() {
        Set<Address> known = new LinkedHashSet<>();
        for (MemberTable.Entry entry : context.members.all())
            if (!context.isSelf(entry.name) && entry.status != MemberStatus.LEFT) known.add(entry.address.address());
        known.addAll(lost.values());
        known.remove(context.settings.address.address());
        return new ArrayList<>(known);
    }

    private int others() {
        return Math.max(known().size(), context.settings.rejoinTargets.size());
    }

    /**
     * While this node is alone, tries a few known members and all configured targets. The pauses grow up to the
     * reconnect interval, and the attempts never end.
     */
    void isolationTick() {
        if (stopped || context.members.hasOthersAlive()) return;
        if (others() == 0) return;
        if (!isolated && isolationTries > 0) {
            isolated = true;
            context.publish(new SerfEvent.Isolated(others()));
        }
        List<Address> known = known();
        Collections.shuffle(known, context.random);
        for (Address address : known.subList(0, Math.min(3, known.size()))) exchangeAlone(address);
        for (String target : context.settings.rejoinTargets) {
            String place = target.substring(target.indexOf('/') + 1);
            Address literal = Address.parse(place, context.settings.bindPort);
            String key = hostAndPort(place);
            if (literal != null) exchangeAlone(literal);
            else if (problemWith(key) == null && resolvingAlone.size() < 64 && resolvingAlone.add(key)) resolve(key);
        }
        long pause = Math.min(context.settings.reconnectNanos, SECOND << Math.min(20, ++isolationTries));
        context.timers.set(Timer.Only.ISOLATION, context.now() + pause + context.random.nextLong(SECOND));
    }
}
