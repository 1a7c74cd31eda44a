// Tests which units may start while a server listens on etcd's port of the host.
import type { ExecLine } from '@corral/units';
import { expect, it, vi } from 'vitest';
import { findHostEtcdRefusal } from '../../../src/nodes/host/host-etcd-units.js';
import { testPlan } from '../../support/plan.js';

vi.mock(import('../../../src/nodes/host/host-etcd.js'), async (importOriginal) => ({
  ...(await importOriginal()),
  findHostEtcd: () => ({ host: '127.0.0.1', port: 2379, pid: undefined }),
}));

it.each([
  [['/usr/bin/etcdctl'], false],
  [['/usr/bin/curl'], true],
  [['/usr/bin/etcdctl', '/usr/bin/curl'], true],
])('a unit that runs %j is refused: %s', (paths, isRefused) => {
  const lines = paths.map((path) => ({ path, words: [] }) as unknown as ExecLine);

  expect(findHostEtcdRefusal(testPlan(), 'a.service', lines) !== undefined).toBe(isRefused);
});
