package dev.grapevine.node.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.grapevine.RejectedException;
import dev.grapevine.StateBackup;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.node.state.Replica;
import dev.grapevine.node.tasks.Waits;
import dev.grapevine.state.StateCommand;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/** Exports and imports for the application, and in separate steps for an operator, who sees the plan first. */
public final class LocalStateBackup implements StateBackup {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final Replica replica;
    private final SetAsideState setAside;
    private final Function<Duration, CompletableFuture<Void>> initialSync;
    private final BooleanSupplier isCurrent;
    private final Importer importer;

    public LocalStateBackup(
            Replica replica,
            SetAsideState setAside,
            Function<Duration, CompletableFuture<Void>> initialSync,
            BooleanSupplier isCurrent) {
        this.isCurrent = isCurrent;
        this.replica = replica;
        this.setAside = setAside;
        this.initialSync = initialSync;
        this.importer = new Importer(replica);
    }

    @Override
    public long exportTo(OutputStream out, String... collections) throws IOException {
        AtomicBoolean wasCurrent = new AtomicBoolean(isCurrent());
        long keys = write(
                from -> {
                    ExportPage page = exportPage(List.of(collections), from);
                    if (!isExportCurrent(from)) wasCurrent.set(false);
                    return page;
                },
                out);
        if (!wasCurrent.get()) throw notCurrent("the export may be incomplete: make it on another member");
        return keys;
    }

    /** Returns whether the replica has been synced and loaded, and does not lag. */
    public boolean isCurrent() {
        return isCurrent.getAsBoolean();
    }

    /** Returns whether the replica is current, and has set nothing aside since the first page of the export with this cursor. */
    public boolean isExportCurrent(String from) {
        return isCurrent() && (from.isEmpty() || from.startsWith(cursorPrefix()));
    }

    private String cursorPrefix() {
        return setAside.events() + " ";
    }

    private RejectedException notCurrent(String consequence) {
        return new RejectedException(
                RejectionReason.CONFLICT, "the replica of " + replica.owner() + " is not current, so " + consequence);
    }

    @Override
    public long exportSetAsideTo(OutputStream out, String... collections) throws IOException {
        return write(from -> exportSetAsidePage(List.of(collections), from), out);
    }

    private static long write(Function<String, ExportPage> pages, OutputStream out) throws IOException {
        long keys = 0;
        String from = "";
        do {
            ExportPage page = pages.apply(from);
            out.write(page.text().getBytes(UTF_8));
            keys += page.keys();
            from = page.next();
        } while (!from.isEmpty());
        out.flush();
        return keys;
    }

    public ExportPage exportPage(List<String> collections, String from) {
        if (!replica.driver().closed().isDone())
            replica.afterAcceptedWrites(() -> CompletableFuture.completedFuture(true))
                    .join();
        int keyStart = from.indexOf(' ') + 1;
        String prefix = from.isEmpty() ? cursorPrefix() : from.substring(0, keyStart);
        ExportPage page = ExportPage.of(new ReplicaSource(replica), collections, from.substring(keyStart), nowMillis());
        return page.next().isEmpty() ? page : new ExportPage(page.text(), page.keys(), prefix + page.next());
    }

    public ExportPage exportSetAsidePage(List<String> collections, String from) {
        return ExportPage.of(setAside.snapshot(), collections, from, nowMillis());
    }

    private long nowMillis() {
        return replica.driver().epochMillis();
    }

    @Override
    public CompletableFuture<Imported> importFrom(InputStream in, Existing existing) throws IOException {
        return run(read(in, Objects.requireNonNull(existing, "existing must not be null")));
    }

    @Override
    public CompletableFuture<Imported> importSetAside(Existing existing, String... collections) {
        return run(readSetAside(List.of(collections), Objects.requireNonNull(existing, "existing must not be null")));
    }

    private CompletableFuture<Imported> run(Supplier<ImportPlan> planner) {
        return catchUp(TIMEOUT).thenCompose(done -> {
            if (isCurrent()) return apply(planner.get(), TIMEOUT);
            throw notCurrent("others may have newer values: try again, or use 'grapevine state import --force'");
        });
    }

    /** Must precede a plan: a replica that lags would overwrite keys that exist, and add to a counter what it has already. */
    public CompletableFuture<Void> catchUp(Duration timeout) {
        return initialSync.apply(timeout);
    }

    /** Checks a text, and returns what plans its import. */
    public Supplier<ImportPlan> read(InputStream in, Existing existing) throws IOException {
        List<Item> items = ExportParser.parse(in, replica.machine().quotas().limitBytes(), nowMillis());
        return () -> importer.plan(items, existing, plan -> {});
    }

    /** Like {@link #read}, for what is set aside now. */
    public Supplier<ImportPlan> readSetAside(List<String> collections, Existing existing) {
        SetAsideSource source = setAside.snapshot();
        List<Item> items = source.latestItems(collections);
        // Neither value of a counter includes the other, so only the operator can give one up.
        return () -> importer.plan(
                items,
                existing,
                plan -> discard(source.partsOf(collections).stream()
                        .filter(part -> !plan.keptCounters.contains(part.collection()))
                        .filter(part -> !source.hasEarlierCounterValue(part))
                        .toList()));
    }

    /** Like {@link #read}, for one value. That of a set is its element. */
    public Supplier<ImportPlan> readValue(
            String type, String collection, String key, byte[] value, long timeToLiveMillis) {
        if (timeToLiveMillis < 0 || timeToLiveMillis > StateCommand.Write.MAX_TIME_TO_LIVE_MILLIS)
            throw new IllegalArgumentException("the time to live must be positive and at most 1000 years");
        long deadlineMillis = timeToLiveMillis == 0 ? 0 : nowMillis() + timeToLiveMillis;
        Item item = ExportParser.item(ExportParser.typeNamed(type), collection, key, value, deadlineMillis, 0);
        return () -> importer.plan(List.of(item), Existing.OVERWRITE, plan -> {});
    }

    /** @param timeout of the wait for the other members, once all is written */
    public CompletableFuture<Imported> apply(ImportPlan plan, Duration timeout) {
        return importer.apply(plan, timeout);
    }

    @Override
    public List<SetAside> setAside() {
        return setAside.summary();
    }

    @Override
    public void discardSetAside(String... collections) {
        discard(setAside.snapshot().partsOf(List.of(collections)));
    }

    private void discard(List<SetAsidePart> parts) {
        Waits.throwIfClosed(replica.driver(), "discard what was set aside");
        replica.driver().read(() -> {
            setAside.discard(parts);
            return true;
        });
    }
}
