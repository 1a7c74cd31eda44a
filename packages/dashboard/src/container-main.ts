// The first process of a container that is a whole cluster: three members, each at a port of its own, and the page
// with its HTTP API. Docker's `stop` ends all of it at once: what was acknowledged is on the disk, so a container that
// is started again goes on with it.
import { randomBytes } from 'node:crypto';
import { Cluster } from '@corral/cluster';
import { errorMessage } from '@corral/kit';
import { startDashboard } from './server/server.js';

const ports = [2379, 22379, 32379];
const pagePort = 8080;
const home = '/var/lib/corral';

async function main(environment: NodeJS.ProcessEnv): Promise<void> {
  // As the first process it would ignore them.
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.once(signal, () => process.exit(0));
  const { CORRAL_TOKEN: token = randomBytes(16).toString('base64url') } = environment;
  if (!/^[\w-]+$/.test(token))
    throw new Error('CORRAL_TOKEN may contain only letters, digits, - and _');
  const { CORRAL_HOST: host = 'localhost', CORRAL_FROM: from } = environment;
  const openDoors = ports.map((port) => ({ host, port }));
  const { cluster } = await Cluster.ensure({
    home,
    environment,
    spec: {
      name: 'default',
      runtime: 'process',
      central: ports.length,
      workers: 0,
      cloudConfigs: {},
      ignoreUnknown: false,
      openDoors,
      // As `docker run -e CORRAL_FROM=` gives it.
      from: from || undefined,
    },
    onProgress(progress) {
      if (progress.kind === 'warning') console.error(progress.text);
    },
  });
  await cluster.requests.watch();
  // Only now, since the health check asks here: a write was proven.
  const options = { source: cluster, token, environment, hasAnyName: true };
  await startDashboard({ ...options, host: '0.0.0.0', port: pagePort });
  console.log(`store  ${openDoors.map(({ port }) => `http://${host}:${port}`).join()}`);
  console.log(`ui     http://${host}:${pagePort}/${token}/`);
  console.log('Ready');
}

main(process.env).catch((error: unknown) => {
  console.error(errorMessage(error));
  process.exit(1);
});
