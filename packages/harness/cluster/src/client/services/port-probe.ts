// Finds out whether a service is behind a TCP port. Corral's forwarder and docker-proxy accept every
// connection, and close it if nothing listens behind them. A connection therefore only counts once it
// has delivered data, or has stayed open for a while. Nothing is sent, so any protocol works.
import { connect } from 'node:net';
import { errorMessage, runAfterIo, systemClock } from '@corral/kit';
import { capabilitiesOf } from '../../model/runtime/capabilities.js';
import type { Environment } from '../../model/runtime/provider.js';
import type { NodeStatus } from '../../model/status/status.js';
import type { ServiceCluster } from './service-cluster.js';
import { execOnNode } from './exec.js';
import { findPublishedAddress } from './published-address.js';

const holdMs = 500;
const connectTimeoutMs = 3_000;
const closedProblem = 'closes connections at once, as a proxy does with nothing behind it';
const timeoutProblem = 'does not respond';

/** A bash script that makes the same check as `probeFromHost`. If `read` times out, its exit code is above 128. */
const probeScript = `exec 3<>"/dev/tcp/$0/$1" || exit 1
read -r -d '' -n 1 -t ${holdMs / 1_000} <&3 || [ $? -gt 128 ] || exit 3`;
const problemsByCode: Readonly<Record<number, string>> = { 3: closedProblem, 124: timeoutProblem };

/**
 * Describes why the service on `port` is unreachable. Returns undefined if it is reachable at the node's
 * address and, if the port is published, also at the published address.
 */
export async function findPortProblem(
  cluster: ServiceCluster,
  node: NodeStatus,
  port: number,
  environment: Environment,
): Promise<string | undefined> {
  // Check the state first, because the kernel accepts connections even for a paused node.
  if (node.state !== 'running') return `${node.name} is ${node.state}`;
  // Probe the node's own address first. A connection to the published port proves too little, because it also
  // stays open while the forwarder is still connecting to the node.
  const problem = await (capabilitiesOf(cluster.plan).hasOwnNetwork
    ? probeInContainer(cluster, node, port, environment)
    : probeFromHost(node.address, port));
  if (problem !== undefined) return `${node.address}:${port} ${problem}`;
  const published = findPublishedAddress(cluster.plan, node.name, port);
  if (published === undefined) return undefined;
  const hostProblem = await probeFromHost(published.host, published.port);
  return hostProblem && `the service listens, but ${published.address} ${hostProblem}`;
}

function probeFromHost(host: string, port: number): Promise<string | undefined> {
  return new Promise((resolve) => {
    const socket = connect({ host, port });
    const finish = (problem?: string): void => {
      timer.cancel();
      socket.destroy();
      resolve(problem);
    };
    let timer = systemClock.setTimer(connectTimeoutMs, () => finish(timeoutProblem));
    socket.on('connect', () => {
      timer.cancel();
      // Handle pending I/O before reporting success. On a busy host, the timer may fire before this process
      // has noticed that the connection was closed.
      timer = systemClock.setTimer(holdMs, () => runAfterIo(() => finish()));
    });
    socket.on('data', () => finish());
    socket.on('end', () => finish(closedProblem));
    socket.on('error', (error) => finish(`accepts no connection (${error.message})`));
  });
}

/** Probes the port from inside the node's container, because the host may have no route to the container. */
function probeInContainer(
  cluster: ServiceCluster,
  node: NodeStatus,
  port: number,
  environment: Environment,
): Promise<string | undefined> {
  const seconds = String((connectTimeoutMs + holdMs) / 1_000);
  const command = ['timeout', seconds, 'bash', '-c', probeScript, node.address, String(port)];
  return execOnNode(cluster, node, command, { environment }).then(
    ({ code, stderr }) =>
      code === 0
        ? undefined
        : (problemsByCode[code] ?? `accepts no connection (${stderr.trim().split(': ').at(-1)})`),
    (error: unknown) => `cannot be checked: ${errorMessage(error)}`,
  );
}
