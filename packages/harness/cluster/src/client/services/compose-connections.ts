// Finds the containers of a Compose project to which other containers connect.
import type { HostCluster } from './service-cluster.js';
import { failTo } from './service-recovery.js';

/** Addresses are written as `ADDRESS:PORT`. */
type Socket = { readonly state: string; readonly local: string; readonly peer: string };

/** A TCP connection stays in this list for a minute after its end, so a short one shows too. */
const listSockets = ['ss', '--no-header', '--all', '--numeric', '--tcp', '--udp'];
const listeningStates = ['LISTEN', 'UNCONN'];

/** Returns those of `nodes` that have a connection from another of them to a port on which they listen. */
export async function listServerNodes(
  cluster: Pick<HostCluster, 'exec' | 'plan'>,
  nodes: readonly string[],
): Promise<readonly string[]> {
  const hosts = await Promise.all(
    cluster.plan.nodes
      .filter(({ name }) => nodes.includes(name))
      .map(async ({ name, address }) => {
        const reportError = failTo(`list the connections of ${name}`);
        const { code, stdout, stderr } = await cluster.exec(name, listSockets).catch(reportError);
        if (code !== 0) reportError(stderr.trim());
        return { name, address, sockets: parseSockets(stdout) };
      }),
  );
  // Only the end that has closed a connection first still lists it, so either end may be the server's.
  const ends = hosts
    .flatMap(({ sockets }) => sockets)
    .filter(({ local, peer }) =>
      hosts.some(
        ({ address }) => peer.startsWith(`${address}:`) && !local.startsWith(`${address}:`),
      ),
    )
    .flatMap(({ local, peer }) => [local, peer]);
  return hosts.flatMap(({ name, address, sockets }) => {
    const listeners = sockets.filter(({ state }) => listeningStates.includes(state));
    const ports = listeners.map(({ local }) => local.slice(local.lastIndexOf(':')));
    return ports.some((port) => ends.includes(`${address}${port}`)) ? name : [];
  });
}

function parseSockets(output: string): readonly Socket[] {
  // A socket for both IPv6 and IPv4 shows an address as [::ffff:10.0.0.1].
  const lines = output.replaceAll(/\[::ffff:([\d.]+)\]/g, '$1').split('\n');
  return lines.map((line) => {
    const [, state = '', , , local = '', peer = ''] = line.split(/\s+/);
    return { state, local, peer };
  });
}
