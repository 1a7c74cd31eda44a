// Tests the warnings about components that are older than the working tree.
import { mkdirSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { describe, expect, it } from 'vitest';
import { isBuildCurrent, listOutdatedCode } from '../../../src/client/dev/outdated-code.js';
import { addHashAndSourceMap, writeCode } from '../../../src/model/installation/code-files.js';
import { findInstallation } from '../../../src/model/installation/installation.js';
import { ClusterState } from '../../../src/model/state/cluster-state.js';
import type { NodeStatus } from '../../../src/model/status/status.js';
import { FakeCluster } from '../../daemon/dev/fake-cluster.js';
import { createTempDir } from '../../support/temp-dir.js';

const source = 'packages/fleet/src/main.ts';
const warningFor = (nodes: string): readonly string[] => [
  `fleetd on ${nodes} is older than ${source}; to deploy the working tree: corral dev fleetd -n m`,
];

/** The sources date from second 10, and the build with which the cluster booted from second 20. */
async function createFixture() {
  const tree = createTempDir();
  const save = (path: string, text: string, seconds: number): void => {
    mkdirSync(dirname(join(tree, path)), { recursive: true });
    writeFileSync(join(tree, path), text);
    utimesSync(join(tree, path), seconds, seconds);
  };
  for (const name of ['kv-raft', 'fleet']) {
    save(`packages/${name}/package.json`, '{}', 10);
    save(`packages/${name}/src/main.ts`, 'original', 10);
  }
  save('build', '', 20);
  const state = new ClusterState(tree, 'm');
  mkdirSync(state.dir, { recursive: true });
  writeFileSync(state.buildTimeFile, '20000');
  const installation = { ...findInstallation(), folder: tree, marks: () => [join(tree, 'build')] };
  const status = await (await FakeCluster.start(1, 1)).status();
  const list = (worker: Partial<NodeStatus> = {}) => {
    const nodes = status.nodes.map((node) => (node.name === 'w1' ? { ...node, ...worker } : node));
    return listOutdatedCode(tree, { ...status, nodes }, installation);
  };
  return { tree, state, installation, save, list };
}

describe('listOutdatedCode', () => {
  it('names the nodes that run a changed component, until they boot a newer build', async () => {
    const { save, list } = await createFixture();
    expect(await list()).toEqual([]);

    save(source, 'edited', 30);
    expect(await list()).toEqual(warningFor('n1 w1'));
    expect(await list({ units: [] })).toEqual(warningFor('n1'));

    save('build', '', 40);
    expect(await list({ predatesBuild: true })).toEqual(warningFor('w1'));
  });

  it('says when the command itself needs a rebuild', async () => {
    const { save, list } = await createFixture();

    save('packages/cli/src/main.ts', 'edited', 30);

    expect(await list()).toEqual([expect.stringMatching(/^corral itself .*npm run package$/)]);
  });

  it('compares development code with the contents of its sources', async () => {
    const { tree, state, save, list } = await createFixture();
    const map = {
      mappings: '',
      sources: [pathToFileURL(join(tree, source)).href],
      sourcesContent: ['edited'],
    };
    writeCode(state.nodeDevDir('n1'), 'fleetd', addHashAndSourceMap('code', map).text);

    save(source, 'edited', 30);
    expect(await list()).toEqual(warningFor('w1'));

    save(source, 'edited again', 30);
    expect(await list()).toEqual(warningFor('n1 w1'));
  });
});

describe('isBuildCurrent', () => {
  it('is true until a source is saved after the build', async () => {
    const { installation, save } = await createFixture();
    expect(await isBuildCurrent(installation)).toBe(true);

    save(source, 'edited', 30);

    expect(await isBuildCurrent(installation)).toBe(false);
  });
});
