// Tests data directories written by real binaries of etcd 3.5 and later. CORRAL_TEST_ETCDS lists
// the binaries, separated by colons. With UPDATE_GOLDENS=1, the directories are saved as fixtures
// for newer-etcd.test.ts. Format them with oxfmt afterwards.
import { join } from 'node:path';
import { silentLogger, systemClock } from '@corral/kit';
import { reportNotTested } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { readInitialData } from '../../src/etcd-data/initial-data.js';
import { writeEtcdMember } from '../../src/etcd-data/write-member.js';
import { checksums } from '../support/etcd-data/etcd-data.js';
import type { V3State } from '../support/etcd-data/etcd3-data.js';
import {
  writeV3Data,
  expectedAuthState,
  unpackRecordedFixture,
  readMinorVersion,
  recordFixture,
  readImportedState,
  readV3State,
  withEtcd,
} from '../support/etcd-data/etcd3-data.js';
import { hasEtcd } from '../support/programs.js';
import { createTestDir } from '../support/test-dir.js';

const etcdBinaries = (process.env['CORRAL_TEST_ETCDS'] ?? '').split(':').filter(Boolean);
if (etcdBinaries.length === 0) {
  reportNotTested(
    'CORRAL_TEST_ETCDS is not set: etcd 3.5 and later are tested only with recorded data',
  );
}

describe.runIf(hasEtcd || etcdBinaries.length > 0)('a data directory written by Corral', () => {
  it.each([...(hasEtcd ? ['etcd'] : []), ...etcdBinaries])('is served by %s', async (program) => {
    const dir = createTestDir();
    const expected = unpackRecordedFixture('3.6', join(dir, 'recorded'));
    const options = { skipsHash: false, clock: systemClock, logger: silentLogger };
    const { v3 } = await readInitialData(join(dir, 'recorded'), options);
    const members = [{ name: 'default', peerUrls: ['http://localhost:2380'] }];
    const dataDir = join(dir, 'default.etcd');
    await writeEtcdMember(dataDir, v3!, { own: 'default', members, token: 'new' });

    const responses: V3State[] = [];
    const serve = (): Promise<string> =>
      withEtcd(program, dir, { signal: 'SIGTERM' }, async (url) => {
        responses.push(await readV3State(url));
      });
    await serve();
    // Start etcd again, on the files that its first run left.
    await serve();

    expect(responses).toEqual([expected, expected]);
  });
});

describe.runIf(etcdBinaries.length > 0)('a data directory written by a real etcd', () => {
  describe.each(etcdBinaries)('%s', (program) => {
    it.each([
      ['SIGTERM', 'its database', []],
      ['SIGKILL', 'its log only', ['--backend-batch-interval', '1h']],
      ['SIGKILL', 'a snapshot and its log', ['--snapshot-count', '5']],
    ] as const)('is readable after %s, with the data in %s', async (signal, _source, args) => {
      let expected: V3State | undefined;
      const dataDir = await withEtcd(program, createTestDir(), { signal, args }, async (url) => {
        expected = await writeV3Data(url);
      });
      const checksumsBefore = checksums(dataDir);
      if (args[0] === '--snapshot-count' && process.env['UPDATE_GOLDENS'] === '1') {
        recordFixture(readMinorVersion(program), dataDir, expected!);
      }

      const options = { skipsHash: false, clock: systemClock, logger: silentLogger };
      const { v3 } = await readInitialData(dataDir, options);

      expect(readImportedState(v3!)).toEqual({ ...expected, ...expectedAuthState });
      expect(checksums(dataDir)).toEqual(checksumsBefore);
    });
  });
});
