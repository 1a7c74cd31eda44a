// Finds and kills leftover processes. Processes left by a killed daemon are recognized by a marker
// variable in their environment. Processes left by a killed test run are recognized by their
// TMPDIR.
import { isAlive, hasProcFs, listPids, readProcFile } from '@corral/kit';
import { nodeMarkerVariable } from './environment/node-environment.js';

export type Leftover = {
  readonly pid: number;
  readonly clusterDir: string;
  readonly node: string;
};

/** Returns the processes of the cluster in `dir`, and of all clusters under it. */
export function findLeftovers(dir: string): readonly Leftover[] {
  const leftovers: Leftover[] = [];
  if (!hasProcFs()) return leftovers;
  for (const pid of listPids()) {
    if (pid === process.pid) continue;
    const marker = readMarker(pid);
    if (marker === undefined) continue;
    const [clusterDir = '', node = ''] = marker.split('#');
    const isInDir = clusterDir === dir || clusterDir.startsWith(`${dir}/`);
    if (isInDir && isAlive(pid)) leftovers.push({ pid, clusterDir, node });
  }
  return leftovers;
}

export function findProcessesByTmpDir(dir: string): readonly { readonly pid: number }[] {
  if (!hasProcFs()) return [];
  return listPids().flatMap((pid) => {
    if (pid === process.pid) return [];
    return readEnvironment(pid).includes(`TMPDIR=${dir}`) && isAlive(pid) ? [{ pid }] : [];
  });
}

export function killLeftovers(leftovers: readonly { readonly pid: number }[]): void {
  for (const { pid } of leftovers) {
    try {
      process.kill(pid, 'SIGKILL');
    } catch {
      // The process has already exited.
    }
  }
}

function readMarker(pid: number): string | undefined {
  const marker = readEnvironment(pid).find((variable) =>
    variable.startsWith(`${nodeMarkerVariable}=`),
  );
  return marker?.slice(nodeMarkerVariable.length + 1);
}

/** Returns an empty list if the process has exited or belongs to another user. */
function readEnvironment(pid: number): readonly string[] {
  return readProcFile(pid, 'environ', 'latin1')?.split('\0') ?? [];
}
