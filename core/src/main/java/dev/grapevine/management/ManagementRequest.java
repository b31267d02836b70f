package dev.grapevine.management;

import dev.grapevine.membership.Member;
import dev.grapevine.wire.Wire;
import java.util.List;

/**
 * A request of an operator. An empty name selects everything.
 *
 * @param <R> the response
 */
public sealed interface ManagementRequest<R extends Record> {
    /** @param all whether to ask all members */
    record Health(boolean all) implements ManagementRequest<HealthReport> {}

    /** @param status as in {@link MembersReport.MemberInfo}; empty for any */
    record Members(String status, Paging paging) implements ManagementRequest<MembersReport> {}

    /** @param member the only one to list, with all its evidence; empty for all */
    record Overview(String member) implements ManagementRequest<OverviewReport> {}

    /** @param member whose measurements to report; empty for the one that is asked */
    record History(String member) implements ManagementRequest<HistoryReport> {}

    record Writable() implements ManagementRequest<WritableReport> {}

    record Why(String member) implements ManagementRequest<WhyReport> {}

    /** @param key whose owner to report; empty for none */
    record Rings(String ring, String key) implements ManagementRequest<RingsReport> {}

    /** @param prefix of the collections' names */
    record State(String prefix, Paging paging) implements ManagementRequest<StateReport> {}

    /** Reads entries. Values are complete if a single key is selected, and otherwise cut to their first bytes. */
    record Entries(Selection selection, Paging paging) implements ManagementRequest<EntriesReport> {}

    record Topics(String topic, Paging paging) implements ManagementRequest<TopicsReport> {}

    record Services(String service, Paging paging) implements ManagementRequest<ServicesReport> {}

    record Coordination(CoordinationReport.Part part, String group, String name, Paging paging)
            implements ManagementRequest<CoordinationReport> {}

    /**
     * Has all members compare their replicas, for at most this long. A tool repeats it until the report is finished.
     *
     * @param run the same in all repetitions
     */
    record VerifyState(long run, long timeoutMillis) implements ManagementRequest<VerifyReport> {}

    record Keys() implements ManagementRequest<KeysReport> {}

    /** @param from the {@code next} of the previous page; empty for the first */
    record Export(List<String> collections, boolean ofSetAside, String from)
            implements ManagementRequest<ExportReport> {}

    record ListSetAside() implements ManagementRequest<SetAsideReport> {}

    /**
     * A part of the input of a later {@link Write}, with the same permissions. The member holds it for at least a minute.
     *
     * @param id chosen at random by the tool
     */
    record Upload(long id, long offset, String base64) implements ManagementRequest<UploadReport> {
        /** How much fits a request. */
        public static final int MAX_BYTES = 180 << 10;
    }

    /**
     * A request about the network. The event loop answers it at once, so it works while all other threads are stuck, and its response
     * fits a datagram, so that UDP alone or TCP alone is enough. A tool repeats it until it has its answers.
     */
    sealed interface Diagnostic<R extends Record> extends ManagementRequest<R> {
        /** The most bytes of list items in a datagram, so that it passes any path. One item is always allowed. */
        int MAX_DATAGRAM_ITEM_BYTES = 400;
    }

    record Identify() implements Diagnostic<IdentityReport> {}

    /** @param offset the position in the member list to start at */
    record ListPeers(int offset) implements Diagnostic<PeersReport> {
        public ListPeers {
            if (offset < 0) throw new IllegalArgumentException("offset must not be negative: " + offset);
        }
    }

    /**
     * Checks the path to a port of the requester's own host.
     *
     * @param run the same in all repetitions, which share one check
     */
    record CheckBack(int run, int port) implements Diagnostic<PathsReport> {
        public CheckBack {
            if (port < 1 || port > 0xFFFF) throw new IllegalArgumentException("port must be in 1..65535: " + port);
        }
    }

    /** Like {@link CheckBack}, for the paths to these members. */
    record CheckPeers(int run, List<String> names) implements Diagnostic<PathsReport> {
        public static final int MAX_NAMES = 16;

        public CheckPeers {
            if (names.size() > MAX_NAMES) throw new IllegalArgumentException("too many names: " + names.size());
            for (String name : names) Wire.checkName("member name", name, Member.MAX_NAME_BYTES);
        }
    }

    /** A request that changes something. */
    sealed interface Write extends ManagementRequest<WriteReport> {
        Mode mode();
    }

    record ForceLeave(List<String> members, Mode mode) implements Write {}

    record Delete(Selection selection, Mode mode) implements Write {}

    /** @param bytes 0 to go back to the application's quota */
    record SetQuota(String collection, long bytes, Mode mode) implements Write {}

    record Import(long upload, boolean overwrites, Mode mode) implements Write {}

    /**
     * @param type as in {@link Selection}
     * @param key one for a map, and none otherwise
     * @param upload the value
     * @param timeToLiveMillis 0 for no expiry
     */
    record Put(String collection, String type, List<String> key, long upload, long timeToLiveMillis, Mode mode)
            implements Write {}

    record ImportSetAside(List<String> collections, boolean overwrites, Mode mode) implements Write {}

    record DiscardSetAside(List<String> collections, Mode mode) implements Write {}

    record InstallKey(Key key, Mode mode) implements Write {}

    record UseKey(String fingerprint, Mode mode) implements Write {}

    record RemoveKey(String fingerprint, Mode mode) implements Write {}

    /** @param group may be empty unless several have a job of that name */
    record ControlJob(String group, String job, JobAction action, Mode mode) implements Write {}

    enum JobAction {
        TRIGGER,
        PAUSE,
        RESUME,
        CANCEL
    }

    /**
     * @param group may be empty unless several have a lock of that name
     * @param token the fencing token of the hold; 0 for the present one
     */
    record ReleaseLock(String group, String lock, long token, Mode mode) implements Write {}

    /** Whether a {@link Write} is carried out. */
    enum Mode {
        DRY_RUN,
        IF_SAFE,
        FORCE
    }

    /**
     * Entries of one collection.
     *
     * @param type as in {@link StateReport.CollectionInfo}; may be empty unless several types share the name
     * @param keys empty for all that have the prefix
     */
    record Selection(String collection, String type, String prefix, List<String> keys) {}
}
