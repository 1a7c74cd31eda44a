// Tests the error for a kind of fault that the daemon does not know.
import { expect, it } from 'vitest';
import { explainUnknownFault } from '../../../src/daemon/rpc/unknown-fault.js';

const createRejection = (kind: string): Error =>
  new Error(`invalid fault: "kind" must be one of kill pause stop, but got "${kind}"`);

it('names the older daemon as the cause if this release knows the kind', () => {
  expect(explainUnknownFault(createRejection('corrupt'), 'x')).toMatchObject({
    code: 'E_FAULT_UNAVAILABLE',
    message:
      'fault corrupt is not available here: an older release of Corral started the daemon of "x"',
  });
});

it('keeps the error for a misspelled kind', () => {
  const error = createRejection('corupt');

  expect(explainUnknownFault(error, 'x')).toBe(error);
});
