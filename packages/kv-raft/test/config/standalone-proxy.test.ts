// etcd-proxy replaces `etcd2 --proxy on`, so their flags must stay in sync. Only the defaults of
// --initial-cluster and --proxy differ.
import { etcdProxyProgram } from '@corral/proxy';
import { expect, it } from 'vitest';
import { etcd2 } from '../../src/config/flags.js';

it('gives etcd-proxy only flags that etcd2 has, with matching types and defaults', () => {
  const etcd2Flags = new Map(etcd2.flags.map((flag) => [flag.name, flag]));

  const unknownFlags = etcdProxyProgram.flags.filter(({ name }) => !etcd2Flags.has(name));
  const differingFlags = etcdProxyProgram.flags.filter(({ name, kind, fallback, idle }) => {
    const etcd2Flag = etcd2Flags.get(name);
    return idle === undefined && (etcd2Flag?.kind !== kind || etcd2Flag.fallback !== fallback);
  });

  expect(unknownFlags).toEqual([]);
  expect(differingFlags.map(({ name }) => name)).toEqual(['initial-cluster', 'proxy']);
  expect(etcdProxyProgram.version).toBe(etcd2.version);
});
