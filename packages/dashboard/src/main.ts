// The dashboard of one cluster as a child of its keeper, which listens and hands each connection over:
//
//   main.js HOME NAME       with an IPC channel, and the page's token in CORRAL_PAGE_TOKEN
//   parent -> 'connection', with an accepted socket that has not been read (`pauseOnConnect`). From the first
//             moment on: what comes before the server is ready waits.
//   child  -> { idleAfter: N }       no connection was open for a minute, and N have come in all. If the parent has
//             sent N, nothing is on its way: it disconnects, and starts another child for the next connection.
//             If it has sent more, it does nothing, and is told again.
//
// The child ends as soon as the channel closes.
import { Cluster, pageTokenVariable } from '@corral/cluster';
import { errorMessage, systemClock } from '@corral/kit';
import { serveHandedOver } from './server/handed-over.js';
import { dashboardServer } from './server/server.js';

const idleMs = 60_000;

async function main([home, name]: readonly string[]): Promise<void> {
  const { [pageTokenVariable]: token, ...environment } = process.env;
  if (home === undefined || name === undefined || token === undefined || !process.connected) {
    throw new Error('this program must be started by the cluster daemon, with an IPC channel');
  }
  process.once('disconnect', () => process.exit(0));
  const source = Cluster.attach(home, name);
  const app = dashboardServer({ source, token, environment });
  await app.ready();
  // Node keeps messages until somebody listens.
  serveHandedOver(app.server, process, { clock: systemClock, idleMs });
}

main(process.argv.slice(2)).catch((error: unknown) => {
  process.stderr.write(`the dashboard failed: ${errorMessage(error)}\n`);
  process.exit(1);
});
