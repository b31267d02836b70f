/**
 * What operators ask a member, and what it reports: one model for the CLI, the dashboard and Spring Boot's Actuator. Not part of
 * the API. The records are also the wire format, see {@link dev.grapevine.management.ManagementCodec}. Nothing in them is null.
 */
@NullMarked
package dev.grapevine.management;

import org.jspecify.annotations.NullMarked;
