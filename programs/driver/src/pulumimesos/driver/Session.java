package pulumimesos.driver;

import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.mesos.Protos.Credential;
import org.apache.mesos.scheduler.Protos.Call;
import org.apache.mesos.scheduler.Protos.Event;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One subscription to one master: a connection for its events, and another for calls, which are sent in order. */
final class Session {
    /** Called on the threads of the session. */
    interface Listener {
        Call subscription();

        void subscribed(Session session, Event.Subscribed details);

        void received(Event event);

        /** The call has certainly not reached the master. */
        void dropped(Call call);

        /** Trying again would not help. */
        void failed(String message);

        /** The session is over, whether it had subscribed or not. */
        void ended();
    }

    private static final Logger LOG = LoggerFactory.getLogger(Session.class);
    private static final int MISSED_HEARTBEATS = Math.max(1, Integer.getInteger("mesos.driver.missedHeartbeats", 5));
    /** The part of its interval by which a heartbeat may be late. */
    private static final double HEARTBEAT_SLACK = 0.5;

    private static final int FLUSH_TIMEOUT_SEC = 10;

    private final URI master;
    private final Listener listener;
    private final Connection events;
    private final Connection calls;
    private final ExecutorService sender = Threads.serial("calls");
    private volatile String streamId;
    private volatile boolean closed;
    /** The master ends the stream after a TEARDOWN, possibly before it answers the call. */
    private volatile boolean tearingDown;

    Session(URI master, Credential credential, Tls tls, Listener listener) {
        this.master = master;
        this.listener = listener;
        events = new Connection(master, credential, tls);
        calls = new Connection(master, credential, tls);
    }

    /** Subscribes, and reads events until the session ends. Returns the leader if the master names another one. */
    Optional<URI> run() {
        try {
            Response response = events.post(listener.subscription(), null);
            switch (response.status) {
                case 200:
                    readEvents(response);
                    break;
                case 307:
                    return Optional.of(MasterDetector.parseAddress(response.header("Location")));
                case 401:
                    listener.failed(
                            "Master refused authentication: the principal or its secret is wrong, or has a colon");
                    break;
                case 400:
                case 403:
                    listener.failed("Master refused the subscription: " + response);
                    break;
                default:
                    throw new IOException(response.toString());
            }
        } catch (IOException error) {
            if (!tearingDown) {
                closeAfter(error);
            }
        } finally {
            close();
            listener.ended();
        }
        return Optional.empty();
    }

    boolean wasAccepted() {
        return streamId != null;
    }

    void send(Call call) {
        sender.execute(() -> {
            if (closed) {
                listener.dropped(call);
                return;
            }
            try {
                tearingDown = call.getType() == Call.Type.TEARDOWN;
                checkResponse(call, calls.post(call, streamId));
            } catch (IOException error) {
                // The call may have arrived, so it is not repeated. Schedulers reconcile after a disconnection.
                closeAfter(error);
            }
        });
    }

    /** Waits for the calls that are queued. No more may be sent afterwards. */
    void flush() {
        sender.shutdown();
        try {
            if (!sender.awaitTermination(FLUSH_TIMEOUT_SEC, TimeUnit.SECONDS)) {
                LOG.warn("The master {} has not answered the last calls", master.getAuthority());
            }
        } catch (InterruptedException error) {
            Thread.currentThread().interrupt();
        }
    }

    void close() {
        closed = true;
        events.close();
        calls.close();
    }

    private void readEvents(Response response) throws IOException {
        streamId = response.header("Mesos-Stream-Id");
        try {
            while (!closed) {
                Event event = response.readEvent();
                if (event.hasSubscribed()) {
                    double intervalMs = event.getSubscribed().getHeartbeatIntervalSeconds() * 1000;
                    events.setReadTimeout((int) (intervalMs * (MISSED_HEARTBEATS + HEARTBEAT_SLACK)));
                    LOG.info("Subscribed to the master {} over its HTTP API", master.getAuthority());
                    listener.subscribed(this, event.getSubscribed());
                } else if (event.hasError()) {
                    listener.failed(event.getError().getMessage());
                } else {
                    listener.received(event);
                }
            }
        } catch (SocketTimeoutException error) {
            throw new IOException("its heartbeats have stopped", error);
        }
    }

    private void checkResponse(Call call, Response response) throws IOException {
        if (response.status == 200 || response.status == 202) {
            return;
        }
        // Otherwise the master no longer leads, or no longer knows this subscription.
        boolean isAboutCall = Arrays.asList(400, 403, 409, 501).contains(response.status)
                && !response.text.startsWith("Framework is not");
        String refusal = "Master refused " + call.getType() + ": " + response;
        if (!isAboutCall) {
            listener.dropped(call);
            throw new IOException(refusal);
        }
        // By its name, because Metronome's mesos.jar does not have this type.
        if ("UPDATE_FRAMEWORK".equals(call.getType().name())) {
            listener.failed(refusal);
        } else {
            LOG.warn(refusal);
            listener.dropped(call);
        }
    }

    private void closeAfter(IOException error) {
        if (!closed) {
            LOG.warn("No connection to the master {}: {}", master.getAuthority(), error.toString());
        }
        close();
    }
}
