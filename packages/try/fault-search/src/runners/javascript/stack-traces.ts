// Finds where an error was thrown, using the V8 stack traces of the error and its causes.
import { fileURLToPath, pathToFileURL } from 'node:url';
import type { TestFailure } from '../runner.js';
import { toRelativePath } from './paths.js';

type Frame = { readonly path: string; readonly line: number };

const framePattern = /^\s+at (?:async )?(?:.*? \()?(.+?)(?:\?[^/:]*)?:(\d+):\d+\)?$/gm;
/** Matches the files of test frameworks and assertion libraries. */
const frameworkPattern =
  /^node:(assert|internal\/(assert|test_runner))\b|node_modules\/(@jest|@vitest|chai|expect|jest-[\w-]+|mocha|vitest)\//;
/**
 * Matches Node's built-in modules. `child_process` is excluded, because its errors report a failure in another
 * process.
 */
const builtInPattern = /^node:(?!child_process)/;
/** Matches a directory or file that holds tests or their helpers. */
const testCodePattern = /(^|[/.])_*(tests?|testing|specs?|test[-_]?(util|helper)s?)_*(\/|\.\w+$)/i;

export function findInnermostLine(stacks: readonly string[], file: string): number | undefined {
  return stacks.flatMap(parseFrames).find((frame) => isInFile(frame, file))?.line;
}

/**
 * Returns whether the test or the application raised an error. The result is `test` only if the error and all its
 * causes were raised in test code, because a test may wrap an application error. Returns undefined if the stacks
 * have no usable frame.
 */
export function findOrigin(
  stacks: readonly string[],
  testFile: string,
  cwd: string,
): TestFailure['origin'] {
  const innermostFrames = stacks.flatMap((stack) => {
    const frames = parseFrames(stack).filter(({ path }) => !frameworkPattern.test(path));
    // If all frames are in built-in modules, as with a socket error, use the first one so that the
    // error is not attributed to the test.
    return frames.find(({ path }) => !builtInPattern.test(path)) ?? frames[0] ?? [];
  });
  if (innermostFrames.length === 0) return undefined;
  const isFromTest = innermostFrames.every(
    (frame) => isInFile(frame, testFile) || isTestCode(frame, cwd),
  );
  return isFromTest ? 'test' : 'application';
}

function isTestCode({ path }: Frame, cwd: string): boolean {
  const file = toRelativePath(path.startsWith('file:///') ? fileURLToPath(path) : path, cwd);
  return !file.includes('node_modules/') && testCodePattern.test(file);
}

function parseFrames(stack: string): readonly Frame[] {
  return [...stack.matchAll(framePattern)].map(([, path = '', line]) => ({
    path,
    line: Number(line),
  }));
}

/**
 * Whether the frame is in `file`. A suffix of the path is enough, because some runners shorten the paths in stack
 * traces.
 */
function isInFile({ path }: Frame, file: string): boolean {
  return path === pathToFileURL(file).href || file.endsWith(`/${path.replace(/^(file:)?\/+/, '')}`);
}
