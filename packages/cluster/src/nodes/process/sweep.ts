// The remains of a killed keeper: processes that carry a cluster's mark in their environment; and those of killed
// tests, which were started with a temporary folder of the tests.
import { readFileSync, readdirSync } from 'node:fs';
import { isAlive, hasProcFs } from '@corral/kit';
import { markVariable } from './environment/node-environment.js';

export type Leftover = {
  readonly pid: number;
  readonly clusterFolder: string;
  readonly node: string;
};

/** Processes of the cluster in `folder`, or of any cluster below it. */
export function findLeftovers(folder: string): readonly Leftover[] {
  const found: Leftover[] = [];
  if (!hasProcFs()) return found;
  for (const name of readdirSync('/proc')) {
    if (!/^\d+$/.test(name) || Number(name) === process.pid) continue;
    const mark = readMark(name);
    if (mark === undefined) continue;
    const [clusterFolder = '', node = ''] = mark.split('#');
    const wanted = clusterFolder === folder || clusterFolder.startsWith(`${folder}/`);
    if (wanted && isAlive(Number(name))) found.push({ pid: Number(name), clusterFolder, node });
  }
  return found;
}

/** Processes that were started with this temporary folder. */
export function findUsers(folder: string): readonly { readonly pid: number }[] {
  if (!hasProcFs()) return [];
  return readdirSync('/proc').flatMap((name) => {
    const pid = Number(name);
    if (!/^\d+$/.test(name) || pid === process.pid) return [];
    return readEnvironment(name).includes(`TMPDIR=${folder}`) && isAlive(pid) ? [{ pid }] : [];
  });
}

export function killLeftovers(leftovers: readonly { readonly pid: number }[]): void {
  for (const { pid } of leftovers) {
    try {
      process.kill(pid, 'SIGKILL');
    } catch {
      // It ended by itself meanwhile.
    }
  }
}

function readMark(pid: string): string | undefined {
  const mark = readEnvironment(pid).find((one) => one.startsWith(`${markVariable}=`));
  return mark?.slice(markVariable.length + 1);
}

/** None of a process that is gone, or of somebody else. */
function readEnvironment(pid: string): readonly string[] {
  try {
    return readFileSync(`/proc/${pid}/environ`, 'latin1').split('\0');
  } catch {
    return [];
  }
}
