// Runs the response comparison of `npm run answers`. The reference is the newest etcd on this host,
// or recorded responses if no suitable etcd is installed.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { findRealEtcds, reportNotTested } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { faultsOf, isComparable, playAll } from '../../tools/answers/compare.js';
import { ourServers, realEtcd } from '../../tools/answers/servers.js';

/**
 * The etcd version behind the recorded responses. To record them again, download it with
 * tools/newer-etcd.sh and run `npm run answers -- --record`.
 */
const recordedVersion = '3.5.30';

const [newest] = findRealEtcds(process.env['PATH'] ?? '');
const real = newest !== undefined && isComparable(newest.version) ? newest : undefined;
if (real === undefined) {
  const found = newest === undefined ? 'found none' : `there is ${newest.version}`;
  reportNotTested(`the live comparison with etcd needs version 3.5 or later: ${found}`);
}

const folder = join(import.meta.dirname, '../../tools/answers');

it(`a single member responds like etcd ${real?.version ?? recordedVersion}, except for known differences`, async () => {
  const played = await playAll(folder, {
    real: real && realEtcd(join(real.path.split(':')[0] ?? '', 'etcd')),
    ours: ourServers.etcd,
    realVersion: real?.version ?? recordedVersion,
  });

  expect(played.length).toBeGreaterThan(700);
  expect(faultsOf(played)).toEqual([]);
});

// Each request file gets a new cluster, because the responses contain revisions.
it.for(readdirSync(join(folder, 'requests')))(
  `the default cluster responds to %s like etcd ${recordedVersion}, except for known differences`,
  async (only) => {
    const options = { ours: ourServers.cluster, realVersion: recordedVersion, only };

    const played = await playAll(folder, options);

    expect(played.length).toBeGreaterThan(0);
    expect(faultsOf(played)).toEqual([]);
  },
);
