package dev.grapevine.store;

import java.io.IOException;
import java.nio.file.Path;

/** What a simulation gives the {@link WriteAheadLog} of one process in place of files, a clock and a thread. */
public interface SimulatedStorage {
    /** Locks a directory, and creates it if it is missing. Its operations take no time. */
    Disk open(Path directory) throws IOException;

    /** Returns the virtual time, in nanoseconds. */
    long nowNanos();

    /** Runs a task as code of the process, never on the caller's stack. */
    void after(long nanos, Runnable task);

    /** Runs a task as code of the process, after the time that an fsync takes. */
    void afterFsyncTime(Runnable task);

    /** Returns whether the process has crashed, so that it must write nothing more. */
    boolean hasCrashed();
}
