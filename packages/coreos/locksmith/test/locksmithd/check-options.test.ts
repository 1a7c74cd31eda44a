// Tests of the options that `corral up --set` passes as environment variables.
import { expect, it } from 'vitest';
import { checkOptions, optionNames } from '../../src/locksmithd/check-options.js';
import { readSettings } from '../../src/locksmithd/settings.js';

it('lists the options that have a variable', () => {
  expect(optionNames).toEqual(
    expect.arrayContaining(['group', 'debug', 'reboot-strategy', 'reboot-window-start']),
  );
  expect(optionNames).not.toContain('version');
});

it('accepts file options without reading the files', () => {
  expect(checkOptions({ LOCKSMITHD_ETCD_CAFILE: '/none' })).toBeUndefined();
});

it.each([
  ['LOCKSMITHD_DEBUG', 'x', 'invalid boolean'],
  ['LOCKSMITHD_REBOOT_STRATEGY', 'x', 'unknown strategy'],
  ['LOCKSMITHD_REBOOT_WINDOW_START', '14:00', 'both or neither'],
])('rejects %s=%s in one line', (name, value, reason) => {
  expect(checkOptions({ [name]: value })?.split('\n')).toEqual([expect.stringContaining(reason)]);
});

it('prefers LOCKSMITHD_ variables to those that a cloud-config sets', () => {
  const environment = {
    REBOOT_STRATEGY: 'off',
    REBOOT_WINDOW_START: '01:00',
    REBOOT_WINDOW_LENGTH: '1h',
    LOCKSMITHD_REBOOT_STRATEGY: 'etcd-lock',
    LOCKSMITHD_REBOOT_WINDOW_START: '14:00',
  };

  expect(readSettings([], environment)).toMatchObject({
    settings: { strategy: 'etcd-lock', window: { hour: 14 } },
  });
});
