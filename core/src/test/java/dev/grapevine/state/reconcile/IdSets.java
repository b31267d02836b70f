package dev.grapevine.state.reconcile;

import java.util.Arrays;
import java.util.random.RandomGenerator;

/** Two sets of random ids with a given number of differences. */
record IdSets(long[] local, long[] remote, long[] localOnly, long[] remoteOnly) {
    static IdSets differing(int common, int localOnly, int remoteOnly, RandomGenerator random) {
        long[] ids = new long[common + localOnly + remoteOnly];
        for (int i = 0; i < ids.length; i++) ids[i] = random.nextLong() >>> 16;
        long[] local = Arrays.copyOf(ids, common + localOnly);
        long[] remote = Arrays.copyOf(ids, common + remoteOnly);
        System.arraycopy(ids, common + localOnly, remote, common, remoteOnly);
        return new IdSets(
                local,
                remote,
                Arrays.copyOfRange(local, common, local.length),
                Arrays.copyOfRange(remote, common, remote.length));
    }

    static IdMap of(long[] ids) {
        IdMap map = new IdMap(0);
        for (long id : ids) map.put(id, 0);
        return map;
    }
}
