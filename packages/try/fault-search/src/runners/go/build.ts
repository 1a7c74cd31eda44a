// Builds the test binaries of all packages with one call of the user's own `go test`. With `-exec`, Go runs a
// script instead of each binary. The script saves the binary and its arguments. That way, Go itself interprets the
// flags, GOFLAGS and package patterns, and none of the user's code runs.
import { existsSync, mkdtempSync, readdirSync, symlinkSync } from 'node:fs';
import { basename, join, relative, resolve } from 'node:path';
import { errorMessage } from '@corral/kit';
import { readOutput, readProjectFile } from '../files.js';
import { TestListingError } from '../runner.js';
import type { Invocation, RunnerContext } from '../runner.js';
import { requireSuccess } from '../toolchain.js';
import { callsReconcile, listPackageDirs, wrapDirectCalls } from './direct-calls.js';
import { instrumentTests } from './instrument.js';
import { readOverlay, writeOverlay } from './overlay.js';
import { overrideOutputFlags, removeOutputFlags } from './output-flags.js';
import { listTestFiles } from './source.js';

export type TestBinary = {
  /** The package's import path. It is empty for a prebuilt binary. */
  readonly name: string;
  readonly path: string;
  readonly args: readonly string[];
  /** The working directory, which is also the directory of the source. */
  readonly directory: string;
  readonly start: Omit<Invocation, 'words'>;
  readonly tests: readonly { readonly name: string; readonly file?: string | undefined }[];
  /** Whether the binary contains plugins/go/testing.go. Undefined if Corral has not built it. */
  readonly hasPlugin?: boolean;
};

export const withoutPluginNotice =
  'some runs will be undecided or only to review: Corral cannot hold the Go tests or see which code sends a request';

type CommandParts = Readonly<Record<'head' | 'goArgs' | 'binaryArgs', readonly string[]>>;

// This script saves a test binary and its arguments. It also saves _testmain.go, the generated list of its tests.
const saveBinaryScript = [
  'set -e',
  'saved=$(mktemp -d "$CORRAL_GO_BINARIES/XXXXXX")',
  'ln "$0" "$saved" 2>/dev/null || cp "$0" "$saved"',
  'cp "${0%/*}/_testmain.go" "$saved"',
  'printf "%s\\0" "$PWD" "${PATH%%:*}" "${0##*/}" "$@" >"$saved/start"',
].join('; ');

const otherModeFlag = /^--?(?:c|i|n|h|help|exec|(?:test\.)?(?:bench|fuzz|list))(?:=|$)/;

export function isGoTest(command: readonly string[]): boolean {
  const parts = splitCommand(command);
  return parts !== undefined && !parts.goArgs.some((arg) => otherModeFlag.test(arg));
}

export async function buildBinaries(
  command: readonly string[],
  context: RunnerContext,
): Promise<TestBinary[]> {
  const parts = splitCommand(command);
  if (parts === undefined) throw new TestListingError('the command is not `go test`');
  const { isOperatorSuite = false } = context;
  const selectDirs = (dirs: readonly string[]): readonly string[] =>
    isOperatorSuite ? dirs.filter(callsReconcile) : dirs;
  let problem: unknown;
  const tryOverlay = (dirs: readonly string[]): Promise<TestBinary[] | undefined> =>
    buildWithOverlay(parts, dirs, context).catch((error: unknown) => void (problem = error));
  // The overlay needs the directories of the tested packages, but only a build reveals which packages the
  // command names. Guess them from the working directory first, which usually saves a second build.
  const guessedDirs = selectDirs(listPackageDirs(resolveGoDir(parts, context)));
  const guessedBinaries = guessedDirs.length === 0 ? undefined : await tryOverlay(guessedDirs);
  const binaries = guessedBinaries ?? (await build(parts, context));
  const dirs = selectDirs(binaries.map(({ directory }) => directory));
  if (dirs.every((dir) => guessedBinaries !== undefined && guessedDirs.includes(dir)))
    return binaries;
  const rebuilt = await tryOverlay(dirs);
  if (rebuilt !== undefined) return rebuilt;
  const notice = isOperatorSuite
    ? "direct calls of Reconcile get no faults, because the tests do not compile with Corral's wrapper around them"
    : `${withoutPluginNotice}, because they do not compile with its overlay`;
  context.warn?.(`${notice}: ${errorMessage(problem)}`);
  return isOperatorSuite ? binaries : binaries.map((binary) => ({ ...binary, hasPlugin: false }));
}

/**
 * Builds the tests with a Go `-overlay` that instruments them. For an operator's tests, the overlay wraps the
 * direct calls of `Reconcile`. For other tests, it adds Corral's plug-in to the `testing` package.
 */
async function buildWithOverlay(
  parts: CommandParts,
  directories: readonly string[],
  baseContext: RunnerContext,
): Promise<TestBinary[]> {
  const { isOperatorSuite = false, scratch } = baseContext;
  const compile = (invocation: Invocation) => baseContext.compile(invocation, { isOptional: true });
  const workDir = mkdtempSync(join(scratch, 'go-'));
  const stdoutFile = join(workDir, 'env');
  const goDir = resolveGoDir(parts, baseContext);
  const [go = 'go', ...headArgs] = parts.head;
  // Pass the user's -C flag to `go env` too, because the module in that directory may select another toolchain.
  const chdir = takeFlag(headArgs, 'C').value === undefined ? [] : ['-C', goDir];
  const words = [go, 'env', ...chdir, 'GOROOT', 'GOMODCACHE', 'GOFLAGS'];
  requireSuccess('go env', await compile({ words, stdoutFile }));
  const [installDir = '', moduleCache, goFlags = ''] = readOutput(stdoutFile).split('\n');
  // Go rejects an overlay for files in its module cache, which is where it keeps downloaded toolchains. Use such
  // a toolchain through a symlink, whose path is outside the cache.
  const needsLink =
    !isOperatorSuite && Boolean(moduleCache) && installDir.startsWith(`${moduleCache}/`);
  const goRoot = needsLink ? join(workDir, 'root') : installDir;
  if (needsLink) symlinkSync(installDir, goRoot);

  // Go accepts only one overlay, so Corral's must include the user's. Look for it in the GOFLAGS that `go env`
  // prints too, because that includes a value set with `go env -w`.
  const defaultFlags = [...goFlags.matchAll(/"([^"]*)"|'([^']*)'|\S+/g)].map(
    ([word, doubleQuoted, singleQuoted]) => doubleQuoted ?? singleQuoted ?? word,
  );
  const defaultFile = takeFlag(defaultFlags, 'overlay').value;
  const { value: userFile = defaultFile, rest } = takeFlag(parts.goArgs, 'overlay');
  const overlay = writeOverlay(
    (read) =>
      isOperatorSuite
        ? wrapDirectCalls(directories, read)
        : instrumentTests(goRoot, directories, read),
    userFile ? readOverlay(userFile, goDir) : {},
    scratch,
  );
  // Turn off vet, because some versions cannot read the files that an overlay adds.
  const goArgs = [`-overlay=${overlay}`, '-vet=off', ...takeFlag(rest, 'vet').rest];
  const head = needsLink ? [join(goRoot, 'bin/go'), ...headArgs] : parts.head;
  const env = needsLink ? { GOROOT: goRoot, GOTOOLCHAIN: 'local' } : {};
  const binaries = await build(
    { ...parts, head, goArgs },
    { ...baseContext, compile: (step) => compile({ ...step, env: { ...step.env, ...env } }) },
  );
  return binaries.map((binary) => ({ ...binary, hasPlugin: !isOperatorSuite }));
}

function resolveGoDir({ head }: CommandParts, { cwd }: RunnerContext): string {
  return resolve(cwd, takeFlag(head, 'C').value ?? '.');
}

/** Returns the last value of a flag, and the arguments without that flag. */
function takeFlag(
  args: readonly string[],
  name: string,
): { readonly value: string | undefined; readonly rest: readonly string[] } {
  const [rest, queue] = [[] as string[], [...args]];
  let value: string | undefined;
  for (let arg = queue.shift(); arg !== undefined; arg = queue.shift()) {
    const [, flag, attached] = /^--?([^=]+)(?:=(.*))?$/s.exec(arg) ?? [];
    if (flag === name) value = attached ?? queue.shift();
    else rest.push(arg);
  }
  return { value, rest };
}

async function build(parts: CommandParts, context: RunnerContext): Promise<TestBinary[]> {
  const saved = mkdtempSync(join(context.scratch, 'go-'));
  const exit = await context.compile({
    words: [
      ...parts.head,
      '-count=1',
      ...overrideOutputFlags(parts.goArgs, context),
      `-exec=/bin/sh -c '${saveBinaryScript}'`,
      // Remove -json, which would make Go print compile errors as JSON.
      ...removeOutputFlags(parts.goArgs).filter((arg) => !/^--?json(?:=|$)/.test(arg)),
      ...parts.binaryArgs,
    ],
    env: { CORRAL_GO_BINARIES: saved },
  });
  // Drop the "ok" lines from the error output. Go prints one for each package that it built, although no test ran.
  requireSuccess('go test', {
    ...exit,
    lines: exit.lines.filter((line) => !/^(?:ok|\?) /.test(line)),
  });
  return readdirSync(saved)
    .map((entry) => readSavedBinary(join(saved, entry), context.cwd))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

/**
 * Splits a `go test` command, so that flags can be added after `head`. `head` includes any `-C DIRECTORY`, which
 * Go requires to be the first flag.
 */
function splitCommand(command: readonly string[]): CommandParts | undefined {
  if (!/^go(?:1\.[\w.]+|tip)?$/.test(basename(command[0] ?? ''))) return undefined;
  const skipChdir = (index: number): number =>
    index + (/^--?C$/.test(command[index] ?? '') ? 2 : Number(/^--?C=/.test(command[index] ?? '')));
  const verb = skipChdir(1);
  if (command[verb] !== 'test') return undefined;
  const start = skipChdir(verb + 1);
  const args = command.findIndex((arg) => /^(?:--?args|--)$/.test(arg));
  const end = args === -1 ? command.length : args;
  return {
    head: command.slice(0, start),
    goArgs: command.slice(start, end),
    binaryArgs: command.slice(end),
  };
}

function readSavedBinary(saved: string, cwd: string): TestBinary {
  const start = readOutput(join(saved, 'start')).split('\0').slice(0, -1);
  const [directory = '', firstInPath = '', file = '', ...args] = start;
  const main = readOutput(join(saved, '_testmain.go'));
  const files = mapFunctionsToFiles(directory);
  const tests = [...main.matchAll(/^\s*\{"((?:Test|Fuzz|Example)[^"]*)", _x?test\./gm)].map(
    ([, name = '']) => ({ name, file: files.get(name) }),
  );
  // `go test` adds Go's own bin directory to the front of PATH. Keep it there, because tests that build something
  // need the Go tools.
  const isGoRoot = existsSync(join(firstInPath, '../src/testing/testing.go'));
  return {
    name: /testdeps\.ImportPath = "(.+)"/.exec(main)?.[1] ?? relative(cwd, directory),
    path: join(saved, file),
    args,
    directory,
    start: {
      cwd: directory,
      env: { PWD: directory },
      prepend: isGoRoot ? { PATH: firstInPath } : {},
    },
    tests,
  };
}

function mapFunctionsToFiles(directory: string): Map<string, string> {
  const files = new Map<string, string>();
  for (const path of listTestFiles(directory)) {
    const source = readProjectFile(path).toString();
    for (const [, name = ''] of source.matchAll(/^func ([^\s(]+)\(/gm))
      files.set(name, basename(path));
  }
  return files;
}
