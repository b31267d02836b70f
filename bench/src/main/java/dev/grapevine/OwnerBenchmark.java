package dev.grapevine;

import dev.grapevine.bench.Microbenchmark;
import dev.grapevine.ring.OwnerTable;
import dev.grapevine.ring.OwnerTable.Participant;
import dev.grapevine.ring.Slots;
import java.util.Optional;
import java.util.stream.IntStream;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Setup;

/** The lookup in {@link Ring#owner}, without the check of the lease. */
public class OwnerBenchmark extends Microbenchmark {
    @Param({"5", "1000"})
    int members;

    private OwnerTable table = OwnerTable.EMPTY;
    private String[] keys = {};
    private int next;

    /** Creates the members and 100,000 keys. */
    @Setup
    public void setUp() {
        table = new OwnerTable(IntStream.range(0, members)
                .mapToObj(i -> new Participant("member-" + i, 1, ""))
                .sorted((one, other) -> one.name().compareTo(other.name()))
                .toList());
        keys = IntStream.range(0, 100_000).mapToObj(i -> "order-" + i).toArray(String[]::new);
    }

    /** Finds the owner of the next key. */
    @Benchmark
    public Optional<String> owner() {
        next = next + 1 == keys.length ? 0 : next + 1;
        return table.owner(Slots.of(keys[next], 42));
    }
}
