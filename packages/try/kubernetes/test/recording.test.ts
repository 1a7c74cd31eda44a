// Tests which object changes are recorded during a test run, and the limits on the size of a recording.
import type { WatchEvent } from '@corral/etcd-client/v3';
import { expect, it } from 'vitest';
import { crdKeyPrefix, mainServerPrefix } from '../src/changes/stored-objects.js';
import { Recording } from '../src/changes/recording.js';

const configMap = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' } };

function recordPuts(key: string, object: object, times = 1): Recording['changes'] {
  const recording = new Recording();
  recording.include(mainServerPrefix, { skipsFirstCrds: false });
  const kv = { key: mainServerPrefix + key, value: JSON.stringify(object), version: 1 };
  for (let i = 0; i < times; i += 1) recording.add({ type: 'put', kv } as WatchEvent, 7);
  return recording.changes;
}

it('records a CRD without its spec', () => {
  const crd = { ...configMap, kind: 'CustomResourceDefinition' };

  expect(recordPuts(`${crdKeyPrefix}a`, { ...crd, spec: {} })).toEqual([
    { at: 7, type: 'created', object: crd },
  ]);
});

it('skips values that are not API objects', () => {
  expect(recordPuts('other', { a: 1 })).toEqual([]);
});

it('discards a recording that has too many changes or too many bytes', () => {
  expect(recordPuts('configmaps/a', configMap, 20_000)).toHaveLength(20_000);
  expect(recordPuts('configmaps/a', configMap, 20_001)).toBeUndefined();
  expect(
    recordPuts('configmaps/a', { ...configMap, data: 'x'.repeat(2 ** 20) }, 64),
  ).toBeUndefined();
});
