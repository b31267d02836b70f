/**
 * What the agent and the taps share to show a cluster by HTTP: the port with its rules, the page for a browser, and the
 * documents that this page reads.
 */
@NullMarked
package dev.grapevine.agent.http;

import org.jspecify.annotations.NullMarked;
