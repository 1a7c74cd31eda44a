// Tests data directories freshly written by etcd 3.5 and later. CORRAL_TEST_ETCDS is a
// colon-separated list of the etcd binaries to use. UPDATE_GOLDENS=1 records the directories for
// newer-etcd.test.ts, and oxfmt then formats them.
import { join } from 'node:path';
import { silentLogger, systemClock } from '@corral/kit';
import { tellNotTested } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { readInitialData } from '../../src/etcd-data/initial-data.js';
import { writeEtcdMember } from '../../src/etcd-data/write-member.js';
import { checksums } from '../support/etcd-data.js';
import type { Recorded } from '../support/etcd3-data.js';
import {
  fillV3,
  guarded,
  layRecorded,
  lineOfRelease,
  recordFolder,
  recordedOf,
  servedV3,
  withEtcd,
} from '../support/etcd3-data.js';
import { etcdFound } from '../support/programs.js';
import { temporaryFolder } from '../support/temporary-folder.js';

const etcdBinaries = (process.env['CORRAL_TEST_ETCDS'] ?? '').split(':').filter(Boolean);
if (etcdBinaries.length === 0) {
  tellNotTested(
    'CORRAL_TEST_ETCDS is not set: etcd 3.5 and later are tested only with recorded data',
  );
}

describe.runIf(etcdFound || etcdBinaries.length > 0)('a data directory written by Corral', () => {
  it.each([...(etcdFound ? ['etcd'] : []), ...etcdBinaries])('is served by %s', async (program) => {
    const dir = temporaryFolder();
    const expected = layRecorded('3.6', join(dir, 'recorded'));
    const options = { skipsHash: false, clock: systemClock, logger: silentLogger };
    const { v3 } = await readInitialData(join(dir, 'recorded'), options);
    const members = [{ name: 'default', peerUrls: ['http://localhost:2380'] }];
    const dataDir = join(dir, 'default.etcd');
    await writeEtcdMember(dataDir, v3!, { own: 'default', members, token: 'new' });

    const responses: Recorded[] = [];
    const serve = (): Promise<string> =>
      withEtcd(program, dir, { signal: 'SIGTERM' }, async (url) => {
        responses.push(await servedV3(url));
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
      let expected: Recorded | undefined;
      const dataDir = await withEtcd(
        program,
        temporaryFolder(),
        { signal, words: args },
        async (url) => {
          expected = await fillV3(url);
        },
      );
      const checksumsBefore = checksums(dataDir);
      if (args[0] === '--snapshot-count' && process.env['UPDATE_GOLDENS'] === '1') {
        recordFolder(lineOfRelease(program), dataDir, expected!);
      }

      const options = { skipsHash: false, clock: systemClock, logger: silentLogger };
      const { v3 } = await readInitialData(dataDir, options);

      expect(recordedOf(v3!)).toEqual({ ...expected, ...guarded });
      expect(checksums(dataDir)).toEqual(checksumsBefore);
    });
  });
});
