// The packages and precompiled binaries that a `ginkgo` command runs, found as Ginkgo finds them.
import { existsSync, readdirSync, statSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { readProjectFile } from '../files.js';
import { isTestBinary } from '../go/prebuilt.js';
import { TestListingError } from '../runner.js';
import type { Command } from './command.js';

export type Package = { readonly directory: string; readonly binary?: string };

export function packagesOf(command: Command, cwd: string): Package[] {
  const found = command.targets.flatMap((target): Package[] => {
    const isPattern = target.endsWith('/...');
    const path = resolve(cwd, isPattern ? target.slice(0, -3) : target);
    if (isTestBinary([path], cwd)) return [{ directory: dirname(path), binary: path }];
    if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) {
      throw new TestListingError(`${target} is neither a directory nor a test binary`);
    }
    return withTests(path, isPattern || command.isRecursive).map((directory) => ({ directory }));
  });
  const unique = new Map(found.map((one) => [one.binary ?? one.directory, one]));
  return [...unique.values()].filter(({ directory }) =>
    command.skippedPackages.every((part) => !dotted(cwd, directory).includes(part)),
  );
}

/** A relative path that Go does not take for an import path. */
export function dotted(from: string, to: string): string {
  const path = relative(from, to) || '.';
  return path.startsWith('.') ? path : `./${path}`;
}

function withTests(directory: string, isRecursive: boolean): string[] {
  if (basename(directory) === 'vendor') return [];
  const below = readdirSync(directory, { withFileTypes: true })
    .filter((entry) => isRecursive && entry.isDirectory() && !/^[._]/.test(entry.name))
    .flatMap(({ name }) => withTests(join(directory, name), true));
  return testFilesIn(directory).length > 0 ? [directory, ...below] : below;
}

function testFilesIn(directory: string): string[] {
  return readdirSync(directory)
    .filter((file) => /^[^._].*_test\.go$/.test(file))
    .map((file) => join(directory, file));
}

export function testSourcesIn(directory: string): string[] {
  return testFilesIn(directory).map((file) => readProjectFile(file).toString());
}

/** Undefined outside of a module. */
export function moduleOf(directory: string): string | undefined {
  if (existsSync(join(directory, 'go.mod'))) return directory;
  return directory === dirname(directory) ? undefined : moduleOf(dirname(directory));
}
