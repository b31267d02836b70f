package dev.grapevine.spring;

import dev.grapevine.settings.InvalidSettingException;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/** Names the properties that must change. Unlike Spring Boot's exception, it never shows a value, which may be a key. */
final class InvalidPropertyException extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    InvalidPropertyException(String property, String reason) {
        super(property + ": " + reason);
    }

    InvalidPropertyException(String property, RuntimeException cause) {
        super(property + ": " + cause.getMessage(), cause);
    }

    InvalidPropertyException(InvalidSettingException cause) {
        super(cause.describe(NodeProperties::nameOf), cause);
    }

    /** Prints the message instead of a stack trace when the application fails to start. */
    static final class Analyzer extends AbstractFailureAnalyzer<InvalidPropertyException> {
        @Override
        protected FailureAnalysis analyze(Throwable failure, InvalidPropertyException cause) {
            return new FailureAnalysis(cause.getMessage(), "Update your application's configuration.", cause);
        }
    }
}
