// Finds and kills leftover processes. Processes left by a killed daemon are recognized by a marker
// variable in their environment. Processes left by a killed test run are recognized by their
// TMPDIR.
import { listProcessesWithVariable, signalProcesses } from '@corral/kit';
import type { ProcessIdentity } from '@corral/kit';
import { nodeMarkerVariable } from './environment/node-environment.js';

type Leftover = ProcessIdentity & { readonly clusterDir: string };

/** Returns the processes of the cluster in `dir`, and of all clusters under it. */
export function findLeftovers(dir: string): readonly Leftover[] {
  return listProcessesWithVariable(nodeMarkerVariable).flatMap(({ value, ...identity }) => {
    const [clusterDir = ''] = value.split('#');
    const isInDir = clusterDir === dir || clusterDir.startsWith(`${dir}/`);
    return isInDir ? { ...identity, clusterDir } : [];
  });
}

export function findProcessesByTmpDir(dir: string): readonly ProcessIdentity[] {
  return listProcessesWithVariable('TMPDIR').filter(({ value }) => value === dir);
}

export function killLeftovers(leftovers: readonly ProcessIdentity[]): void {
  signalProcesses(leftovers, 'SIGKILL');
}
