package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.system.soak.SessionLoad;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;

/** The starter's session store, called as Spring Session's filter calls it. An application would make each restart far slower. */
public final class SoakSessions implements SessionLoad.Store {
    private final GrapevineSessionRepository sessions;

    public SoakSessions(Grapevine node, Duration timeout) {
        sessions = new GrapevineSessionRepository(
                node, "web", timeout, new AllowListCodec(List.of(), null), () -> UUID.randomUUID().toString(), event -> {});
        sessions.afterSingletonsInstantiated();
    }

    @Override
    public String logIn() {
        GrapevineSession session = sessions.createSession();
        session.setAttribute(GrapevineSessionRepository.PRINCIPAL_NAME_INDEX_NAME, "ann");
        session.setAttribute("count", 0L);
        sessions.save(session);
        return session.getId();
    }

    @Override
    public OptionalLong add(String id, long amount) {
        GrapevineSession session = sessions.findById(id);
        if (session == null) return OptionalLong.empty();
        session.setLastAccessedTime(Instant.now());
        long count = session.getAttributeOrDefault("count", -1L) + amount;
        if (amount != 0) session.setAttribute("count", count);
        sessions.save(session);
        return OptionalLong.of(count);
    }

    @Override
    public void logOut(String id) {
        sessions.deleteById(id);
    }
}
