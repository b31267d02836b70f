package dev.grapevine.spring;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth;
import dev.grapevine.WriteResult;
import dev.grapevine.runtime.ExtensionHost;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.PrincipalNameIndexResolver;
import org.springframework.session.Session;
import org.springframework.session.SessionIdGenerator;
import org.springframework.session.events.SessionCreatedEvent;
import org.springframework.session.events.SessionDeletedEvent;
import org.springframework.session.events.SessionExpiredEvent;

/**
 * Spring Session on replicated state. A read is local, and a change waits for the other members ({@link BoundedStaleness}).
 * A request that changes nothing replicates only its time, and does not wait. Thread-safe.
 */
final class GrapevineSessionRepository
        implements FindByIndexNameSessionRepository<GrapevineSession>, SmartInitializingSingleton, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(GrapevineSessionRepository.class);
    private static final Set<String> PRINCIPAL_ATTRIBUTES =
            Set.of(PRINCIPAL_NAME_INDEX_NAME, "SPRING_SECURITY_CONTEXT");

    private static final long RESOLUTION_MILLIS = 1_000;

    private final Grapevine node;
    private final SessionStore store;
    private final BoundedStaleness staleness;
    private final GrapevineSession.Settings settings;
    private final Duration timeout;
    private final ApplicationEventPublisher events;
    private final PrincipalNameIndexResolver<Session> principals = new PrincipalNameIndexResolver<>();
    private @Nullable SessionSweeper sweeper;

    /** @param timeout of new sessions; negative if they never expire */
    GrapevineSessionRepository(
            Grapevine node,
            String namespace,
            Duration timeout,
            Codec<Object> codec,
            SessionIdGenerator ids,
            ApplicationEventPublisher events) {
        this.node = node;
        this.timeout = timeout;
        this.events = events;
        store = new SessionStore(node, namespace);
        staleness = new BoundedStaleness(node);
        settings = new GrapevineSession.Settings(
                codec,
                ids,
                ExtensionHost.of(node).driver()::epochMillis,
                Collections.synchronizedMap(new WeakHashMap<>()),
                this::onAccess);
    }

    /** An access counts from the start of its request, or the session could expire while the request runs. */
    private void onAccess(SessionStore.Stored read, long millis) {
        if (millis <= read.accessedMillis() || !needsTouch(read, millis)) return;
        // Not if the session has timed out meanwhile, and by its present timeout.
        if (!(store.find(read.id()) instanceof SessionStore.Stored current) || current.accessedMillis() == 0) return;
        if (millis <= current.accessedMillis() || !needsTouch(current, millis)) return;
        var unused = touch(current, millis);
    }

    private CompletableFuture<WriteResult> touch(SessionStore.Stored current, long millis) {
        return store.touch(
                current.key(),
                millis,
                current.accessedMillis(),
                current.data().timeout(),
                settings.clock().getAsLong());
    }

    @Override
    public void afterSingletonsInstantiated() {
        sweeper = new SessionSweeper(node, store, staleness, this::publish);
    }

    @Override
    public GrapevineSession createSession() {
        return GrapevineSession.create(timeout, settings);
    }

    @Override
    public @Nullable GrapevineSession findById(String id) {
        staleness.awaitReadable();
        SessionStore.Stored stored = store.find(id);
        if (stored == null || stored.accessedMillis() == 0) return null;
        GrapevineSession session = new GrapevineSession(stored, settings);
        return session.isExpired() ? null : session;
    }

    @Override
    public Map<String, GrapevineSession> findByIndexNameAndIndexValue(String index, String value) {
        Map<String, GrapevineSession> sessions = new TreeMap<>();
        if (!PRINCIPAL_NAME_INDEX_NAME.equals(index)) return sessions;
        staleness.awaitReadable();
        for (String id : store.idsOf(value))
            if (findById(id) instanceof GrapevineSession session) sessions.put(id, session);
        return sessions;
    }

    @Override
    public void deleteById(String id) {
        staleness.awaitReadable();
        String key = store.lastKeyOf(id); // first, since a new session gets its key only when it is saved
        if (key == null) key = settings.unsavedIds().get(id);
        if (key == null || !store.hasRoot(key)) return;
        Duration left = store.keyOf(id) == null ? timeout : store.dataOf(id).timeout();
        staleness.awaitVisible(BoundedStaleness.join(store.delete(key, left)));
    }

    @Override
    public void save(GrapevineSession session) {
        GrapevineSession.Changes changes = session.changes();
        SessionStore.Stored before = session.stored();
        if (session.isNew()) {
            List<NodeHealth.Reason> full = store.reasons();
            if (!full.isEmpty()) throw new IllegalStateException(full.getFirst().message());
            write(session, changes, new SessionStore.Stored(changes.id(), "", 0, before.data()));
            return;
        }
        if (changes.isOnlyAccess(before.id()) && !needsTouch(before, changes.accessedMillis())) return;
        staleness.awaitReadable();
        SessionStore.Stored current = store.find(before.id());
        if (current == null) {
            LOG.debug("a request's changes are dropped: its session has ended, or has another id");
            return;
        }
        // The application, or a clock that is behind, may set back the time that it has read, but not a later one.
        boolean isSetBack = changes.accessedMillis() < before.accessedMillis()
                && current.accessedMillis() <= before.accessedMillis();
        write(session, isSetBack ? changes : changes.accessedNoEarlierThan(current.accessedMillis()), current);
    }

    /** @param current has an empty id if the session is new */
    private void write(GrapevineSession session, GrapevineSession.Changes changes, SessionStore.Stored current) {
        long nowMillis = settings.clock().getAsLong();
        String key = current.key();
        String id = changes.id();
        boolean hasNewId = !id.equals(current.id());
        SessionData data = changes.applyTo(current.data(), nowMillis);
        var saved = new SessionStore.Stored(key, id, changes.accessedMillis(), data);

        boolean hasNewTimeout = !data.timeout().equals(current.data().timeout());
        WriteResult last = null;
        if (needsTouch(current, changes.accessedMillis()) || hasNewTimeout) {
            var touch = store.touch(key, changes.accessedMillis(), current.accessedMillis(), data.timeout(), nowMillis);
            if (hasNewId || changes.accessedMillis() < current.accessedMillis()) last = await(touch, null);
        }
        // Each write is accepted before the next is made, so a quota leaves no session that is half there.
        if (hasNewId) last = await(store.addId(id, key), last);
        if (hasNewId || data != current.data())
            last = await(
                    store.update(id, latest -> hasNewId ? data : changes.applyTo(latest, nowMillis), nowMillis), last);
        if (hasNewId || !Collections.disjoint(changes.attributes().keySet(), PRINCIPAL_ATTRIBUTES))
            last = await(
                    store.setPrincipal(id, principals.resolveIndexValueFor(new GrapevineSession(saved, settings))),
                    last);
        if (hasNewId)
            last = await(current.id().isEmpty() ? store.addKey(key) : store.replaceId(current.id(), key), last);

        session.onSaved(saved);
        if (last != null) staleness.awaitVisible(last);
        if (hasNewTimeout && !current.id().isEmpty()) renewExpiry(id);
    }

    /** Until all instances had a new timeout, a parallel request could replace the time of access with one that expires by the old. */
    private void renewExpiry(String id) {
        if (!(store.find(id) instanceof SessionStore.Stored current) || current.accessedMillis() == 0) return;
        staleness.awaitVisible(BoundedStaleness.join(touch(current, current.accessedMillis())));
    }

    /** The requests for one page need not each replicate their time. */
    private static boolean needsTouch(SessionStore.Stored stored, long accessedMillis) {
        Duration timeout = stored.data().timeout();
        long resolution =
                timeout.isNegative() ? RESOLUTION_MILLIS : Math.min(RESOLUTION_MILLIS, timeout.toMillis() / 100);
        return accessedMillis < stored.accessedMillis() || accessedMillis - stored.accessedMillis() > resolution;
    }

    private static @Nullable WriteResult await(
            @Nullable CompletableFuture<WriteResult> write, @Nullable WriteResult last) {
        return write == null ? last : BoundedStaleness.join(write);
    }

    private void publish(SessionSweeper.Event event) {
        var stored = new SessionStore.Stored(
                event.key(), event.id(), settings.clock().getAsLong(), store.dataOf(event.id()));
        Session session = new GrapevineSession(stored, settings);
        events.publishEvent(
                event.end() == null
                        ? new SessionCreatedEvent(this, session)
                        : event.end() == SessionStore.End.EXPIRED
                                ? new SessionExpiredEvent(this, session)
                                : new SessionDeletedEvent(this, session));
    }

    @Override
    public void close() {
        staleness.close();
        if (sweeper != null) sweeper.close();
    }
}
