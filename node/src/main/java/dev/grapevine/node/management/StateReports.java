package dev.grapevine.node.management;

import dev.grapevine.management.EntriesReport;
import dev.grapevine.management.EntriesReport.EntryInfo;
import dev.grapevine.management.EntriesReport.ValueInfo;
import dev.grapevine.management.ManagementException;
import dev.grapevine.management.ManagementRequest.Selection;
import dev.grapevine.management.Paging;
import dev.grapevine.management.StateReport;
import dev.grapevine.management.StateReport.CollectionInfo;
import dev.grapevine.membership.Member;
import dev.grapevine.node.health.HealthMonitor;
import dev.grapevine.node.members.MemberList;
import dev.grapevine.node.state.CollectionType;
import dev.grapevine.node.state.Replica;
import dev.grapevine.state.Entry;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.Origin;
import dev.grapevine.state.Quotas;
import dev.grapevine.state.Sibling;
import dev.grapevine.state.StateKey;
import dev.grapevine.wire.Hash;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/** Reports this node's replica, off the event loop. It shows stored bytes, and so runs no codec of the application. */
record StateReports(MemberList memberList, HealthMonitor health, Replica replica) {
    private static final int PREVIEW_BYTES = 256;

    private Quotas quotas() {
        return replica.machine().quotas();
    }

    /** Waits until the store has the writes that were acknowledged. */
    private void awaitAcceptedWrites() {
        replica.afterAcceptedWrites(() -> CompletableFuture.completedFuture(true))
                .join();
    }

    StateReport collections(String prefix, Paging paging) {
        awaitAcceptedWrites();
        PageCollector<StateKey> page = new PageCollector<>(paging);
        Namespaces.forEachCollection(replica.store(), key -> {
            String name = Namespaces.collectionOf(key);
            if (name.startsWith(prefix) && quotas().collectionBytes(key) > 0)
                page.add(PageCollector.position(name, key.namespace()), key);
        });
        return new StateReport(
                memberList.self(),
                health.health().isCurrent(),
                quotas().usedBytes(),
                quotas().limitBytes(),
                page.items().stream().map(this::describe).toList(),
                page.total(),
                page.next());
    }

    private CollectionInfo describe(StateKey collection) {
        AtomicLong keys = new AtomicLong();
        forEach(collection, "", List.of(), (key, entry) -> keys.incrementAndGet());
        return new CollectionInfo(
                Namespaces.collectionOf(collection),
                CollectionType.of(collection).map(CollectionType::toString).orElse(MemberReports.UNKNOWN),
                Namespaces.isCounter(collection.namespace()) ? 1 : keys.get(),
                quotas().collectionBytes(collection),
                quotas().maxBytes(collection),
                quotas().quotaBytes(collection),
                Namespaces.isControl(collection));
    }

    /** Returns the type of the selected collection; empty if it has no entries. */
    Optional<CollectionType> typeOf(Selection selection) {
        awaitAcceptedWrites();
        List<CollectionType> types = new ArrayList<>(List.of(CollectionType.values()));
        types.removeIf(type -> !selection.type().isEmpty() && !type.toString().equals(selection.type()));
        if (types.isEmpty())
            throw ManagementException.invalid(
                    "the type must be one of " + List.of(CollectionType.values()) + ": " + selection.type());
        types.removeIf(type -> quotas().collectionBytes(type.collection(selection.collection())) == 0);
        if (types.size() > 1)
            throw ManagementException.invalid("several collections are named '" + selection.collection()
                    + "': choose one of " + types + " with --type");
        if (types.contains(CollectionType.COUNTER)
                && !(selection.keys().isEmpty() && selection.prefix().isEmpty()))
            throw ManagementException.invalid("'" + selection.collection() + "' is a counter, which has no keys");
        return types.stream().findFirst();
    }

    /** Visits the entries that have a value, the prefix, and one of the keys if there are any. */
    void forEach(StateKey collection, String prefix, List<String> keys, BiConsumer<StateKey, Entry> action) {
        BiConsumer<StateKey, Entry> filtered = (key, entry) -> {
            if (entry.hasValue() && key.name().startsWith(prefix) && (key.isShared() || !Namespaces.isControl(key)))
                action.accept(key, entry);
        };
        if (!keys.isEmpty()) {
            for (String name : new TreeSet<>(keys)) {
                StateKey key = new StateKey(collection.owner(), collection.namespace(), name);
                Entry entry = replica.store().get(key);
                if (entry != null) filtered.accept(key, entry);
            }
        } else if (collection.isShared()) Namespaces.forEachEntry(replica.store(), collection.namespace(), filtered);
        else Namespaces.nodeStateOf(replica.store(), collection.owner()).forEach(filtered);
    }

    EntriesReport entries(Selection selection, Paging paging) {
        String name = selection.collection();
        CollectionType type = typeOf(selection).orElse(null);
        PageCollector<Supplier<EntryInfo>> page = new PageCollector<>(paging);
        AtomicLong digest = new AtomicLong();
        if (type == CollectionType.COUNTER) {
            digest.set(replica.counterValue(name, type.collection(name)));
            String value = digest.toString();
            page.add(
                    "",
                    () -> new EntryInfo("", value, List.of(new ValueInfo(value, "text", Long.BYTES, false, "", ""))));
        } else if (type != null) {
            Map<Origin, String> writers = new HashMap<>();
            for (Member member : memberList.all())
                writers.put(new Origin(member.name(), member.generation(), true), member.name());
            int maxBytes = selection.keys().size() == 1 ? Integer.MAX_VALUE : PREVIEW_BYTES;
            forEach(type.collection(name), selection.prefix(), selection.keys(), (key, entry) -> {
                List<Sibling> siblings =
                        type == CollectionType.MULTI_VALUE_MAP ? entry.liveSiblings() : List.of(entry.latest());
                long version = version(siblings);
                digest.addAndGet(version);
                page.add(
                        key.name(),
                        () -> new EntryInfo(
                                key.name(),
                                Long.toHexString(version),
                                siblings.stream()
                                        .map(sibling -> value(
                                                type,
                                                sibling,
                                                maxBytes,
                                                writers.getOrDefault(sibling.origin(), key.owner())))
                                        .toList()));
            });
        }
        return new EntriesReport(
                memberList.self(),
                health.health().isCurrent(),
                name,
                Objects.toString(type, ""),
                page.items().stream().map(Supplier::get).toList(),
                page.total(),
                Long.toHexString(digest.get()),
                page.next());
    }

    private static long version(List<Sibling> siblings) {
        long version = 0;
        for (Sibling sibling : siblings) version += Hash.join(sibling.origin().hash(), sibling.version());
        return version;
    }

    private static ValueInfo value(CollectionType type, Sibling sibling, int maxBytes, String writer) {
        byte[] bytes = type.bytesOf(sibling);
        int size = bytes.length;
        byte[] shown = Arrays.copyOf(bytes, Math.min(size, maxBytes));
        boolean isCut = shown.length < size;
        CharBuffer text = CharBuffer.allocate(shown.length);
        boolean isText = !StandardCharsets.UTF_8
                        .newDecoder()
                        .decode(ByteBuffer.wrap(shown), text, !isCut)
                        .isError()
                && text.flip().chars().allMatch(c -> !Character.isISOControl(c) || c == '\n' || c == '\r' || c == '\t');
        return new ValueInfo(
                isText ? text.toString() : Base64.getEncoder().encodeToString(shown),
                isText ? "text" : "base64",
                size,
                isCut,
                writer,
                sibling.deadlineMillis() == 0
                        ? ""
                        : Instant.ofEpochMilli(sibling.deadlineMillis()).toString());
    }
}
