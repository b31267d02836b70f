/**
 * Mutation testing with PIT's mutants and filters: {@code scripts/mutation-test}.
 *
 * <p>PIT's own runner runs every covering test once for each surviving mutant. Most tests here simulate a whole cluster
 * and cover most of the code, so one survivor would cost minutes. Instead, all sampled mutants are compiled into one copy
 * of the classes, each behind a switch (mutant schemata). A test runs once with all live mutants on, and a failure is
 * bisected down to single mutants.
 */
package dev.grapevine.mutation;
