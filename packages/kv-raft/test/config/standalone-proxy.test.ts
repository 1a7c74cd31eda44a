// etcd-proxy replaces `etcd2 --proxy on`, so their command lines must stay in sync.
import { etcdProxy } from '@corral/proxy';
import { expect, it } from 'vitest';
import { etcd2 } from '../../src/config/flags.js';

it('gives etcd-proxy a subset of etcd2’s flags, with the same defaults except for two', () => {
  const ofEtcd2 = new Map(etcd2.flags.map((flag) => [flag.name, flag]));

  const unknown = etcdProxy.flags.filter(({ name }) => !ofEtcd2.has(name));
  const different = etcdProxy.flags.filter(({ name, kind, fallback, idle }) => {
    const other = ofEtcd2.get(name);
    return idle === undefined && (other?.kind !== kind || other.fallback !== fallback);
  });

  expect(unknown).toEqual([]);
  expect(different.map(({ name }) => name)).toEqual(['initial-cluster', 'proxy']);
  expect(etcdProxy.version).toBe(etcd2.version);
});
