package dev.grapevine.agent.http;

import java.util.List;

/** The response of {@code /v1/why}: the evidence for a member's status, oldest first. */
public record MemberEvidence(String member, List<String> evidence) {}
