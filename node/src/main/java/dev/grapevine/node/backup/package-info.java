/** Export and import of replicated state, and what was set aside. */
@NullMarked
package dev.grapevine.node.backup;

import org.jspecify.annotations.NullMarked;
