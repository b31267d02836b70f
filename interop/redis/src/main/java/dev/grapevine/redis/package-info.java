/**
 * Redis Cluster's own protocol: how its nodes find each other, notice failures, agree on the owners of slots, and replace
 * masters.
 */
@NullMarked
package dev.grapevine.redis;

import org.jspecify.annotations.NullMarked;
