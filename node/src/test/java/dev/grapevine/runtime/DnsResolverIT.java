package dev.grapevine.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.core.Address;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class DnsResolverIT {
    @Test
    void eachLookupUsesDifferentLetterCase() {
        Set<String> spellings = new HashSet<>();
        for (int lookup = 0; lookup < 1000; lookup++) {
            String spelling = DnsResolver.varyCase("orders-0.shop.local", lookup);
            assertThat(spelling).isEqualToIgnoringCase("orders-0.shop.local");
            spellings.add(spelling);
        }
        assertThat(spellings).hasSize(1000);
        assertThat(DnsResolver.varyCase("db1", 0)).isEqualTo("db1");
    }

    @Test
    void everySpellingHasTheSameAddresses() throws Exception {
        DnsResolver resolver = new DnsResolver("test");
        for (int lookup = 0; lookup < 3; lookup++) {
            CompletableFuture<List<Address>> answer = new CompletableFuture<>();
            resolver.resolve("node", "localhost", 7946, answer::complete);
            assertThat(answer.get(20, TimeUnit.SECONDS)).contains(Address.loopback(7946));
        }
        resolver.close();
    }

    @Test
    void aLookupThatGotNoThreadCanBeRepeated() throws Exception {
        AtomicInteger attempts = new AtomicInteger();
        DnsResolver resolver = new DnsResolver("test", work -> {
            if (attempts.incrementAndGet() == 1) throw new OutOfMemoryError("unable to create native thread");
            return Thread.ofPlatform().daemon().unstarted(work);
        });
        assertThatThrownBy(() -> resolver.resolve("node", "localhost", 7946, found -> {}))
                .isInstanceOf(OutOfMemoryError.class);
        CompletableFuture<List<Address>> answer = new CompletableFuture<>();
        resolver.resolve("node", "localhost", 7946, answer::complete);
        assertThat(answer.get(20, TimeUnit.SECONDS)).contains(Address.loopback(7946));
        resolver.close();
    }

    @Test
    void duplicateRequestsAreDropped() throws InterruptedException {
        DnsResolver resolver = new DnsResolver("test");
        CountDownLatch slow = new CountDownLatch(1);
        BlockingQueue<String> answers = new LinkedBlockingQueue<>();
        for (int i = 0; i < 4; i++) // occupies all resolver threads
        resolver.resolve("busy", "localhost", i, found -> {
            try {
                slow.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
        for (int i = 0; i < 100; i++) resolver.resolve("a", "localhost", 7946, found -> answers.add("a"));
        resolver.resolve("b", "localhost", 7946, found -> answers.add("b"));
        slow.countDown();
        assertThat(List.of(answers.take(), answers.take())).containsExactlyInAnyOrder("a", "b");
        resolver.close();
        assertThat(answers).isEmpty();
    }
}
