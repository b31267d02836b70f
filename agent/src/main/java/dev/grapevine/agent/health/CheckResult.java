package dev.grapevine.agent.health;

import dev.grapevine.Service.Health;

/** The outcome of one run of a check. */
record CheckResult(Health health, String output) {}
