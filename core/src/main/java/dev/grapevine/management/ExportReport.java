package dev.grapevine.management;

/**
 * A page of an export. The texts of all pages, in order, are the file.
 *
 * @param current false if the replica may lack writes of others
 * @param keys on this page
 * @param next where the next page starts; empty on the last
 */
public record ExportReport(String node, boolean current, String text, long keys, String next) {}
