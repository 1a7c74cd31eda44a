// Tests the warnings about components that are older than the working tree.
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { startRecord } from '@corral/kit/build';
import { describe, expect, it } from 'vitest';
import { isBuildCurrent, listOutdatedCode } from '../../../src/client/dev/outdated-code.js';
import { addHashAndSourceMap, writeCode } from '../../../src/model/installation/code-files.js';
import { findInstallation } from '../../../src/model/installation/installation.js';
import { readRecordsText } from '../../../src/model/installation/store-code.js';
import { ClusterState } from '../../../src/model/state/cluster-state.js';
import type { NodeStatus } from '../../../src/model/status/status.js';
import { FakeCluster } from '../../daemon/dev/fake-cluster.js';
import { createTempDir } from '../../support/temp-dir.js';

const source = 'packages/fleet/src/main.ts';
const warningFor = (nodes: string): readonly string[] => [
  `fleetd on ${nodes} is older than ${source}; to deploy the working tree: corral dev fleetd -n m`,
];

/** The cluster has booted with a build of the original sources. */
async function createFixture() {
  const tree = createTempDir();
  const save = (path: string, text: string): void => {
    mkdirSync(dirname(join(tree, path)), { recursive: true });
    writeFileSync(join(tree, path), text);
  };
  const packageByOutput = { etcd2: 'kv-raft', fleetd: 'fleet', corral: 'cli' };
  for (const name of Object.values(packageByOutput)) {
    save(`packages/${name}/package.json`, '{}');
    save(`packages/${name}/src/main.ts`, 'original');
  }
  const build = (): void => {
    for (const [output, name] of Object.entries(packageByOutput))
      startRecord(tree, output, '')({ inputs: [`packages/${name}/src/main.ts`], outputs: [] });
  };
  build();
  const state = new ClusterState(tree, 'm');
  mkdirSync(state.dir, { recursive: true });
  writeFileSync(state.buildRecordsFile, readRecordsText(tree));
  const installation = { ...findInstallation(), folder: tree, programs: {} };
  const status = await (await FakeCluster.start(1, 1)).status();
  const list = (worker: Partial<NodeStatus> = {}) => {
    const nodes = status.nodes.map((node) => (node.name === 'w1' ? { ...node, ...worker } : node));
    return listOutdatedCode(tree, { ...status, nodes }, installation);
  };
  return { tree, state, installation, save, build, list };
}

describe('listOutdatedCode', () => {
  it('names the nodes that run a changed component, until they boot a newer build', async () => {
    const { save, build, list } = await createFixture();
    expect(await list()).toEqual([]);

    save(source, 'edited');
    expect(await list()).toEqual(warningFor('n1 w1'));
    expect(await list({ units: [] })).toEqual(warningFor('n1'));

    build();
    expect(await list({ predatesBuild: true })).toEqual(warningFor('w1'));
  });

  it('does not warn after a switch to another branch and back', async () => {
    const { save, build, list } = await createFixture();

    save(source, 'edited');
    save(source, 'original');
    expect(await list()).toEqual([]);

    build();
    expect(await list({ predatesBuild: true })).toEqual([]);
  });

  it('names a member that restarted with a build whose edit has since been undone', async () => {
    const { save, build, list } = await createFixture();
    save(source, 'original');
    build();

    expect(await list({ code: 'edited' })).toEqual([
      expect.stringMatching(/^kv-raft on w1 is older than the installed build;/),
    ]);
  });

  it('says when the command itself needs a rebuild', async () => {
    const { save, list } = await createFixture();

    save('packages/cli/src/main.ts', 'edited');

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

    save(source, 'edited');
    expect(await list()).toEqual(warningFor('w1'));

    save(source, 'edited again');
    expect(await list()).toEqual(warningFor('n1 w1'));
  });
});

describe('isBuildCurrent', () => {
  it('is true until a source is saved after the build', async () => {
    const { installation, save } = await createFixture();
    expect(isBuildCurrent(installation)).toBe(true);

    save(source, 'edited');

    expect(isBuildCurrent(installation)).toBe(false);
  });
});
