package dev.grapevine.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class MemberSnapshotTest {
    @Test
    void changesLeadFromAnySnapshotToAnyOther() {
        Random random = new Random(1);
        List<Member> table = new ArrayList<>();
        Map<String, Member> index = new HashMap<>();
        MemberSnapshot earlier = MemberSnapshot.EMPTY;
        for (int round = 0, joined = 0; round < 2_000; round++) {
            for (int edits = random.nextInt(6); edits > 0; edits--) {
                int row = random.nextInt(table.size() + 1);
                if (row == table.size()) table.add(member("n" + joined++));
                else if (random.nextInt(20) == 0) Collections.swap(table, row, table.size() - 1);
                else if (random.nextInt(20) == 0) table.remove(row);
                else table.set(row, table.get(row).withStatus(Status.values()[random.nextInt(4)], random.nextInt(2)));
            }
            MemberSnapshot latest = MemberSnapshot.of(table, "n0");

            for (MemberSnapshot.Change change : latest.changesSince(earlier)) {
                assertThat(change.after()).isNotEqualTo(change.before());
                if (change.before() != null)
                    assertThat(index.remove(change.before().name())).isEqualTo(change.before());
                if (change.after() != null)
                    assertThat(index.put(change.after().name(), change.after())).isNull();
            }

            assertThat(new HashSet<>(index.values())).isEqualTo(new HashSet<>(latest.members()));
            earlier = latest;
        }
    }

    private static Member member(String name) {
        return new Member(name, 1, 0, Status.ALIVE, Address.loopback(7946), Tags.NONE, 1, 1);
    }
}
