/** The agent's HTTP endpoints: the part of Consul's API that needs no consensus, and Grapevine's own. Start at {@link dev.grapevine.agent.api.Routes}. */
@NullMarked
package dev.grapevine.agent.api;

import org.jspecify.annotations.NullMarked;
