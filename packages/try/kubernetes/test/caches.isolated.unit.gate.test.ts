// Tests whether a pooled server can be reused, given what its admission controllers may have cached.
import { systemClock } from '@corral/kit';
import { expect, it, onTestFinished, vi } from 'vitest';
import { waitForAdmission } from '../src/pool/caches.js';

it.each([
  ['create', 'limitranges', 'replaced'],
  ['update', 'resourcequotas', 'replaced'],
  ['patch', 'resourcequotas', 'replaced'],
  ['create', 'validatingadmissionpolicies', 'reused later'],
  ['patch', 'mutatingadmissionpolicybindings', 'reused later'],
  ['list', 'limitranges', 'reused'],
  ['watch', 'validatingadmissionpolicies', 'reused'],
  ['create', 'pods', 'reused'],
])('after a `%s` request for `%s`, the pooled server is %s', async (verb, resource, expected) => {
  const sleep = vi.spyOn(systemClock, 'sleep').mockResolvedValue();
  onTestFinished(() => sleep.mockRestore());

  const requests = [{ verb: 'get' }, { verb, resource }];
  const outcome = await waitForAdmission(requests, new AbortController().signal).then(
    () => (sleep.mock.calls.some(([ms]) => ms > 1_000) ? 'reused later' : 'reused'),
    () => 'replaced',
  );

  expect(outcome).toBe(expected);
});
