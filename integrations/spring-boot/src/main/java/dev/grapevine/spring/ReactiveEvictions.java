package dev.grapevine.spring;

import java.util.Collection;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.NoTransactionException;
import org.springframework.transaction.reactive.TransactionSynchronization;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Repeats the evictions of a method when its reactive transaction has ended, since until then others load the old row again. A
 * cache cannot do that itself, because only a subscriber knows its transaction. Needs Reactor and {@code spring-tx}.
 */
final class ReactiveEvictions {
    private ReactiveEvictions() {}

    /** @param evictions thread-safe; complete only when the result is */
    static @Nullable Object repeatAfterTransaction(@Nullable Object result, Collection<Runnable> evictions) {
        if (result instanceof Mono<?> one) return register(evictions).then(one);
        if (result instanceof Flux<?> many) return register(evictions).thenMany(many);
        return result;
    }

    private static Mono<?> register(Collection<Runnable> evictions) {
        return TransactionSynchronizationManager.forCurrentTransaction()
                .filter(transaction -> transaction.isSynchronizationActive() && transaction.isActualTransactionActive())
                .doOnNext(transaction -> transaction.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public Mono<Void> afterCompletion(int status) {
                        return Mono.fromRunnable(() -> evictions.forEach(Runnable::run));
                    }
                }))
                .onErrorResume(NoTransactionException.class, none -> Mono.empty());
    }
}
