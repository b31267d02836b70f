package dev.grapevine.spring;

import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.springframework.session.ReactiveFindByIndexNameSessionRepository;
import org.springframework.session.ReactiveSessionRepository;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** The repository for WebFlux. Its calls may wait for other members, so they run on Reactor's scheduler for blocking work. */
final class ReactiveSessions
        implements ReactiveSessionRepository<GrapevineSession>,
                ReactiveFindByIndexNameSessionRepository<GrapevineSession> {
    private final GrapevineSessionRepository sessions;

    ReactiveSessions(GrapevineSessionRepository sessions) {
        this.sessions = sessions;
    }

    @Override
    public Mono<GrapevineSession> createSession() {
        return call(sessions::createSession);
    }

    @Override
    public Mono<Void> save(GrapevineSession session) {
        return run(() -> sessions.save(session));
    }

    @Override
    public Mono<GrapevineSession> findById(String id) {
        return call(() -> sessions.findById(id));
    }

    @Override
    public Mono<Map<String, GrapevineSession>> findByIndexNameAndIndexValue(String index, String value) {
        return call(() -> sessions.findByIndexNameAndIndexValue(index, value));
    }

    @Override
    public Mono<Void> deleteById(String id) {
        return run(() -> sessions.deleteById(id));
    }

    private static <T> Mono<T> call(Callable<? extends @Nullable T> work) {
        return Mono.<T>fromCallable(work).subscribeOn(Schedulers.boundedElastic());
    }

    private static Mono<Void> run(Runnable work) {
        return Mono.<Void>fromRunnable(work).subscribeOn(Schedulers.boundedElastic());
    }
}
