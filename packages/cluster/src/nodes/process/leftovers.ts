// Finds and kills leftover processes. Processes left by a killed daemon are recognized by a marker
// variable in their environment. Processes left by a killed test run are recognized by their
// TMPDIR.
import { readFileSync, readdirSync } from 'node:fs';
import { isAlive, hasProcFs } from '@corral/kit';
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
  for (const name of readdirSync('/proc')) {
    if (!/^\d+$/.test(name) || Number(name) === process.pid) continue;
    const marker = readMarker(name);
    if (marker === undefined) continue;
    const [clusterDir = '', node = ''] = marker.split('#');
    const isInDir = clusterDir === dir || clusterDir.startsWith(`${dir}/`);
    if (isInDir && isAlive(Number(name))) leftovers.push({ pid: Number(name), clusterDir, node });
  }
  return leftovers;
}

export function findProcessesByTmpDir(dir: string): readonly { readonly pid: number }[] {
  if (!hasProcFs()) return [];
  return readdirSync('/proc').flatMap((name) => {
    const pid = Number(name);
    if (!/^\d+$/.test(name) || pid === process.pid) return [];
    return readEnvironment(name).includes(`TMPDIR=${dir}`) && isAlive(pid) ? [{ pid }] : [];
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

function readMarker(pid: string): string | undefined {
  const marker = readEnvironment(pid).find((variable) =>
    variable.startsWith(`${nodeMarkerVariable}=`),
  );
  return marker?.slice(nodeMarkerVariable.length + 1);
}

/** Returns an empty list if the process has exited or belongs to another user. */
function readEnvironment(pid: string): readonly string[] {
  try {
    return readFileSync(`/proc/${pid}/environ`, 'latin1').split('\0');
  } catch {
    return [];
  }
}
