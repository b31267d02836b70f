package dev.grapevine.agent.dns;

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

class ResponseRateLimiterTest {
    private static final long SECOND = 1_000_000_000;

    @Test
    void aNetworkOverItsBudgetGetsTruncatedResponses() throws Exception {
        Name name = Name.fromString("web.service.grapevine.");
        Message query = Message.newQuery(Record.newRecord(name, Type.A, DClass.IN));
        int queryBytes = query.toWire().length;
        for (int i = 1; i <= 60; i++)
            query.addRecord(new ARecord(name, DClass.IN, 0, InetAddress.getByName("10.0.0." + i)), Section.ANSWER);
        byte[] response = query.toWire();
        ResponseRateLimiter limiter = new ResponseRateLimiter();
        long sent = 0;
        byte[] last = response;
        for (int i = 0; i < 5_000; i++) {
            last = limiter.limit(InetAddress.getByName("203.0.113." + i % 250), queryBytes, response, SECOND + i);
            sent += last.length;
        }
        assertThat(sent).isLessThan(ResponseRateLimiter.MAX_BYTES_PER_SECOND + 5_000L * queryBytes);
        assertThat(new Message(last).getHeader().getFlag(Flags.TC)).isTrue();
        assertThat(new Message(last).getQuestion()).isEqualTo(query.getQuestion());
        for (String other : new String[] {"127.0.0.1", "198.51.100.1"})
            assertThat(limiter.limit(InetAddress.getByName(other), queryBytes, response, SECOND))
                    .isEqualTo(response);
        assertThat(limiter.limit(InetAddress.getByName("203.0.113.1"), queryBytes, response, 2 * SECOND))
                .as("a second later")
                .isEqualTo(response);
    }
}
