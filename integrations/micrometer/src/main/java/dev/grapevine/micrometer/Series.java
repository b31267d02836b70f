package dev.grapevine.micrometer;

import dev.grapevine.Metric;
import java.util.List;

/** What identifies one meter of a node. */
record Series(Metric metric, List<String> tags) {}
