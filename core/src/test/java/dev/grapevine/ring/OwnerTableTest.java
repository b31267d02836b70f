package dev.grapevine.ring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.ring.OwnerTable.Participant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class OwnerTableTest {
    private static List<Participant> equalParticipants(int count) {
        List<Participant> all = new ArrayList<>();
        for (int i = 0; i < count; i++) all.add(new Participant("node-" + i, 1, "zone-" + i % 3));
        return all;
    }

    private static int moved(OwnerTable before, OwnerTable after) {
        int moved = 0;
        for (int slot = 0; slot < Slots.COUNT; slot++) if (!before.owner(slot).equals(after.owner(slot))) moved++;
        return moved;
    }

    private static int slots(OwnerTable table, String name) {
        int slots = 0;
        for (int slot = 0; slot < Slots.COUNT; slot++) if (table.owner(slot).equals(Optional.of(name))) slots++;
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
        assertThat(moved(before, after) * 11.0 / Slots.COUNT).isBetween(0.95, 1.05);
        OwnerTable less = new OwnerTable(ten.subList(0, 9));
        assertThat(moved(before, less)).isEqualTo(slots(before, "node-9"));
    }

    @Test
    void sharesFollowTheWeights() {
        OwnerTable table = new OwnerTable(List.of(new Participant("a", 1, ""), new Participant("b", 3, "")));
        assertThat(slots(table, "b") / (double) Slots.COUNT).isBetween(0.74, 0.76);
    }

    @Test
    void replicasAreTheOwnerItsSuccessorAndThenOtherZones() {
        OwnerTable table = new OwnerTable(equalParticipants(9));
        Map<String, String> zones = new HashMap<>();
        table.participants().forEach(participant -> zones.put(participant.name(), participant.zone()));
        for (int slot = 0; slot < 1000; slot++) {
            List<String> owners = table.owners(slot, 4);
            assertThat(owners).hasSize(4).doesNotHaveDuplicates();
            assertThat(table.owner(slot)).contains(owners.getFirst());
            assertThat(owners.stream().map(zones::get).distinct()).hasSize(3);
            assertThat(zones.get(owners.get(2))).isNotIn(zones.get(owners.get(0)), zones.get(owners.get(1)));
            assertThat(without(table, member -> member.name().equals(owners.getFirst()))
                            .owner(slot))
                    .contains(owners.get(1));
            assertThat(without(table, member -> member.zone().equals(zones.get(owners.getFirst())))
                            .owner(slot)
                            .orElseThrow())
                    .isIn(owners.subList(1, 3));
        }
    }

    private static OwnerTable without(OwnerTable table, Predicate<Participant> failed) {
        return new OwnerTable(
                table.participants().stream().filter(failed.negate()).toList());
    }

    @Test
    void aMembersSlotsAreThoseThatNameItAsOwner() {
        OwnerTable table = new OwnerTable(
                List.of(new Participant("a", 1, ""), new Participant("b", 3, ""), new Participant("c", 1, "")));
        for (Participant member : table.participants()) {
            Slots slots = new OwnSlots().in(table, member.name(), member.weight());
            assertThat(slots.size()).isEqualTo(slots(table, member.name()));
            assertThat(slots.filter(slot -> table.owner(slot).orElseThrow().equals(member.name())))
                    .isEqualTo(slots);
        }
    }

    @Test
    @Tag("slow")
    void aMembersSlotsFollowAnySequenceOfChanges() {
        Random random = new Random(1);
        TreeMap<String, Participant> present = new TreeMap<>();
        OwnerTable table = OwnerTable.EMPTY;
        OwnSlots followed = new OwnSlots();
        for (int step = 0; step < 30; step++) {
            for (int changes = 1 + random.nextInt(step % 5 == 0 ? 20 : 2); changes > 0; changes--) {
                String name = "node-" + random.nextInt(12);
                if (random.nextInt(3) == 0) present.remove(name);
                else present.put(name, new Participant(name, step > 24 ? 1 + random.nextInt(2) : 1, ""));
            }
            present.putIfAbsent("node-5", new Participant("node-5", 1, ""));
            table = table.with(List.copyOf(present.values()));
            OwnerTable fresh = new OwnerTable(table.participants());
            assertThat(followed.in(table, "node-5", present.get("node-5").weight()))
                    .isEqualTo(Slots.all().filter(slot -> fresh.owner(slot).equals(Optional.of("node-5"))));
        }
    }

    @Test
    void anEmptyTableHasNoOwners() {
        assertThat(OwnerTable.EMPTY.owner(7)).isEmpty();
        assertThat(OwnerTable.EMPTY.owners(5, 2)).isEmpty();
    }
}
