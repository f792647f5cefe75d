package pulumimesos.test;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.apache.mesos.MesosNativeLibrary;
import org.apache.mesos.MesosSchedulerDriver;
import org.apache.mesos.Protos.Credential;
import org.apache.mesos.Protos.FrameworkInfo;
import org.apache.mesos.Scheduler;
import org.apache.mesos.SchedulerDriver;

/**
 * A scheduler that tests/driver controls. Each line of its input is a method of the driver with its arguments, as a JSON
 * array. Each line of its output is a callback or a result in the same form.
 */
public final class RemoteScheduler {
    private static final ObjectMapper JSON = new ObjectMapper();

    private RemoteScheduler() {}

    public static void main(String[] args) throws Exception {
        MesosNativeLibrary.load();
        SchedulerDriver driver = createDriver(JSON.readTree(args[0]));
        new Thread(() -> print("joined", Collections.singletonList(driver.run()))).start();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            print("returned", Collections.singletonList(invoke(driver, JSON.readTree(line))));
        }
        System.exit(0);
    }

    private static SchedulerDriver createDriver(JsonNode options) throws Exception {
        Class<?>[] interfaces = {Scheduler.class};
        Object scheduler =
                Proxy.newProxyInstance(Scheduler.class.getClassLoader(), interfaces, (self, method, args) -> {
                    print(method.getName(), Arrays.asList(args).subList(1, args.length));
                    if (method.getName().equals(options.path("stopsIn").asText())) {
                        ((SchedulerDriver) args[0]).stop(true);
                    }
                    if (method.getName().equals(options.path("throwsIn").asText())) {
                        throw new IllegalStateException("a faulty scheduler");
                    }
                    return null;
                });
        return new MesosSchedulerDriver(
                (Scheduler) scheduler,
                (FrameworkInfo) ProtoJson.fromJson(options.get("framework"), FrameworkInfo.class),
                options.get("master").asText(),
                !options.path("acknowledges").asBoolean(),
                (Credential) ProtoJson.fromJson(options.get("credential"), Credential.class));
    }

    private static Object invoke(SchedulerDriver driver, JsonNode call) throws Exception {
        Method method = Stream.of(SchedulerDriver.class.getMethods())
                .filter(one -> matches(one, call))
                .findFirst()
                .orElseThrow(() -> new NoSuchMethodException(call.toString()));
        Object[] args = new Object[method.getParameterCount()];
        for (int i = 0; i < args.length; i++) {
            args[i] = ProtoJson.fromJson(call.get(i + 1), method.getGenericParameterTypes()[i]);
        }
        return method.invoke(driver, args);
    }

    private static boolean matches(Method method, JsonNode call) {
        Class<?>[] types = method.getParameterTypes();
        return method.getName().equals(call.get(0).asText())
                && types.length == call.size() - 1
                && (types.length == 0 || call.get(1).isArray() == (types[0] == Collection.class));
    }

    private static void print(String name, List<Object> args) {
        List<Object> line = new ArrayList<>(args);
        line.add(0, name);
        System.out.println(JSON.<JsonNode>valueToTree(ProtoJson.toJson(line)));
    }
}
