package dev.grapevine.swim;

import static dev.grapevine.swim.Members.address;
import static dev.grapevine.swim.Members.member;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.Tags;
import dev.grapevine.protocol.MemberHashes;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The last step of anti-entropy for the member table: pulling the records that a node lacks. */
@Tag("mutation")
class TablePullTest {
    private static final int MAX_RESPONSE_BYTES = 11_200; // eight packets

    private static int[] nameTags(IntStream ids) {
        return ids.map(id -> TableDigest.nameTag(MemberHashes.hash(member(id).name())))
                .toArray();
    }

    @Test
    void aNodePullsTheMembersOfASummaryThatItLacks() {
        DrivenNode node = DrivenNode.withPeers(2);
        int[] listed = nameTags(IntStream.of(3, 4, 5));
        node.receive(address(1), new Message.SyncSummary(4, 0, 0, -1, listed, new int[listed.length]));
        assertThat(node.sentTo(address(1), Message.SyncPull.class))
                .singleElement()
                .satisfies(pull -> assertThat(pull.nameTags()).containsExactlyInAnyOrder(listed));
    }

    @Test
    void aSmallPullCannotElicitAnUnboundedResponse() {
        DrivenNode node = DrivenNode.withPeers(0);
        Tags large = Tags.of(Map.of("a", "x".repeat(200), "b", "x".repeat(200)));
        for (int id = 1; id <= 100; id++) node.learnOf(member(id).withTags(large, 0));
        node.receive(address(1), new Message.SyncPull(nameTags(IntStream.rangeClosed(1, 100))));
        int bytes = node.sentTo(address(1), Message.MemberRecord.class).stream()
                .mapToInt(sent -> MessageCodec.sizeBytes(sent.member()))
                .sum();
        assertThat(bytes).isBetween(MAX_RESPONSE_BYTES, MAX_RESPONSE_BYTES + Tags.MAX_BYTES);
    }
}
