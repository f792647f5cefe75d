package pulumimesos.test;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.util.HashMap;
import java.util.Map;

/**
 * Gives environments to the settings parser of the Marathon or Metronome on the class path. Neither
 * is in Maven Central, so they are called by reflection.
 */
public final class SettingsParser {
    private SettingsParser() {}

    private static Object scalaObject(String name) throws ReflectiveOperationException {
        return Class.forName(name + "$").getField("MODULE$").get(null);
    }

    private static Object create(String name, Object argument) throws ReflectiveOperationException {
        return Class.forName(name).getConstructors()[0].newInstance(argument);
    }

    /** The target is a class for a static method. */
    private static Object call(Object target, String name, Object... arguments) throws ReflectiveOperationException {
        Class<?> type = target instanceof Class ? (Class<?>) target : target.getClass();
        for (Method method : type.getMethods()) {
            if (method.getName().equals(name) && method.getParameterCount() == arguments.length) {
                method.setAccessible(true);
                return method.invoke(target, arguments);
            }
        }
        throw new NoSuchMethodException(name);
    }

    private static void parseMarathon(Map<String, String> env) throws ReflectiveOperationException {
        Object map = call(scalaObject("scala.collection.immutable.Map"), "empty");
        for (Map.Entry<String, String> variable : env.entrySet()) {
            map = call(map, "updated", variable.getKey(), variable.getValue());
        }
        Object arguments = call(scalaObject("mesosphere.marathon.Main"), "envToArgs", map);
        create("mesosphere.marathon.AllConf", arguments);
    }

    private static void parseMetronome(Map<String, String> env) throws ReflectiveOperationException {
        Class<?> factory = Class.forName("com.typesafe.config.ConfigFactory");
        Object file = call(factory, "parseResources", "application.conf");
        Object resolved = call(call(file, "withFallback", call(factory, "parseMap", env)), "resolve");
        Object config = create("dcos.metronome.MetronomeConfig", create("play.api.Configuration", resolved));
        // Each setting is parsed when it is first read.
        for (Method getter : config.getClass().getMethods()) {
            if (getter.getParameterCount() == 0 && getter.getDeclaringClass() == config.getClass()) {
                getter.invoke(config);
            }
        }
    }

    /** Takes the kind of server, and a file with an environment in each line, separated by tabs. */
    public static void main(String[] args) throws Exception {
        // Otherwise the parser exits.
        call(scalaObject("org.rogach.scallop.throwError"), "value_$eq", true);
        for (String line : Files.readAllLines(Paths.get(args[1]))) {
            Map<String, String> env = new HashMap<>();
            for (String variable : line.split("\t")) {
                String[] parts = variable.split("=", 2);
                env.put(parts[0], parts[1]);
            }
            try {
                if (args[0].equals("marathon")) {
                    parseMarathon(env);
                } else {
                    parseMetronome(env);
                }
                System.out.println("verdict: accepted");
            } catch (InvocationTargetException refusal) {
                System.out.println("verdict: " + refusal.getCause());
            }
        }
    }
}
