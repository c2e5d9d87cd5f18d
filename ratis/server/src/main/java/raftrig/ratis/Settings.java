package raftrig.ratis;

import java.lang.reflect.Field;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys.LeaderElection;
import org.apache.ratis.server.RaftServerConfigKeys.Log;
import org.apache.ratis.server.RaftServerConfigKeys.RetryCache;
import org.apache.ratis.server.RaftServerConfigKeys.Rpc;
import org.apache.ratis.server.RaftServerConfigKeys.Write;
import raftrig.gateway.Node;
import raftrig.gateway.UsageException;

// README.md gives the reasons for the profiles. Without the entries of log.log-metadata.enabled, a
// follower learns of a commit with the next append, or within half an
// election timeout.
//
// log.use.memory is off because that log cannot be purged correctly. Ratis still syncs the files on the tmpfs, and
// SYNC_LATENCY does not delay that. With log.unsafe-flush.enabled, Ratis waits for its background syncs when it closes a
// segment, so the power command requires at least 2 ROUNDS. Ratis has no setting for the address from which it connects.

/** The properties that differ from Ratis's defaults. The product's README gives the reasons. */
final class Settings {
    private static final long SEGMENT_BYTES_PER_ENTRY = 128;
    private static final long LEAST_SEGMENT_BYTES = 64 << 10;

    private Settings() {}

    /** Returns the node's properties, and adds those that are the same on all nodes to its status. */
    static RaftProperties of(Node node, Map<String, String> overrides) {
        Map<String, Object> fixed = Map.of(
            GrpcConfigKeys.Server.HOST_KEY, node.self().host(),
            GrpcConfigKeys.Server.PORT_KEY, node.self().port(),
            RaftServerConfigKeys.STORAGE_DIR_KEY, storageDir(node),
            Log.USE_MEMORY_KEY, false,
            Log.ASYNC_FLUSH_ENABLED_KEY, false,
            Log.UNSAFE_FLUSH_ENABLED_KEY, node.durable() == Node.Durable.WRITTEN);
        for (String key : overrides.keySet()) {
            if (fixed.containsKey(key)) {
                throw new UsageException("--set " + key + ": follows from --peers, --durable and --data; use those");
            }
            if (!declares(RaftServerConfigKeys.class, key) && !declares(GrpcConfigKeys.class, key)) {
                throw new UsageException("--set " + key + ": not a key of RaftServerConfigKeys or GrpcConfigKeys; check its spelling");
            }
        }
        Map<String, Object> chosen = node.isStock() ? stock(node) : tuned(node);
        chosen.putAll(overrides);
        chosen.forEach(node::setting);
        chosen.putAll(fixed);
        RaftProperties properties = new RaftProperties();
        chosen.forEach((key, value) -> properties.set(key, value.toString()));
        return properties;
    }

    private static Map<String, Object> stock(Node node) {
        long electionMs = node.electionTimeout().toMillis();
        Map<String, Object> p = new TreeMap<>();
        p.put(Rpc.TIMEOUT_MIN_KEY, electionMs + "ms");
        p.put(Rpc.TIMEOUT_MAX_KEY, 2 * electionMs + "ms");
        p.put(RaftServerConfigKeys.Read.OPTION_KEY, RaftServerConfigKeys.Read.Option.LINEARIZABLE);
        // Otherwise a torn tail would prevent a restart. Machine.initialize refuses other damage first.
        p.put(Log.CORRUPTION_POLICY_KEY, Log.CorruptionPolicy.WARN_AND_RETURN);
        p.put(Log.PURGE_GAP_KEY, 1);
        // Ratis purges whole segments, so frequent snapshots need small ones.
        long segmentBytes = Math.max(LEAST_SEGMENT_BYTES, SEGMENT_BYTES_PER_ENTRY * node.snapshotEntries());
        if (node.snapshotEntries() > 0 && segmentBytes < Log.SEGMENT_SIZE_MAX_DEFAULT.getSize()) {
            p.put(Log.SEGMENT_SIZE_MAX_KEY, segmentBytes);
        }
        return p;
    }

    private static Map<String, Object> tuned(Node node) {
        long electionMs = node.electionTimeout().toMillis();
        Map<String, Object> p = stock(node);
        p.put(Rpc.TIMEOUT_MAX_KEY, electionMs * 6 / 5 + "ms");
        p.put(LeaderElection.LEADER_STEP_DOWN_WAIT_TIME_KEY, electionMs + "ms");
        p.put(Log.LOG_METADATA_ENABLED_KEY, false);
        p.put(Log.FORCE_SYNC_NUM_KEY, 4096);
        p.put(Log.Appender.RETRY_POLICY_KEY, "1ms,10, 100ms,1000000000");
        p.put(Write.ELEMENT_LIMIT_KEY, 16384);
        p.put(Log.QUEUE_ELEMENT_LIMIT_KEY, 16384);
        p.put(RetryCache.EXPIRY_TIME_KEY, "100ms");
        p.put(RaftServerConfigKeys.STAGING_CATCHUP_GAP_KEY, 16384);
        // Older releases lack these keys, and the status must not list a setting that has no effect.
        for (String key : List.of(Log.PREFIX + ".append-entries.compose.enabled", Log.PREFIX + ".read.lock.enabled")) {
            if (declares(Log.class, key)) {
                p.put(key, false);
            }
        }
        return p;
    }

    /** Ratis reads this property as a list. */
    private static String storageDir(Node node) {
        String dir = node.directory().toString();
        if (dir.contains(",") || dir.contains("${")) {
            throw new UsageException("data directory " + dir + ": Ratis does not allow a comma or ${ in it; choose another");
        }
        return dir;
    }

    /** Reports whether a constant of the interface, or of one within it, is the key. Ratis ignores unknown keys. */
    private static boolean declares(Class<?> keys, String key) {
        for (Field field : keys.getFields()) {
            try {
                if (field.getName().endsWith("_KEY") && key.equals(field.get(null))) {
                    return true;
                }
            } catch (IllegalAccessException e) {
                throw new IllegalStateException(e);
            }
        }
        for (Class<?> inner : keys.getClasses()) {
            if (declares(inner, key)) {
                return true;
            }
        }
        return false;
    }
}
