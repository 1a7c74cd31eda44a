// Tests the text that tells what was unsynced in a power loss.
import { expect, it } from 'vitest';
import { describeUnsyncedData } from '../src/power-loss-report.js';
import type { PowerLossReport } from '../src/power-loss-report.js';

const disk = { node: 'w1', path: '/data' };
const noLoss = { node: 'n1', keptWrites: 0, tornWrites: 0, lostWrites: 0 };
const simulated = "unsynced writes on etcd's simulated disk";

it.each<[string, PowerLossReport]>([
  ['unsynced file data: none in w1:/data', { unsyncedData: [{ ...disk, bytes: 0 }], losses: [] }],
  ['unsynced file data: 1 byte in w1:/data', { unsyncedData: [{ ...disk, bytes: 1 }] }],
  [
    'unsynced file data: unknown (too many files) in w1:/data',
    { unsyncedData: [{ ...disk, bytes: null, reason: 'too many files' }] },
  ],
  [
    'unsynced file data: none in w1:/data, w2:/data; 100,000 bytes in w1:/log',
    {
      unsyncedData: [
        { ...disk, bytes: 0 },
        { ...disk, path: '/log', bytes: 100_000 },
        { ...disk, node: 'w2', bytes: 0 },
      ],
    },
  ],
  [
    `unsynced file data: 2 bytes in w1:/data · ${simulated}: none`,
    { unsyncedData: [{ ...disk, bytes: 2 }], losses: [noLoss] },
  ],
  [
    `${simulated}: n2 lost 1, tore 0 and kept 0; n3 lost 0, tore 1 and kept 0; n4 lost 0, tore 0 and kept 1`,
    {
      losses: [
        noLoss,
        { ...noLoss, node: 'n2', lostWrites: 1 },
        { ...noLoss, node: 'n3', tornWrites: 1 },
        { ...noLoss, node: 'n4', keptWrites: 1 },
      ],
    },
  ],
])('says "%s"', (text, report) => {
  expect(describeUnsyncedData(report)).toBe(`${text} · metadata is not counted`);
});

it('says nothing about another fault', () => {
  expect(describeUnsyncedData({})).toBeUndefined();
});
