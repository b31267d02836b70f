package dev.grapevine.runtime;

import dev.grapevine.Service;
import java.util.List;

/**
 * A service on a host that is no member, as an agent knows it.
 *
 * @param address the service's own, or else the host's
 * @param hostChecks the checks of the host as a whole
 */
public record ExternalInstance(String host, String address, Service service, List<Service.Check> hostChecks) {}
