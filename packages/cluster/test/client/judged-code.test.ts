// Tests that a cluster check refuses to run against code older than the working tree's sources, and
// reports which code it checked.
import { mkdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { judgedCode, requireNewBuild } from '../../src/client/check/judged-code.js';
import { codeOfStore } from '../../src/model/programs/store-code.js';
import { findInstallation } from '../../src/model/programs/installation.js';
import type { Installation } from '../../src/model/programs/installation.js';
import type { NodeStatus } from '../../src/model/status/status.js';
import { stoppedStatus } from '../../src/model/status/status.js';
import { temporaryFolder } from '../support/folder.js';
import { planOf } from '../support/plan.js';

let folder: string;
let installation: Installation;

const write = (path: string, text: string, seconds: number): void => {
  const file = join(folder, path);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
  utimesSync(file, seconds, seconds);
};

function status(nodes: readonly Partial<NodeStatus>[]): Parameters<typeof judgedCode>[0] {
  const { name, nodes: all } = stoppedStatus(planOf({ name: 'one' }));
  const [first] = all;
  if (first === undefined) throw new Error('the plan has no nodes');
  return { name, nodes: nodes.map((node) => ({ ...first, state: 'running', ...node })) };
}

const installedCode = (): string => codeOfStore(installation) ?? 'none';

/** Creates a fake working tree with the store (kv-raft), its dependency (raft) and an unrelated package (cli). */
beforeEach(() => {
  folder = temporaryFolder();
  const needed = { 'kv-raft': { '@corral/raft': '1' }, raft: {}, cli: {} };
  for (const [name, dependencies] of Object.entries(needed)) {
    write(`packages/${name}/package.json`, JSON.stringify({ dependencies }), 1_000);
    write(`packages/${name}/src/main.ts`, '', 1_000);
    write(`packages/${name}/dist/.tsbuildinfo`, name, 1_001);
  }
  const programs = { etcd2: join(folder, 'packages/kv-raft/bin/etcd2.js') };
  installation = { ...findInstallation(), folder, programs };
});

describe('code under test in a working tree', () => {
  it('accepts nodes that run the current build and returns its hash', async () => {
    const code = installedCode();

    expect(() => requireNewBuild(installation)).not.toThrow();
    expect(code).toMatch(/^[0-9a-f]{12}$/);
    expect(await judgedCode(status([{ code }, { code }]), installation)).toBe(`etcd2 ${code}`);
  });

  it('accepts nodes that run the packaged bundle instead of the compiled files', async () => {
    write('dist/programs/etcd2.mjs', 'package', 1_002);
    const code = codeOfStore(findInstallation(join(folder, 'dist'))) ?? 'none';

    expect(code).not.toBe(installedCode());
    expect(await judgedCode(status([{ code }]), installation)).toBe(`etcd2 ${code}`);
  });

  it('requires a rebuild only when a source file of the store has changed', async () => {
    const code = installedCode();
    write('packages/cli/src/main.ts', '//', 1_002);
    expect(() => requireNewBuild(installation)).not.toThrow();

    write('packages/raft/src/main.ts', '//', 1_002);

    const why = 'packages/raft/src/main.ts has changed since the last build';
    expect(() => requireNewBuild(installation)).toThrow(
      expect.objectContaining({
        code: 'E_INSTALLATION',
        message: `nodes would run older code than the sources: ${why}`,
        remedies: [`cd ${folder} && npm run package`],
      }),
    );
    await expect(judgedCode(status([{ name: 'n1', code }]), installation)).rejects.toMatchObject({
      code: 'E_INSTALLATION',
      message: `n1 runs code that differs from the sources: ${why}`,
      remedies: ['corral dev kv-raft -n one'],
    });
  });

  it('accepts a container only if its image matches the sources', async () => {
    const nodes = status([{ name: 'n1', container: 'c', code: '0123456789ab' }]);
    const judge = (code: string): Promise<string | undefined> =>
      judgedCode(nodes, installation, () => Promise.resolve(code));

    expect(await judge('0123456789ab')).toBe('etcd2 0123456789ab');
    await expect(judge('ba9876543210')).rejects.toMatchObject({
      message: 'n1 runs code that differs from the sources',
    });
    write('packages/raft/src/main.ts', '//', 1_002);
    await expect(judge('0123456789ab')).rejects.toThrow('has changed since the last build');
  });

  it('rejects a node that started before the last build', async () => {
    const before = installedCode();
    write('packages/raft/dist/.tsbuildinfo', 'new', 1_003);
    const code = installedCode();

    const judged = judgedCode(
      status([
        { name: 'n1', code },
        { name: 'n2', code: before },
      ]),
      installation,
    );

    await expect(judged).rejects.toMatchObject({
      message: 'n2 runs code that differs from the sources',
    });
  });
});

it('reports whatever code is running when the installation has no sources', async () => {
  rmSync(join(folder, 'packages/kv-raft/src'), { recursive: true });
  const nodes = [{ code: 'a' }, { dev: { etcd2: 'b' } }, { state: 'killed', code: 'c' }] as const;

  expect(() => requireNewBuild(installation)).not.toThrow();
  expect(await judgedCode(status(nodes), installation)).toBe('etcd2 a, b');
  expect(await judgedCode(status([{}]), installation)).toBe(undefined);
});
