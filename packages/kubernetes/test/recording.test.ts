// Tests what a run's recording contains, and its limits.
import type { WatchEvent } from '@corral/etcd-client/v3';
import { expect, it } from 'vitest';
import { crdKeys, ownPrefix } from '../src/changes/stored.js';
import { Recording } from '../src/changes/recording.js';

const map = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' } };

function recorded(key: string, object: object, times = 1): Recording['changes'] {
  const recording = new Recording();
  recording.include(ownPrefix, { skipsFirstCrds: false });
  const kv = { key: ownPrefix + key, value: JSON.stringify(object), version: 1 };
  for (let i = 0; i < times; i += 1) recording.add({ type: 'put', kv } as WatchEvent, 7);
  return recording.changes;
}

it('omits the body of a CRD', () => {
  const crd = { ...map, kind: 'CustomResourceDefinition' };

  expect(recorded(`${crdKeys}a`, { ...crd, spec: {} })).toEqual([
    { at: 7, type: 'created', object: crd },
  ]);
});

it('skips values that are not API objects', () => {
  expect(recorded('other', { a: 1 })).toEqual([]);
});

it('discards the recording above the limit on changes or bytes', () => {
  expect(recorded('configmaps/a', map, 20_000)).toHaveLength(20_000);
  expect(recorded('configmaps/a', map, 20_001)).toBeUndefined();
  expect(recorded('configmaps/a', { ...map, data: 'x'.repeat(2 ** 20) }, 64)).toBeUndefined();
});
