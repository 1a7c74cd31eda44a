// nyc, c8 and istanbul in front of a runner. They are left out: they are slow, runs would share their files, and one
// test misses any threshold. What nyc is told to preload has to be loaded all the same.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { readProjectFile } from '../files.js';
import { TestListingError } from '../runner.js';
import { parseProgram } from './command-line.js';
import { findPackage } from './package-managers.js';

export function isCoverageTool(words: readonly string[]): boolean {
  return parseProgram(words, /^(nyc|c8|istanbul)$/) !== undefined;
}

/** `words` are the tool and its own arguments. */
export function preloadsOf(words: readonly string[], cwd: string): readonly string[] {
  const args = parseProgram(words, /^nyc$/)?.args.flatMap((word) => word.split(/=(.*)/, 2));
  if (args === undefined) return [];
  const valuesOf = (flag: RegExp): string[] => args.filter((_, i) => flag.test(args[i - 1] ?? ''));
  const found = findPackage(cwd);
  const usual = ['', '.json', '.yml', '.yaml'].map((end) => `.nycrc${end}`);
  const path = [
    ...valuesOf(/^--nycrc-path$/),
    ...usual,
    'nyc.config.js',
    'nyc.config.cjs',
    'nyc.config.mjs',
  ]
    .map((name) => join(found?.root ?? cwd, name))
    .find((one) => existsSync(one));
  return [
    ...valuesOf(/^(-i|--require)$/),
    ...required(found?.manifest['nyc']),
    ...(path === undefined ? [] : requiredBy(path)),
  ];
}

function requiredBy(path: string): readonly string[] {
  const text = readProjectFile(path).toString();
  if (!/\brequire['"]?\s*:/.test(text)) return [];
  try {
    return required(JSON.parse(text));
  } catch {
    throw new TestListingError(
      `cannot read the modules that nyc preloads, because ${path} is not JSON`,
    );
  }
}

function required(config: unknown): readonly string[] {
  return [(config as { require?: string | string[] } | null | undefined)?.require ?? []].flat();
}
