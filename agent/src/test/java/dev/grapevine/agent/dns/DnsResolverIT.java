package dev.grapevine.agent.dns;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.Service;
import dev.grapevine.agent.catalog.Host;
import dev.grapevine.agent.catalog.Instance;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DnsResolverIT {
    private static Member member(String name) {
        try (Grapevine node = Grapevine.builder(name).bind("127.0.0.1:0").start()) {
            return node.members().getFirst();
        }
    }

    private static Instance instance(Member member, Service service) {
        return new Instance(
                new Host(member.name(), List.of(member.address().host()), Map.of(), List.of(), member, "", Map.of()),
                service);
    }

    @Test
    void suspectHostsAreReturnedOnlyIfThereAreNoOthers() {
        Member member = member("a");
        Instance alive = instance(member, Service.named("web"));
        Instance suspect = instance(member.withStatus(Status.SUSPECT, 0), Service.named("web"));
        assertThat(DnsResolver.preferAlive(List.of(suspect, alive))).containsExactly(alive);
        assertThat(DnsResolver.preferAlive(List.of(suspect))).containsExactly(suspect);
    }

    /** Spring Cloud Consul registers the host name by default. */
    @Test
    void aServiceThatRegistersItsOwnHostNameResolvesToTheMembersAddress() {
        Member member = member("shop-7");
        for (String ownHost : List.of("", "SHOP-7", "shop-7.example.org"))
            assertThat(DnsResolver.addresses(
                            instance(member, Service.named("web").address(ownHost))))
                    .containsExactly("127.0.0.1");
        assertThat(DnsResolver.addresses(instance(member, Service.named("web").address("db.example.org"))))
                .containsExactly("db.example.org");
    }
}
