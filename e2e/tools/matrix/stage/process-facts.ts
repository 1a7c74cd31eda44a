// The process of a node's store as this machine sees it: its pid, its memory, its open files.
import { readFileSync, readdirSync } from 'node:fs';
import type { Cluster } from '@corral/cluster';
import { docker } from '../../../support/on-engine.js';

/** Also of a store in a container, whose processes are visible here. Throws when there is none. */
export async function storePid(
  { cluster }: { readonly cluster: Cluster },
  node: string,
): Promise<number> {
  const { pid, container } = await cluster.resolve(node);
  if (pid !== null) return pid;
  if (container === null) throw new Error(`${node} has no store`);
  const lines = docker('top', container, '-eo', 'pid,args').split('\n');
  const found = lines.find((line) => line.includes('etcd2') && line.includes('node'));
  const inside = Number.parseInt(found ?? '', 10);
  if (Number.isNaN(inside)) throw new Error(`no store runs in the container of ${node}`);
  return inside;
}

/** `still`: stopped by a signal, or frozen with its container. (proc(5), /proc/pid/stat) */
export function lifeOf(pid: number): 'alive' | 'still' | 'gone' {
  try {
    const [, state = ''] = /\) (\w) /.exec(readFileSync(`/proc/${pid}/stat`, 'utf8')) ?? [];
    if ('ZX'.includes(state)) return 'gone';
    return 'TD'.includes(state) ? 'still' : 'alive';
  } catch {
    return 'gone';
  }
}

export async function memoryMiB(
  { cluster }: { readonly cluster: Cluster },
  node: string,
): Promise<number> {
  return memoryOf(await storePid({ cluster }, node));
}

/** Resident memory of a process. (proc(5), VmRSS) */
export function memoryOf(pid: number): number {
  const [, kib] = /VmRSS:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? [];
  return Number(kib) / 1024;
}

export function openFilesOf(pid: number): number {
  return readdirSync(`/proc/${pid}/fd`).length;
}
