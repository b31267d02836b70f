/** The scenario {@link dev.grapevine.testkit.podlife.PodLife}: a year of a service on Kubernetes, in virtual time. */
@NullMarked
package dev.grapevine.testkit.podlife;

import org.jspecify.annotations.NullMarked;
