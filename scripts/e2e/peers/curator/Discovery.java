import com.fasterxml.jackson.core.JsonProcessingException;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.stream.Collectors;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.x.discovery.ServiceDiscovery;
import org.apache.curator.x.discovery.ServiceDiscoveryBuilder;
import org.apache.curator.x.discovery.ServiceInstance;
import org.apache.curator.x.discovery.ServiceProvider;

/**
 * Registers an instance of the service "web" below /services. Then reads "query" or "provider" from each line of
 * stdin, and prints the addresses that this kind of lookup finds.
 */
final class Discovery {
    private Discovery() {}

    public static void main(String[] args) throws Exception {
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        try (CuratorFramework c = Peer.connect(args[0]);
                ServiceDiscovery<Void> discovery =
                        ServiceDiscoveryBuilder.builder(Void.class).client(c).basePath("/services").build()) {
            discovery.start();
            discovery.registerService(
                    ServiceInstance.<Void>builder().name("web").id("java1").address("10.0.0.1").port(80).build());

            for (String line = in.readLine(); line != null; line = in.readLine()) {
                System.out.println(line.equals("query") ? query(discovery) : provide(discovery));
            }
        }
    }

    private static String query(ServiceDiscovery<Void> discovery) throws Exception {
        try {
            return addresses(discovery.queryForInstances("web"));
        } catch (JsonProcessingException e) {
            return "invalid JSON";
        }
    }

    private static String provide(ServiceDiscovery<Void> discovery) throws Exception {
        try (ServiceProvider<Void> provider = discovery.serviceProviderBuilder().serviceName("web").build()) {
            provider.start();
            return addresses(provider.getAllInstances());
        }
    }

    private static String addresses(Collection<ServiceInstance<Void>> instances) {
        return instances.stream().map(i -> i.getAddress() + ":" + i.getPort()).sorted().collect(Collectors.joining(" "));
    }
}
