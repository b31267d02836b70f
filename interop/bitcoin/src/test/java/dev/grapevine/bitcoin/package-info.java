@NullMarked
package dev.grapevine.bitcoin;

import org.jspecify.annotations.NullMarked;
