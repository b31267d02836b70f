package dev.grapevine.swim;

import static dev.grapevine.swim.Members.member;
import static dev.grapevine.swim.Members.random;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.TestRuns;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.protocol.MemberHashes;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MemberTableTest {
    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @ValueSource(longs = {1, 2, 3, 4})
    @Tag("slow")
    void theTableBehavesLikeAMap(long seed) {
        RandomGenerator random = random(seed);
        MemberTable table = new MemberTable();
        Map<String, Member> model = new LinkedHashMap<>();
        for (int step = 0; step < 20_000; step++) {
            int id = random.nextInt(300);
            assertThat(table.member("n" + id)).isEqualTo(model.get("n" + id));
            MemberState state = random.nextInt(5) == 0 ? null : table.state("n" + id);
            Member next = member(id, 1000, random.nextInt(9), Status.values()[random.nextInt(4)]);
            if (table.row(next.name()) < 0) {
                table.add(next, Members.NO_PROVENANCE);
                model.put(next.name(), next);
            } else if (state == null) {
                continue; // most rows have no MemberState
            } else if (random.nextInt(3) == 0) {
                table.remove(state);
                model.remove(next.name());
            } else {
                table.update(state, next);
                model.put(next.name(), next);
            }
            if (step % 97 == 0) assertMatches(table, model);
        }
        assertMatches(table, model);
    }

    private static void assertMatches(MemberTable table, Map<String, Member> model) {
        assertThat(table.size()).isEqualTo(model.size());
        assertThat(table.live())
                .isEqualTo((int) model.values().stream().filter(Member::isLive).count());
        assertThat(table.states(Status.SUSPECT)).hasSize(count(model, Status.SUSPECT));
        assertThat(table.failed()).isEqualTo(count(model, Status.FAILED));
        int digest = 0;
        for (Member member : model.values())
            if (member.status() != Status.LEFT) digest ^= MemberHashes.versionHash(member);
        assertThat(table.digest()).isEqualTo(digest);
        Set<Member> rows = new HashSet<>();
        for (int i = 0; i < table.size(); i++) {
            assertThat(table.row(table.member(i).name())).isEqualTo(i);
            assertThat(table.state(i).row).isEqualTo(i);
            assertThat(table.state(i).member).isSameAs(table.member(i));
            rows.add(table.member(i));
        }
        assertThat(rows).isEqualTo(new HashSet<>(model.values()));
        for (int bits = TableDigest.MIN_BITS; bits <= 10; bits += 3) assertEveryMemberIsInItsBucket(table, bits);
    }

    private static void assertEveryMemberIsInItsBucket(MemberTable table, int bits) {
        int found = 0;
        for (int bucket = 0; bucket < 1 << bits; bucket++) {
            long from = (long) bucket << 64 - bits;
            int[] rows = table.rowsInRange(from, from + (-1L >>> bits));
            assertThat(rows).doesNotHaveDuplicates();
            for (int row : rows)
                assertThat(TableDigest.bucket(table.hash(row), bits)).isEqualTo(bucket);
            found += rows.length;
        }
        assertThat(found).isEqualTo(table.size());
    }

    private static int count(Map<String, Member> model, Status status) {
        return (int) model.values().stream().filter(m -> m.status() == status).count();
    }

    @ParameterizedTest(name = "sample of {0} from 60")
    @ValueSource(ints = {1, 3, 8, 30, 57, 58, 100})
    @Tag("slow")
    void aSampleIsDistinctLiveAndUniform(int limit) {
        MemberTable table = new MemberTable();
        List<MemberState> states = new ArrayList<>();
        for (int i = 0; i < 60; i++) states.add(table.state(table.add(member(i), Members.NO_PROVENANCE)));
        for (int i = 60; i < 75; i++)
            table.add(member(i, 1000, 0, i % 2 == 0 ? Status.FAILED : Status.LEFT), Members.NO_PROVENANCE);
        RandomGenerator random = random(limit);
        int[] hits = new int[60];
        int runs = TestRuns.size(2_000, 6_000);
        int expected = Math.min(limit, 58);
        for (int run = 0; run < runs; run++) {
            List<Member> sampled = table.sample(limit, states.get(0), states.get(1), random);
            assertThat(sampled).hasSize(expected).doesNotHaveDuplicates();
            for (Member member : sampled) hits[table.row(member.name())]++;
        }
        assertThat(hits[0]).isZero();
        assertThat(hits[1]).isZero();
        double probability = expected / 58.0;
        double sd = Math.sqrt(runs * probability * (1 - probability));
        for (int i = 2; i < 60; i++)
            assertThat((double) hits[i]).isBetween(runs * probability - 5 * sd, runs * probability + 5 * sd);
    }

    @Test
    void aFailureChangesTheDigestAndASuspicionDoesNot() {
        MemberTable table = new MemberTable();
        MemberState state = table.state(table.add(member(1), Members.NO_PROVENANCE));
        int alive = table.digest();
        table.update(state, member(1, 1000, 0, Status.SUSPECT));
        assertThat(table.digest()).isEqualTo(alive);
        table.update(state, member(1, 1000, 0, Status.FAILED));
        assertThat(table.digest()).isNotEqualTo(alive);
        table.update(state, member(1, 1000, 1, Status.LEFT));
        assertThat(table.digest()).isZero();
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @ValueSource(longs = {5, 6, 7})
    void aRangeOfTheRingHoldsExactlyTheNamesWithHashesInIt(long seed) {
        RandomGenerator random = random(seed);
        MemberTable table = new MemberTable();
        for (int i = 0; i < 1 + random.nextInt(2_000); i++) table.add(member(i), Members.NO_PROVENANCE);
        for (int run = 0; run < 300; run++) {
            // Ranges that end at members' hashes, and ranges that wrap around.
            long from = random.nextBoolean() ? random.nextLong() : table.hash(random.nextInt(table.size())) + 1;
            long to = random.nextBoolean() ? from + (random.nextLong() >>> random.nextInt(64)) : from - 2;
            List<Integer> expected = new ArrayList<>();
            for (int row = 0; row < table.size(); row++)
                if (Long.compareUnsigned(table.hash(row) - from, to - from) <= 0) expected.add(row);
            assertThat(table.rowsInRange(from, to))
                    .containsExactlyInAnyOrder(
                            expected.stream().mapToInt(Integer::intValue).toArray());
        }
    }
}
