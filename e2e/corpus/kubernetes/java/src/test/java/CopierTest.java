// The test shares its client with the controller, unless -Dcopier.agent=NAME gives the controller its own.
import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertTrue;

import org.junit.After;
import org.junit.Before;
import org.junit.Test;

public class CopierTest {
  private static final String SOURCE = Copier.MAPS + "/settings";
  private static final String COPIES = Copier.MAPS + "?labelSelector=copy-of%3Dsettings";

  private Client client;
  private Copier copier;

  @Before
  public void start() throws Exception {
    client = new Client(Client.DEFAULT_AGENT);
    var agent = System.getProperty("copier.agent");
    copier = new Copier(agent == null ? client : new Client(agent));
  }

  @After
  public void cleanUp() throws Exception {
    copier.close();
    client.send("DELETE", SOURCE, "");
    client.send("DELETE", COPIES, "");
  }

  @Test
  public void copiesASourceOnce() throws Exception {
    client.send("POST", Copier.MAPS, """
        {"metadata": {"name": "settings", "labels": {"role": "source"}}}""");

    var deadline = System.nanoTime() + 20_000_000_000L;
    while (Client.values(client.send("GET", SOURCE, ""), "copied").isEmpty()) {
      assertTrue("the source was not marked as copied", System.nanoTime() < deadline);
      Thread.sleep(100);
    }

    assertEquals("copies", 1, Client.values(client.send("GET", COPIES, ""), "name").size());
  }
}
