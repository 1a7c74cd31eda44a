// Tests how a timeout error describes the node that the command was waiting for.
import { expect, it } from 'vitest';
import { describeNotReady } from '../../src/options/timeout.js';

it("reports why the etcd unit is not ready, or the node's state if the node is not running", () => {
  const name = 'etcd2.service';
  const unit = { name, state: 'skipped' as const, reason: 'waits for slow.service' };

  expect(describeNotReady({ name: 'n1', state: 'running', units: [unit] })).toBe(
    'the store on n1 is not ready (waits for slow.service)',
  );
  expect(describeNotReady({ name: 'n1', state: 'stopped', units: [] })).toBe(
    'the store on n1 is not ready (the node is stopped)',
  );
});
