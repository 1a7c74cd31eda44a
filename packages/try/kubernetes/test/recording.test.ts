// Tests which object changes are recorded during a test run, and the limits on the size of a recording.
import type { WatchEvent } from '@corral/etcd-client/v3';
import { notObserved, observed } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { crdKeyPrefix, mainServerPrefix } from '../src/changes/stored-objects.js';
import { Recording } from '../src/changes/recording.js';
import type { ObservedChanges } from '../src/changes/recording.js';

const metadata = { name: 'a', namespace: 'shop', generateName: 'a-' };
const configMap = { apiVersion: 'v1', kind: 'ConfigMap', metadata };
const emptySize = JSON.stringify({ ...configMap, data: '' }).length;
const oneMebibyteConfigMap = { ...configMap, data: 'x'.repeat(2 ** 20 - emptySize) };

function startRecording(): Recording {
  const recording = new Recording();
  recording.include(mainServerPrefix, { skipsFirstCrds: false });
  return recording;
}

function recordPuts(key: string, object: object, times = 1, recording = startRecording()) {
  const kv = { key: mainServerPrefix + key, value: JSON.stringify(object), version: 1 };
  for (let i = 0; i < times; i += 1) recording.add({ type: 'put', kv } as WatchEvent, 7);
  return recording.take();
}

/** Returns the changes that were recorded with all their fields. */
function listWholeChanges(changes: ObservedChanges) {
  if (changes.kind === 'missing') throw new Error(changes.reason);
  return changes.value.filter(({ omissionReason }) => omissionReason === undefined);
}

it('records a CRD without its spec', () => {
  const crd = { ...configMap, kind: 'CustomResourceDefinition', metadata: { name: 'a', uid: '1' } };

  expect(recordPuts(`${crdKeyPrefix}a`, { ...crd, spec: {} })).toEqual(
    observed([{ at: 7, type: 'created', object: crd }]),
  );
});

it('skips values that are not API objects', () => {
  expect(recordPuts('other', { a: 1 })).toEqual(observed([]));
});

it('discards a recording that has too many changes', () => {
  expect(listWholeChanges(recordPuts('configmaps/a', configMap, 20_000))).toHaveLength(20_000);
  expect(recordPuts('configmaps/a', configMap, 20_001)).toEqual(
    notObserved('a run changed objects more than 20,000 times'),
  );
});

it('keeps only the identities of all objects beyond 64 MiB, until the changes are taken', () => {
  const recording = startRecording();
  const omissionReason = expect.stringContaining('more than 64 MiB') as string;

  const tooLarge = recordPuts('configmaps/a', oneMebibyteConfigMap, 66, recording);
  const atLimit = recordPuts('configmaps/a', oneMebibyteConfigMap, 64, recording);

  expect(tooLarge).toEqual(
    observed(Array(66).fill({ at: 7, type: 'created', omissionReason, object: configMap })),
  );
  expect(listWholeChanges(atLimit)).toHaveLength(64);
});

it.each([
  ['put', 'the API server encrypts its objects, or does not store them as JSON'],
  ['delete', 'etcd had compacted the last state of a deleted object'],
])('keeps the first reason if the object of a %s event is unreadable', (type, reason) => {
  const recording = startRecording();
  const kv = { key: `${mainServerPrefix}configmaps/a`, value: 'k8s:enc:' };

  recording.add({ type, kv } as WatchEvent, 7);
  recording.invalidate('a later reason');

  expect(recordPuts('configmaps/a', configMap, 1, recording)).toEqual(notObserved(reason));
});

describe('the selection of changes', () => {
  type Write = readonly [key: string, metadata?: object, kind?: string];

  /** Describes the changes that are recorded for the writes. A write without metadata is a delete. */
  function listRecorded(writes: readonly Write[], skipsFirstCrds = false): readonly string[] {
    const recording = new Recording();
    const values = new Map<string, { readonly value: string; readonly version: number }>();
    for (const [name, fields, kind = 'Object'] of writes) {
      recording.include(mainServerPrefix, { skipsFirstCrds });
      const previous = values.get(name);
      const value = JSON.stringify({ apiVersion: 'v1', kind, metadata: { name, ...fields } });
      const kv = { key: mainServerPrefix + name, value, version: (previous?.version ?? 0) + 1 };
      values.set(name, kv);
      recording.add({ type: fields ? 'put' : 'delete', kv, previous } as WatchEvent, 7);
    }
    const changes = listWholeChanges(recording.take());
    return changes.map(({ type, object }) => `${type} ${object.metadata.name}`);
  }

  const [crdA, crdB] = [`${crdKeyPrefix}a`, `${crdKeyPrefix}b`];

  it('tells creations, updates and deletions apart', () => {
    expect(listRecorded([['pods/a', {}], ['pods/a', {}], ['pods/a']])).toEqual([
      'created pods/a',
      'changed pods/a',
      'deleted pods/a',
    ]);
  });

  it('leaves out what the server writes for itself, unless it is deleted', () => {
    const writes: readonly Write[] = [
      ['masterleases/a', {}],
      ['ranges/serviceips', {}],
      [
        'apiservices/a',
        { labels: { 'kube-aggregator.kubernetes.io/automanaged': 'true' } },
        'APIService',
      ],
      ['services/a', { managedFields: [{ manager: 'kube-apiserver' }] }],
      ['services/a'],
    ];

    expect(listRecorded(writes)).toEqual(['deleted services/a']);
  });

  it("leaves out an update of a CRD's status", () => {
    const writes = [1, 1, 1, 2].map((generation): Write => [crdA, { generation }]);

    expect(listRecorded(writes)).toEqual([`created ${crdA}`, `changed ${crdA}`]);
  });

  it('leaves out the CRDs that envtest installs before any other object', () => {
    const writes = [crdA, 'pods/a', crdB].map((key): Write => [key, {}]);

    expect(listRecorded(writes, true)).toEqual(['created pods/a', `created ${crdB}`]);
  });
});
