// Finds the cluster that took a stopped cluster's addresses. A stopped cluster reserves them only within its
// own Corral home directory, because Corral keeps no files outside it.
import { basename, dirname } from 'node:path';
import {
  ClusterError,
  listProcessesSince,
  readProcessArgs,
  shellQuote,
  tryOrUndefined,
} from '@corral/kit';
import type { ClusterPlan } from '../model/plan/cluster-plan.js';
import { ClusterState } from '../model/state/cluster-state.js';

/** Throws ClusterError E_PORT_TAKEN if a running cluster has an address that this cluster needs to start. */
export function requireUnclaimedAddresses(state: ClusterState): void {
  // Other systems run a program to read the arguments of each process, which is too slow.
  if (process.platform !== 'linux') return;
  const addresses = new Set(listHostAddresses(state.readPlan()));
  for (const dir of listDaemonDirs().filter((daemonDir) => daemonDir !== state.dir)) {
    const [home, name] = [dirname(dirname(dir)), basename(dir)];
    const address = tryOrUndefined(() =>
      listHostAddresses(new ClusterState(home, name).readPlan()).find((other) =>
        addresses.has(other),
      ),
    );
    if (address === undefined) continue;
    throw new ClusterError(
      'E_PORT_TAKEN',
      `cannot start "${state.name}": its address ${address} is in use by the cluster "${name}" in ${home}`,
      {
        details: { address, otherCluster: name, otherHome: home },
        remedies: [
          `CORRAL_HOME=${shellQuote(home)} corral stop ${shellQuote(name)}  # keeps its data`,
        ],
      },
    );
  }
}

/** Lists the loopback ranges and ports that Corral chose for the cluster. */
function listHostAddresses({
  runtime,
  portBlock,
  number,
  discoveryPort,
  nodes,
}: ClusterPlan): readonly string[] {
  const nodePorts = nodes.flatMap(({ published = {}, proxyPorts = {} }) => [
    ...Object.values(published),
    ...Object.values(proxyPorts),
  ]);
  return [
    ...(runtime === 'process' && portBlock === undefined ? [`range 127.${number}.0.0/16`] : []),
    ...[discoveryPort, ...nodePorts].map((port) => `127.0.0.1:${port}`),
  ];
}

/** Lists the cluster directories of this host's daemons, which `startDaemon` passes as an argument. */
function listDaemonDirs(): readonly string[] {
  return listProcessesSince(0).flatMap(({ pid }) => {
    const [, , dir = '', mode = ''] = readProcessArgs(pid) ?? [];
    return basename(dirname(dir)) === 'clusters' && ['up', 'start', 'adopt'].includes(mode)
      ? [dir]
      : [];
  });
}
