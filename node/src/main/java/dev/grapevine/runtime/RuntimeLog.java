package dev.grapevine.runtime;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The logger shared by the classes of this package. */
final class RuntimeLog {
    static final Logger LOG = LoggerFactory.getLogger("dev.grapevine.runtime");

    private RuntimeLog() {}
}
