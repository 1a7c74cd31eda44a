// The runner for the `ginkgo` command. That command only builds and starts test binaries. This runner does both
// steps itself, and never calls `ginkgo`.
import { mkdtempSync } from 'node:fs';
import { join, relative } from 'node:path';
import { readOutput } from '../files.js';
import { buildBinaries } from '../go/build.js';
import type { TestBinary } from '../go/build.js';
import { listBinary } from '../go/prebuilt.js';
import { listAllTests } from './go-test.js';
import { TestListingError } from '../runner.js';
import type { Runner, RunnerContext } from '../runner.js';
import { requireSuccess } from '../toolchain.js';
import { isGinkgoRun, parseCommand } from '../ginkgo/command.js';
import type { Command } from '../ginkgo/command.js';
import { hasGinkgo } from '../ginkgo/entry.js';
import {
  toPackagePath,
  findModuleRoot,
  findPackages,
  readTestSources,
} from '../ginkgo/packages.js';

export const ginkgoRunner: Runner = {
  name: 'ginkgo',
  recognizes: isGinkgoRun,
  async list(commandLine, context) {
    const command = parseCommand(commandLine);
    const binaries: TestBinary[] = [];
    // Group the packages by module, because one call of `go` can only build within one module.
    const modules = new Map<string, string[]>();
    for (const { directory, binary } of findPackages(command, context.cwd)) {
      if (binary !== undefined) {
        binaries.push(await listPrecompiled(binary, directory, command, context));
        continue;
      }
      if (hasImport(directory, /\/onsi\/ginkgo"/)) {
        throw new TestListingError(`${toPackagePath(context.cwd, directory)} uses Ginkgo 1`);
      }
      const root = findModuleRoot(directory) ?? context.cwd;
      modules.set(root, [...(modules.get(root) ?? []), directory]);
    }
    for (const [root, directories] of modules) {
      binaries.push(...(await build(root, directories, command, context)));
    }
    return listAllTests(binaries, context);
  },
};

async function listPrecompiled(
  path: string,
  directory: string,
  { suiteArgs }: Command,
  context: RunnerContext,
): Promise<TestBinary> {
  const name = relative(context.cwd, path);
  if (!(await hasGinkgo(path))) throw new TestListingError(`${name} contains no Ginkgo 2 suite`);
  const binary = await listBinary([path, ...suiteArgs], withDirectory(directory, context));
  return { ...binary, name, directory, start: { cwd: directory, env: { PWD: directory } } };
}

async function build(
  root: string,
  directories: readonly string[],
  { go, buildFlags, suiteArgs }: Command,
  context: RunnerContext,
): Promise<TestBinary[]> {
  const moduleContext = withDirectory(root, context);
  // Leave out the packages whose test files are all excluded by build tags. Ginkgo skips them, but `go test` would
  // fail.
  const stdoutFile = join(mkdtempSync(join(context.scratch, 'ginkgo-')), 'packages');
  const words = [
    go,
    'list',
    '-e',
    '-f={{if or .TestGoFiles .XTestGoFiles .InvalidGoFiles}}{{.Dir}}{{end}}',
    ...buildFlags.filter((flag) => !flag.startsWith('-vet=')),
    ...directories.map((directory) => toPackagePath(root, directory)),
  ];
  requireSuccess('go list', await moduleContext.compile({ words, stdoutFile }));
  const packages = readOutput(stdoutFile).split('\n').filter(Boolean);
  if (packages.length === 0) return [];

  const paths = packages.map((directory) => toPackagePath(root, directory));
  const binaries = await buildBinaries([go, 'test', ...buildFlags, ...paths], moduleContext);
  return binaries.map((binary) => ({
    ...binary,
    args: hasImport(binary.directory, /\/ginkgo\/v2(?:"|\/dsl\/)/) ? suiteArgs : [],
  }));
}

function hasImport(directory: string, path: RegExp): boolean {
  return readTestSources(directory).some((source) => path.test(source));
}

function withDirectory(cwd: string, context: RunnerContext): RunnerContext {
  return {
    ...context,
    exec: (invocation) => context.exec({ ...invocation, cwd }),
    compile: (invocation, options) => context.compile({ ...invocation, cwd }, options),
  };
}
