// Tests the text format of the update status, which matches the output of update_engine_client.
import { describe, expect, it } from 'vitest';
import { idleUpdateStatus, parseUpdateStatus, formatUpdateStatus } from '@corral/locksmith';
import type { UpdateStatus } from '@corral/locksmith';

const downloading: UpdateStatus = {
  operation: 'UPDATE_STATUS_DOWNLOADING',
  checkedAt: 1_420_571_353_000,
  progress: 0.25,
  newVersion: '1185.5.0',
  newSize: 204_800,
};

describe('update status format', () => {
  it('round-trips the lines of update_engine_client', () => {
    const text = formatUpdateStatus(downloading);

    expect(text).toBe(
      'LAST_CHECKED_TIME=1420571353\nPROGRESS=0.250000\nCURRENT_OP=UPDATE_STATUS_DOWNLOADING\n' +
        'NEW_VERSION=1185.5.0\nNEW_SIZE=204800\n',
    );
    expect(parseUpdateStatus(text)).toEqual(downloading);
  });

  it('accepts a byte order mark', () => {
    const text = '\ufeffCURRENT_OP=UPDATE_STATUS_UPDATED_NEED_REBOOT\r\n';

    expect(parseUpdateStatus(text).operation).toBe('UPDATE_STATUS_UPDATED_NEED_REBOOT');
  });

  it('escapes newlines, so that a value cannot inject another line', () => {
    const newVersion = 'a\nCURRENT_OP=UPDATE_STATUS_UPDATED_NEED_REBOOT';

    const text = formatUpdateStatus({ ...idleUpdateStatus, newVersion });

    expect(parseUpdateStatus(text).operation).toBe('UPDATE_STATUS_IDLE');
  });

  it('uses idle defaults for missing lines', () => {
    expect(parseUpdateStatus('')).toEqual(idleUpdateStatus);
    expect(parseUpdateStatus('NEW_VERSION=2\n')).toEqual({ ...idleUpdateStatus, newVersion: '2' });
  });

  it.each([
    ['CURRENT_OP=REBOOT', 'the update status has CURRENT_OP="REBOOT", which is not one of UPDATE_'],
    ['PROGRESS=half', 'the update status has PROGRESS="half", which is not a number'],
    ['NEW_SIZE=', 'the update status has NEW_SIZE="", which is not a number'],
  ])('rejects %s', (text, message) => {
    const read = (): unknown => parseUpdateStatus(text);

    expect(read).toThrow(expect.objectContaining({ code: 'E_UPDATE_STATUS' }));
    expect(read).toThrow(message);
  });
});
