import java.io.File;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Prints the ConfigDefs in each given folder of jars, one key a line, for generate-configs.ts. Columns: index of the folder,
 * owner, name, type, default, valid values, update mode, fallbacks, whether it is internal.
 * It uses reflection, because the classes move between releases.
 */
public class ConfigKeys {
    static final String KAFKA = "org.apache.kafka.";
    static final String[] DYNAMIC = {KAFKA + "server.config.DynamicBrokerConfig", "kafka.server.DynamicBrokerConfig$"};
    static ClassLoader jars;

    public static void main(String[] folders) throws Exception {
        for (int release = 0; release < folders.length; release++) {
            List<URL> urls = new ArrayList<>();
            for (File file : new File(folders[release]).listFiles()) urls.add(file.toURI().toURL());
            jars = new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
            Thread.currentThread().setContextClassLoader(jars);
            print(release, "broker", find("configDef", "kafka.server.KafkaConfig$"));
            print(release, "throttle", find("brokerQuotaConfigs|brokerConfigDef",
                KAFKA + "server.config.QuotaConfig", KAFKA + "server.config.QuotaConfigs", "kafka.server.DynamicConfig$Broker$"));
            print(release, "topic", find("CONFIG|configDef", KAFKA + "storage.internals.log.LogConfig", "kafka.log.LogConfig$"));
            print(release, "group", find("CONFIG|CONFIG_DEF", KAFKA + "coordinator.group.GroupConfig"));
            print(release, "client-metrics", find("CONFIG", KAFKA + "server.metrics.ClientMetricsConfigs"));
            print(release, "producer", find("CONFIG", KAFKA + "clients.producer.ProducerConfig"));
            print(release, "consumer", find("CONFIG", KAFKA + "clients.consumer.ConsumerConfig"));
            print(release, "admin", find("CONFIG", KAFKA + "clients.admin.AdminClientConfig"));
        }
    }

    static void print(int release, String owner, Object definition) throws Exception {
        if (definition == null) return;
        for (Object key : ((Map<?, ?>) get(definition, "configKeys")).values()) {
            String name = (String) get(key, "name");
            Object byDefault = (Boolean) get(key, "hasDefault") ? get(key, "defaultValue") : null;
            System.out.println(String.join("\t", "" + release, owner, name, text(get(key, "type")), text(byDefault),
                text(get(key, "validator")), text(updateMode(owner, name)), text(fallbacks(owner, name)),
                text(get(key, "internalConfig"))));
        }
    }

    static String updateMode(String owner, String name) throws Exception {
        if (!owner.equals("broker")) return null;
        if (!(Boolean) get(find("ALL_DYNAMIC_CONFIGS|AllDynamicConfigs", DYNAMIC), "contains", name)) return "read-only";
        return (Boolean) get(find("PER_BROKER_CONFIGS|PerBrokerConfigs", DYNAMIC), "contains", name) ? "per-broker" : "cluster-wide";
    }

    /** Finds a key's synonyms in the same way as `ConfigHelper` does for a DescribeConfigs response. */
    static Object fallbacks(String owner, String name) throws Exception {
        if (owner.equals("group")) {
            Object synonyms = find("ALL_GROUP_CONFIG_SYNONYMS", KAFKA + "coordinator.group.GroupConfig");
            return synonyms == null ? null : ((Optional<?>) ((Map<?, ?>) synonyms).get(name)).orElse(null);
        }
        if (owner.equals("topic")) {
            Object synonyms = find("TOPIC_CONFIG_SYNONYMS", KAFKA + "server.config.ServerTopicConfigSynonyms");
            name = synonyms == null ? null : (String) ((Map<?, ?>) synonyms).get(name);
        } else if (!owner.equals("broker")) return null;
        Object names = name == null ? null : find("brokerConfigSynonyms", DYNAMIC, name, false);
        return names == null || names instanceof List ? names : get(names, "mkString", ",");
    }

    static String text(Object value) {
        if (value instanceof List<?> list) return list.stream().map(ConfigKeys::text).collect(Collectors.joining(","));
        return value instanceof Class<?> type ? type.getName() : String.valueOf(value);
    }

    static Object find(String names, String... classes) throws Exception {
        return find(names, classes, new Object[0]);
    }

    /** A static member of the first of these classes or Scala objects that has it; null if none does. */
    static Object find(String names, String[] classes, Object... arguments) throws Exception {
        for (String name : classes) {
            if (jars.getResource(name.replace('.', '/') + ".class") == null) continue;
            Class<?> type = jars.loadClass(name);
            Object found = get(name.endsWith("$") ? type.getField("MODULE$").get(null) : type, names, arguments);
            if (found != null) return found;
        }
        return null;
    }

    /** Calls a method or reads a field. Private fields are included; Scala prefixes their names with the class name. */
    static Object get(Object target, String names, Object... arguments) throws Exception {
        if (target instanceof Set<?> set) return set.contains(arguments[0]);
        Class<?> type = target instanceof Class<?> given ? given : target.getClass();
        Pattern wanted = Pattern.compile("(.*\\$)?(" + names + ")");
        for (Field field : type.getDeclaredFields())
            if (wanted.matcher(field.getName()).matches() && field.trySetAccessible()) return field.get(target);
        for (Method method : type.getMethods())
            if (method.getParameterCount() == arguments.length && wanted.matcher(method.getName()).matches())
                return method.invoke(target, arguments);
        return null;
    }
}
