package dev.grapevine.agent;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import org.junit.jupiter.api.Test;
import org.xbill.DNS.ARecord;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

class ReplyLimitTest {
    private static final long SECOND = 1_000_000_000;

    @Test
    void aNetworkThatSeemsToAskTooMuchGetsNoMoreBytesThanItsQuestions() throws Exception {
        Name name = Name.fromString("web.service.grapevine.");
        Message question = Message.newQuery(Record.newRecord(name, Type.A, DClass.IN));
        int asked = question.toWire().length;
        for (int i = 1; i <= 60; i++)
            question.addRecord(new ARecord(name, DClass.IN, 0, InetAddress.getByName("10.0.0." + i)), Section.ANSWER);
        byte[] answer = question.toWire();
        ReplyLimit limit = new ReplyLimit();
        long sent = 0;
        byte[] last = answer;
        for (int i = 0; i < 5_000; i++) {
            last = limit.limited(InetAddress.getByName("203.0.113." + i % 250), asked, answer, SECOND + i);
            sent += last.length;
        }
        assertThat(sent).isLessThan(ReplyLimit.MOST_BYTES + 5_000L * asked);
        assertThat(new Message(last).getHeader().getFlag(Flags.TC)).isTrue();
        assertThat(new Message(last).getQuestion()).isEqualTo(question.getQuestion());
        for (String other : new String[] {"127.0.0.1", "198.51.100.1"})
            assertThat(limit.limited(InetAddress.getByName(other), asked, answer, SECOND))
                    .isEqualTo(answer);
        assertThat(limit.limited(InetAddress.getByName("203.0.113.1"), asked, answer, 2 * SECOND))
                .as("a second later")
                .isEqualTo(answer);
    }
}
