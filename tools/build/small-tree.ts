// A working tree for tests of the build. It has the real build scripts and kit, and a module of one line in
// place of each program, so that a clean build takes seconds.
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join, relative } from 'node:path';
import { text } from 'node:stream/consumers';
import { builtinPrograms } from '@corral/kit';
import { hashContent } from '@corral/kit/build';
import { onTestFinished } from 'vitest';

export type BuildResult = { readonly code: number | null; readonly output: string };

const root = join(import.meta.dirname, '../..');
const copiedPaths = ['tools/build', 'tsconfig.base.json', 'packages/cli/bin/corral'].concat(
  ['src', 'package.json', 'tsconfig.build.json'].map((name) => `packages/kit/${name}`),
);
const entriesByPackage: Readonly<Record<string, readonly string[]>> = {
  cli: ['main'],
  'discovery-service': ['index'],
  'harness/cluster': [
    'public/index',
    'vitest',
    'public/check',
    'daemon/main',
    'nodes/client-proxy/client-proxies.worker',
    'nodes/machine/preload/main',
    'nodes/docker/links/delay-program/main',
    'nodes/docker/layer-program/main',
  ],
  'try/kubernetes': ['envtest/shim-main'],
  'web/dashboard': ['main', 'container-main', 'page/main'],
  'web/validator': ['page/main'],
};
const outputPattern = /^(dist|\.cache|packages\/([^/]+\/){1,2}dist)(\/|$)/;

export class SmallTree {
  readonly dir = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'corral-build-')));

  constructor() {
    onTestFinished(() => this.remove('.'));
  }

  /** The store prints the `words` of the package `raft`, which the library exports too. */
  static create(): SmallTree {
    const tree = new SmallTree();
    for (const path of copiedPaths)
      fs.cpSync(join(root, path), tree.path(path), { recursive: true });
    // The real workloads need the real programs.
    tree.edit('tools/build/compile-program.js', 'workloads[name] ?? ', '');
    tree.write('package.json', '{ "type": "module" }');
    tree.write(
      'tsconfig.json',
      '{ "files": [], "references": [{ "path": "packages/kit/tsconfig.build.json" }] }',
    );
    tree.write('node_modules/uplot/dist/uPlot.min.css', '');
    tree.write('node_modules/uplot/package.json', '{ "name": "uplot" }');
    for (const name of ['rolldown', 'typescript', 'valibot', '@types'])
      fs.symlinkSync(join(root, 'node_modules', name), tree.path(`node_modules/${name}`));
    fs.mkdirSync(tree.path('node_modules/@corral'));
    tree.installLibrary('1');
    tree.addPackage('etcd/raft');
    const entries = builtinPrograms
      .map((program): readonly [string, readonly string[]] => [program.package, [program.main]])
      .concat(Object.entries(entriesByPackage));
    for (const [dir, modules] of entries) {
      if (!tree.has(`packages/${dir}/package.json`)) tree.addPackage(dir, ['etcd/raft']);
      for (const name of modules) tree.write(`packages/${dir}/src/${name}.ts`, 'export {};\n');
    }
    for (const file of ['dashboard', 'validator'].map(
      (name) => `packages/web/${name}/src/page/page`,
    )) {
      tree.write(`${file}.html`, '<!-- style --><!-- script -->');
      tree.write(`${file}.css`, '');
    }
    tree.write('packages/etcd/raft/src/word.ts', `export const word = 'first';\n`);
    tree.write(
      'packages/etcd/raft/src/index.ts',
      `import { version } from 'library';\nimport { word } from './word.js';\nexport const words = { word, version };\n`,
    );
    tree.write(
      'packages/kv-raft/src/main.ts',
      `import { words } from '@corral/raft';\nconsole.log(Object.values(words).join(' '));\n`,
    );
    tree.write(
      'packages/harness/cluster/src/public/index.ts',
      `export { words } from '@corral/raft';\n`,
    );
    return tree;
  }

  path(path: string): string {
    return join(this.dir, path);
  }

  has(path: string): boolean {
    return fs.existsSync(this.path(path));
  }

  read(path: string): string {
    return fs.readFileSync(this.path(path), 'utf8');
  }

  write(path: string, content: string | Buffer): void {
    fs.mkdirSync(dirname(this.path(path)), { recursive: true });
    fs.writeFileSync(this.path(path), content);
  }

  edit(path: string, pattern: string | RegExp, replacement: string): void {
    const edited = this.read(path).replace(pattern, replacement);
    if (edited === this.read(path)) throw new Error(`${path} has no ${String(pattern)} to replace`);
    this.write(path, edited);
  }

  remove(path: string): void {
    fs.rmSync(this.path(path), { recursive: true, force: true });
  }

  addPackage(dir: string, dependencies: readonly string[] = []): void {
    const [path, name] = [`packages/${dir}`, basename(dir)];
    const entry = {
      '@corral/source': './src/index.ts',
      types: './dist/index.d.ts',
      default: './dist/index.js',
    };
    this.write(
      `${path}/package.json`,
      JSON.stringify({ name: `@corral/${name}`, type: 'module', exports: { '.': entry } }),
    );
    const config = {
      extends: relative(path, 'tsconfig.base.json'),
      compilerOptions: { rootDir: 'src', outDir: 'dist', tsBuildInfoFile: 'dist/.tsbuildinfo' },
      include: ['src'],
      references: dependencies.map((other) => ({
        path: relative(path, `packages/${other}/tsconfig.build.json`),
      })),
    };
    this.write(`${path}/tsconfig.build.json`, JSON.stringify(config));
    this.edit('tsconfig.json', '}]', `}, { "path": "${path}/tsconfig.build.json" }]`);
    fs.symlinkSync(`../../${path}`, this.path(`node_modules/@corral/${name}`));
  }

  /** The version is part of the library's types too, so it also changes the declarations of `raft`. */
  installLibrary(version: string): void {
    const manifest = { name: 'library', version, type: 'module', exports: './index.js' };
    this.write('node_modules/library/package.json', JSON.stringify(manifest));
    this.write('node_modules/library/index.js', `export const version = '${version}';\n`);
    this.write('node_modules/library/index.d.ts', `export declare const version: '${version}';\n`);
    this.write('node_modules/.package-lock.json', JSON.stringify(manifest));
  }

  copySources(): SmallTree {
    const copy = new SmallTree();
    const filter = (path: string): boolean => !outputPattern.test(relative(this.dir, path));
    fs.cpSync(this.dir, copy.dir, { recursive: true, verbatimSymlinks: true, filter });
    return copy;
  }

  start(
    args: readonly string[],
    node = process.execPath,
  ): ChildProcess & { readonly result: Promise<BuildResult> } {
    const child = spawn(node, args, { cwd: this.dir, stdio: ['ignore', 'pipe', 'pipe'] });
    const result = Promise.all([text(child.stdout), text(child.stderr), once(child, 'exit')]).then(
      ([stdout, stderr]) => ({ code: child.exitCode, output: stdout + stderr }),
    );
    return Object.assign(child, { result });
  }

  build(...args: readonly string[]): Promise<BuildResult> {
    return this.start(['tools/build/build.js', ...args]).result;
  }

  async runStore(): Promise<string> {
    return (await this.start(['dist/programs/etcd2.mjs']).result).output.trim();
  }

  /** Maps each built file to its hash and mode, except for the caches of V8 and tsc. */
  readOutputs(): Record<string, string> {
    const paths = ['dist', 'packages'].flatMap((dir) =>
      fs
        .readdirSync(this.path(dir), { recursive: true, encoding: 'utf8' })
        .map((path) => `${dir}/${path}`),
    );
    return Object.fromEntries(
      paths
        .filter((path) => outputPattern.test(path) && !/\.(compiled|tsbuildinfo)$/.test(path))
        .map((path) => [path, fs.statSync(this.path(path))] as const)
        .filter(([, stats]) => stats.isFile())
        .map(([path, { mode }]) => [path, `${hashContent(this.read(path))} ${mode.toString(8)}`]),
    );
  }
}
