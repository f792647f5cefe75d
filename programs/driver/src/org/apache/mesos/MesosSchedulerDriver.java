package org.apache.mesos;

import java.util.Collection;
import java.util.Collections;
import java.util.Objects;
import org.apache.mesos.Protos.Credential;
import org.apache.mesos.Protos.FrameworkInfo;
import pulumimesos.driver.HttpSchedulerDriver;

/** Replaces the class of this name in mesos.jar, and has the same constructors. */
public class MesosSchedulerDriver extends HttpSchedulerDriver {
    public MesosSchedulerDriver(Scheduler scheduler, FrameworkInfo framework, String master) {
        this(scheduler, framework, master, true);
    }

    public MesosSchedulerDriver(Scheduler scheduler, FrameworkInfo framework, String master, Credential credential) {
        this(scheduler, framework, master, true, credential);
    }

    public MesosSchedulerDriver(Scheduler scheduler, FrameworkInfo framework, String master, boolean implicitAcks) {
        this(scheduler, framework, Collections.emptyList(), master, implicitAcks);
    }

    public MesosSchedulerDriver(
            Scheduler scheduler, FrameworkInfo framework, String master, boolean implicitAcks, Credential credential) {
        this(scheduler, framework, Collections.emptyList(), master, implicitAcks, credential);
    }

    public MesosSchedulerDriver(
            Scheduler scheduler,
            FrameworkInfo framework,
            Collection<String> suppressedRoles,
            String master,
            boolean implicitAcks) {
        super(scheduler, framework, suppressedRoles, master, implicitAcks, null);
    }

    public MesosSchedulerDriver(
            Scheduler scheduler,
            FrameworkInfo framework,
            Collection<String> suppressedRoles,
            String master,
            boolean implicitAcks,
            Credential credential) {
        super(
                scheduler,
                framework,
                suppressedRoles,
                master,
                implicitAcks,
                Objects.requireNonNull(credential, "credential"));
    }
}
