/** The agent's encryption keys, and their rotation on all members. */
@NullMarked
package dev.grapevine.agent.keyring;

import org.jspecify.annotations.NullMarked;
