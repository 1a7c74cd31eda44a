// Tests that the report names every part of the audit that a check leaves out.
import { expect, it } from 'vitest';
import { createAudit } from '../../src/check/default-audit.js';
import type { Schedule } from '../../src/engine/schedule.js';

const fault = { kind: 'clock', nodes: ['primary'], atMs: 0, offsetMs: 5_000 } as const;
const schedule: Schedule = { version: 1, rounds: [{ restMs: 0, holdMs: 0, faults: [fault] }] };

it.for([
  ["Corral's store", {}, []],
  ['a real etcd', { isRealEtcd: true }, [expect.stringContaining("only for Corral's store")]],
  ['a clock fault', { schedule }, [expect.stringContaining('it needs correct clocks')]],
] as const)('lists the gaps with %s', async ([, overrides, expected]) => {
  const { audit, gaps } = createAudit(
    { apis: ['v2', 'v3'], seed: 1, members: [], proxies: [], restartsLeases: true, ...overrides },
    { directory: '/audit', mayCompact: () => true, onViolation: () => undefined },
  );
  await audit.halt();

  expect(gaps.map(({ reason }) => reason)).toEqual(expected);
});
