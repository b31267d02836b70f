package dev.grapevine.spring.test;

import java.util.UUID;
import java.util.random.RandomGenerator;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.session.SessionIdGenerator;

/** Session ids that follow from the seed, so that a run repeats. */
record SeededSessionIds(RandomGenerator random) implements SessionIdGenerator {
    /** Leaves a generator of the application's own in place. */
    static void register(ConfigurableListableBeanFactory beans, RandomGenerator random) {
        if (beans.getBeanNamesForType(SessionIdGenerator.class, true, false).length == 0)
            beans.registerSingleton("grapevineSessionIds", new SeededSessionIds(random));
    }

    @Override
    public String generate() {
        return new UUID(random.nextLong(), random.nextLong()).toString();
    }
}
