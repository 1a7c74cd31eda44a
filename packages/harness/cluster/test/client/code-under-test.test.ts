// Tests that a cluster check rejects nodes whose code is older than the sources in the working
// tree, and reports the hash of the code that it tested.
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { startRecord } from '@corral/kit/build';
import { beforeEach, describe, expect, it } from 'vitest';
import {
  identifyCodeUnderTest,
  requireFreshBuild,
} from '../../src/client/check/code-under-test.js';
import { hashStoreCode } from '../../src/model/installation/store-code.js';
import { findInstallation } from '../../src/model/installation/installation.js';
import type { Installation } from '../../src/model/installation/installation.js';
import type { NodeStatus } from '../../src/model/status/status.js';
import { stoppedStatus } from '../../src/model/status/status.js';
import { createTempDir } from '../support/temp-dir.js';
import { testPlan } from '../support/plan.js';

const bundle = 'dist/programs/etcd2/main.cjs';
let dir: string;
let installation: Installation;

const writeFile = (path: string, text: string): void => {
  const file = join(dir, path);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
};

function createStatus(
  nodes: readonly Partial<NodeStatus>[],
): Parameters<typeof identifyCodeUnderTest>[0] {
  const { name, nodes: plannedNodes } = stoppedStatus(testPlan({ name: 'one' }));
  const [firstNode] = plannedNodes;
  if (firstNode === undefined) throw new Error('the plan has no nodes');
  return { name, nodes: nodes.map((node) => ({ ...firstNode, state: 'running', ...node })) };
}

const installedCodeHash = (): string => hashStoreCode(installation) ?? 'none';

/** Creates a working tree with the store (`kv-raft`), its dependency (`raft`) and an unrelated package (`cli`). */
beforeEach(() => {
  dir = createTempDir();
  const dependenciesByPackage = { 'kv-raft': { '@corral/raft': '1' }, raft: {}, cli: {} };
  for (const [name, dependencies] of Object.entries(dependenciesByPackage)) {
    writeFile(`packages/${name}/package.json`, JSON.stringify({ dependencies }));
    writeFile(`packages/${name}/src/main.ts`, '');
  }
  writeFile(bundle, 'code');
  const inputs = ['packages/kv-raft/src/main.ts', 'packages/raft/src/main.ts'];
  startRecord(dir, 'etcd2', '')({ inputs, outputs: [bundle] });
  const programs = { etcd2: join(dir, 'dist/programs/etcd2/start.cjs') };
  installation = { ...findInstallation(), folder: dir, programs };
});

describe('code under test in a working tree', () => {
  it('accepts nodes that run the current build and returns its hash', async () => {
    const code = installedCodeHash();

    expect(() => requireFreshBuild(installation)).not.toThrow();
    expect(code).toMatch(/^[0-9a-f]{12}$/);
    expect(await identifyCodeUnderTest(createStatus([{ code }, { code }]), installation)).toBe(
      `etcd2 ${code}`,
    );
  });

  it("requires a rebuild if the build's record is lost, because nothing then vouches for the code", () => {
    rmSync(join(dir, '.cache'), { recursive: true });

    expect(() => requireFreshBuild(installation)).toThrow('.cache/build/etcd2.json has changed');
  });

  it('requires a rebuild only when a source file of the store has changed', async () => {
    const code = installedCodeHash();
    writeFile('packages/cli/src/main.ts', '//');
    expect(() => requireFreshBuild(installation)).not.toThrow();

    writeFile('packages/raft/src/main.ts', '//');

    const reason = 'packages/raft/src/main.ts has changed since the last build';
    expect(() => requireFreshBuild(installation)).toThrow(
      expect.objectContaining({
        code: 'E_INSTALLATION',
        message: `nodes would run older code than the sources: ${reason}`,
        remedies: [`cd ${dir} && npm run package`],
      }),
    );
    await expect(
      identifyCodeUnderTest(createStatus([{ name: 'n1', code }]), installation),
    ).rejects.toMatchObject({
      code: 'E_INSTALLATION',
      message: `n1 runs code that differs from the sources: ${reason}`,
      remedies: ['corral dev kv-raft -n one'],
    });
  });

  it('accepts a container only if its image matches the sources', async () => {
    const status = createStatus([{ name: 'n1', container: 'c', code: '0123456789ab' }]);
    const checkWithImageCode = (code: string): Promise<string | undefined> =>
      identifyCodeUnderTest(status, installation, () => Promise.resolve(code));

    expect(await checkWithImageCode('0123456789ab')).toBe('etcd2 0123456789ab');
    await expect(checkWithImageCode('ba9876543210')).rejects.toMatchObject({
      message: 'n1 runs code that differs from the sources',
    });
    writeFile('packages/raft/src/main.ts', '//');
    await expect(checkWithImageCode('0123456789ab')).rejects.toThrow(
      'has changed since the last build',
    );
  });

  it('rejects a node that started before the last build', async () => {
    const oldCode = installedCodeHash();
    writeFile(bundle, 'new');
    const code = installedCodeHash();

    const result = identifyCodeUnderTest(
      createStatus([
        { name: 'n1', code },
        { name: 'n2', code: oldCode },
      ]),
      installation,
    );

    await expect(result).rejects.toMatchObject({
      message: 'n2 runs code that differs from the sources',
    });
  });
});

it('reports the code hashes of running nodes if the installation has no sources', async () => {
  rmSync(join(dir, 'packages/kv-raft/src'), { recursive: true });
  const nodes = [{ code: 'a' }, { dev: { etcd2: 'b' } }, { state: 'killed', code: 'c' }] as const;

  expect(() => requireFreshBuild(installation)).not.toThrow();
  expect(await identifyCodeUnderTest(createStatus(nodes), installation)).toBe('etcd2 a, b');
  expect(await identifyCodeUnderTest(createStatus([{}]), installation)).toBe(undefined);
});
