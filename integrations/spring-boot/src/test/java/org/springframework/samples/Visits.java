package org.springframework.samples;

import dev.grapevine.spring.CurrentLock;
import dev.grapevine.spring.GrapevineLock;
import org.springframework.stereotype.Service;

/** A bean of an application that lives in Spring's packages, as PetClinic does. */
@Service
public class Visits {
    @GrapevineLock(name = "visits")
    public boolean isLocked() {
        return CurrentLock.lease().isHeld();
    }
}
