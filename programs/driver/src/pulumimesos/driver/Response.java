package pulumimesos.driver;

import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.mesos.scheduler.Protos.Event;

/** A master's answer to a call. Mesos sends events in chunks, and every other body with its length. */
final class Response {
    private static final Pattern STATUS_LINE = Pattern.compile("HTTP/1\\.[01] (\\d{3}).*");

    final int status;
    final String text;
    private final Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    private final InputStream events;

    Response(InputStream input) throws IOException {
        Matcher first = STATUS_LINE.matcher(Framing.readLine(input));
        if (!first.matches()) {
            throw new ProtocolException("the response is not HTTP");
        }
        status = Integer.parseInt(first.group(1));
        for (String line = Framing.readLine(input); !line.isEmpty(); line = Framing.readLine(input)) {
            String[] header = line.split(":\\s*", 2);
            headers.put(header[0], header.length == 2 ? header[1] : "");
        }
        text = new String(
                Framing.readBlock(input, headers.getOrDefault("Content-Length", "0")), StandardCharsets.UTF_8);
        events = new ChunkedInputStream(input);
    }

    String header(String name) throws ProtocolException {
        if (!headers.containsKey(name)) {
            throw new ProtocolException("the response has no header " + name);
        }
        return headers.get(name);
    }

    /** Waits for the next event of a subscription. Events of v1 have the same encoding as the unversioned ones. */
    Event readEvent() throws IOException {
        return Event.parseFrom(Framing.readBlock(events, Framing.readLine(events)));
    }

    @Override
    public String toString() {
        return ("HTTP " + status + " " + text).trim();
    }
}
