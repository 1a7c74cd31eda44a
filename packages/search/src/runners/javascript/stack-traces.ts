// Locates an error by the V8 stack traces of the error and its causes.
import { pathToFileURL } from 'node:url';
import type { TestFailure } from '../runner.js';

type Frame = { readonly path: string; readonly line: number };

const framePattern = /^\s+at (?:async )?(?:.*? \()?(.+?)(?:\?[^/:]*)?:(\d+):\d+\)?$/gm;
/** Matches the files of test frameworks and assertion libraries. */
const frameworkPattern =
  /^node:(assert|internal\/(assert|test_runner))\b|node_modules\/(@jest|@vitest|chai|expect|jest-[\w-]+|mocha|vitest)\//;

export function findInnermostLine(stacks: readonly string[], file: string): number | undefined {
  return stacks.flatMap(parseFrames).find((frame) => isInFile(frame, file))?.line;
}

/**
 * Returns `test` only if the error and all its causes were raised in the test file, because a test
 * may wrap an error of the application. Returns undefined if the stacks have no usable frame.
 */
export function findOrigin(stacks: readonly string[], testFile: string): TestFailure['origin'] {
  const innermostFrames = stacks.flatMap(
    (stack) => parseFrames(stack).find(({ path }) => !frameworkPattern.test(path)) ?? [],
  );
  if (innermostFrames.length === 0) return undefined;
  return innermostFrames.every((frame) => isInFile(frame, testFile)) ? 'test' : 'application';
}

function parseFrames(stack: string): readonly Frame[] {
  return [...stack.matchAll(framePattern)].map(([, path = '', line]) => ({
    path,
    line: Number(line),
  }));
}

/** Some runners remove the directory from the paths in a stack. */
function isInFile({ path }: Frame, file: string): boolean {
  return path === pathToFileURL(file).href || file.endsWith(`/${path.replace(/^(file:)?\/+/, '')}`);
}
