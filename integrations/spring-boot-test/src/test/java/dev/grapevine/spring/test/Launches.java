package dev.grapevine.spring.test;

import java.util.List;
import java.util.Properties;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** Runs tests as JUnit does, but without this build's seed properties. */
final class Launches {
    private Launches() {}

    /** @param options such as {@code -Dgrapevine.seed=1} */
    static TestExecutionSummary run(DiscoverySelector tests, String... options) {
        Properties original = System.getProperties();
        Properties copy = (Properties) original.clone();
        copy.keySet().removeIf(key -> key.toString().startsWith("grapevine."));
        for (String option : options)
            copy.setProperty(option.substring(2, option.indexOf('=')), option.substring(option.indexOf('=') + 1));
        System.setProperties(copy);
        try {
            SummaryGeneratingListener listener = new SummaryGeneratingListener();
            LauncherFactory.create(LauncherConfig.builder()
                            .enableTestExecutionListenerAutoRegistration(false)
                            .build())
                    .execute(
                            LauncherDiscoveryRequestBuilder.request()
                                    .selectors(tests)
                                    .build(),
                            listener);
            return listener.getSummary();
        } finally {
            System.setProperties(original);
        }
    }

    static List<String> failures(TestExecutionSummary summary) {
        return summary.getFailures().stream()
                .map(failure -> String.valueOf(failure.getException().getMessage()))
                .toList();
    }
}
