package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.OwnerTable.Participant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

class OwnerTableTest {
    private static List<Participant> equalParticipants(int count) {
        List<Participant> all = new ArrayList<>();
        for (int i = 0; i < count; i++) all.add(new Participant("node-" + i, 1, "zone-" + i % 3));
        return all;
    }

    private static int moved(OwnerTable before, OwnerTable after) {
        int moved = 0;
        for (int slot = 0; slot < OwnerTable.SLOTS; slot++)
            if (!before.owner(slot).equals(after.owner(slot))) moved++;
        return moved;
    }

    private static int slots(OwnerTable table, String name) {
        int slots = 0;
        for (int slot = 0; slot < OwnerTable.SLOTS; slot++)
            if (table.owner(slot).equals(Optional.of(name))) slots++;
        return slots;
    }

    @Test
    void theOwnerIsTheFirstOfAllOwners() {
        Random random = new Random(1);
        for (int step = 0; step < 40; step++) {
            List<Participant> subset = new ArrayList<>();
            int maxWeight = 1 + step % 3;
            for (Participant participant : equalParticipants(30))
                if (random.nextBoolean())
                    subset.add(new Participant(participant.name(), 1 + random.nextInt(maxWeight), participant.zone()));
            OwnerTable table = new OwnerTable(subset);
            for (int slot = 0; slot < 300; slot++)
                assertThat(table.owner(slot)).contains(table.owners(slot, 1).getFirst());
        }
    }

    @Test
    void aJoinOrALeaveMovesOnlyKeysOfThatMember() {
        List<Participant> ten = equalParticipants(10);
        OwnerTable before = new OwnerTable(ten);
        OwnerTable after = new OwnerTable(equalParticipants(11));
        assertThat(moved(before, after)).isEqualTo(slots(after, "node-10"));
        assertThat(moved(before, after) * 11.0 / OwnerTable.SLOTS).isBetween(0.95, 1.05);
        OwnerTable less = new OwnerTable(ten.subList(0, 9));
        assertThat(moved(before, less)).isEqualTo(slots(before, "node-9"));
    }

    @Test
    void sharesFollowTheWeights() {
        OwnerTable table = new OwnerTable(List.of(new Participant("a", 1, ""), new Participant("b", 3, "")));
        assertThat(slots(table, "b") / (double) OwnerTable.SLOTS).isBetween(0.74, 0.76);
    }

    @Test
    void replicasGoToDifferentZonesFirst() {
        OwnerTable table = new OwnerTable(equalParticipants(9));
        Map<String, String> zones = new HashMap<>();
        table.participants().forEach(participant -> zones.put(participant.name(), participant.zone()));
        for (int slot = 0; slot < 1000; slot++) {
            List<String> owners = table.owners(slot, 4);
            assertThat(owners).hasSize(4).doesNotHaveDuplicates();
            assertThat(table.owner(slot)).contains(owners.getFirst());
            assertThat(new HashSet<>(
                            owners.subList(0, 3).stream().map(zones::get).toList()))
                    .hasSize(3);
        }
    }

    @Test
    void anEmptyTableHasNoOwners() {
        assertThat(OwnerTable.EMPTY.owner(7)).isEmpty();
        assertThat(OwnerTable.EMPTY.owners(5, 2)).isEmpty();
    }
}
