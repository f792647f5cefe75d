package pulumimesos.driver;

import com.google.protobuf.ByteString;
import java.util.Collection;
import java.util.Collections;
import java.util.Objects;
import org.apache.mesos.Protos.Credential;
import org.apache.mesos.Protos.ExecutorID;
import org.apache.mesos.Protos.Filters;
import org.apache.mesos.Protos.FrameworkInfo;
import org.apache.mesos.Protos.Offer;
import org.apache.mesos.Protos.OfferID;
import org.apache.mesos.Protos.Request;
import org.apache.mesos.Protos.SlaveID;
import org.apache.mesos.Protos.Status;
import org.apache.mesos.Protos.TaskID;
import org.apache.mesos.Protos.TaskInfo;
import org.apache.mesos.Protos.TaskStatus;
import org.apache.mesos.Scheduler;
import org.apache.mesos.SchedulerDriver;
import org.apache.mesos.scheduler.Protos.OfferConstraints;

/**
 * A scheduler driver over Mesos' v1 HTTP API that behaves like the native one (src/sched/sched.cpp in Mesos' sources).
 * Any thread may call it. Calls return before they are sent, and are dropped while there is no master.
 */
public class HttpSchedulerDriver implements SchedulerDriver {
    private final String master;
    private final Credential credential;
    private final boolean implicitAcks;
    private final Framework framework;
    private final Lifecycle lifecycle;

    /** The credential is null for masters without authentication. */
    protected HttpSchedulerDriver(
            Scheduler scheduler,
            FrameworkInfo info,
            Collection<String> suppressedRoles,
            String master,
            boolean implicitAcks,
            Credential credential) {
        this.master = Objects.requireNonNull(master, "master");
        this.credential = credential;
        this.implicitAcks = implicitAcks;
        framework = new Framework(Objects.requireNonNull(info, "framework"), suppressedRoles);
        lifecycle = new Lifecycle(framework, new Callbacks(Objects.requireNonNull(scheduler, "scheduler"), this));
    }

    @Override
    public Status start() {
        return lifecycle.start(master, credential);
    }

    @Override
    public Status stop(boolean failover) {
        return lifecycle.stop(failover);
    }

    @Override
    public Status stop() {
        return stop(false);
    }

    @Override
    public Status abort() {
        return lifecycle.abort();
    }

    @Override
    public Status join() {
        return lifecycle.join();
    }

    @Override
    public Status run() {
        start();
        return join();
    }

    @Override
    public Status requestResources(Collection<Request> requests) {
        return lifecycle.send(() -> Calls.request(requests));
    }

    @Override
    public Status launchTasks(Collection<OfferID> offers, Collection<TaskInfo> tasks, Filters filters) {
        return acceptOffers(offers, Collections.singleton(Calls.launch(tasks)), filters);
    }

    @Override
    public Status launchTasks(Collection<OfferID> offers, Collection<TaskInfo> tasks) {
        return launchTasks(offers, tasks, Filters.getDefaultInstance());
    }

    @Deprecated
    @Override
    public Status launchTasks(OfferID offer, Collection<TaskInfo> tasks, Filters filters) {
        return launchTasks(Collections.singleton(offer), tasks, filters);
    }

    @Deprecated
    @Override
    public Status launchTasks(OfferID offer, Collection<TaskInfo> tasks) {
        return launchTasks(Collections.singleton(offer), tasks);
    }

    @Override
    public Status killTask(TaskID task) {
        return lifecycle.send(() -> Calls.kill(task));
    }

    @Override
    public Status acceptOffers(Collection<OfferID> offers, Collection<Offer.Operation> operations, Filters filters) {
        if (operations.stream().anyMatch(Calls::hasId)) {
            throw new IllegalArgumentException("an operation must have no id: there is no callback for its status");
        }
        return lifecycle.send(() -> Calls.accept(offers, operations, filters));
    }

    @Override
    public Status declineOffer(OfferID offer, Filters filters) {
        return lifecycle.send(() -> Calls.decline(offer, filters));
    }

    @Override
    public Status declineOffer(OfferID offer) {
        return declineOffer(offer, Filters.getDefaultInstance());
    }

    @Override
    public Status reviveOffers() {
        return lifecycle.send(() -> framework.revive(Collections.emptyList()));
    }

    @Override
    public Status reviveOffers(Collection<String> roles) {
        return roles.isEmpty() ? lifecycle.status() : lifecycle.send(() -> framework.revive(roles));
    }

    @Override
    public Status suppressOffers() {
        return lifecycle.send(() -> framework.suppress(Collections.emptyList()));
    }

    @Override
    public Status suppressOffers(Collection<String> roles) {
        return roles.isEmpty() ? lifecycle.status() : lifecycle.send(() -> framework.suppress(roles));
    }

    @Override
    public Status acknowledgeStatusUpdate(TaskStatus status) {
        if (implicitAcks) {
            throw new IllegalStateException("this driver acknowledges status updates by itself");
        }
        return acknowledge(status);
    }

    @Override
    public Status sendFrameworkMessage(ExecutorID executor, SlaveID agent, byte[] data) {
        return lifecycle.send(() -> Calls.message(executor, agent, data));
    }

    @Override
    public Status reconcileTasks(Collection<TaskStatus> statuses) {
        return lifecycle.send(() -> Calls.reconcile(statuses));
    }

    @Override
    public Status updateFramework(
            FrameworkInfo info, Collection<String> suppressedRoles, OfferConstraints constraints) {
        return lifecycle.updateFramework(info, suppressedRoles, constraints.toByteString());
    }

    @Deprecated
    @Override
    public Status updateFramework(FrameworkInfo info, Collection<String> suppressedRoles) {
        return lifecycle.updateFramework(info, suppressedRoles, ByteString.EMPTY);
    }

    void acknowledgeImplicitly(TaskStatus status) {
        if (implicitAcks) {
            acknowledge(status);
        }
    }

    /** Only updates from an agent have a UUID, and only those are repeated until they are acknowledged. */
    private Status acknowledge(TaskStatus status) {
        return status.hasUuid() && status.hasSlaveId()
                ? lifecycle.send(() -> Calls.acknowledge(status))
                : lifecycle.status();
    }
}
