// Tests restoring the initial objects while controllers create new ones.
import type { Etcd3Client, Operation } from '@corral/etcd-client/v3';
import { expect, it } from 'vitest';
import { Baseline } from '../src/control-plane/baseline.js';

/** In the baseline's store, a deleted pod reappears `times` times. */
async function createBaselineWithRecreatedPod(
  times: number,
): Promise<[Baseline, deleted: Operation[]]> {
  const deleted: Operation[] = [];
  let remaining = 0;
  const pod = { key: '/registry/pods/default/web', valueBytes: Buffer.alloc(0) };
  const store = {
    list: () => Promise.resolve({ kvs: remaining-- > 0 ? [pod] : [] }),
    txn: ({ then }: { then: Operation[] }) => Promise.resolve(deleted.push(...then)),
  };
  const baseline = await Baseline.capture(store as unknown as Etcd3Client);
  remaining = times;
  return [baseline, deleted];
}

const noPause = (): Promise<void> => Promise.resolve();

it('`restore` deletes an object each time it is recreated', async () => {
  const [baseline, deleted] = await createBaselineWithRecreatedPod(7);

  await baseline.restore(noPause);

  expect(deleted).toHaveLength(7);
});

it('`restore` fails with an error that names the objects that keep being recreated', async () => {
  const [baseline] = await createBaselineWithRecreatedPod(Infinity);

  await expect(baseline.restore(noPause)).rejects.toThrow(/still changing.*pods\/default\/web/);
});

it('captures the baseline only after controllers have stopped writing', async () => {
  const kvs: { key: string; valueBytes: Buffer }[] = [];
  const store = { list: () => Promise.resolve({ kvs }), txn: () => Promise.resolve({}) };
  const lateWrites = ['a', 'b'].map((name) => ({
    key: `/registry/${name}`,
    valueBytes: Buffer.alloc(0),
  }));
  const writeOne = (): Promise<void> => Promise.resolve(void kvs.push(...lateWrites.splice(0, 1)));

  const baseline = await Baseline.captureWhenQuiet(store as unknown as Etcd3Client, writeOne);

  expect(kvs).toHaveLength(2);
  expect(await baseline.restore(noPause)).toEqual([]);
});
