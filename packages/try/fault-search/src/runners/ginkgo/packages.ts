// Finds the packages and precompiled binaries that a `ginkgo` command runs, as Ginkgo does.
import { existsSync, readdirSync, statSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { readProjectFile } from '../files.js';
import { isTestBinary } from '../go/prebuilt.js';
import { listTestFiles } from '../go/source.js';
import { TestListingError } from '../runner.js';
import type { Command } from './command.js';

type Package = { readonly directory: string; readonly binary?: string };

export function findPackages(command: Command, cwd: string): Package[] {
  const packages = command.targets.flatMap((target): Package[] => {
    const isPattern = target.endsWith('/...');
    const path = resolve(cwd, isPattern ? target.slice(0, -3) : target);
    if (isTestBinary([path], cwd)) return [{ directory: dirname(path), binary: path }];
    if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) {
      throw new TestListingError(`${target} is neither a directory nor a test binary`);
    }
    return findTestDirectories(path, isPattern || command.isRecursive).map((directory) => ({
      directory,
    }));
  });
  const unique = new Map(packages.map((entry) => [entry.binary ?? entry.directory, entry]));
  return [...unique.values()].filter(({ directory }) =>
    command.skippedPackages.every((part) => !toPackagePath(cwd, directory).includes(part)),
  );
}

/** Returns a relative path that Go does not mistake for an import path. */
export function toPackagePath(from: string, to: string): string {
  const path = relative(from, to) || '.';
  return path.startsWith('.') ? path : `./${path}`;
}

function findTestDirectories(directory: string, isRecursive: boolean): string[] {
  if (basename(directory) === 'vendor') return [];
  const descendants = readdirSync(directory, { withFileTypes: true })
    .filter((entry) => isRecursive && entry.isDirectory() && !/^[._]/.test(entry.name))
    .flatMap(({ name }) => findTestDirectories(join(directory, name), true));
  return listTestFiles(directory).length > 0 ? [directory, ...descendants] : descendants;
}

export function readTestSources(directory: string): string[] {
  return listTestFiles(directory).map((file) => readProjectFile(file).toString());
}

/** Returns the nearest directory that contains go.mod, or undefined outside a module. */
export function findModuleRoot(directory: string): string | undefined {
  if (existsSync(join(directory, 'go.mod'))) return directory;
  return directory === dirname(directory) ? undefined : findModuleRoot(dirname(directory));
}
