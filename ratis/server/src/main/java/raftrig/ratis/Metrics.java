package raftrig.ratis;

import java.util.function.Supplier;
import org.apache.ratis.metrics.LongCounter;
import org.apache.ratis.metrics.MetricRegistries;
import org.apache.ratis.metrics.MetricRegistryInfo;
import org.apache.ratis.metrics.RatisMetricRegistry;
import org.apache.ratis.metrics.Timekeeper;
import org.apache.ratis.metrics.impl.MetricRegistriesImpl;

/** The metrics provider that Ratis loads as a service: its default one, or one that records nothing. */
public final class Metrics extends MetricRegistriesImpl {
    private volatile boolean enabled = true;

    /** Must be called before the server is built. */
    static void enable(boolean enabled) {
        ((Metrics) MetricRegistries.global()).enabled = enabled;
    }

    @Override
    public RatisMetricRegistry create(MetricRegistryInfo info) {
        return enabled ? super.create(info) : new Discard(info);
    }

    private record Discard(MetricRegistryInfo getMetricRegistryInfo) implements RatisMetricRegistry, LongCounter {
        @Override
        public Timekeeper timer(String name) {
            return () -> () -> 0;
        }

        @Override
        public LongCounter counter(String name) {
            return this;
        }

        @Override
        public boolean remove(String name) {
            return false;
        }

        @Override
        public <T> void gauge(String name, Supplier<Supplier<T>> gauge) {}

        @Override
        public void inc(long n) {}

        @Override
        public void dec(long n) {}

        @Override
        public long getCount() {
            return 0;
        }
    }
}
