package dev.grapevine.bench.service;

import dev.grapevine.bench.harness.Callers;
import dev.grapevine.bench.harness.Request;
import dev.grapevine.bench.harness.Worker;
import dev.grapevine.bench.library.Peer;
import dev.grapevine.bench.library.Profile;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** What a member does for the workloads that read a large collection. Each read checks its result. */
final class Reads {
    private static final int WRITER = 1; // not the reader, which must get its values from the network
    private static final int WRITE_BATCH = 1000;
    private static final long BATCH_NANOS = 100_000; // so that reading the clock costs nothing beside a fast read

    /** Returns when this member has all entries of the collection that the workload reads. */
    record Fill(Workload workload, int entries) implements Request.Action {
        @Override
        public void perform(Worker worker) throws Exception {
            boolean isSet = workload == Workload.SET_PASS;
            worker.once(isSet ? Set.class : Map.class, () -> {
                if (worker.placement().index() == WRITER) write(worker.peer(), isSet);
                Iterable<String> set = isSet ? worker.peer().set(Set.of()) : Set.of();
                Map<String, Profile> map = isSet ? Map.of() : worker.peer().profiles(Map.of());
                while ((isSet ? count(set) : map.size()) < entries) Thread.sleep(200);
                return true;
            });
        }

        private void write(Peer peer, boolean isSet) {
            for (int first = 0; first < entries; first += WRITE_BATCH) {
                Map<String, Profile> batch = new HashMap<>();
                for (int id = first; id < Math.min(entries, first + WRITE_BATCH); id++)
                    batch.put(key(id), Profile.of(id));
                if (isSet) peer.set(batch.keySet());
                else peer.profiles(batch);
            }
        }
    }

    /** Returns the reads per second of one thread. */
    record Run(Workload workload, int entries, int millis) implements Request<Double> {
        @Override
        public Double run(Worker worker) throws Exception {
            Callers.Step read = worker.once(workload, () -> open(worker.peer()));
            long start = System.nanoTime();
            long now = start;
            long count = 0;
            int batch = 1;
            do {
                for (int i = 0; i < batch; i++) read.run();
                count += batch;
                long before = now;
                now = System.nanoTime();
                if (now - before < BATCH_NANOS) batch *= 2;
            } while (now - start < TimeUnit.MILLISECONDS.toNanos(millis));
            return count * 1e9 / (now - start);
        }

        private Callers.Step open(Peer peer) {
            if (workload == Workload.SET_PASS) {
                Iterable<String> set = peer.set(Set.of());
                return () -> check(count(set), entries);
            }
            Map<String, Profile> map = peer.profiles(Map.of());
            if (workload == Workload.MAP_SIZE) return () -> check(map.size(), entries);
            if (workload == Workload.MAP_PASS) return () -> check(sumOfIds(map), entries * (entries - 1L) / 2);
            String[] keys = IntStream.range(0, entries).mapToObj(Reads::key).toArray(String[]::new);
            return () -> {
                int id = Callers.random(entries);
                Profile profile = map.get(keys[id]);
                check(profile == null ? -1 : profile.id(), id);
            };
        }
    }

    private Reads() {}

    private static String key(int id) {
        return "user-" + id;
    }

    private static long count(Iterable<String> set) {
        long count = 0;
        for (String element : set) if (!element.isEmpty()) count++;
        return count;
    }

    private static long sumOfIds(Map<String, Profile> map) {
        long sum = 0;
        for (Map.Entry<String, Profile> entry : map.entrySet())
            sum += entry.getValue().id();
        return sum;
    }

    private static void check(long read, long expected) {
        if (read != expected) throw new IllegalStateException("read " + read + " instead of " + expected);
    }
}
