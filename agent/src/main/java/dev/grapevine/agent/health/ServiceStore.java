package dev.grapevine.agent.health;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.grapevine.NodeHealth;
import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.NodeHealth.Reason;
import dev.grapevine.agent.http.Json;
import dev.grapevine.state.StorageRecord;
import dev.grapevine.store.StoreKey;
import dev.grapevine.store.WriteAheadLog;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Persists this host's registrations and statuses in a {@link WriteAheadLog}, and reports a damaged or failing log to
 * health. A service shares its record with its checks, because it would pass if only they were lost. Thread-safe.
 */
final class ServiceStore implements NodeHealth.Check, AutoCloseable {
    /**
     * What is known about a service or a check; with nothing but the key, it is deleted. A record is a JSON array of
     * these, so the component names are part of the format.
     *
     * @param check null if it comes from a configuration file, of which only the status is kept
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    record Entry(
            String key,
            @Nullable Registration service,
            @Nullable CheckDefinition check,
            HealthCheck.@Nullable Saved status) {
        static Entry deleted(String key) {
            return new Entry(key, null, null, null);
        }

        static Entry ofService(String id, @Nullable Registration service) {
            return new Entry("service/" + id, service, null, null);
        }

        static Entry ofCheck(String id, @Nullable CheckDefinition check, HealthCheck.@Nullable Saved status) {
            return new Entry(checkKey(id), null, check, status);
        }

        static String checkKey(String id) {
            return "check/" + id;
        }

        /** Returns the key of its record: that of the service that it belongs to, or else its own. */
        private String recordKey() {
            return check == null || check.serviceId().equals(Inventory.NODE)
                    ? key
                    : ofService(check.serviceId(), null).key;
        }
    }

    private final Path directory;
    private final WriteAheadLog log;
    private final Map<String, Entry> entries = new LinkedHashMap<>(); // guarded by this
    private final Map<String, Map<String, Entry>> records = new HashMap<>(); // the same, by record; guarded by this
    private volatile boolean isDamaged;

    /**
     * Loads what it can: a damaged log must not prevent the agent from starting.
     *
     * @throws java.io.UncheckedIOException if the directory is unusable or locked
     */
    ServiceStore(Path dataDirectory) throws IOException {
        directory = dataDirectory.resolve("services").toAbsolutePath();
        Map<StoreKey, byte[]> recovered = new LinkedHashMap<>();
        Path marker = dataDirectory.resolve("has-services"); // outlasts the loss of that whole directory
        boolean wasLost = Files.exists(marker) && !Files.exists(directory);
        log = WriteAheadLog.open(directory, Duration.ZERO, recovered);
        Path damagedCopy = WriteAheadLog.damagedCopy(directory);
        try {
            for (byte[] record : recovered.values())
                for (Entry entry : Json.read(record, Entry[].class)) apply(entry, new LinkedHashSet<>());
            if ((wasLost || log.wasMissing()) && !Files.exists(damagedCopy)) Files.createFile(damagedCopy);
            if (!Files.exists(marker)) Files.createFile(marker);
        } catch (IOException | IllegalArgumentException e) {
            log.close();
            throw new IOException(directory + " cannot be used: " + e.getMessage(), e);
        }
        log.markRepaired(); // the copy is the lasting evidence
        isDamaged = Files.exists(damagedCopy);
    }

    /** Applies an entry, and adds the keys of the records that it changes. */
    private void apply(Entry entry, Set<String> changed) {
        boolean isDelete = entry.service() == null && entry.status() == null;
        Entry before = isDelete ? entries.remove(entry.key()) : entries.put(entry.key(), entry);
        if (entry.equals(before)) return;
        if (before != null) {
            Objects.requireNonNull(records.get(before.recordKey())).remove(entry.key());
            records.remove(before.recordKey(), Map.of());
            changed.add(before.recordKey());
        }
        if (isDelete) return;
        records.computeIfAbsent(entry.recordKey(), key -> new LinkedHashMap<>()).put(entry.key(), entry);
        changed.add(entry.recordKey());
    }

    synchronized Map<String, Entry> entries() {
        return new LinkedHashMap<>(entries);
    }

    /** Writes entries atomically, in the background. */
    synchronized void append(List<Entry> batch) {
        Set<String> changed = new LinkedHashSet<>();
        for (Entry entry : batch) apply(entry, changed);
        if (!changed.isEmpty()) log.append(changed.stream().map(this::encode).toList());
        if (log.needsSnapshot())
            log.offerSnapshot(
                    records.keySet().stream().map(this::encode).toList().iterator());
    }

    private StorageRecord encode(String recordKey) {
        Map<String, Entry> record = records.get(recordKey);
        return new StorageRecord(
                recordKey.getBytes(StandardCharsets.UTF_8), record == null ? null : Json.write(record.values()));
    }

    /** Returns once all entries appended so far are on disk. Concurrent callers share one fsync. */
    void sync() throws IOException {
        try {
            log.flush().get(WriteAheadLog.STALL.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            throw new IOException(e.getCause());
        } catch (TimeoutException e) {
            throw new IOException("the disk does not respond", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    /** Makes an idle log notice that its file was deleted, and write it again. */
    @Override
    public void onSecond() {
        if (isDamaged) isDamaged = Files.exists(WriteAheadLog.damagedCopy(directory));
        append(List.of());
        log.flush();
    }

    /** Nothing shows which changes a damaged log has lost, so that reason lasts until the operator deletes the copy. */
    @Override
    public List<Reason> reasons() {
        List<Reason> reasons = new ArrayList<>(log.reasons(directory, "recent registrations"));
        if (isDamaged)
            reasons.add(new Reason(
                    Kind.SERVICE_NOT_REGISTERED,
                    List.of(),
                    "the saved registrations were corrupt or lost, so services and checks may be missing or outdated:"
                            + " register them again, then delete " + WriteAheadLog.damagedCopy(directory)));
        return reasons;
    }

    /** @throws java.io.UncheckedIOException if changes could not be written */
    @Override
    public void close() {
        append(List.of());
        log.close();
    }
}
