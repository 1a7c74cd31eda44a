// Tests of the options that `corral up --set` passes as environment variables.
import { expect, it } from 'vitest';
import { checkOptions, optionNames } from '../../src/fleetd/check-options.js';

it('lists the options that have a variable', () => {
  expect(optionNames).toEqual(expect.arrayContaining(['agent-ttl']));
  expect(optionNames).not.toContain('verify-units');
});

it('accepts file options without reading the files', () => {
  expect(checkOptions({ FLEET_ETCD_CAFILE: '/none' })).toBeUndefined();
});

it.each([
  ['FLEET_AGENT_TTL', '1s', 'shorter than 2s'],
  ['FLEET_LISTEN', 'x', 'not a valid listen address'],
])('rejects %s=%s in one line', (name, value, reason) => {
  expect(checkOptions({ [name]: value })?.split('\n')).toEqual([expect.stringContaining(reason)]);
});
