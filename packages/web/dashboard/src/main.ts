// Runs one cluster's dashboard as a child process of the cluster's daemon. The daemon owns the
// listening socket and passes each connection to the child.
//
// Usage: `main.js HOME NAME`, with an IPC channel and the dashboard's token in CORRAL_PAGE_TOKEN.
//
// The parent sends 'connection' with an accepted, unread socket (`pauseOnConnect`). It may do so
// from the start, since sockets that arrive before the server is ready are queued.
//
// The child sends `{ idleAfter: N }` after a minute without open connections, where N counts all
// connections received. If the parent has sent N, none is in transit, so it disconnects and starts
// a new child for the next connection. If it has sent more, it does nothing, and the child reports
// again later.
//
// The child exits as soon as the channel closes.
import { Cluster, dashboardTokenVariable } from '@corral/cluster';
import { errorMessage, stackSuffix, systemClock } from '@corral/kit';
import { serveParentConnections } from './server/parent-connections.js';
import { createDashboardServer } from './server/server.js';

const idleMs = 60_000;

async function main([home, name]: readonly string[]): Promise<void> {
  const { [dashboardTokenVariable]: token, ...environment } = process.env;
  if (home === undefined || name === undefined || token === undefined || !process.connected) {
    throw new Error('this program must be started by the cluster daemon, with an IPC channel');
  }
  process.once('disconnect', () => process.exit(0));
  const source = Cluster.attach(home, name);
  const app = createDashboardServer({ source, token, environment });
  await app.ready();
  // It is safe to start listening this late. Connections arrive as IPC messages, which Node buffers until a
  // listener is added.
  serveParentConnections(app.server, process, { clock: systemClock, idleMs });
}

main(process.argv.slice(2)).catch((error: unknown) => {
  process.stderr.write(`the dashboard failed: ${errorMessage(error)}${stackSuffix(error)}\n`);
  process.exit(1);
});
