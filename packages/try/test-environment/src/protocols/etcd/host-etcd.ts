// Keeps the test command from starting while it could reach the user's own etcd on localhost.
import { hostEtcdError, probeHostEtcd } from '@corral/cluster';
import { readPorts } from '@corral/kit';
import type { BootFlags } from '../../temporary-cluster/boot.js';

/** Throws ClusterError E_PORT_TAKEN. Call this before the boot, and again before every run. */
export async function requireSafeHost({ allowHostEtcd, port }: BootFlags): Promise<void> {
  if (allowHostEtcd === true) return;
  const server = await probeHostEtcd(readPorts(port) ?? []);
  if (server === undefined) return;
  throw hostEtcdError(server, 'your command', [
    `add --allow-host-etcd if your command never connects to localhost:${server.port}`,
  ]);
}
