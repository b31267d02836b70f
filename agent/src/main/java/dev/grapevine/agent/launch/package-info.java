/** Where the launcher starts an agent. */
@NullMarked
package dev.grapevine.agent.launch;

import org.jspecify.annotations.NullMarked;
