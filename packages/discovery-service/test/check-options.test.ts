// Tests of the options that `corral up --set` passes as environment variables.
import { expect, it } from 'vitest';
import { checkOptions, optionNames } from '../src/check-options.js';

it('lists the options that have a variable', () => {
  expect(optionNames).toEqual(expect.arrayContaining(['addr', 'strict-compat']));
  expect(optionNames).not.toContain('help');
});

it('accepts file options without reading the files', () => {
  expect(checkOptions({ DISC_CERT_FILE: '/none', DISC_KEY_FILE: '/none' })).toBeUndefined();
});

it.each([
  ['DISC_STRICT_COMPAT', 'x', 'true or false'],
  ['DISC_TOKEN', 'a=3,b=0', '--token b=0 is not'],
  ['DISC_PLAIN_ADDR', ':80', 'requires TLS'],
])('rejects %s=%s in one line', (name, value, reason) => {
  expect(checkOptions({ [name]: value })?.split('\n')).toEqual([expect.stringContaining(reason)]);
});
