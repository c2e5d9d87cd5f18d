package raftrig.gateway;

import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;

/** Runs the static methods whose names begin with test. They need only a JDK. The conformance rules cover the protocol. */
final class Tests {
    interface Action {
        void run() throws Exception;
    }

    private static Path root;

    private Tests() {}

    public static void main(String[] args) throws Exception {
        Server.daemon("timeout", () -> {
            try {
                Thread.sleep(300_000);
                Server.exit("test", 1, "the tests did not end");
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        }).start();
        root = Files.createTempDirectory("raftrig-test");
        int passed = 0;
        int failed = 0;
        for (Class<?> suite : List.of(StoreTest.class, SyncingStreamTest.class, NodeTest.class, FrontEndTest.class)) {
            for (Method test : suite.getDeclaredMethods()) {
                try {
                    if (test.getName().startsWith("test")) {
                        test.invoke(null);
                        passed++;
                    }
                } catch (InvocationTargetException e) {
                    System.err.println("FAIL " + suite.getSimpleName() + "." + test.getName());
                    e.getCause().printStackTrace();
                    failed++;
                }
            }
        }
        DataDir.delete(root);
        System.out.println("Java front end: " + passed + " tests passed, " + failed + " failed");
        System.exit(failed == 0 && passed > 0 ? 0 : 1);
    }

    static Path directory() throws IOException {
        return Files.createTempDirectory(root, "");
    }

    static byte[] command(long key, long number) {
        return ByteBuffer.allocate(16).order(ByteOrder.LITTLE_ENDIAN).putLong(key).putLong(number).array();
    }

    static Node node(String line) throws IOException {
        return new Node(new NullServer(), new Flags(), List.of(line.split(" ")));
    }

    static void check(boolean condition, Object what) {
        if (!condition) {
            throw new AssertionError(what);
        }
    }

    static void equal(Object want, Object got) {
        check(Objects.deepEquals(want, got), "got " + got + ", expected " + want);
    }

    static void fails(Class<? extends Exception> kind, String text, Action action) {
        try {
            action.run();
        } catch (Exception e) {
            check(kind.isInstance(e) && String.valueOf(e.getMessage()).contains(text), "got " + e + ", expected " + text);
            return;
        }
        throw new AssertionError("no error, expected " + text);
    }
}
