package dev.grapevine.examples.dynamo;

import java.util.List;

/**
 * The nodes for a partition, best first (section 4.3).
 *
 * @param homes the N nodes where it belongs, whether they are up or not
 * @param healthy all nodes that are not known to have failed: the homes, and then the fallbacks that stand in for them
 */
record PreferenceList(List<String> homes, List<String> healthy) {}
