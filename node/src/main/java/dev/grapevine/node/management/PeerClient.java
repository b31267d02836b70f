package dev.grapevine.node.management;

import dev.grapevine.management.ManagementCodec;
import dev.grapevine.management.ManagementException;
import dev.grapevine.management.Paging;
import dev.grapevine.membership.Member;
import dev.grapevine.node.members.MemberList;
import dev.grapevine.rpc.RpcCommand;
import dev.grapevine.rpc.RpcProtocol;
import dev.grapevine.runtime.Driver;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Sends a {@link PeerRequest} to many members, and blocks for their answers. It takes nothing from the application's RPC budget.
 *
 * @param self answers for this node, which works without RPC: also with a partial view, or in a name conflict
 */
record PeerClient(MemberList memberList, Driver driver, Function<PeerRequest<?>, Record> self) {
    static final long TIMEOUT_NANOS = 3_000_000_000L;
    private static final long LAST_START_NANOS = 4_000_000_000L;
    private static final int MAX_IN_FLIGHT = 256;
    private static final int MAX_LISTED = 10;
    private static final int MAX_ROWS = 50_000; // of all members' answers together

    /** The answers, and why the others are missing, both by member. */
    record Answers<R>(SortedMap<String, R> values, SortedMap<String, String> errors) {
        /** Returns a sentence with this start that names the members without an answer; none if all have answered. */
        List<String> describeErrors(String start) {
            return errors.isEmpty()
                    ? List.of()
                    : List.of(start + " "
                            + list(errors.entrySet().stream()
                                    .map(error -> error.getKey() + " (" + error.getValue() + ")")
                                    .toList()));
        }
    }

    /** Joins the first few items for a message. */
    static String list(Collection<String> items) {
        return String.join(", ", items.stream().limit(MAX_LISTED).toList())
                + (items.size() > MAX_LISTED ? " and " + (items.size() - MAX_LISTED) + " more" : "");
    }

    /** Asks this node and the live members. */
    <R extends Record> Answers<R> askLive(PeerRequest<R> request) {
        return askLive(member -> true, request);
    }

    /** Asks this node and the live members that match. */
    <R extends Record> Answers<R> askLive(Predicate<Member> filter, PeerRequest<R> request) {
        return ask(
                memberList.all().stream()
                        .filter(member ->
                                member.name().equals(memberList.self()) || member.isLive() && filter.test(member))
                        .map(Member::name)
                        .toList(),
                request);
    }

    /** Like {@link #askLive}, with an error for each failed member. */
    <R extends Record> Answers<R> askAll(PeerRequest<R> request) {
        List<Member> failed = memberList.failed();
        Answers<R> answers = askLive(request);
        for (Member member : failed)
            if (!answers.values.containsKey(member.name())) answers.errors.put(member.name(), "has failed");
        return answers;
    }

    /** Returns the page to ask each member for. */
    Paging perMember(Paging paging) {
        return new Paging(paging.from(), Math.clamp(MAX_ROWS / Math.max(1, memberList.live()), 1, paging.limit()));
    }

    <R extends Record> Answers<R> ask(Collection<String> members, PeerRequest<R> request) {
        Answers<R> answers = new Answers<>(new TreeMap<>(), new TreeMap<>());
        byte[] payload = ManagementCodec.encodeRequest(request);
        long startNanos = driver.nowNanos();
        ArrayDeque<Runnable> inFlight = new ArrayDeque<>();
        for (String member : members) {
            if (inFlight.size() == MAX_IN_FLIGHT) inFlight.remove().run();
            if (member.equals(memberList.self())) {
                inFlight.add(() -> collect(member, () -> self.apply(request), answers));
            } else if (driver.nowNanos() - startNanos > LAST_START_NANOS) {
                answers.errors.put(member, "was not asked, since others were too slow");
            } else {
                CompletableFuture<Object> pending = driver.command(
                        new RpcCommand.Request(member, RpcProtocol.MANAGEMENT_HANDLER, "", payload, TIMEOUT_NANOS));
                inFlight.add(() ->
                        collect(member, () -> decode(request, (RpcProtocol.Result) pending.join()), answers));
            }
        }
        inFlight.forEach(Runnable::run);
        return answers;
    }

    @SuppressWarnings("unchecked") // a response has the type that its request declares
    private static <R> void collect(String member, Supplier<Record> response, Answers<R> answers) {
        try {
            answers.values.put(member, (R) response.get());
        } catch (MalformedPacketException e) {
            answers.errors.put(member, "sent an invalid response");
        } catch (RuntimeException e) {
            answers.errors.put(
                    member, String.valueOf(LocalManagement.rejectionFor(e).getMessage()));
        }
    }

    private static Record decode(PeerRequest<?> request, RpcProtocol.Result result) {
        return switch (result.status()) {
            case OK -> ManagementCodec.decodeResponse(request, result.payload());
            case NO_HANDLER -> throw ManagementCodec.tooOld();
            case REFUSED -> throw ManagementException.refused(new String(result.payload(), StandardCharsets.UTF_8));
            default -> throw ManagementException.refused("did not respond");
        };
    }
}
