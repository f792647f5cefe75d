package pulumimesos.test;

import com.google.protobuf.ByteString;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import org.apache.mesos.executor.Protos.Call;
import org.apache.mesos.executor.Protos.Event;

/** An executor that says "ready", returns the first framework message, and exits with status 7. */
public final class EchoExecutor {
    private EchoExecutor() {}

    public static void main(String[] args) throws IOException {
        DataInputStream events = new DataInputStream(
                post(Call.newBuilder().setType(Call.Type.SUBSCRIBE).setSubscribe(Call.Subscribe.getDefaultInstance())));
        while (true) {
            Event event = readEvent(events);
            if (event.hasLaunch()) {
                send(ByteString.copyFromUtf8("ready"));
            } else if (event.hasMessage()) {
                send(event.getMessage().getData());
                System.exit(7);
            }
        }
    }

    private static Event readEvent(DataInputStream events) throws IOException {
        int size = 0;
        for (byte digit = events.readByte(); digit != '\n'; digit = events.readByte()) {
            size = 10 * size + Character.digit(digit, 10);
        }
        byte[] encoded = new byte[size];
        events.readFully(encoded);
        return Event.parseFrom(encoded);
    }

    private static void send(ByteString data) throws IOException {
        post(Call.newBuilder()
                        .setType(Call.Type.MESSAGE)
                        .setMessage(Call.Message.newBuilder().setData(data)))
                .close();
    }

    private static InputStream post(Call.Builder call) throws IOException {
        call.getFrameworkIdBuilder().setValue(System.getenv("MESOS_FRAMEWORK_ID"));
        call.getExecutorIdBuilder().setValue(System.getenv("MESOS_EXECUTOR_ID"));
        URI agent = URI.create("http://" + System.getenv("MESOS_AGENT_ENDPOINT") + "/api/v1/executor");
        HttpURLConnection connection = (HttpURLConnection) agent.toURL().openConnection();
        connection.setRequestProperty("Content-Type", "application/x-protobuf");
        connection.setRequestProperty("Accept", "application/x-protobuf");
        connection.setDoOutput(true);
        call.build().writeTo(connection.getOutputStream());
        return connection.getInputStream();
    }
}
