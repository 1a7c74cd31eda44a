// Tests the size limit for reading a cloud-config.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readCloudConfig } from '../../../src/model/plan/cloud-config.js';
import { createTempDir } from '../../support/temp-dir.js';
import { catchClusterError } from '../../support/cluster-error.js';

const limit = 1024 * 1024;

function fileOfSize(bytes: number): string {
  const path = join(createTempDir(), 'a.yaml');
  writeFileSync(path, '#cloud-config\n#'.padEnd(bytes, '-'));
  return path;
}

it('reads a file of exactly 1 MiB', () => {
  expect(readCloudConfig(fileOfSize(limit)).text).toHaveLength(limit);
});

it('rejects a file larger than 1 MiB and names the limit', () => {
  expect(catchClusterError(() => readCloudConfig('a.yaml', fileOfSize(limit + 1)))).toMatchObject({
    code: 'E_CLOUD_CONFIG',
    message: 'cannot read a.yaml: larger than the limit of 1 MiB',
  });
});

it('rejects endless input', () => {
  expect(catchClusterError(() => readCloudConfig('/dev/zero')).message).toBe(
    'cannot read /dev/zero: larger than the limit of 1 MiB',
  );
});
