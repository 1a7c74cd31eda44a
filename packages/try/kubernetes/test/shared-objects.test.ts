import type { ObjectChange } from '@corral/fault-proxy/kubernetes';
import { expect, it } from 'vitest';
import { SharedObjects } from '../src/changes/shared-objects.js';

function change(at: number, type: ObjectChange['type'], name: string): ObjectChange {
  return { at, type, object: { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } } };
}

it('keeps the latest state of only the objects that outlive the first test', () => {
  const objects = new SharedObjects();

  objects.update([
    change(1, 'created', 'shop'),
    change(2, 'created', 'tea'),
    change(3, 'deleted', 'tea'),
  ]);
  objects.update([change(4, 'changed', 'shop'), change(5, 'created', 'milk')]);

  expect(objects.list()).toEqual([change(4, 'changed', 'shop')]);
});

it('starts over with the next first test', () => {
  const objects = new SharedObjects();
  objects.update([change(1, 'created', 'shop')]);

  objects.clear();
  objects.update([change(2, 'created', 'depot')]);

  expect(objects.list()).toEqual([change(2, 'changed', 'depot')]);
});
