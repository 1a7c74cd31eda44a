// Tests the reading of archives from Docker.
import { PassThrough } from 'node:stream';
import { expect, it } from 'vitest';
import { readSingleFile } from '../../../src/nodes/docker/archive/tar.js';

it('fails with the error of an archive that is cut short', async () => {
  const archive = new PassThrough();

  const reading = readSingleFile(archive);
  archive.destroy(new Error('cut short'));

  await expect(reading).rejects.toThrow('cut short');
});
