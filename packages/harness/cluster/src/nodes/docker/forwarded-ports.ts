// Waits for the ports that Docker's virtual machine forwards to the host. Colima opens and closes
// them only after it has noticed a change inside the machine. It starts a container even if another
// program holds the port on the host, and that program would then receive the node's requests.
import { once } from 'node:events';
import { connect } from 'node:net';
import { ClusterError, PollTimeoutError, poll } from '@corral/kit';
import type { Clock } from '@corral/kit';
import type { NodePlan } from '../../model/plan/cluster-plan.js';
import { clientPorts } from '../../model/store-settings/store-urls.js';
import { isPortFree } from '../host/preflight.js';
import { portTakenRemedy } from '../host/socket-owner.js';
import { sshPort } from './published-ports.js';

const openTimeoutMs = 30_000;
const closeTimeoutMs = 15_000;

/**
 * Waits until the host accepts connections to the node's published ports. Call this after the node's
 * container has started.
 */
export async function waitForForwardedPorts(
  node: NodePlan,
  clock: Clock,
  throwIfCanceled: () => void,
): Promise<void> {
  const check = async (): Promise<true | undefined> => {
    throwIfCanceled();
    return (await isForwarded(node)) || undefined;
  };
  const what = `Docker's virtual machine to forward the ports of ${node.name} to 127.0.0.1`;
  await poll(check, { clock, what, timeoutMs: openTimeoutMs, intervalMs: 50 });
}

/**
 * Waits until `ports` are free on the host. Call this before a stopped container starts. Throws ClusterError
 * E_PORT_TAKEN if a port stays in use.
 */
export async function waitForFreePorts(
  name: string,
  ports: readonly number[],
  clock: Clock,
  throwIfCanceled?: () => void,
): Promise<void> {
  for (const port of ports) {
    const check = async (): Promise<true | undefined> => {
      throwIfCanceled?.();
      return (await isPortFree('127.0.0.1', port)) || undefined;
    };
    const what = `${name} cannot be started: 127.0.0.1:${port} is already in use`;
    await poll(check, { clock, what, timeoutMs: closeTimeoutMs }).catch((error: unknown) => {
      if (!(error instanceof PollTimeoutError)) throw error;
      throw new ClusterError('E_PORT_TAKEN', what, { remedies: [portTakenRemedy] });
    });
  }
}

/**
 * Whether the host accepts connections to the node's client ports, or to its SSH port if it has
 * none. The other ports are not tried, because a connection would start their services.
 */
export async function isForwarded(node: NodePlan): Promise<boolean> {
  const storePorts = clientPorts(node);
  const ports = storePorts.length > 0 ? storePorts : [sshPort(node)];
  const sockets = ports
    .flatMap((port) => node.published?.[port] ?? [])
    .map((port) => connect({ host: '127.0.0.1', port }).on('error', () => undefined));
  const results = await Promise.allSettled(sockets.map((socket) => once(socket, 'connect')));
  for (const socket of sockets) socket.destroy();
  return results.every(({ status }) => status === 'fulfilled');
}
