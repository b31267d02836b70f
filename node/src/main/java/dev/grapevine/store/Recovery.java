package dev.grapevine.store;

/**
 * The result of recovering a log.
 *
 * @param tornBytes discarded at the end: an incomplete batch, or data that was never fsynced
 * @param corruptBytes corrupt bytes that had been fsynced; a copy of the file is kept
 * @param isMissing whether the directory was used before but the log file is missing
 */
record Recovery(long tornBytes, long corruptBytes, boolean isMissing) {}
