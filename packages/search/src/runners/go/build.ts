// Builds the test binaries of all packages with one call of the user's own `go test`.
// `-exec` puts a script in the place of each binary, which keeps the binary and the arguments that Go gives it. So Go
// itself interprets the flags, GOFLAGS and package patterns, and none of the user's code runs.
import { existsSync, mkdtempSync, readdirSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import { readOutput, readProjectFile } from '../files.js';
import { TestListingError } from '../runner.js';
import type { Invocation, RunnerContext } from '../runner.js';
import { requireSuccess } from '../toolchain.js';

export type TestBinary = {
  /** The package's import path. Empty where it has none. */
  readonly name: string;
  readonly path: string;
  readonly args: readonly string[];
  /** Where it runs, which is where its source is. */
  readonly directory: string;
  readonly start: Omit<Invocation, 'words'>;
  readonly tests: readonly { readonly name: string; readonly file?: string | undefined }[];
};

// The generated main file lies beside the binary, and has the table of its tests.
const keepBinary = [
  'set -e',
  'kept=$(mktemp -d "$CORRAL_GO_BINARIES/XXXXXX")',
  'ln "$0" "$kept" 2>/dev/null || cp "$0" "$kept"',
  'cp "${0%/*}/_testmain.go" "$kept"',
  'printf "%s\\0" "$PWD" "${PATH%%:*}" "${0##*/}" "$@" >"$kept/start"',
].join('; ');

const runsNoPlainTests = /^--?(?:c|i|n|h|help|exec|(?:test\.)?(?:bench|fuzz|list))(?:=|$)/;

export function isGoTest(command: readonly string[]): boolean {
  const parts = split(command);
  return parts !== undefined && !parts.own.some((word) => runsNoPlainTests.test(word));
}

export async function buildBinaries(
  command: readonly string[],
  bench: RunnerContext,
): Promise<TestBinary[]> {
  const parts = split(command);
  if (parts === undefined) throw new TestListingError('the command is not `go test`');
  const kept = mkdtempSync(join(bench.scratch, 'go-'));
  const exit = await bench.compile({
    words: [
      ...parts.head,
      '-count=1',
      `-exec=/bin/sh -c '${keepBinary}'`,
      // Compile errors would come as JSON.
      ...parts.own.filter((word) => !/^--?json(?:=|$)/.test(word)),
      ...parts.forBinary,
    ],
    env: { CORRAL_GO_BINARIES: kept },
  });
  // Go says "ok" of each package that it has built, though no test has run.
  requireSuccess('go test', {
    ...exit,
    lines: exit.lines.filter((line) => !/^(?:ok|\?) /.test(line)),
  });
  return readdirSync(kept)
    .map((entry) => readKept(join(kept, entry), bench.cwd))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** `-C DIRECTORY` has to stay the first flag, before or after `test`. */
function split(
  command: readonly string[],
): Record<'head' | 'own' | 'forBinary', readonly string[]> | undefined {
  if (!/^go(?:1\.[\w.]+|tip)?$/.test(basename(command[0] ?? ''))) return undefined;
  const afterChdir = (at: number): number =>
    at + (/^--?C$/.test(command[at] ?? '') ? 2 : Number(/^--?C=/.test(command[at] ?? '')));
  const verb = afterChdir(1);
  if (command[verb] !== 'test') return undefined;
  const start = afterChdir(verb + 1);
  const args = command.findIndex((word) => /^(?:--?args|--)$/.test(word));
  const end = args === -1 ? command.length : args;
  return {
    head: command.slice(0, start),
    own: command.slice(start, end),
    forBinary: command.slice(end),
  };
}

function readKept(kept: string, cwd: string): TestBinary {
  const start = readOutput(join(kept, 'start')).split('\0').slice(0, -1);
  const [directory = '', firstInPath = '', file = '', ...args] = start;
  const main = readOutput(join(kept, '_testmain.go'));
  const files = filesByFunction(directory);
  const tests = [...main.matchAll(/^\s*\{"((?:Test|Fuzz|Example)[^"]*)", _x?test\./gm)].map(
    ([, name = '']) => ({ name, file: files.get(name) }),
  );
  // Go puts its own programs first in PATH, for tests that build something.
  const isGoRoot = existsSync(join(firstInPath, '../src/testing/testing.go'));
  return {
    name: /testdeps\.ImportPath = "(.+)"/.exec(main)?.[1] ?? relative(cwd, directory),
    path: join(kept, file),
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

function filesByFunction(directory: string): Map<string, string> {
  const files = readdirSync(directory).filter((file) => /^[^._].*_test\.go$/.test(file));
  return new Map(
    files.flatMap((file) =>
      [
        ...readProjectFile(join(directory, file))
          .toString()
          .matchAll(/^func ([^\s(]+)\(/gm),
      ].map(([, name = '']) => [name, file] as const),
    ),
  );
}
