package dev.grapevine.agent.dns;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.Service;
import dev.grapevine.ServiceRegistry.Instance;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import java.util.List;
import org.junit.jupiter.api.Test;

class DnsResolverIT {
    private static Member member(String name) {
        try (Grapevine node = Grapevine.builder(name).bind("127.0.0.1:0").start()) {
            return node.members().getFirst();
        }
    }

    @Test
    void suspectHostsAreReturnedOnlyIfThereAreNoOthers() {
        Member member = member("a");
        Instance alive = new Instance(member, Service.named("web"));
        Instance suspect = new Instance(member.withStatus(Status.SUSPECT, 0), Service.named("web"));
        assertThat(DnsResolver.preferAlive(List.of(suspect, alive))).containsExactly(alive);
        assertThat(DnsResolver.preferAlive(List.of(suspect))).containsExactly(suspect);
    }

    /** Spring Cloud Consul registers the host name by default. */
    @Test
    void aServiceThatRegistersItsOwnHostNameResolvesToTheMembersAddress() {
        Member member = member("shop-7");
        for (String ownHost : List.of("", "SHOP-7", "shop-7.example.org"))
            assertThat(DnsResolver.host(
                            new Instance(member, Service.named("web").address(ownHost))))
                    .isEqualTo("127.0.0.1");
        assertThat(DnsResolver.host(new Instance(member, Service.named("web").address("db.example.org"))))
                .isEqualTo("db.example.org");
    }
}
