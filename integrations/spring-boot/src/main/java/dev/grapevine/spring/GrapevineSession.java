package dev.grapevine.spring;

import dev.grapevine.Codec;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.session.Session;
import org.springframework.session.SessionIdGenerator;

/** One request's copy of a session. It decodes an attribute when that is first read, and notes what must be saved. */
final class GrapevineSession implements Session {
    private static final Logger LOG = LoggerFactory.getLogger(GrapevineSession.class);

    /**
     * What all sessions of a repository share.
     *
     * @param clock the node's wall clock, in milliseconds
     * @param unsavedIds the key for each id that a running request has changed, since it may log out before it saves. Thread-safe and weak
     * @param onAccess learns of the new time of access of a stored session, before that is saved. It does not wait for other nodes
     */
    record Settings(
            Codec<Object> codec,
            SessionIdGenerator ids,
            LongSupplier clock,
            Map<String, String> unsavedIds,
            ObjLongConsumer<SessionStore.Stored> onAccess) {
        String newId() {
            String id = ids.generate();
            if (!SessionStore.isValidId(id))
                throw new IllegalStateException("the SessionIdGenerator must return 1 to 80 printable characters");
            return id;
        }
    }

    /** What a save must write. A null value removes its attribute, and a null timeout stays as it is. */
    record Changes(
            String id, long accessedMillis, @Nullable Duration timeout, Map<String, byte @Nullable []> attributes) {
        boolean isOnlyAccess(String storedId) {
            return id.equals(storedId) && timeout == null && attributes.isEmpty();
        }

        Changes accessedNoEarlierThan(long millis) {
            return new Changes(id, Math.max(millis, accessedMillis), timeout, attributes);
        }

        SessionData applyTo(SessionData data, long nowMillis) {
            SessionData changed = timeout == null ? data : data.withTimeout(timeout, nowMillis);
            for (Map.Entry<String, byte @Nullable []> attribute : attributes.entrySet())
                changed = changed.withAttribute(attribute.getKey(), attribute.getValue(), nowMillis);
            return changed;
        }
    }

    private final Settings settings;
    private final Instant loaded = Instant.now();
    private final Map<String, Optional<Object>> decoded = new HashMap<>();
    private final Set<String> changed = new TreeSet<>();
    private final Set<String> encoded = new TreeSet<>(); // of those, for a save, and not set again since
    private SessionStore.Stored stored;
    private boolean isNew;
    private String id;
    private long accessedMillis;
    private @Nullable Duration changedTimeout;

    GrapevineSession(SessionStore.Stored stored, Settings settings) {
        this.stored = stored;
        this.settings = settings;
        id = stored.id();
        accessedMillis = stored.accessedMillis();
    }

    static GrapevineSession create(Duration timeout, Settings settings) {
        String id = settings.newId();
        long nowMillis = settings.clock().getAsLong();
        GrapevineSession session = new GrapevineSession(
                new SessionStore.Stored(id, id, nowMillis, SessionData.create(timeout, nowMillis)), settings);
        session.isNew = true;
        return session;
    }

    /** Returns the session as it was created, read or last saved. */
    synchronized SessionStore.Stored stored() {
        return stored;
    }

    synchronized boolean isNew() {
        return isNew;
    }

    /**
     * Encodes what has changed since the last save.
     *
     * @throws IllegalArgumentException if the codec rejects an attribute
     */
    synchronized Changes changes() {
        Map<String, byte @Nullable []> attributes = new TreeMap<>();
        for (String name : changed) {
            Object value = getAttribute(name);
            try {
                attributes.put(name, value == null ? null : settings.codec().encode(value));
            } catch (IOException e) {
                throw new IllegalArgumentException("cannot store the session attribute " + name + ": " + e, e);
            }
        }
        encoded.addAll(changed);
        return new Changes(id, accessedMillis, changedTimeout, attributes);
    }

    /** What another thread of the request has changed during the save is left for the next one. */
    synchronized void onSaved(SessionStore.Stored saved) {
        stored = saved;
        accessedMillis = saved.accessedMillis(); // or the request's next save would set back a later one's time
        isNew = false;
        changed.removeAll(encoded);
        encoded.clear();
        Duration savedTimeout = saved.data().timeout();
        if (changedTimeout != null && changedTimeout.toMillis() == savedTimeout.toMillis()) changedTimeout = null;
    }

    @Override
    public synchronized String getId() {
        return id;
    }

    @Override
    public synchronized String changeSessionId() {
        id = settings.newId();
        settings.unsavedIds().put(id, stored.key());
        return id;
    }

    @Override
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
    public synchronized <T> @Nullable T getAttribute(String name) {
        return (T) decoded.computeIfAbsent(name, this::decode).orElse(null);
    }

    /** An attribute of another version of the application must not fail each request until the user deletes the cookie. */
    private Optional<Object> decode(String name) {
        byte[] bytes = stored.data().attribute(name);
        try {
            return bytes == null
                    ? Optional.empty()
                    : Optional.ofNullable(settings.codec().decode(bytes.clone()));
        } catch (IOException | RuntimeException e) {
            LOG.warn("the session attribute {} counts as absent, since it cannot be decoded: {}", name, e.toString());
            return Optional.empty();
        }
    }

    @Override
    public synchronized Set<String> getAttributeNames() {
        Set<String> names = stored.data().attributeNames();
        decoded.forEach((name, value) -> {
            if (value.isPresent()) names.add(name);
            else names.remove(name);
        });
        return names;
    }

    @Override
    public synchronized void setAttribute(String name, @Nullable Object value) {
        decoded.put(name, Optional.ofNullable(value));
        changed.add(name);
        encoded.remove(name);
    }

    @Override
    public void removeAttribute(String name) {
        setAttribute(name, null);
    }

    @Override
    public synchronized Instant getCreationTime() {
        return Instant.ofEpochMilli(stored.data().createdMillis());
    }

    /** Spring passes the system's time for "now". The node's clock takes its place, since that is virtual in a simulation. */
    @Override
    public synchronized void setLastAccessedTime(Instant time) {
        long nowMillis = settings.clock().getAsLong();
        accessedMillis = time.isBefore(loaded) ? Math.max(1, Math.min(time.toEpochMilli(), nowMillis)) : nowMillis;
        if (!isNew) settings.onAccess().accept(stored, accessedMillis);
    }

    @Override
    public synchronized Instant getLastAccessedTime() {
        return Instant.ofEpochMilli(accessedMillis);
    }

    @Override
    public synchronized void setMaxInactiveInterval(Duration interval) {
        changedTimeout = interval;
    }

    @Override
    public synchronized Duration getMaxInactiveInterval() {
        return changedTimeout == null ? stored.data().timeout() : changedTimeout;
    }

    @Override
    public synchronized boolean isExpired() {
        Duration timeout = getMaxInactiveInterval();
        return !timeout.isNegative() && settings.clock().getAsLong() - accessedMillis >= timeout.toMillis();
    }
}
