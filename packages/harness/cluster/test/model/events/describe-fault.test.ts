// Tests the sentences that describe faults in the timeline and the logs.
import type { Fault } from '@corral/check';
import { expect, it } from 'vitest';
import { describeHealing } from '../../../src/model/events/describe-fault.js';

it.each<[Fault, string]>([
  [{ kind: 'kill', node: 'n1' }, 'the kill fault of n1 is healed'],
  [
    { kind: 'pause', node: 'n1', unit: 'a.service' },
    'the pause fault of a.service on n1 is healed',
  ],
  [{ kind: 'clock', node: 'n1', offsetMs: 1 }, 'the clock fault of n1 is healed'],
  [{ kind: 'disk', node: 'n1', full: true }, 'the disk fault of n1 is healed'],
  [{ kind: 'discovery' }, 'the discovery fault is healed'],
  [{ kind: 'no-leader' }, 'the no-leader fault is healed'],
])('describes the healing of %j without claiming a recovery', (spec, sentence) => {
  expect(describeHealing(spec)).toBe(sentence);
});
