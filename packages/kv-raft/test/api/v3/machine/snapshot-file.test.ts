// Tests the database file for `etcdctl snapshot save`, which is built while other clients write.
import { ManualClock } from '@corral/kit/testing';
import { deleteRangeRequest, putRequest } from '@corral/v3-protocol';
import { expect, it } from 'vitest';
import { buildDatabaseFile } from '../../../../src/api/v3/machine/snapshot-file.js';
import { V3Machine } from '../../../../src/api/v3/machine/v3-machine.js';

/**
 * Creates a machine with thousands of keys and a partly compacted history. `beforeStep` runs before
 * each deferred step.
 */
function createMachine(beforeStep?: (machine: V3Machine) => void): V3Machine {
  const machine = new V3Machine({
    clock: new ManualClock(),
    defer: (run) =>
      void setImmediate(() => {
        beforeStep?.(machine);
        run();
      }),
  });
  const { store } = machine;
  for (let i = 0; i < 12_000; i += 1) put(machine, `k${i % 10_000}`);
  store.deleteRange(
    deleteRangeRequest.decode(deleteRangeRequest.encode({ key: 'k5', rangeEnd: 'k6' })),
  );
  store.compact(11_000);
  for (let i = 0; i < 100; i += 1) put(machine, `k${i}`);
  return machine;
}

function put({ store }: V3Machine, key: string): void {
  store.put(putRequest.decode(putRequest.encode({ key })));
}

async function exportDatabase(machine: V3Machine): Promise<Buffer> {
  const progress = { appliedIndex: 5, appliedTerm: 1 };
  const pause = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
  return Buffer.concat([...(await buildDatabaseFile(machine, progress, pause)).chunks()]);
}

it('exports the state at the start of the snapshot, despite later writes and compactions', async () => {
  let interruptions = 0;
  const busyMachine = createMachine((machine) => {
    interruptions += 1;
    put(machine, 'k1');
    machine.store.compact(machine.store.revision);
    machine.store.continueCompaction();
  });

  const expected = await exportDatabase(createMachine());
  const actual = await exportDatabase(busyMachine);

  expect(interruptions).toBeGreaterThan(2);
  expect(actual.equals(expected)).toBe(true);
});
