@org.jspecify.annotations.NullMarked
package dev.grapevine.cli.manage;
