package dev.grapevine.node.logging;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The logger that all features share, so that an operator configures one name. */
public final class OperatorLog {
    public static final Logger LOG = LoggerFactory.getLogger("dev.grapevine.Grapevine");

    private OperatorLog() {}
}
