package dev.grapevine.testkit;

import dev.grapevine.sim.Simulation;
import dev.grapevine.store.Disk;
import dev.grapevine.store.SimulatedStorage;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The disk of one host, with its faults. The directories belong to the whole simulation, like volumes. */
final class VirtualDisk {
    private final Simulation simulation;
    private final VirtualTime time;
    private final Map<Path, VirtualDirectory> directories;
    private final List<Duration> slowdowns = new ArrayList<>(); // one for each fault; the longest counts
    private int fillings;
    private @Nullable Mount mount; // of the latest process that has a data directory

    /** One process's use of the disk. It begins before the process has a driver. */
    private final class Mount implements SimulatedStorage {
        private final List<Runnable> untilStart = new ArrayList<>();
        private @Nullable VirtualDriver process;
        private @Nullable VirtualDirectory directory;
        private @Nullable Runnable afterFsync;
        private long fsyncs;

        @Override
        public Disk open(Path path) throws IOException {
            VirtualDirectory opened =
                    directories.computeIfAbsent(path.toAbsolutePath().normalize(), VirtualDirectory::new);
            opened.lock(() -> fillings > 0);
            directory = opened;
            return opened;
        }

        @Override
        public long nowNanos() {
            return simulation.nowNanos();
        }

        @Override
        public void after(long nanos, Runnable task) {
            if (process == null) untilStart.add(() -> after(nanos, task));
            else time.after(Duration.ofNanos(nanos), process, "the write-ahead log", task);
        }

        @Override
        public void afterFsyncTime(Runnable task) {
            if (slowdowns.isEmpty()) {
                task.run();
                return;
            }
            afterFsync = task;
            long fsync = ++fsyncs;
            after(Collections.max(slowdowns).toNanos(), () -> {
                if (fsync == fsyncs) endFsync();
            });
        }

        private void endFsync() {
            if (afterFsync != null) after(0, afterFsync);
            afterFsync = null;
        }

        @Override
        public boolean hasCrashed() {
            return process != null && process.hasCrashed();
        }
    }

    VirtualDisk(Simulation simulation, VirtualTime time, Map<Path, VirtualDirectory> directories) {
        this.simulation = simulation;
        this.time = time;
        this.directories = directories;
    }

    /** Returns the storage of the process that is starting. */
    SimulatedStorage mount() {
        mount = new Mount();
        return mount;
    }

    void onStart(VirtualDriver process) {
        if (mount != null && mount.process != null) mount = null; // that of an earlier process
        if (mount == null) return;
        mount.process = process;
        mount.untilStart.forEach(Runnable::run);
        mount.untilStart.clear();
    }

    void losePower(RandomGenerator random) {
        if (mount != null && mount.directory != null) mount.directory.losePower(random);
    }

    Fault fill() {
        fillings++;
        return new Fault(() -> fillings--);
    }

    Fault slowDown(Duration perFsync) {
        slowdowns.add(perFsync);
        return new Fault(() -> {
            slowdowns.remove(perFsync);
            if (slowdowns.isEmpty() && mount != null) mount.endFsync();
        });
    }
}
