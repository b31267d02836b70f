package dev.grapevine.node.members;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MemberInternerTest {
    private final MemberInterner interner = new MemberInterner();

    private static Member member(String name, int port) {
        return new Member(name, 1, 0, Status.ALIVE, Address.loopback(port), Tags.NONE, 1, 1);
    }

    @Test
    void equalMembersAreShared() {
        List<Member> first = IntStream.range(0, 1_000)
                .mapToObj(i -> interner.intern(member("node-" + i, 1)))
                .toList();

        for (Member member : first)
            assertThat(interner.intern(member(member.name(), 1))).isSameAs(member);
    }

    @Test
    void ofMembersWithOneHashOnlyTheLatestIsKeptSoThatALookupComparesOnce() {
        Member first = interner.intern(member("a", 1));
        Member second = member("a", 2);
        assertThat(second).hasSameHashCodeAs(first);

        assertThat(interner.intern(second)).isSameAs(second);
        assertThat(interner.intern(member("a", 2))).isSameAs(second);
        assertThat(interner.intern(member("a", 1))).isEqualTo(first).isNotSameAs(first);
    }
}
