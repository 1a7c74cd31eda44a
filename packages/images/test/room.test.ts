import { describe, expect, it } from 'vitest';
import { requireRoom } from '../src/room.js';
import { clusterErrorOf } from './errors.js';

const mebibyte = 1_048_576;

describe('room for an image', () => {
  it('that is too little is an error with both figures and the place', async () => {
    const error = await clusterErrorOf(() =>
      requireRoom('/var/lib/docker', 411.4 * mebibyte, 1100 * mebibyte),
    );

    expect(error).toMatchObject({ code: 'E_DISK_LOW', exitCode: 5 });
    expect(error.message).toBe(
      'only 411 MiB free in the directory where images are built (/var/lib/docker), 1100 MiB required',
    );
    expect(error.remedies[0]).toBe('corral image rm --all');
  });

  it.each([
    ['just enough', 10],
    ['unknown', undefined],
  ])('that is %s is no error', (_what, free) => {
    expect(() => requireRoom('/x', free, 10)).not.toThrow();
  });
});
