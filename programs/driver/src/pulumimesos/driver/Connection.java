package pulumimesos.driver;

import com.google.protobuf.ByteString;
import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.mesos.Protos.Credential;
import org.apache.mesos.scheduler.Protos.Call;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An HTTP connection to a master's scheduler API. Java 8's own client will not do: it cannot be closed while a thread
 * waits for an event, and it silently repeats a POST.
 */
final class Connection implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(Connection.class);
    private static final int CONNECT_TIMEOUT_MS = 10_000;
    private static final int RESPONSE_TIMEOUT_MS = 75_000;
    /** A firewall may have forgotten a connection that was idle for longer. */
    private static final long MAX_IDLE_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final URI master;
    private final Credential credential;
    private final Tls tls;
    private Socket socket;
    private InputStream input;
    private OutputStream output;
    private long usedAtNanos;
    private boolean closed;

    /** Connects with the first call. The credential and TLS may be null. */
    Connection(URI master, Credential credential, Tls tls) {
        this.master = master;
        this.credential = credential;
        this.tls = tls;
    }

    /** The stream id is null for SUBSCRIBE. */
    Response post(Call call, String streamId) throws IOException {
        if (input == null || System.nanoTime() - usedAtNanos > MAX_IDLE_NANOS) {
            Socket connected = connect();
            connected.setSoTimeout(RESPONSE_TIMEOUT_MS);
            input = new BufferedInputStream(connected.getInputStream());
            output = connected.getOutputStream();
        }
        ByteString head = ByteString.copyFromUtf8(formatHead(call.getSerializedSize(), streamId));
        output.write(head.concat(call.toByteString()).toByteArray());
        Response response = new Response(input);
        usedAtNanos = System.nanoTime();
        return response;
    }

    synchronized void setReadTimeout(int timeoutMs) throws IOException {
        socket.setSoTimeout(timeoutMs);
    }

    /** Any thread may call this. One that waits for the connection gets an IOException. */
    @Override
    public synchronized void close() {
        closed = true;
        closeSocket();
    }

    private String formatHead(int length, String streamId) {
        List<String> lines = new ArrayList<>();
        lines.add("POST /api/v1/scheduler HTTP/1.1");
        lines.add("Host: " + master.getAuthority());
        lines.add("Content-Type: application/x-protobuf");
        lines.add("Accept: application/x-protobuf");
        lines.add("Content-Length: " + length);
        if (credential != null) {
            byte[] login = (credential.getPrincipal() + ":" + credential.getSecret()).getBytes(StandardCharsets.UTF_8);
            lines.add("Authorization: Basic " + Base64.getEncoder().encodeToString(login));
        }
        if (streamId != null) {
            lines.add("Mesos-Stream-Id: " + streamId);
        }
        return String.join("\r\n", lines) + "\r\n\r\n";
    }

    private Socket connect() throws IOException {
        Socket plain = connectPlain();
        if (tls == null) {
            return plain;
        }
        try {
            return tls.handshake(plain, master);
        } catch (IOException error) {
            if (!Tls.allowsPlainText()) {
                throw error;
            }
            LOG.warn("TLS with {} failed, using plain text: {}", master.getAuthority(), error.toString());
            return connectPlain();
        }
    }

    private Socket connectPlain() throws IOException {
        Socket plain = replaceSocket();
        plain.setTcpNoDelay(true);
        plain.setSoTimeout(CONNECT_TIMEOUT_MS);
        plain.connect(new InetSocketAddress(master.getHost(), master.getPort()), CONNECT_TIMEOUT_MS);
        return plain;
    }

    private synchronized Socket replaceSocket() throws IOException {
        if (closed) {
            throw new IOException("the connection is closed");
        }
        closeSocket();
        socket = new Socket();
        return socket;
    }

    private void closeSocket() {
        try {
            if (socket != null) {
                socket.close();
            }
        } catch (IOException error) {
            LOG.debug("Cannot close the connection to {}", master.getAuthority(), error);
        }
    }
}
