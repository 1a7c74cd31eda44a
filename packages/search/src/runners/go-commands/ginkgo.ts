// The `ginkgo` program. It only builds and starts test binaries, so we do that ourselves, as for `go test`.
import { mkdtempSync } from 'node:fs';
import { join, relative } from 'node:path';
import { readOutput } from '../files.js';
import { buildBinaries } from '../go/build.js';
import type { TestBinary } from '../go/build.js';
import { listBinary } from '../go/prebuilt.js';
import { testsOfAll } from './go-test.js';
import { TestListingError } from '../runner.js';
import type { Runner, RunnerContext } from '../runner.js';
import { requireSuccess } from '../toolchain.js';
import { isGinkgoRun, parseCommand } from '../ginkgo/command.js';
import type { Command } from '../ginkgo/command.js';
import { hasGinkgo } from '../ginkgo/entry.js';
import { dotted, moduleOf, packagesOf, testSourcesIn } from '../ginkgo/packages.js';

export const ginkgoRunner: Runner = {
  name: 'ginkgo',
  recognizes: isGinkgoRun,
  async list(words, bench) {
    const command = parseCommand(words);
    const binaries: TestBinary[] = [];
    // One call of `go` builds only within one module.
    const modules = new Map<string, string[]>();
    for (const { directory, binary } of packagesOf(command, bench.cwd)) {
      if (binary !== undefined) {
        binaries.push(await precompiled(binary, directory, command, bench));
        continue;
      }
      if (imports(directory, /\/onsi\/ginkgo"/)) {
        throw new TestListingError(`${dotted(bench.cwd, directory)} uses Ginkgo 1`);
      }
      const root = moduleOf(directory) ?? bench.cwd;
      modules.set(root, [...(modules.get(root) ?? []), directory]);
    }
    for (const [root, directories] of modules) {
      binaries.push(...(await build(root, directories, command, bench)));
    }
    return testsOfAll(binaries, bench);
  },
};

async function precompiled(
  path: string,
  directory: string,
  { suiteArgs }: Command,
  bench: RunnerContext,
): Promise<TestBinary> {
  const name = relative(bench.cwd, path);
  if (!(await hasGinkgo(path))) throw new TestListingError(`${name} contains no Ginkgo 2 suite`);
  const binary = await listBinary([path, ...suiteArgs], within(directory, bench));
  return { ...binary, name, directory, start: { cwd: directory, env: { PWD: directory } } };
}

async function build(
  root: string,
  directories: readonly string[],
  { go, buildFlags, suiteArgs }: Command,
  bench: RunnerContext,
): Promise<TestBinary[]> {
  const there = within(root, bench);
  // Ginkgo skips a package whose files the build tags exclude. `go test` would fail.
  const stdoutFile = join(mkdtempSync(join(bench.scratch, 'ginkgo-')), 'packages');
  const words = [
    go,
    'list',
    '-e',
    '-f={{if or .TestGoFiles .XTestGoFiles .InvalidGoFiles}}{{.Dir}}{{end}}',
    ...buildFlags.filter((flag) => !flag.startsWith('-vet=')),
    ...directories.map((directory) => dotted(root, directory)),
  ];
  requireSuccess('go list', await there.compile({ words, stdoutFile }));
  const packages = readOutput(stdoutFile).split('\n').filter(Boolean);
  if (packages.length === 0) return [];

  const paths = packages.map((directory) => dotted(root, directory));
  const binaries = await buildBinaries([go, 'test', ...buildFlags, ...paths], there);
  return binaries.map((binary) => ({
    ...binary,
    args: imports(binary.directory, /\/ginkgo\/v2(?:"|\/dsl\/)/) ? suiteArgs : [],
  }));
}

function imports(directory: string, path: RegExp): boolean {
  return testSourcesIn(directory).some((source) => path.test(source));
}

function within(cwd: string, bench: RunnerContext): RunnerContext {
  return {
    ...bench,
    exec: (invocation) => bench.exec({ ...invocation, cwd }),
    compile: (invocation) => bench.compile({ ...invocation, cwd }),
  };
}
