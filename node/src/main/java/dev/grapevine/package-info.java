/**
 * Gossip for Java services. {@link dev.grapevine.Grapevine} is a cluster node and the entry point to everything else:
 * <ul>
 * <li>membership and failure detection: {@link dev.grapevine.membership.Member}, {@link
 *     dev.grapevine.membership.Status}, {@link dev.grapevine.membership.Evidence}
 * <li>broadcast: {@link dev.grapevine.Topic} (pub/sub over a spanning tree) and {@link
 *     dev.grapevine.Grapevine#gossip rumors}
 * <li>replicated state (CRDTs): {@link dev.grapevine.ReplicatedState}
 * <li>request-response: {@link dev.grapevine.Rpc} to one member, {@link dev.grapevine.Query} to many
 * <li>sharding: {@link dev.grapevine.Ring}
 * <li>service discovery: {@link dev.grapevine.ServiceRegistry}
 * <li>cluster-wide statistics: {@link dev.grapevine.Aggregate}
 * </ul>
 */
@NullMarked
package dev.grapevine;

import org.jspecify.annotations.NullMarked;
