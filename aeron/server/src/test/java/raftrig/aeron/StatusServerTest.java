package raftrig.aeron;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StatusServerTest {
    private final StatusServer server = new StatusServer("127.0.0.1", 0,
        path -> path.equals("/status") ? "{\"log\":\"on \u00e4 disk\"}" : null);
    private final List<Socket> open = new ArrayList<>();

    @AfterEach
    void close() throws IOException {
        server.close();
        for (Socket socket : open) {
            socket.close();
        }
    }

    private Socket send(String text) throws IOException {
        Socket socket = new Socket("127.0.0.1", server.port());
        open.add(socket);
        socket.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
        return socket;
    }

    private String ask(String text) throws IOException {
        return new String(send(text).getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    @ParameterizedTest
    @CsvSource({
        "GET /status, 200 OK, {\"log\":\"on \u00e4 disk\"}",
        "GET /, 404 Not Found, there are /status and /writes?first=N&last=N",
        "GET /statuses, 404 Not Found, there are /status and /writes?first=N&last=N",
        "POST /status, 405 Method Not Allowed, expected GET",
    })
    void answers(String request, String status, String body) throws IOException {
        String answer = ask(request + " HTTP/1.1\r\nHost: h\r\n\r\n");
        assertTrue(answer.startsWith("HTTP/1.1 " + status + "\r\n"), answer);
        assertTrue(answer.endsWith("\r\n\r\n" + body + "\n"), answer);
        int length = (body + "\n").getBytes(StandardCharsets.UTF_8).length;
        assertTrue(answer.contains("\r\nContent-Length: " + length + "\r\n"), answer);
    }

    @Test
    void idleConnectionsKeepNobodyOut() throws IOException {
        for (int i = 0; i < 100; i++) {
            send(i % 2 == 0 ? "" : "GET /sta");
        }
        assertTrue(ask("GET /status HTTP/1.1\r\n\r\n").startsWith("HTTP/1.1 200 "));
    }

    @Test
    void aRequestHasAnEnd() throws IOException {
        assertEquals("", ask("GET /status HTTP/1.1\r\n" + "a".repeat((8 << 10) - 22)));
    }
}
