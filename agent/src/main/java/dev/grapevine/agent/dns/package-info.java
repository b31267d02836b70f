/** Service and node lookups over DNS, with Consul's naming scheme. */
@NullMarked
package dev.grapevine.agent.dns;

import org.jspecify.annotations.NullMarked;
