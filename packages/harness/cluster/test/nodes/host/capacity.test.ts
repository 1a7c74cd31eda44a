// Tests how the machine's limits are read, and which of them a cluster is warned about.
import { availableParallelism, totalmem } from 'node:os';
import { expect, it } from 'vitest';
import { listCapacityWarnings } from '../../../src/model/runtime/capacity.js';
import { readHostCapacity } from '../../../src/nodes/host/capacity.js';
import { testPlan } from '../../support/plan.js';

it.each<Record<string, string>>([
  {
    '/proc/self/cgroup': '0::/a/b\n',
    '/sys/fs/cgroup/a/b/cpu.max': 'max 100000\n',
    '/sys/fs/cgroup/a/b/memory.max': 'max\n',
    '/sys/fs/cgroup/a/cpu.max': '50000 100000\n',
    '/sys/fs/cgroup/a/memory.max': '4096\n',
  },
  {
    '/proc/self/cgroup': '2:cpu,cpuacct:/a\n1:memory:/b\n',
    '/sys/fs/cgroup/cpu/a/cpu.cfs_quota_us': '50000\n',
    '/sys/fs/cgroup/cpu/a/cpu.cfs_period_us': '100000\n',
    '/sys/fs/cgroup/memory/memory.limit_in_bytes': '4096\n',
  },
])('respects the limits of a cgroup and its ancestors (%#)', (files) => {
  expect(readHostCapacity((path) => files[path] ?? '')).toEqual({ cores: 0.5, memoryBytes: 4096 });
});

it('reports the whole machine if it has no cgroups', () => {
  expect(readHostCapacity(() => '')).toEqual({
    cores: availableParallelism(),
    memoryBytes: totalmem(),
  });
});

it.each([
  ['process', { memoryBytes: 2 ** 30 }, 'this machine allows 1024 MiB; use fewer workers'],
  ['process', { cores: 0.5 }, 'CPU cores, but this machine allows 0.5'],
  ['process', { openFiles: 20_000 }, 'ulimit -Hn'],
  ['docker', { inotifyInstances: 128 }, 'sysctl -w fs.inotify.max_user_instances='],
  ['docker', { neighborEntries: 1024 }, 'sysctl -w net.ipv4.neigh.default.gc_thresh3='],
] as const)('warns about 140 %s workers with %o, but not about 2', (runtime, limit, text) => {
  const listWarnings = (workers: number) =>
    listCapacityWarnings(testPlan({ runtime, central: 3, workers, preset: 'production' }), {
      cores: 64,
      memoryBytes: 2 ** 40,
      ...limit,
    });

  expect(listWarnings(140)).toHaveLength(1);
  expect(listWarnings(140)[0]?.text).toContain(text);
  expect(listWarnings(2)).toEqual([]);
});
