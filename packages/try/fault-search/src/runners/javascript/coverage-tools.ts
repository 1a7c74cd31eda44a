// Recognizes the coverage tools nyc, c8 and istanbul in front of a test runner. Corral runs the tests without
// them, for three reasons: they are slow, parallel runs would share their files, and a single test fails any
// coverage threshold. Corral still has to load the modules that nyc would preload.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { readProjectFile } from '../files.js';
import { TestListingError } from '../runner.js';
import { parseProgramCommand } from './command-line.js';
import { findPackage } from './package-managers.js';

export function isCoverageTool(command: readonly string[]): boolean {
  return parseProgramCommand(command, /^(nyc|c8|istanbul)$/) !== undefined;
}

/**
 * Returns the modules that nyc would preload. `command` holds only `nyc` and its own arguments, not the test
 * command that follows them.
 */
export function findNycPreloads(command: readonly string[], cwd: string): readonly string[] {
  const args = parseProgramCommand(command, /^nyc$/)?.args.flatMap((arg) => arg.split(/=(.*)/, 2));
  if (args === undefined) return [];
  const findFlagValues = (flag: RegExp): string[] =>
    args.filter((_, i) => flag.test(args[i - 1] ?? ''));
  const npmPackage = findPackage(cwd);
  const rcFileNames = ['', '.json', '.yml', '.yaml'].map((extension) => `.nycrc${extension}`);
  const path = [
    ...findFlagValues(/^--nycrc-path$/),
    ...rcFileNames,
    'nyc.config.js',
    'nyc.config.cjs',
    'nyc.config.mjs',
  ]
    .map((name) => join(npmPackage?.root ?? cwd, name))
    .find((candidate) => existsSync(candidate));
  return [
    ...findFlagValues(/^(-i|--require)$/),
    ...getPreloads(npmPackage?.manifest['nyc']),
    ...(path === undefined ? [] : readPreloads(path)),
  ];
}

function readPreloads(path: string): readonly string[] {
  const text = readProjectFile(path).toString();
  if (!/\brequire['"]?\s*:/.test(text)) return [];
  try {
    return getPreloads(JSON.parse(text));
  } catch {
    throw new TestListingError(
      `cannot read the modules that nyc preloads, because ${path} is not JSON`,
    );
  }
}

function getPreloads(config: unknown): readonly string[] {
  return [(config as { require?: string | string[] } | null | undefined)?.require ?? []].flat();
}
