// Tests that `corral dev` bundles a component's sources into one file, independently of type checking.
import { spawnSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { buildComponent, findWorkingTree } from '../../../src/client/dev/build.js';
import { findEditedSource } from '../../../src/client/dev/outdated-code.js';
import { writeCode, loadCode } from '../../../src/model/installation/code-files.js';
import { components, findComponent } from '../../../src/model/installation/components.js';
import { TypeChecker } from '../../../src/client/dev/type-check.js';
import { createTestTree } from '../../daemon/dev/test-tree.js';

const storeComponent = findComponent('kv-raft');
const repoRoot = findWorkingTree(import.meta.dirname);
/** For each component that runs inside the daemon's process, the export that the daemon calls. */
const libraryExports: Readonly<Record<string, string>> = {
  cloudinit: 'applyPlan',
  'discovery-service': 'startDiscoveryService',
};

function runProgram(dir: string, program: string, text: string, ...args: string[]): string {
  writeCode(dir, program, text);
  const { stdout, stderr } = spawnSync(process.execPath, [join(dir, `${program}.mjs`), ...args], {
    encoding: 'utf8',
  });
  return stdout + stderr;
}

describe('building a component', () => {
  it('bundles the sources of the given tree into one runnable file', async () => {
    const { dir, write } = createTestTree();
    write(
      'packages/kv-raft/src/main.ts',
      `import { greeting } from '@corral/kit';\nimport { place } from '@corral/kit/testing';\n` +
        `const { word } = await import('./word.js');\nconsole.log(greeting, word, place);\n`,
    );
    write('packages/kv-raft/src/word.ts', `export const word = 'small' satisfies string;\n`);

    const bundle = await buildComponent(storeComponent, dir);

    expect(runProgram(join(dir, 'node'), 'etcd2', bundle.text)).toBe('hello small tests\n');
    expect(bundle.modules).toBeGreaterThanOrEqual(5);
  });

  it('transpiles syntax that Node lacks, such as `using` declarations', async () => {
    const { dir, write } = createTestTree();
    write(
      'packages/kv-raft/src/main.ts',
      `{\n  using file = { [Symbol.dispose]: () => console.log('closed') };\n  console.log(typeof file);\n}\n`,
    );

    const bundle = await buildComponent(storeComponent, dir);

    expect(runProgram(join(dir, 'node'), 'etcd2', bundle.text)).toBe('object\nclosed\n');
  });

  it('produces identical output for identical sources, and a new hash after a change', async () => {
    const { dir, write } = createTestTree();

    const first = await buildComponent(storeComponent, dir);
    write('packages/kit/src/greeting.ts', `export const greeting: string = 'good day';\n`);
    const second = await buildComponent(storeComponent, dir);
    write('packages/kit/src/greeting.ts', `export const greeting: string = 'hello';\n`);
    const third = await buildComponent(storeComponent, dir);

    expect(second.hash).not.toBe(first.hash);
    expect(third.text).toBe(first.text);
  });

  it('produces a program whose stack traces name the lines of the sources', async () => {
    const { dir, write } = createTestTree();
    write(
      'packages/kv-raft/src/main.ts',
      `type Removed = string;\n\nconsole.log(new Error('my bug').stack as Removed);\n`,
    );
    writeCode(dir, 'etcd2', (await buildComponent(storeComponent, dir)).text);

    const { stdout } = spawnSync(join(dir, 'bin/etcd2'), { encoding: 'utf8' });

    expect(stdout).toContain(`${dir}/packages/kv-raft/src/main.ts:3:13`);
  });

  it('rejects an oversized package.json', async () => {
    const { dir, write } = createTestTree();
    write('packages/kit/package.json', '{}'.padEnd(1024 * 1024 + 1));

    await expect(buildComponent(storeComponent, dir)).rejects.toThrow(
      /kit\/package\.json: larger than the limit of 1 MiB/,
    );
  });

  it('builds despite type errors', async () => {
    const { dir, write } = createTestTree();
    write('packages/kit/src/greeting.ts', `export const greeting: number = 'hello';\n`);

    const bundle = await buildComponent(storeComponent, dir);

    expect(runProgram(join(dir, 'node'), 'etcd2', bundle.text, 'you')).toBe('hello you\n');
  });

  it.each([
    ['cannot be parsed', `export const greeting = = 'x';\n`, 1, 'Unexpected token'],
    [
      'imports a missing file',
      `export { greeting } from './no.js';\n`,
      1,
      `Could not resolve './no.js'`,
    ],
    [
      'imports a missing package',
      `\nimport 'nosuch';\nexport const greeting = 1;\n`,
      2,
      `Could not resolve 'nosuch'`,
    ],
    [
      'imports a missing export',
      `import { nosuch } from './index.js';\nexport const greeting = nosuch;\n`,
      1,
      'is not exported by',
    ],
  ])('reports the file and line of a source that %s', async (_name, text, line, message) => {
    const { dir, write } = createTestTree();
    write('packages/kit/src/greeting.ts', text);

    const error = await buildComponent(storeComponent, dir).catch((thrown: unknown) => thrown);

    expect(error).toMatchObject({ code: 'E_DEV_BUILD', exitCode: 1 });
    expect(String(error)).toContain('kv-raft failed to build: packages/kit/src/greeting.ts:');
    expect(error).toMatchObject({
      details: {
        problems: [
          {
            file: 'packages/kit/src/greeting.ts',
            line,
            message: expect.stringContaining(message) as string,
          },
        ],
      },
    });
  });

  it('rejects a component that is missing from the tree', async () => {
    const { dir } = createTestTree();

    const build = buildComponent(findComponent('etcdctl'), dir);

    await expect(build).rejects.toMatchObject({ code: 'E_DEV_BUILD' });
  });
});

describe('the components of this repository', () => {
  it.each(components.map((component) => [component.name, component] as const))(
    'does not report a new bundle of `%s` as outdated',
    async (_name, component) => {
      const { text } = await buildComponent(component, repoRoot);

      expect(findEditedSource(text, repoRoot, ['packages/'])).toBeUndefined();
    },
  );

  it.each(components.map((component) => [component.name, component] as const))(
    'bundles `%s` so that it prints its usage and, if it is a library, can be imported',
    async (name, component) => {
      // Write the bundle under node_modules, because vitest transforms files loaded from anywhere
      // else, which is slow.
      const dir = join(createTestTree().dir, 'node_modules');

      const { text } = await buildComponent(component, repoRoot);

      expect(runProgram(dir, component.program, text, '--help')).toMatch(/usage|options|flags/i);
      const exportName = libraryExports[name];
      if (exportName === undefined) return;
      expect(await loadCode<object>(dir, component.program, {})).toHaveProperty(exportName);
    },
  );

  it.each([
    ['etcd2', 'kv-raft'],
    ['proxy', 'kv-raft'],
    ['raft', 'kv-raft'],
    ['etcdctl', 'etcd-client'],
    ['coreos-cloudinit', 'cloudinit'],
    ['discovery', 'discovery-service'],
    ['fleet', 'fleetd'],
  ])('resolves the alias `%s` to the component `%s`', (alias, name) => {
    expect(findComponent(alias).name).toBe(name);
  });

  it('lists the valid components when given an unknown name', () => {
    expect(() => findComponent('clock')).toThrow(
      /unknown component "clock"\. Components: kv-raft \(etcd2, proxy, raft, store\), flanneld/,
    );
  });
});

describe('finding the working tree', () => {
  it('finds the root from a subdirectory, and throws when started outside a working tree', () => {
    const { dir } = createTestTree();

    expect(findWorkingTree(join(dir, 'packages/kit/src'))).toBe(dir);
    expect(() => findWorkingTree(join(dir, '..'))).toThrow(/is not inside a Corral working tree/);
    expect(() => findWorkingTree('/nowhere')).toThrow(
      expect.objectContaining({ code: 'E_DEV_TREE' }),
    );
  });
});

describe('type checking', () => {
  it('reports type errors with their location, and cancels a superseded check', async () => {
    const { dir, write } = createTestTree();
    using checker = new TypeChecker(storeComponent, dir, { isAwaited: true });

    const [superseded, before] = await Promise.all([checker.check(), checker.check()]);
    write('packages/kit/src/greeting.ts', `\nexport const greeting: number = 'hello';\n`);
    const after = await checker.check();

    expect(superseded).toEqual({ state: 'canceled' });
    expect(before).toEqual({ state: 'checked', problems: [] });
    expect(after).toMatchObject({
      state: 'checked',
      problems: [
        {
          file: 'packages/kit/src/greeting.ts',
          line: 2,
          column: 14,
          message: `TS2322: Type 'string' is not assignable to type 'number'.`,
        },
      ],
    });
  });

  it('reports the reason when the check cannot run', async () => {
    const { dir } = createTestTree();
    rmSync(join(dir, 'tsconfig.base.json'));
    using checker = new TypeChecker(storeComponent, dir, { isAwaited: true });

    const report = await checker.check();

    expect(report).toMatchObject({
      state: 'failed',
      why: expect.stringContaining('tsconfig.base.json') as string,
    });
  });
});
