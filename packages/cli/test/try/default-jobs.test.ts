import { expect, it } from 'vitest';
import { chooseDefaultJobs } from '../../src/commands/try/default-jobs.js';

const gibibyte = 2 ** 30;

function createMachine(availableGib: number, files: Readonly<Record<string, string>> = {}) {
  const readFile = (path: string): string => files[path] ?? '';
  return { cpuCount: 32, availableBytes: availableGib * gibibyte, readFile };
}

it.each([
  ['etcd', 64, 16],
  ['etcd', 3, 6],
  ['kubernetes', 3, 2],
  ['kubernetes', 0.5, 1],
] as const)('with 32 CPUs, %s and %d GiB of memory, runs %d jobs', (protocol, gib, jobs) => {
  expect(chooseDefaultJobs(protocol, createMachine(gib))).toBe(jobs);
});

it.each([
  ['etcd', 2, 1],
  ['kubernetes', 1, 1],
  ['kubernetes', 2, 2],
  ['kubernetes', 6, 4],
  ['kubernetes', 12, 6],
] as const)('for %s on %d CPUs, runs %d jobs', (protocol, cpuCount, jobs) => {
  expect(chooseDefaultJobs(protocol, { ...createMachine(64), cpuCount })).toBe(jobs);
});

it.each([
  [
    'an ancestor in cgroup v2',
    {
      '/proc/self/cgroup': '0::/pod/job\n',
      '/sys/fs/cgroup/pod/job/memory.max': 'max\n',
      '/sys/fs/cgroup/pod/memory.max': `${3 * gibibyte}\n`,
      '/sys/fs/cgroup/pod/memory.current': `${3 * gibibyte}\n`,
      '/sys/fs/cgroup/pod/memory.stat': `inactive_file ${gibibyte}\nactive_file ${gibibyte}\n`,
    },
  ],
  [
    'a container in cgroup v1',
    {
      '/proc/self/cgroup': '4:memory:/docker/1f2e\n0::/\n',
      '/sys/fs/cgroup/memory/memory.limit_in_bytes': `${3 * gibibyte}\n`,
      '/sys/fs/cgroup/memory/memory.usage_in_bytes': `${2 * gibibyte}\n`,
      '/sys/fs/cgroup/memory/memory.stat': `inactive_file 0\ntotal_inactive_file ${gibibyte}\n`,
    },
  ],
])('stays within the memory limit of %s, without counting the page cache', (_, files) => {
  expect(chooseDefaultJobs('etcd', createMachine(64, files))).toBe(4);
});
