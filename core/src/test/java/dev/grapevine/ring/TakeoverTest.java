package dev.grapevine.ring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.swim.Members;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The test plays an arbiter that is slow, and other challengers. */
class TakeoverTest {
    private static final long SECOND = 1_000_000_000;

    private final FixedContext context = new FixedContext();
    private final ArbiterClient client = new ArbiterClient();

    private void answer(long call, ArbiterRecord record) {
        client.onResult(new RingCommand.ArbiterResult("jobs", call, record.format(), ""), context.nowNanos);
    }

    private static ArbiterRecord ofTerm(long term) {
        return new ArbiterRecord(term, term - 1, LeaseTime.DEFAULT, false, List.of(Members.address(1)), -1);
    }

    @Test
    void aHungReadHoldsUpNoOtherAndItsLateResultIsIgnored() {
        client.poll(SECOND, context);
        context.nowNanos = SECOND;
        client.poll(SECOND, context);
        context.nowNanos = 3 * SECOND;
        answer(2, ofTerm(9));
        answer(1, ofTerm(5));
        assertThat(client.record()).isEqualTo(ofTerm(9));
        assertThat(client.unchallengedAt().nanos()).as("when the read began").isEqualTo(SECOND);
    }

    @Test
    void anotherClaimOfTheSameTermIsNoWin() {
        Takeover takeover = new Takeover(client, LeaseTime.DEFAULT);
        takeover.claim(9, context);
        answer(1, ofTerm(9));
        takeover.onRecord();
        assertThat(takeover.hasWon()).isFalse();
    }

    @Test
    void aMalformedRecordIsReportedAndNotOverwritten() {
        client.poll(SECOND, context);
        client.onResult(new RingCommand.ArbiterResult("jobs", 1, "term=", ""), 0);
        assertThat(client.error()).contains("malformed");
        assertThat(client.mayWrite()).isFalse();
    }
}
