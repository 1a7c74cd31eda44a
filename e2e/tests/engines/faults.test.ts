// Injects each link and disk fault after the cluster's network was removed, as `docker network prune` does.
// Docker 28.0 to 29.2 then gives each node a random MAC address at every start.
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { connectEngine } from '@corral/images';
import { reportNotTested } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { docker } from '../../support/docker.js';
import { canBoot } from '../../support/each-runtime.js';
import { describeRows } from '../reach/support/matrix.js';
import { rows } from '../reach/support/table.js';

const kinds = ['cut', 'refuse', 'reset', 'slow', 'drop', 'disk', 'power-loss', 'corrupt'];
const enginesPage = 'docs/reference/containers.md';

// The newer engines come from Debian's testing release, so their versions change without a commit.
it.runIf(canBoot('docker'))('runs on a major version that the table of engines lists', async () => {
  const { isPodman, version } = await connectEngine(process.env);
  const name = isPodman ? 'Podman' : 'Docker';
  const page = readFileSync(join(import.meta.dirname, '../../..', enginesPage), 'utf8');

  const tableRows = page.matchAll(new RegExp(`^\\| ${name} (\\d+)\\.`, 'gm'));

  expect(
    [...tableRows].map(([, major]) => major),
    `the tests now run on ${name} ${version}: update the table "Supported container engines" in ` +
      `${enginesPage}, and the sentence below it`,
  ).toContain(version.split('.')[0]);
});

describeRows(
  rows.filter(({ kind, warning }) => kinds.includes(kind) && warning === undefined),
  async (cluster) => {
    const filter = `--filter=label=io.corral.home=${dirname(dirname(cluster.folder))}`;
    const oldAddresses = listMacAddresses(filter);
    await cluster.stop();
    docker('network', 'rm', docker('network', 'ls', '--quiet', filter));
    await cluster.start();
    if (listMacAddresses(filter).every((address) => oldAddresses.includes(address))) {
      reportNotTested(
        "faults after a change of MAC address are not tested on this engine: no node's address changed",
      );
    }
  },
);

/** Returns the addresses that the engine assigned to the running containers that match `filter`. */
function listMacAddresses(filter: string): readonly string[] {
  const ids = docker('ps', '--quiet', filter).split('\n');
  const format = '--format={{range .NetworkSettings.Networks}}{{.MacAddress}} {{end}}';
  return docker('inspect', format, ...ids).split(/\s+/);
}
