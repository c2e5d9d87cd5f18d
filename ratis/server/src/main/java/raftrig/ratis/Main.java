package raftrig.ratis;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.apache.ratis.conf.RaftProperties;
import raftrig.gateway.Flags;
import raftrig.gateway.Library;
import raftrig.gateway.Node;
import raftrig.gateway.Replica;
import raftrig.gateway.Server;

/** A node of Apache Ratis behind the common front end. */
public final class Main implements Library {
    private Flags.Flag<Map<String, String>> overrides;
    private Flags.Flag<Boolean> metrics;

    private Main() {}

    public static void main(String[] args) {
        Server.main(new Main(), args);
    }

    @Override
    public String product() {
        return "ratis";
    }

    @Override
    public String name() {
        return "Apache Ratis";
    }

    @Override
    public Duration stockElectionTimeout() {
        return Duration.ofMillis(150);
    }

    @Override
    public void declare(Flags flags) {
        overrides = flags.pairs("set", "KEY=VALUE sets a property of Ratis, over the profile; may be repeated");
        metrics = flags.bool("metrics", true, false, "collect Ratis's default metrics");
    }

    @Override
    public String logStore(Node node) {
        return "segmented log";
    }

    @Override
    public Replica start(Node node) throws IOException {
        Logger.getLogger("").setLevel(Level.WARNING); // gRPC does not log through SLF4J
        Metrics.enable(metrics.get());
        RaftProperties properties = Settings.of(node, overrides.get());
        try {
            return RatisReplica.start(node, properties);
        } catch (RuntimeException e) {
            if (overrides.isGiven()) {
                throw new IOException("Ratis did not start; check the values of --set " + overrides.get(), e);
            }
            throw e;
        }
    }
}
