// Tests of the options that `corral up --set` passes as environment variables.
import { expect, it } from 'vitest';
import { checkOptions, optionNames } from '../../src/flanneld/check-options.js';

it('lists the options that have a variable', () => {
  expect(optionNames).toEqual(expect.arrayContaining(['ip-masq', 'iface']));
  expect(optionNames).not.toContain('help');
});

it('accepts file options without reading the files', () => {
  expect(checkOptions({ FLANNELD_ETCD_CAFILE: '/none' })).toBeUndefined();
});

it.each([
  ['FLANNELD_IP_MASQ', 'x', 'true or false'],
  ['FLANNELD_PUBLIC_IP', 'x', 'invalid public IP'],
  ['FLANNELD_IFACE_REGEX', '(', 'regular expression'],
])('rejects %s=%s in one line', (name, value, reason) => {
  expect(checkOptions({ [name]: value })?.split('\n')).toEqual([expect.stringContaining(reason)]);
});
