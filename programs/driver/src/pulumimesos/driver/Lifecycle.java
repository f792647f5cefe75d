package pulumimesos.driver;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.Collection;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import org.apache.mesos.Protos.Credential;
import org.apache.mesos.Protos.FrameworkInfo;
import org.apache.mesos.Protos.Status;
import org.apache.mesos.scheduler.Protos.Call;
import org.apache.mesos.scheduler.Protos.Event;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The state of a driver: whether it runs, and the session that takes its calls. Only {@link #join} blocks. */
final class Lifecycle implements Session.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(Lifecycle.class);

    private final Framework framework;
    private final Callbacks callbacks;
    private final CountDownLatch finished = new CountDownLatch(1);
    private Status status = Status.DRIVER_NOT_STARTED;
    private Subscriber subscriber;
    /** Null while the framework is not subscribed. */
    private Session session;

    Lifecycle(Framework framework, Callbacks callbacks) {
        this.framework = framework;
        this.callbacks = callbacks;
    }

    synchronized Status status() {
        return status;
    }

    synchronized Status start(String master, Credential credential) {
        if (status != Status.DRIVER_NOT_STARTED) {
            return status;
        }
        try {
            subscriber = new Subscriber(master, credential, this);
            status = Status.DRIVER_RUNNING;
            subscriber.start();
        } catch (IOException | GeneralSecurityException error) {
            status = Status.DRIVER_ABORTED;
            finished.countDown();
            callbacks.startFailed("The scheduler driver cannot start: " + error);
        }
        return status;
    }

    /** Without failover, the master removes the framework and kills its tasks. */
    synchronized Status stop(boolean failover) {
        if (status == Status.DRIVER_ABORTED) {
            status = Status.DRIVER_STOPPED;
            return Status.DRIVER_ABORTED;
        }
        if (!failover) {
            send(() -> Calls.of(Call.Type.TEARDOWN));
        }
        return finish(Status.DRIVER_STOPPED);
    }

    synchronized Status abort() {
        return finish(Status.DRIVER_ABORTED);
    }

    Status join() {
        if (status() != Status.DRIVER_NOT_STARTED) {
            try {
                finished.await();
            } catch (InterruptedException error) {
                Thread.currentThread().interrupt();
            }
        }
        return status();
    }

    /** The call is built under the lock, so it may change the {@link Framework}. */
    synchronized Status send(Supplier<Call.Builder> builder) {
        if (status == Status.DRIVER_RUNNING) {
            Call.Builder call = builder.get();
            if (session == null) {
                dropped(call.build());
            } else {
                session.send(call.setFrameworkId(framework.id()).build());
            }
        }
        return status;
    }

    synchronized Status updateFramework(
            FrameworkInfo info, Collection<String> suppressedRoles, ByteString constraints) {
        if (status == Status.DRIVER_RUNNING
                && !(framework.hasId() && framework.id().equals(info.getId()))) {
            failed("updateFramework needs the id that the framework has registered with");
            return status;
        }
        return send(() -> framework.update(info, suppressedRoles, constraints));
    }

    @Override
    public synchronized Call subscription() {
        return framework.subscribe();
    }

    @Override
    public synchronized void subscribed(Session current, Event.Subscribed details) {
        session = current;
        for (Call.Builder call : framework.subscribed(details.getFrameworkId())) {
            send(() -> call);
        }
        callbacks.subscribed(details);
    }

    @Override
    public void received(Event event) {
        callbacks.received(event);
    }

    @Override
    public synchronized void dropped(Call call) {
        LOG.debug("Dropped a call of type {}", call.getType());
        Calls.droppedTasks(call.getAccept(), framework.isPartitionAware()).forEach(callbacks::statusUpdate);
    }

    @Override
    public synchronized void failed(String message) {
        // At once: another subscription would take the framework back from a scheduler that has replaced this one.
        subscriber.retire();
        callbacks.error(message);
    }

    @Override
    public synchronized void ended() {
        if (session != null) {
            session = null;
            callbacks.disconnected();
        }
    }

    /** Earlier calls are still sent. The master deactivates the framework when the connection closes. */
    private Status finish(Status end) {
        if (status != Status.DRIVER_RUNNING) {
            return status;
        }
        status = end;
        callbacks.mute();
        subscriber.retire();
        Session last = session;
        callbacks.afterwards(() -> {
            if (last != null) {
                last.flush();
            }
            subscriber.close();
            finished.countDown();
        });
        return status;
    }
}
