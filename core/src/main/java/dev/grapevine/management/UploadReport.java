package dev.grapevine.management;

/** @param bytes how much of the upload the member holds */
public record UploadReport(long bytes) {}
