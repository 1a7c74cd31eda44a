// A substitute for fabric8's client that behaves like it on the wire: the same retries, and watches over WebSocket.
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.net.http.WebSocketHandshakeException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

public final class Client {
  public static final String DEFAULT_AGENT = "fabric8-kubernetes-client/substitute";
  private static final int RETRIES = 10;

  public static final class ApiException extends Exception {
    public final int code;
    final long retryAfterMs;

    ApiException(HttpResponse<?> response) {
      super("Failure executing: %s at: %s. Received status: %s.".formatted(
          response.request().method(), response.uri(), response.body()));
      code = response.statusCode();
      retryAfterMs = 1000 * response.headers().firstValueAsLong("Retry-After").orElse(0);
    }
  }

  private final String agent;
  private final String server;
  private final String authorization;
  private final HttpClient http;

  public Client(String agent) throws Exception {
    this.agent = agent;
    var config = Files.readString(Path.of(System.getenv("KUBECONFIG")));
    server = values(config, "server").get(0);
    authorization = "Bearer " + values(config, "token").get(0);
    var pem = Base64.getDecoder().decode(values(config, "certificate-authority-data").get(0));
    var store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    store.setCertificateEntry(
        "ca", CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(pem)));
    var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(store);
    var tls = SSLContext.getInstance("TLS");
    tls.init(null, trust.getTrustManagers(), null);
    http = HttpClient.newBuilder().sslContext(tls).version(HttpClient.Version.HTTP_1_1).build();
  }

  /** Returns the string values of `key` at any depth. Uses a regex, because the JDK has no JSON parser. */
  public static List<String> values(String json, String key) {
    var pattern = Pattern.compile("\"" + key + "\":\\s*\"([^\"]*)\"");
    return pattern.matcher(json).results().map(match -> match.group(1)).toList();
  }

  public String send(String method, String path, String body) throws Exception {
    var request = HttpRequest.newBuilder(URI.create(server + path))
        .method(method, HttpRequest.BodyPublishers.ofString(body))
        .header("Authorization", authorization)
        .header("User-Agent", agent)
        .header("Content-Type", method.equals("PATCH") ? "application/merge-patch+json" : "application/json")
        .build();
    return withRetries(() -> {
      var response = http.send(request, HttpResponse.BodyHandlers.ofString());
      if (response.statusCode() >= 300) throw new ApiException(response);
      return response.body();
    });
  }

  /** Blocks until the watch ends, whether cleanly or with an error. */
  public void watch(String path, Consumer<String> onEvent) throws Exception {
    var ended = new CompletableFuture<Void>();
    var listener = new WebSocket.Listener() {
      private final StringBuilder event = new StringBuilder();

      @Override
      public CompletionStage<?> onText(WebSocket socket, CharSequence part, boolean isLast) {
        event.append(part);
        if (isLast) {
          onEvent.accept(event.toString());
          event.setLength(0);
        }
        socket.request(1);
        return null;
      }

      @Override
      public CompletionStage<?> onClose(WebSocket socket, int code, String reason) {
        ended.complete(null);
        return null;
      }

      @Override
      public void onError(WebSocket socket, Throwable error) {
        ended.complete(null);
      }
    };
    WebSocket socket = withRetries(() -> {
      try {
        return http.newWebSocketBuilder()
            .header("Authorization", authorization)
            .header("User-Agent", agent)
            .header("Origin", server)
            .buildAsync(URI.create(server.replace("https:", "wss:") + path), listener)
            .get();
      } catch (ExecutionException error) {
        if (error.getCause() instanceof WebSocketHandshakeException rejection) {
          throw new ApiException(rejection.getResponse());
        }
        throw error.getCause() instanceof IOException cause ? cause : error;
      }
    });
    try {
      ended.get();
    } finally {
      socket.sendClose(WebSocket.NORMAL_CLOSURE, "");
    }
  }

  /** Silently retries a request with any HTTP method after a 429, a 5xx or an I/O error. */
  private static <T> T withRetries(Callable<T> action) throws Exception {
    for (int retry = 0; ; retry++) {
      long delayMs = 100L << Math.min(retry, 5);
      try {
        return action.call();
      } catch (ApiException error) {
        if (retry == RETRIES || (error.code != 429 && error.code < 500)) throw error;
        delayMs = Math.max(delayMs, error.retryAfterMs);
      } catch (IOException error) {
        if (retry == RETRIES) throw error;
      }
      Thread.sleep(delayMs);
    }
  }
}
