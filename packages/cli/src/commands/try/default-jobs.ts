// Chooses how many jobs a search runs if `--jobs` is not given.
import { readFileSync } from 'node:fs';
import { availableParallelism, freemem, totalmem } from 'node:os';
import { join } from 'node:path';
import type { ProtocolName } from '@corral/fault-proxy';

type Machine = {
  readonly cpuCount: number;
  /** The memory that the whole machine can provide without swapping. */
  readonly availableBytes: number;
  /** Returns an empty string if the file does not exist. */
  readonly readFile: (path: string) => string;
};

const mebibyte = 2 ** 20;
/**
 * The estimated memory use of one job, including its tests. Three etcd members and their cluster daemon take
 * about 100 MiB. A kube-apiserver takes about 270 MiB, and a job with envtest runs several of them.
 */
const jobBytes: Readonly<Record<ProtocolName, number>> = {
  etcd: 512 * mebibyte,
  kubernetes: 1536 * mebibyte,
};

/**
 * Where cgroup v2 and v1 keep the memory limits and the memory usage. `entry` matches the line of
 * /proc/self/cgroup that holds the path of this process's cgroup.
 */
const cgroupVersions = [
  {
    entry: /^0::(.*)$/m,
    root: '/sys/fs/cgroup',
    limitFiles: ['memory.max', 'memory.high'],
    usageFile: 'memory.current',
    cache: /^(?:in)?active_file (\d+)$/gm,
  },
  {
    entry: /^\d+:(?:\w+,)*memory(?:,\w+)*:(.*)$/m,
    root: '/sys/fs/cgroup/memory',
    limitFiles: ['memory.limit_in_bytes'],
    usageFile: 'memory.usage_in_bytes',
    cache: /^total_(?:in)?active_file (\d+)$/gm,
  },
];

export function chooseDefaultJobs(protocol: ProtocolName, machine = inspectMachine()): number {
  const availableBytes = Math.min(machine.availableBytes, ...listCgroupHeadrooms(machine));
  // Use half the CPUs, because each job runs both a cluster and the test command. The tests of a Kubernetes
  // operator mostly wait between polls, so they may use one job for each CPU, up to four jobs.
  const { cpuCount } = machine;
  const jobsMin = protocol === 'kubernetes' ? Math.min(cpuCount, 4) : 0;
  const jobs = Math.min(Math.max(cpuCount / 2, jobsMin), availableBytes / jobBytes[protocol]);
  return Math.max(1, Math.floor(jobs));
}

function inspectMachine(): Machine {
  return {
    cpuCount: availableParallelism(),
    // Except on Linux, assume that at least half of the memory is available. macOS fills its memory with
    // reclaimable caches, which `freemem` does not count as free.
    availableBytes: process.platform === 'linux' ? freemem() : Math.max(freemem(), totalmem() / 2),
    readFile(path) {
      try {
        return readFileSync(path, 'utf8');
      } catch {
        return '';
      }
    },
  };
}

/**
 * Returns the bytes that are left under each limit of this process's cgroup and its ancestors. Node's
 * `availableMemory` ignores the ancestors, and counts the page cache as used although the kernel reclaims it.
 */
function listCgroupHeadrooms({ readFile }: Machine): readonly number[] {
  return cgroupVersions.flatMap(({ entry, root, limitFiles, usageFile, cache }) => {
    const names = entry.exec(readFile('/proc/self/cgroup'))?.[1]?.split('/') ?? [];
    return names.flatMap((_, i) => {
      const read = (file: string): string => readFile(join(root, ...names.slice(0, i + 1), file));
      const cacheSizes = [...read('memory.stat').matchAll(cache)].map(([, bytes]) => Number(bytes));
      const usedBytes = cacheSizes.reduce((rest, bytes) => rest - bytes, Number(read(usageFile)));
      const limits = limitFiles.map((file) => parseInt(read(file), 10)).filter(Number.isFinite);
      return limits.map((limit) => limit - usedBytes);
    });
  });
}
