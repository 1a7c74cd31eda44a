// Inspects a member's process from the host, to get its pid, state and memory.
import { readFileSync } from 'node:fs';
import type { Cluster } from '@corral/cluster';
import { docker } from './docker.js';

/**
 * Returns the host pid of a node's etcd process, even if it runs in a container. Throws if there is
 * no such process.
 */
export async function findMemberPid(cluster: Cluster, node: string): Promise<number> {
  const { pid, container } = await cluster.resolve(node);
  if (pid !== null) return pid;
  if (container === null) throw new Error(`${node} has no etcd process`);
  const lines = docker('top', container, '-eo', 'pid,args').split('\n');
  const etcdLine = lines.find((line) => line.includes('etcd2') && line.includes('node'));
  const hostPid = Number.parseInt(etcdLine ?? '', 10);
  if (Number.isNaN(hostPid)) throw new Error(`no etcd process runs in the container of ${node}`);
  return hostPid;
}

/**
 * `paused` covers the states T (stopped by a signal) and D (which includes frozen with its
 * container) of /proc/pid/stat. See proc(5).
 */
export function readProcessState(pid: number): 'alive' | 'paused' | 'gone' {
  try {
    const [, state = ''] = /\) (\w) /.exec(readFileSync(`/proc/${pid}/stat`, 'utf8')) ?? [];
    if ('ZX'.includes(state)) return 'gone';
    return 'TD'.includes(state) ? 'paused' : 'alive';
  } catch {
    return 'gone';
  }
}

export async function readMemberMemoryMiB(cluster: Cluster, node: string): Promise<number> {
  const pid = await findMemberPid(cluster, node);
  const [, kib] = /VmRSS:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? [];
  return Number(kib) / 1024;
}
