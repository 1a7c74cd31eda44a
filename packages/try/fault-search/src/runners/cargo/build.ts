// Builds the test binaries with one call of the user's own `cargo test`. Cargo is told to start each binary
// through a script, which only records the arguments and the environment. Corral can then run a test with exactly
// the variables that Cargo sets, including those from build scripts and from `[env]` in its configuration.
import { existsSync, mkdtempSync } from 'node:fs';
import { delimiter, dirname, join, relative } from 'node:path';
import { listAncestors, readOutput, readProjectFile } from '../files.js';
import { TestListingError } from '../runner.js';
import type { Invocation, RunnerContext } from '../runner.js';
import { requireSuccess } from '../toolchain.js';
import type { Command } from './command.js';

export type TestBinary = {
  /** The package and the target's main file, such as `store/tests/lock.rs`. */
  readonly name: string;
  readonly path: string;
  readonly args: readonly string[];
  /** The root directory of the workspace. Paths in panic messages are relative to it. */
  readonly workspace: string;
  readonly start: Omit<Invocation, 'words'>;
};

type Artifact = {
  readonly executable?: string | null;
  readonly manifest_path: string;
  readonly profile: { readonly test: boolean };
  readonly target: {
    readonly name: string;
    readonly kind: readonly string[];
    readonly src_path: string;
  };
};

const recordEnvironmentScript = 'env -0 >"$CORRAL_CARGO_STARTS/before"; exec "$@"';
// This script records each start of a binary in numbered files. Cargo starts one binary at a time, so two scripts
// never pick the same number.
const recordStartScript = [
  'set -e; n=0',
  'while [ -e "$CORRAL_CARGO_STARTS/$n.env" ]; do n=$((n + 1)); done',
  'env -0 >"$CORRAL_CARGO_STARTS/$n.env"',
  'printf "%s\\0" "$PWD" "$0" "$@" >"$CORRAL_CARGO_STARTS/$n.words"',
].join('; ');
const shellVariables = ['_', 'SHLVL', 'OLDPWD'];

export async function buildBinaries(
  command: Command,
  context: RunnerContext,
): Promise<TestBinary[]> {
  const recordsDir = mkdtempSync(join(context.scratch, 'cargo-'));
  const stdoutFile = join(recordsDir, 'messages');
  const cargo = [
    ...command.head,
    '--message-format=json-render-diagnostics',
    `--config=target."cfg(all())".runner=${JSON.stringify(['/bin/sh', '-c', recordStartScript])}`,
    ...command.options,
    // Pass `--list` as a safeguard. If the user has configured a Cargo runner, Cargo uses it instead of the
    // recording script, and the tests would otherwise run.
    '--',
    '--list',
    ...command.harnessArgs,
  ];
  const exit = await context.compile({
    words: ['/bin/sh', '-c', recordEnvironmentScript, 'sh', ...cargo],
    env: { CORRAL_CARGO_STARTS: recordsDir },
    stdoutFile,
  });
  const isProgress = (line: string): boolean => /^ +(?:Compiling|Download(?:ing|ed)) /.test(line);
  requireSuccess('cargo test', { ...exit, lines: exit.lines.filter((line) => !isProgress(line)) });

  const artifacts = readOutput(stdoutFile)
    .split('\n')
    .filter((line) => line.startsWith('{"reason":"compiler-artifact"'))
    .map((line) => JSON.parse(line) as Artifact);
  const before = readEnvironment(join(recordsDir, 'before'));
  const binaries: TestBinary[] = [];
  for (let n = 0; existsSync(join(recordsDir, `${n}.words`)); n += 1) {
    binaries.push(readStart(join(recordsDir, String(n)), artifacts, before));
  }
  if (binaries.length === 0 && artifacts.some(({ profile }) => profile.test)) {
    throw new TestListingError(
      'Cargo is configured with a runner, so another program starts the tests',
    );
  }
  return binaries;
}

function readStart(
  record: string,
  artifacts: readonly Artifact[],
  before: Map<string, string>,
): TestBinary {
  const [cwd = '', path = '', ...args] = readNulSeparated(`${record}.words`);
  const after = readEnvironment(`${record}.env`);
  const artifact = artifacts.find(({ executable }) => executable === path);
  if (artifact === undefined)
    throw new TestListingError(`Cargo did not report which target ${path} belongs to`);
  const root = dirname(artifact.manifest_path);
  const name = `${after.get('CARGO_PKG_NAME') ?? ''}/${relative(root, artifact.target.src_path)}`;
  if (hasCustomHarness(artifact)) throw new TestListingError(`${name} uses a custom test harness`);

  const env: Record<string, string> = {};
  const prepend: Record<string, string> = {};
  for (const [variable, value] of after) {
    const old = before.get(variable);
    if (value === old || shellVariables.includes(variable)) continue;
    if (old && value.endsWith(delimiter + old)) prepend[variable] = value.slice(0, -old.length - 1);
    else env[variable] = value;
  }
  return { name, path, args, workspace: findWorkspaceRoot(root), start: { cwd, env, prepend } };
}

/**
 * Whether the target sets `harness = false`. Such a binary may ignore `--list` and run all tests. This reads the
 * manifest, because Cargo's messages do not include the setting.
 */
function hasCustomHarness({ manifest_path, target }: Artifact): boolean {
  const kind = target.kind.find((name) => ['bin', 'test', 'bench', 'example'].includes(name));
  const describesTarget = (table: string): boolean =>
    kind === undefined
      ? table.startsWith('[lib]')
      : table.startsWith(`[[${kind}]]`) &&
        /^[ \t]*name\s*=\s*["'](.+?)["']/m.exec(table)?.[1] === target.name;
  return readProjectFile(manifest_path)
    .toString()
    .split(/^[ \t]*(?=\[)/m)
    .some((table) => describesTarget(table) && /^[ \t]*harness\s*=\s*false/m.test(table));
}

/** Returns the root of the workspace, which is the nearest directory that contains Cargo.lock. */
function findWorkspaceRoot(root: string): string {
  return listAncestors(root).find((dir) => existsSync(join(dir, 'Cargo.lock'))) ?? root;
}

const readNulSeparated = (file: string): string[] => readOutput(file).split('\0').slice(0, -1);

function readEnvironment(file: string): Map<string, string> {
  return new Map(
    readNulSeparated(file).map((entry) => [
      entry.slice(0, entry.indexOf('=')),
      entry.slice(entry.indexOf('=') + 1),
    ]),
  );
}
