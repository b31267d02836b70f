package dev.grapevine.bench.harness;

import dev.grapevine.bench.library.Peer;
import java.util.stream.IntStream;

/** Writes a mark to the map, and waits for those of all members. The writes before them have then arrived too. */
public record AwaitWrites(long mark) implements Request.Action {
    @Override
    public void perform(Worker worker) {
        Peer.ReplicatedMap map = worker.peer().map();
        map.put(key(worker.placement().index()), new byte[1]).join();
        Callers.await(() -> IntStream.range(0, worker.placement().count()).allMatch(i -> map.get(key(i)) != null));
    }

    private String key(int member) {
        return "mark-" + member + "-" + mark;
    }
}
