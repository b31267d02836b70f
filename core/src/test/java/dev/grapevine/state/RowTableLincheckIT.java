package dev.grapevine.state;

import java.util.HashMap;
import java.util.Map;
import org.jetbrains.lincheck.datastructures.IntGen;
import org.jetbrains.lincheck.datastructures.ModelCheckingOptions;
import org.jetbrains.lincheck.datastructures.Operation;
import org.jetbrains.lincheck.datastructures.Param;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The table behind lock-free reads of replicated state, with one writer, is a linearizable map. */
@Tag("long")
@Param(name = "key", gen = IntGen.class, conf = "4:9")
@Param(name = "value", gen = IntGen.class)
public class RowTableLincheckIT {
    /** One short of the size at which the table builds its index and grows. */
    private static final int INITIAL_KEYS = 7;

    private record Row(int key, int value) {}

    private final RowTable<Integer, Row> table = new RowTable<>() {
        @Override
        boolean hasKey(Row row, Integer key) {
            return row.key() == key;
        }

        @Override
        int hashOfKeyIn(Row row) {
            return hash(row.key());
        }
    };

    public RowTableLincheckIT() {
        for (int key = 0; key < INITIAL_KEYS; key++) put(key, -1);
    }

    /** Collides for every other key. */
    private static int hash(int key) {
        return key << 31;
    }

    @Operation(nonParallelGroup = "writer")
    public final void put(@Param(name = "key") int key, int value) {
        int number = table.find(hash(key), key);
        if (number == RowTable.NONE) table.add(hash(key), new Row(key, value));
        else table.set(number, new Row(key, value));
    }

    @Operation(nonParallelGroup = "writer")
    public void remove(@Param(name = "key") int key) {
        int number = table.find(hash(key), key);
        if (number != RowTable.NONE) table.remove(hash(key), number);
    }

    @Operation
    public Integer get(@Param(name = "key") int key) {
        Row row = table.get(hash(key), key);
        return row == null ? null : row.value();
    }

    public static class Model {
        private final Map<Integer, Integer> map = new HashMap<>();

        public Model() {
            for (int key = 0; key < INITIAL_KEYS; key++) map.put(key, -1);
        }

        public void put(int key, int value) {
            map.put(key, value);
        }

        public void remove(int key) {
            map.remove(key);
        }

        public Integer get(int key) {
            return map.get(key);
        }
    }

    @Test
    void readsAreLinearizable() {
        new ModelCheckingOptions()
                .iterations(15)
                .invocationsPerIteration(200)
                .actorsBefore(1)
                .actorsPerThread(4)
                .actorsAfter(1)
                .sequentialSpecification(Model.class)
                .check(getClass());
    }
}
