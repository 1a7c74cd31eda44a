// Compares Corral's responses with etcd's, as `npx nx answers` does. Uses the newest etcd on the
// host, or recorded responses if no suitable etcd is installed.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { findRealEtcds, reportNotTested } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { findProblems, isComparable, compareResponses } from '../../tools/conformance/compare.js';
import { corralCluster, corralServers, realEtcd } from '../../tools/conformance/servers.js';
import { stableLeaderFlag } from '../../support/stable-leader.js';

/**
 * The etcd version that the responses were recorded from. To record them again, download it with
 * tools/host/newer-etcd.sh and run `npx nx answers -- --record`.
 */
const recordedVersion = '3.5.30';

const [newestEtcd] = findRealEtcds(process.env['PATH'] ?? '');
const referenceEtcd =
  newestEtcd !== undefined && isComparable(newestEtcd.version) ? newestEtcd : undefined;
if (referenceEtcd === undefined) {
  const reason = newestEtcd === undefined ? 'found none' : `found ${newestEtcd.version}`;
  reportNotTested(`the live comparison with etcd needs version 3.5 or later: ${reason}`);
}

const toolDir = join(import.meta.dirname, '../../tools/conformance');

it(`a single member responds like etcd ${referenceEtcd?.version ?? recordedVersion}, except for known differences`, async () => {
  const exchanges = await compareResponses(toolDir, {
    reference: referenceEtcd && realEtcd(join(referenceEtcd.path.split(':')[0] ?? '', 'etcd')),
    corral: corralServers.etcd,
    referenceVersion: referenceEtcd?.version ?? recordedVersion,
  });

  expect(exchanges.length).toBeGreaterThan(700);
  expect(findProblems(exchanges)).toEqual([]);
});

/** All requests go to the leader, so other nodes matter only to the requests about membership. */
const singleNode = corralCluster('--central=1', '--workers=0', '--set=bcrypt-cost=4');

// Boot a new cluster for each request file, because the expected responses contain revision numbers.
it.for(readdirSync(join(toolDir, 'requests')))(
  `a cluster of \`corral up\` responds to %s like etcd ${recordedVersion}, except for known differences`,
  async (requestFile) => {
    const options = {
      corral: requestFile === 'members.txt' ? corralCluster(stableLeaderFlag) : singleNode,
      referenceVersion: recordedVersion,
      requestFile,
    };

    const exchanges = await compareResponses(toolDir, options);

    expect(exchanges.length).toBeGreaterThan(0);
    expect(findProblems(exchanges)).toEqual([]);
  },
);
