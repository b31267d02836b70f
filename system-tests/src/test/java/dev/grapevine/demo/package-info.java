@NullMarked
package dev.grapevine.demo;

import org.jspecify.annotations.NullMarked;
