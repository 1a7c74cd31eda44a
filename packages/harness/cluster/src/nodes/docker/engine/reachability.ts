// Detects whether Corral can use the Docker daemon's socket but is outside the network of the daemon's host,
// as in a CI job that runs in a container. The nodes' ports are then published on a loopback interface that
// Corral cannot reach.
import { readFileSync } from 'node:fs';
import type { Engine } from '@corral/images/engine';
import { isRootless, readEngineInfo, runsInVm } from '@corral/images';
import { ClusterError, tryOrUndefined } from '@corral/kit';
import type { Remedy, Suggestion } from '@corral/kit';
import { listEngineNetworks } from './network.js';

/** Reads a file in /proc/self. Returns undefined if the file is missing, as on systems other than Linux. */
type ReadProcFile = (name: 'mountinfo' | 'net/dev') => string | undefined;

/** Returns why container nodes would be unreachable, or undefined if no obstacle was found. Starts no container. */
export async function explainUnreachableNodes(
  engine: Engine,
  read: ReadProcFile = (name) => tryOrUndefined(() => readFileSync(`/proc/self/${name}`, 'utf8')),
): Promise<string | undefined> {
  if (await isInBridgedContainer(engine, read('mountinfo') ?? ''))
    return "Corral runs in a container that has Docker's socket, but a network of its own";
  const bridge = await findMissingBridge(engine, read('net/dev'));
  return (
    bridge &&
    `Docker's bridge ${bridge} is not in this network namespace, as in a container that has only Docker's socket`
  );
}

/**
 * Throws ClusterError E_UNSUPPORTED_SYSTEM if container nodes would be unreachable. The error lists
 * `firstRemedy` first.
 */
export async function requireReachableNodes(
  engine: Engine,
  firstRemedy: Remedy | Suggestion,
): Promise<void> {
  const reason = await explainUnreachableNodes(engine);
  if (reason === undefined) return;
  throw new ClusterError(
    'E_UNSUPPORTED_SYSTEM',
    `container nodes cannot be reached from here: ${reason}`,
    {
      remedies: [
        firstRemedy,
        'start this container with --network host, and mount CORRAL_HOME at the same path as on the host',
      ],
    },
  );
}

/**
 * Whether Corral runs in one of this Docker daemon's containers, with a network of its own. Returns false if
 * the daemon itself runs inside Corral's container, as in the dev container, because the daemon then does not
 * know that container's ID.
 */
async function isInBridgedContainer({ docker }: Engine, mountInfo: string): Promise<boolean> {
  const id = /\/([0-9a-f]{64})\/(?:userdata\/)?hostname \/etc\/hostname /.exec(mountInfo)?.[1];
  if (id === undefined) return false;
  const info = await docker
    .getContainer(id)
    .inspect()
    .catch(() => undefined);
  const mode = info?.HostConfig.NetworkMode;
  // Treat the modes `container:` and `ns:` like `host`, because they join an existing network namespace, which
  // may be the host's.
  return mode !== undefined && !/^(host$|container:|ns:)/.test(mode);
}

/**
 * If none of Docker's bridges is visible to this process, returns the name of one. `devices` is the text of
 * /proc/net/dev. Unlike `os.networkInterfaces`, that file also lists bridges that have no containers.
 */
async function findMissingBridge(
  engine: Engine,
  devices: string | undefined,
): Promise<string | undefined> {
  // Skip the check on Podman, because its bridges exist only while a container uses them.
  if (devices === undefined || engine.isPodman) return undefined;
  const networks = await listEngineNetworks(engine);
  const bridges = networks.flatMap(({ bridge }) => bridge ?? []);
  const deviceNames = devices.split('\n').map((line) => line.split(':')[0]?.trim());
  if (bridges.some((bridge) => deviceNames.includes(bridge))) return undefined;
  // Missing bridges are normal if the daemon is rootless or in a virtual machine. Such a daemon forwards the
  // published ports to the host.
  const info = await readEngineInfo(engine);
  if (runsInVm(info) || isRootless(info)) return undefined;
  return networks.find(({ name }) => name === 'bridge')?.bridge ?? bridges[0];
}
