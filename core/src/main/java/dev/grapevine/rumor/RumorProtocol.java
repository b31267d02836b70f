package dev.grapevine.rumor;

import dev.grapevine.core.Address;
import dev.grapevine.core.GossipMode;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.Backoff;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.protocol.Drainable;
import dev.grapevine.protocol.Protocol;
import dev.grapevine.protocol.ProtocolContext;
import dev.grapevine.protocol.SequenceRange;
import dev.grapevine.rumor.RumorMessage.Digest;
import dev.grapevine.rumor.RumorMessage.Payload;
import dev.grapevine.rumor.RumorMessage.Payloads;
import dev.grapevine.rumor.RumorMessage.Range;
import dev.grapevine.rumor.RumorMessage.Request;
import dev.grapevine.rumor.RumorMessage.SourceRanges;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Hash;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Spreads rumors to all members as a simple epidemic (Demers et al., PODC 1987, §1.3). In every round, each node
 * gossips with {@code fanout} random peers by push, pull or push-pull. Digests go first, so a payload is sent only to a
 * node that lacks it and has not requested it elsewhere.
 *
 * <p>A rumor stays hot, and thus listed in digests, for long enough to reach every member. If a node was unreachable
 * meanwhile, the {@link #digest} in its probes differs and triggers a full comparison.
 *
 * <p>Delivery is at most once. Each copy carries its age and expires a day after publication. For deduplication, a node
 * keeps the sequence ranges that it has seen per source for twice as long.
 */
public final class RumorProtocol implements Protocol<RumorMessage, PublishRumor>, Drainable {
    /** Largest payload. */
    public static final int MAX_BYTES = 1 << 20;

    private static final int OVERHEAD_BYTES = 250; // estimated memory per rumor besides its payload
    private static final int MAX_SOURCES = 100_000;
    // Gaps between stored rumors are bounded by the store. Those before them would grow for as long as their source
    // runs.
    private static final int MAX_OLD_GAPS = 1_000;
    private static final long MAX_ROUND_BYTES = 4 << 20;
    private static final int MAX_BACKOFF_INTERVALS = 64; // between comparisons that find nothing

    /** Cumulative counts: payloads received, and how many of them were new. */
    public record Metrics(long payloads, long deliveries) {}

    /** The rumors of one source at this node. */
    private static final class Source {
        final long id;
        final RangeSet seen = new RangeSet();
        final RangeSet stored = new RangeSet();
        final TreeMap<Long, StoredRumor> rumors = new TreeMap<>(); // by sequence
        long receivedNanos;

        Source(long id) {
            this.id = id;
        }

        /** Returns the sequence numbers of the stored rumors. */
        List<Range> storedRanges() {
            return rumors.isEmpty() ? List.of() : stored.from(rumors.firstKey());
        }
    }

    private record StoredRumor(Payload copy, long publishedMillis, long receivedNanos) {
        int memoryBytes() {
            return copy.payload().length + OVERHEAD_BYTES;
        }
    }

    private final RumorSettings settings;
    private final long ttlMillis;
    private final long maxStoredBytes;
    private final int hotRounds;
    private final long phaseNanos;
    private final RandomGenerator random;
    private @Nullable String localName; // null until this process publishes a rumor
    private long localSourceId; // this process's source id
    private final LinkedHashMap<Long, Source> sources = new LinkedHashMap<>(); // least recently updated first
    private final TreeSet<StoredRumor> oldestFirst =
            new TreeSet<>(Comparator.comparingLong(StoredRumor::publishedMillis)
                    .thenComparingLong(stored -> stored.copy().source())
                    .thenComparingLong(stored -> stored.copy().sequence()));
    private Map<Long, RangeSet> requested = new HashMap<>(); // requested in this interval, by source; never iterated
    private Map<Long, RangeSet> previouslyRequested = new HashMap<>(); // requested in the previous interval
    private long requestedNanos;
    private long lastSequence;
    private long storedBytes;
    private long digest;
    private long nextRoundNanos = Long.MAX_VALUE;
    private long budgetRound = -1;
    private long budgetBytes;
    private long lastCompareNanos = Long.MIN_VALUE / 2;
    private long deliveriesWhenCompared = -1;
    private int emptyComparisons;
    private long suspendedMillis;
    private long pauseMillis; // how long messages handled before resumeUntilNanos may have been queued
    private long resumeUntilNanos;
    private long payloadsReceived;
    private long deliveries;

    // State of the current input.
    private long nowNanos;
    private int liveMembers;
    private int datagramBytes;
    private List<Effect<RumorMessage>> effects = List.of();

    /**
     * Creates the protocol.
     *
     * @param ttlNanos time from a rumor's publication until it expires; must be the same on all nodes
     * @param maxStoredBytes memory for rumors, {@code >= 2 MiB}; the oldest are evicted first
     */
    public RumorProtocol(RumorSettings settings, long ttlNanos, long maxStoredBytes, RandomGenerator random) {
        this(settings, ttlNanos, maxStoredBytes, random, random.nextLong(settings.intervalNanos()), 0);
    }

    /**
     * Creates the protocol.
     *
     * @param hotRounds rounds for which a rumor is offered; 0 to derive it from the cluster size
     */
    RumorProtocol(
            RumorSettings settings,
            long ttlNanos,
            long maxStoredBytes,
            RandomGenerator random,
            long phaseNanos,
            int hotRounds) {
        this.settings = settings;
        ttlMillis = ttlNanos / 1_000_000;
        this.maxStoredBytes = maxStoredBytes;
        this.hotRounds = hotRounds;
        this.phaseNanos = phaseNanos;
        this.random = random;
        localSourceId = random.nextLong();
        if (isContinuous()) nextRoundNanos = phaseNanos;
    }

    /** Returns the cumulative counts. */
    public Metrics metrics() {
        return new Metrics(payloadsReceived, deliveries);
    }

    @Override
    public int digest(long nowNanos) {
        return Long.hashCode(digest);
    }

    @Override
    public List<SequenceRange> syncRanges() {
        List<SequenceRange> ranges = new ArrayList<>();
        for (Source source : sources.values())
            for (Range range : source.storedRanges())
                ranges.add(new SequenceRange(source.id, range.first(), range.last()));
        return ranges;
    }

    @Override
    public boolean contains(SequenceRange range) {
        Source source = sources.get(range.source());
        return source != null && source.seen.contains(range.first(), range.last());
    }

    @Override
    public boolean isWrite(Object command) {
        return true;
    }

    @Override
    public List<SequenceRange> rangesToDrain(LongPredicate adopted) {
        List<SequenceRange> ranges = syncRanges();
        ranges.removeIf(range -> !originOf(range).equals(localName) && !adopted.test(range.source()));
        return ranges;
    }

    private String originOf(SequenceRange stored) {
        Source source = sources.get(stored.source());
        return source == null || source.rumors.isEmpty()
                ? ""
                : source.rumors.firstEntry().getValue().copy().origin();
    }

    @Override
    public long heldUpTo(SequenceRange range) {
        Source source = sources.get(range.source());
        if (source == null) return 0;
        List<Range> missing = source.seen.missing(List.of(new Range(range.first(), range.last())));
        return missing.isEmpty() ? range.last() : missing.getFirst().first() - 1;
    }

    @Override
    public String describe(SequenceRange range) {
        return "rumors " + range.first() + ".." + range.last() + " of " + originOf(range);
    }

    @Override
    public long nextDeadlineNanos() {
        if (oldestFirst.isEmpty()) return nextRoundNanos;
        return Math.min(
                nextRoundNanos, (oldestFirst.first().publishedMillis() + ttlMillis - suspendedMillis) * 1_000_000);
    }

    @Override
    public void handle(
            Input<RumorMessage, PublishRumor> input, ProtocolContext context, List<Effect<RumorMessage>> effects) {
        if (input instanceof Input.ClockJumped(long nanos) && nanos > 0) suspendedMillis += nanos / 1_000_000;
        begin(context, effects);
        switch (input) {
            case Input.CommandReceived(long id, PublishRumor(byte[] payload)) ->
                publishLocal(id, payload, context.self());
            case Input.Received(Address from, Digest digest) -> {
                if (digest.pull()) offer(from, digest);
                if (digest.push()) request(from, digest.sources());
            }
            case Input.Received(Address from, Request(List<SourceRanges> ranges)) -> {
                for (List<Payload> part : split(payloadsFor(ranges), 4)) send(from, new Payloads(part));
            }
            case Input.Received(Address from, Payloads(List<Payload> batch)) -> {
                for (Payload copy : batch) onPayload(copy, from);
            }
            case Input.DigestMismatch(Address peer) when !isTextbook() -> compare(peer);
            case Input.MembershipChanged(MembershipEvent.SelfChanged changed) -> {
                // A clone of this process could repeat sequence numbers and random values. The generation tells them
                // apart.
                localSourceId = Hash.join(random.nextLong(), context.self().generation());
                lastSequence = 0;
            }
            case Input.MembershipChanged(MembershipEvent.Paused paused) -> onResume(paused.pauseNanos());
            case Input.ClockJumped(long nanos) when nanos > 0 -> onResume(nanos);
            case Input.Tick()
            when nowNanos >= nextRoundNanos -> {
                nextRoundNanos = isContinuous() || isSpreading() ? nextRound() : Long.MAX_VALUE;
                // List rumors for twice as long as they are hot: nodes stop at different times, and an unlisted rumor
                // would be offered again.
                if (nextRoundNanos != Long.MAX_VALUE)
                    exchange(
                            context.samplePeers(settings.fanout()),
                            recentRanges(isTextbook() ? Long.MAX_VALUE : 2 * hotNanos()),
                            false);
            }
            default -> {} // peers are sampled on demand
        }
    }

    private void begin(ProtocolContext context, List<Effect<RumorMessage>> effects) {
        this.effects = effects;
        nowNanos = context.nowNanos();
        liveMembers = context.liveMembers();
        datagramBytes = context.maxDatagramBytes();
        long round = nowNanos / settings.intervalNanos();
        if (round != budgetRound) budgetBytes = MAX_ROUND_BYTES;
        budgetRound = round;
        while (!oldestFirst.isEmpty() && nowMillis() - oldestFirst.first().publishedMillis() >= ttlMillis)
            drop(oldestFirst.first());
    }

    // ---- time

    /**
     * Returns the clock by which rumors age. It includes every wall clock jump that may have been a suspend, so a rumor
     * may expire early on one node, but never late. That node then fetches it again with its true age; otherwise
     * digests would differ until it has expired everywhere.
     */
    private long nowMillis() {
        return nowNanos / 1_000_000 + suspendedMillis;
    }

    /** Records a pause. Messages handled in the next second may have been queued for all of it. */
    private void onResume(long nanos) {
        pauseMillis = nanos / 1_000_000;
        resumeUntilNanos = nowNanos + 1_000_000_000L;
    }

    /** Returns whether every round carries all rumors. The rounds are then the anti-entropy, and probes need not help. */
    private boolean isTextbook() {
        return settings.continuous() && hotRounds == 0;
    }

    private boolean isContinuous() {
        return settings.continuous() || settings.mode() == GossipMode.PULL; // a pulling node must poll
    }

    /**
     * Returns how long a rumor stays hot: (2 ln n + 4)/K rounds. In one round an informed node misses a given peer with
     * probability e^(-K/n). So after this time, the chance that any node lacks the rumor is about e^-4/n without loss,
     * and still small at 20 % loss.
     */
    private long hotNanos() {
        int rounds = hotRounds > 0
                ? hotRounds
                : Math.max(2, (int) Math.ceil((2 * Math.log(liveMembers) + 4) / settings.fanout()));
        return rounds * settings.intervalNanos();
    }

    private boolean isSpreading() {
        return !sources.isEmpty() && nowNanos - sources.lastEntry().getValue().receivedNanos < hotNanos();
    }

    // Returns the start of the next round. Rounds keep their random phase, so that nodes woken by the same message do
    // not synchronize.
    private long nextRound() {
        return nowNanos + settings.intervalNanos() - Math.floorMod(nowNanos - phaseNanos, settings.intervalNanos());
    }

    // ---- stored rumors

    /** Throws {@link CommandRejectedException} if the payload is too large. */
    public static void checkPayload(byte[] payload) {
        if (payload.length > MAX_BYTES)
            throw new CommandRejectedException(
                    RejectionReason.TOO_LARGE,
                    "rumor payload is " + payload.length + " bytes, the limit is " + MAX_BYTES + " bytes");
    }

    private void publishLocal(long id, byte[] payload, Member origin) {
        checkPayload(payload);
        Payload copy = new Payload(localSourceId, lastSequence + 1, 0, 0, origin.name(), payload);
        if (!store(copy))
            throw new CommandRejectedException(
                    RejectionReason.OVERLOADED,
                    "rumor buffer is full: " + storedBytes + " bytes are still spreading; retry in a few seconds");
        lastSequence++;
        localName = origin.name();
        effects.add(new Effect.Complete<>(id, id(copy)));
        publish(copy, origin.address());
    }

    private void onPayload(Payload received, Address from) {
        payloadsReceived++;
        Source source = sources.get(received.source());
        boolean seenBefore = source != null && source.seen.contains(received.sequence());
        boolean stored = source != null && source.stored.contains(received.sequence());
        if (seenBefore ? stored || !isRequested(received) : received.source() == localSourceId) return;
        int hops = Math.min(received.hops() + 1, RumorMessage.MAX_HOPS);
        long waited = nowNanos < resumeUntilNanos ? pauseMillis : 0;
        Payload copy = received.withAgeAndHops(received.ageMillis() + waited, hops);
        if (copy.ageMillis() >= ttlMillis || !store(copy) || seenBefore) return;
        deliveries++;
        publish(copy, from);
    }

    private boolean isRequested(Payload copy) {
        return unrequested(copy.source(), List.of(new Range(copy.sequence(), copy.sequence())))
                .isEmpty();
    }

    /** Returns the parts of {@code ranges} that were not requested recently. */
    private List<Range> unrequested(long source, List<Range> ranges) {
        for (Map<Long, RangeSet> earlier : List.of(requested, previouslyRequested)) {
            RangeSet pending = earlier.get(source);
            if (pending != null) ranges = pending.missing(ranges);
        }
        return ranges;
    }

    private static String id(Payload copy) {
        return Long.toUnsignedString(copy.source(), 36) + "#" + copy.sequence();
    }

    private void publish(Payload copy, Address from) {
        effects.add(
                new Effect.Publish<>(new Rumor(id(copy), copy.payload(), copy.origin(), from, copy.hops(), nowNanos)));
        if (nextRoundNanos == Long.MAX_VALUE) nextRoundNanos = nextRound();
    }

    /** Stores a rumor, evicting the oldest to make room. Returns false if those are still spreading. */
    private boolean store(Payload copy) {
        StoredRumor stored = new StoredRumor(copy, nowMillis() - copy.ageMillis(), nowNanos);
        while (storedBytes + stored.memoryBytes() > maxStoredBytes) {
            if (nowNanos - oldestFirst.first().receivedNanos() < 2 * hotNanos()) return false;
            drop(oldestFirst.first());
        }
        Source source = sources.computeIfAbsent(copy.source(), Source::new);
        Range number = new Range(copy.sequence(), copy.sequence());
        source.seen.add(number);
        source.stored.add(number);
        source.seen.mergeLowest(source.stored.rangeCount() + MAX_OLD_GAPS);
        source.rumors.put(copy.sequence(), stored);
        source.receivedNanos = nowNanos;
        sources.putLast(source.id, source);
        oldestFirst.add(stored);
        storedBytes += stored.memoryBytes();
        digest ^= Hash.join(copy.source(), copy.sequence());
        expireSources();
        return true;
    }

    private void drop(StoredRumor stored) {
        Payload copy = stored.copy();
        oldestFirst.remove(stored);
        storedBytes -= stored.memoryBytes();
        digest ^= Hash.join(copy.source(), copy.sequence());
        Source source = sources.get(copy.source());
        if (source == null) return;
        source.rumors.remove(copy.sequence());
        source.stored.remove(copy.sequence());
    }

    // Drops the sources whose rumors have certainly expired everywhere.
    private void expireSources() {
        while (true) {
            Source oldest = sources.firstEntry().getValue();
            if (sources.size() <= MAX_SOURCES && (nowNanos - oldest.receivedNanos) / 1_000_000 < 2 * ttlMillis) return;
            for (StoredRumor stored : List.copyOf(oldest.rumors.values())) drop(stored);
            sources.remove(oldest.id);
        }
    }

    // ---- exchanges

    /** Returns the stored ranges of the sources updated within that time, ordered by source. */
    private List<SourceRanges> recentRanges(long withinNanos) {
        List<SourceRanges> ranges = new ArrayList<>();
        for (Source source : sources.sequencedValues().reversed()) {
            if (nowNanos - source.receivedNanos > withinNanos) break;
            List<Range> stored = source.storedRanges();
            if (!stored.isEmpty()) ranges.add(new SourceRanges(source.id, stored));
        }
        ranges.sort(Comparator.comparingLong(SourceRanges::source));
        return ranges;
    }

    private void exchange(List<Address> peers, List<SourceRanges> ranges, boolean complete) {
        boolean pull = complete || settings.mode() != GossipMode.PUSH;
        boolean push = complete || settings.mode() != GossipMode.PULL;
        for (Digest digest : digests(pull, push, complete, ranges)) for (Address peer : peers) send(peer, digest);
    }

    /** Returns digests that each fit in one datagram and together cover all sources. */
    private List<Digest> digests(boolean pull, boolean push, boolean complete, List<SourceRanges> ranges) {
        List<List<SourceRanges>> parts = ranges.isEmpty() ? List.of(ranges) : split(ranges, Digest.OVERHEAD_BYTES);
        List<Digest> digests = new ArrayList<>();
        for (int i = 0; i < parts.size(); i++) {
            long low = i == 0 ? Long.MIN_VALUE : parts.get(i).getFirst().source();
            long high = i + 1 == parts.size()
                    ? Long.MAX_VALUE
                    : parts.get(i + 1).getFirst().source() - 1;
            digests.add(new Digest(pull, push, complete, low, high, parts.get(i)));
        }
        return digests;
    }

    /** Splits entries into batches that each fit in one datagram. An oversized entry gets a batch of its own. */
    private <T extends Encodable> List<List<T>> split(List<T> entries, int overheadBytes) {
        List<List<T>> parts = new ArrayList<>();
        int size = 0;
        for (T entry : entries) {
            int entryBytes = entry.sizeBytes();
            if (parts.isEmpty() || size + entryBytes > datagramBytes) {
                parts.add(new ArrayList<>());
                size = overheadBytes;
            }
            parts.getLast().add(entry);
            size += entryBytes;
        }
        return parts;
    }

    /** Merges entries of the same source, so that a message which repeats one costs no more than a single entry. */
    private static Map<Long, RangeSet> bySource(List<SourceRanges> entries) {
        Map<Long, RangeSet> merged = new TreeMap<>();
        for (SourceRanges entry : entries) {
            RangeSet ranges = merged.computeIfAbsent(entry.source(), source -> new RangeSet());
            for (Range range : entry.ranges()) ranges.add(range);
        }
        return merged;
    }

    private void offer(Address to, Digest digest) {
        Map<Long, RangeSet> remote = bySource(digest.sources());
        Map<Long, SourceRanges> offered = new TreeMap<>();
        List<SourceRanges> local = recentRanges(digest.complete() || isTextbook() ? Long.MAX_VALUE : hotNanos());
        for (SourceRanges entry : local) if (!remote.containsKey(entry.source())) offered.put(entry.source(), entry);
        remote.forEach((id, remoteRanges) -> {
            Source source = sources.get(id);
            List<Range> missing = source == null ? List.of() : remoteRanges.missing(source.storedRanges());
            if (!missing.isEmpty()) offered.put(id, new SourceRanges(id, missing));
        });
        offered.keySet().removeIf(source -> source < digest.low() || source > digest.high());
        if (offered.isEmpty()) return;
        for (Digest offer : digests(false, true, false, List.copyOf(offered.values()))) send(to, offer);
    }

    private void request(Address from, List<SourceRanges> offered) {
        long sinceNanos = nowNanos - requestedNanos;
        if (sinceNanos
                >= settings.intervalNanos()) { // missing rumors may be requested again after one to two intervals
            previouslyRequested = sinceNanos < 2 * settings.intervalNanos() ? requested : new HashMap<>();
            requested = new HashMap<>();
            requestedNanos = nowNanos;
        }
        List<SourceRanges> wanted = new ArrayList<>();
        boolean canRefetch = storedBytes < maxStoredBytes / 2; // there is room for rumors that expired here too early
        bySource(offered).forEach((id, ranges) -> {
            Source local = sources.get(id);
            List<Range> missing = ranges.from(1);
            if (id == localSourceId
                    && (local == null || !local.seen.missing(missing).isEmpty())) return;
            if (local != null) missing = (canRefetch ? local.stored : local.seen).missing(missing);
            missing = unrequested(id, missing);
            if (missing.isEmpty()) return;
            RangeSet pending = requested.computeIfAbsent(id, source -> new RangeSet());
            for (Range range : missing) pending.add(range);
            wanted.add(new SourceRanges(id, missing));
        });
        for (List<SourceRanges> part : split(wanted, Digest.OVERHEAD_BYTES)) send(from, new Request(part));
    }

    /**
     * Returns the requested rumors. A peer may request any number, so the list is truncated just past the byte budget.
     */
    private List<Payload> payloadsFor(List<SourceRanges> wanted) {
        List<Payload> batch = new ArrayList<>();
        long bytes = 0;
        for (SourceRanges entry : wanted) {
            Source source = sources.get(entry.source());
            if (source == null) continue;
            for (Range range : entry.ranges())
                for (StoredRumor stored :
                        source.rumors.subMap(range.first(), range.last() + 1).values()) {
                    if (bytes >= budgetBytes + datagramBytes) return batch;
                    batch.add(stored.copy.withAgeAndHops(
                            Math.max(0, nowMillis() - stored.publishedMillis), stored.copy.hops()));
                    bytes += batch.getLast().sizeBytes();
                }
        }
        return batch;
    }

    // Sends a message, or drops it if the round's byte budget is spent. The peer then retries later or elsewhere, so
    // the load is bounded without a queue.
    private void send(Address to, RumorMessage message) {
        if (budgetBytes <= 0) return;
        int size = message.sizeBytes();
        budgetBytes -= size;
        effects.add(new Effect.Send<>(to, message));
    }

    /** Runs a full comparison with a peer whose digest differs, backing off while that finds nothing. */
    private void compare(Address peer) {
        boolean foundNothing = deliveries == deliveriesWhenCompared;
        long waitNanos = Backoff.delay(
                settings.intervalNanos(),
                foundNothing ? emptyComparisons : 0,
                MAX_BACKOFF_INTERVALS * settings.intervalNanos());
        // While a rumor spreads, digests differ for that reason alone.
        if (isSpreading()) waitNanos = Math.max(waitNanos, hotNanos());
        if (nowNanos - lastCompareNanos < waitNanos) return;
        emptyComparisons = foundNothing ? emptyComparisons + 1 : 0;
        deliveriesWhenCompared = deliveries;
        lastCompareNanos = nowNanos;
        exchange(List.of(peer), recentRanges(Long.MAX_VALUE), true);
    }
}
