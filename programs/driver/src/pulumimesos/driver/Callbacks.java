package pulumimesos.driver;

import java.util.ArrayList;
import java.util.concurrent.ExecutorService;
import org.apache.mesos.Protos.TaskStatus;
import org.apache.mesos.Scheduler;
import org.apache.mesos.scheduler.Protos.Event;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Calls the scheduler: on one thread, in order, without a lock, and only while the driver runs. */
final class Callbacks {
    private static final Logger LOG = LoggerFactory.getLogger(Callbacks.class);

    private final Scheduler scheduler;
    private final HttpSchedulerDriver driver;
    private final ExecutorService thread = Threads.serial("callbacks");
    private volatile boolean muted;
    private boolean wasRegistered;

    Callbacks(Scheduler scheduler, HttpSchedulerDriver driver) {
        this.scheduler = scheduler;
        this.driver = driver;
    }

    /** Discards the callbacks that have not begun, and all later ones. */
    void mute() {
        muted = true;
    }

    /** Runs the action after the callbacks that are queued, even when they are muted. */
    void afterwards(Runnable action) {
        thread.execute(action);
    }

    void subscribed(Event.Subscribed details) {
        enqueue(() -> {
            if (wasRegistered) {
                scheduler.reregistered(driver, details.getMasterInfo());
            } else {
                wasRegistered = true;
                scheduler.registered(driver, details.getFrameworkId(), details.getMasterInfo());
            }
        });
    }

    void disconnected() {
        enqueue(() -> scheduler.disconnected(driver));
    }

    void statusUpdate(TaskStatus status) {
        enqueue(() -> {
            scheduler.statusUpdate(driver, status);
            driver.acknowledgeImplicitly(status);
        });
    }

    /** Aborts the driver first, as the interface of schedulers promises. */
    void error(String message) {
        enqueue(() -> {
            driver.abort();
            scheduler.error(driver, message);
        });
    }

    /** Reports on the caller's thread that the driver cannot start. */
    void startFailed(String message) {
        scheduler.error(driver, message);
    }

    void received(Event event) {
        switch (event.getType()) {
            case OFFERS:
                enqueue(() -> scheduler.resourceOffers(
                        driver, new ArrayList<>(event.getOffers().getOffersList())));
                break;
            case RESCIND:
                enqueue(() ->
                        scheduler.offerRescinded(driver, event.getRescind().getOfferId()));
                break;
            case UPDATE:
                statusUpdate(event.getUpdate().getStatus());
                break;
            case MESSAGE:
                enqueue(() -> deliverMessage(event.getMessage()));
                break;
            case FAILURE:
                enqueue(() -> deliverFailure(event.getFailure()));
                break;
            default:
                // Heartbeats, inverse offers and the status of operations have no callback.
                break;
        }
    }

    private void deliverMessage(Event.Message message) {
        scheduler.frameworkMessage(
                driver,
                message.getExecutorId(),
                message.getSlaveId(),
                message.getData().toByteArray());
    }

    private void deliverFailure(Event.Failure failure) {
        if (failure.hasExecutorId()) {
            scheduler.executorLost(driver, failure.getExecutorId(), failure.getSlaveId(), failure.getStatus());
        } else {
            scheduler.slaveLost(driver, failure.getSlaveId());
        }
    }

    private void enqueue(Runnable callback) {
        thread.execute(() -> {
            try {
                if (!muted) {
                    callback.run();
                }
            } catch (Throwable error) {
                // Also checked exceptions, which Scala throws without declaring them.
                LOG.error("A callback of the scheduler has failed; aborting the driver", error);
                driver.abort();
            }
        });
    }
}
