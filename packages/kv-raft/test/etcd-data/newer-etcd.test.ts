// Tests the data directories of etcd 3.5 and later that newer-etcd.slow.test.ts recorded.
import { readFileSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { silentLogger, systemClock } from '@corral/kit';
import { expect, it } from 'vitest';
import { segmentName } from '../../src/disk/segment.js';
import { readInitialData } from '../../src/etcd-data/initial-data.js';
import {
  expectedAuthState,
  unpackRecordedFixture,
  readImportedState,
  recordedReleases,
} from '../support/etcd-data/etcd3-data.js';
import { createTestDir } from '../support/test-dir.js';

it.each(recordedReleases)('reads the same data that a real etcd %s served', async (release) => {
  const dataDir = createTestDir();
  const expected = unpackRecordedFixture(release, dataDir);

  const options = { skipsHash: false, clock: systemClock, logger: silentLogger };
  const { v3 } = await readInitialData(dataDir, options);

  expect(readImportedState(v3!)).toEqual({ ...expected, ...expectedAuthState });
});

/**
 * Imitates the data directory of a long-running etcd 3.8: it has no .snap files, and the start of
 * its log is purged.
 */
function createDirWithoutSnapFiles(clusterVersion: string): string {
  const dataDir = createTestDir();
  unpackRecordedFixture('3.6', dataDir);
  const [snap, wal] = [join(dataDir, 'member/snap'), join(dataDir, 'member/wal')];
  const database = readFileSync(join(snap, 'db'), 'latin1');
  writeFileSync(join(snap, 'db'), database.replaceAll('3.6.0', clusterVersion), 'latin1');
  for (const name of readdirSync(snap)) if (name.endsWith('.snap')) rmSync(join(snap, name));
  renameSync(join(wal, segmentName(0, 0)), join(wal, segmentName(7, 90_000)));
  return dataDir;
}

it.each([
  ['3.8.0', 'E_ETCD_VERSION', /was written by etcd 3\.8, which is too new/],
  ['4.0.0', 'E_ETCD_VERSION', /was written by etcd 4\.0, which is too new/],
  // A member that already runs 3.8 still stores version 3.7 until its whole cluster is upgraded.
  ['3.7.0', 'E_ETCD_DAMAGED', /a log file is missing .* already upgraded to etcd 3\.8/],
  ['3.6.0', 'E_ETCD_DAMAGED', /a log file is missing .* or a backup$/],
])(
  'rejects a directory with no .snap files and cluster version %s as %s',
  async (version, code, messagePattern) => {
    const options = { skipsHash: false, clock: systemClock, logger: silentLogger };

    await expect(
      readInitialData(createDirWithoutSnapFiles(version), options),
    ).rejects.toMatchObject({
      code,
      message: expect.stringMatching(messagePattern) as string,
    });
  },
);
