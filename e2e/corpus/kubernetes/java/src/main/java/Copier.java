// A controller in the style of the Java Operator SDK: each ConfigMap labeled role=source gets one copy.
// With -Dcopier.bug=true the copy has a generated name, so a retried create makes a second one.
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

public final class Copier implements AutoCloseable {
  public static final String MAPS = "/api/v1/namespaces/default/configmaps";
  private static final String SOURCES = MAPS + "?labelSelector=role%3Dsource";

  private final Client client;
  private final Thread informer = new Thread(this::inform);
  private final ScheduledExecutorService worker = Executors.newSingleThreadScheduledExecutor();
  /** The resource version to watch from. Null if the informer must list again. */
  private volatile String version;

  /** Returns after the first list, as Operator.start does. */
  public Copier(Client client) throws Exception {
    this.client = client;
    list();
    informer.start();
  }

  @Override
  public void close() {
    informer.interrupt();
    worker.shutdownNow();
  }

  private void list() throws Exception {
    var list = client.send("GET", SOURCES, "");
    version = Client.values(list, "resourceVersion").get(0);
    Client.values(list, "name").forEach(name -> schedule(name, 0));
  }

  private void inform() {
    try {
      while (true) {
        if (version == null) list();
        client.watch(SOURCES + "&watch=true&resourceVersion=" + version, this::onEvent);
        Thread.sleep(1000);
      }
    } catch (InterruptedException closed) {
      // The controller is shutting down.
    } catch (Exception error) {
      System.err.println("ERROR Reflector - listSyncAndWatch failed for v1/configmaps, will stop\n" + error);
    }
  }

  private void onEvent(String event) {
    var type = Client.values(event, "type").get(0);
    version = type.equals("ERROR") ? null : Client.values(event, "resourceVersion").get(0);
    if (type.equals("ADDED") || type.equals("MODIFIED")) schedule(Client.values(event, "name").get(0), 0);
  }

  private void schedule(String name, long delayMs) {
    worker.schedule(() -> {
      try {
        reconcile(name);
      } catch (InterruptedException closed) {
        // The controller is shutting down.
      } catch (Exception error) {
        System.err.println("WARN EventProcessor - Uncaught error during event processing " + name + "\n" + error);
        schedule(name, 2000);
      }
    }, delayMs, TimeUnit.MILLISECONDS);
  }

  private void reconcile(String name) throws Exception {
    try {
      if (!Client.values(client.send("GET", MAPS + "/" + name, ""), "copied").isEmpty()) return;
    } catch (Client.ApiException error) {
      if (error.code == 404) return;
      throw error;
    }
    var naming = Boolean.getBoolean("copier.bug") ? "generateName" : "name";
    try {
      client.send("POST", MAPS, """
          {"metadata": {"%s": "%s-copy", "labels": {"copy-of": "%s"}}}""".formatted(naming, name, name));
    } catch (Client.ApiException error) {
      if (error.code != 409) throw error;
    }
    client.send("PATCH", MAPS + "/" + name, """
        {"metadata": {"annotations": {"copied": "yes"}}}""");
  }
}
