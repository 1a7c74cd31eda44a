// The entry point (PID 1) of the all-in-one container. It runs three members, each on its own port,
// and the dashboard with its HTTP API. `docker stop` terminates everything at once. Acknowledged
// writes are already on disk, so a restarted container still has them.
import { randomBytes } from 'node:crypto';
import { Cluster } from '@corral/cluster';
import { errorMessage } from '@corral/kit';
import { startDashboard } from './server/server.js';

const ports = [2379, 22379, 32379];
const dashboardPort = 8080;
const home = '/var/lib/corral';

async function main(environment: NodeJS.ProcessEnv): Promise<void> {
  // PID 1 ignores SIGTERM and SIGINT unless it installs handlers for them.
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.once(signal, () => process.exit(0));
  const { CORRAL_TOKEN: token = randomBytes(16).toString('base64url') } = environment;
  if (!/^[\w-]+$/.test(token))
    throw new Error('CORRAL_TOKEN may contain only letters, digits, - and _');
  const { CORRAL_HOST: host = 'localhost', CORRAL_FROM: from } = environment;
  const publicEndpoints = ports.map((port) => ({ host, port }));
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
      openDoors: publicEndpoints,
      // `docker run -e CORRAL_FROM=` sets an empty string, which counts as unset.
      from: from || undefined,
    },
    onProgress(progress) {
      if (progress.kind === 'warning') console.error(progress.text);
    },
  });
  await cluster.requests.watch();
  // Start the dashboard last, so that the container's health check, which queries it, passes only
  // after the cluster has accepted a write.
  const options = { source: cluster, token, environment, hasAnyName: true };
  await startDashboard({ ...options, host: '0.0.0.0', port: dashboardPort });
  console.log(`store  ${publicEndpoints.map(({ port }) => `http://${host}:${port}`).join()}`);
  console.log(`ui     http://${host}:${dashboardPort}/${token}/`);
  console.log('Ready');
}

main(process.env).catch((error: unknown) => {
  console.error(errorMessage(error));
  process.exit(1);
});
