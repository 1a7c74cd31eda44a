// Runs `corral try` on a temporary copy of a suite in e2e/corpus/suites.
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { reportNotTested } from '@corral/kit/testing';

const repoRoot = join(import.meta.dirname, '../../..');
const suitesDir = join(repoRoot, 'e2e/corpus/suites');

/** These timeouts only stop a search that hangs. Several searches share the cores. */
const searchTimeoutMs = 400_000;
export const testTimeoutMs = searchTimeoutMs + 20_000;

/** The `python3` on PATH may be a pyenv shim, which takes longer to start than a test takes to run. */
export const python = existsSync('/usr/bin/python3') ? '/usr/bin/python3' : 'python3';

const commonFlags = ['-q', '-o', 'json', '--central', '1', '--jobs', '1'];

export type Search = {
  readonly suite: string;
  /** Whether to apply the suite's `fix.diff`. */
  readonly isFixed?: boolean;
  /** Default: Python's unittest. */
  readonly command?: readonly string[];
  /** Without it, `only` runs the whole command, and gets no report from the test runner. */
  readonly test?: string;
  /** The only fault to inject. Default: a whole search. */
  readonly only?: string;
  readonly flags?: readonly string[];
};

type Outcome = { readonly id: string };
type Entry = Outcome & { readonly evidence: string; readonly explanation: string };

/** The exit code, and the parts of the output of `corral try -o json` that the tests use. */
export type SearchResult = {
  readonly exitCode: number | null;
  readonly findings: readonly Entry[];
  readonly toReview: readonly Entry[];
  readonly passedUp: readonly Outcome[];
  readonly survived: readonly Outcome[];
  readonly skipped: readonly Outcome[];
  readonly missed: readonly Outcome[];
};

export async function trySuite(search: Search): Promise<SearchResult> {
  const { suite, isFixed = false, command = [python, '-m', 'unittest'], test, only } = search;
  const scratchDir = mkdtempSync(join(tmpdir(), `corral-e2e-${process.pid}-`));
  const cwd = join(scratchDir, 'suite');
  try {
    for (const name of ['shared', suite]) cpSync(join(suitesDir, name), cwd, { recursive: true });
    if (isFixed) execFileSync('patch', ['-p0', '-i', 'fix.diff'], { cwd });
    const flags = [
      ...commonFlags,
      ...(search.flags ?? []),
      ...(test === undefined ? [] : ['--test', test]),
      ...(only === undefined ? [] : ['--only', only]),
    ];
    const env = {
      ...process.env,
      CORRAL_HOME: join(scratchDir, 'home'),
      // Share the build cache with other tests, because Go's standard library is slow to compile.
      GOCACHE: join(repoRoot, '.cache/go'),
    };
    const child = spawn(
      join(repoRoot, 'packages/cli/bin/corral'),
      ['try', ...flags, '--', ...command],
      { cwd, env, stdio: ['ignore', 'pipe', 'pipe'], timeout: searchTimeoutMs },
    );
    const [stdout, stderr] = await Promise.all([
      text(child.stdout),
      text(child.stderr),
      once(child, 'exit'),
    ]);
    // The command may print a JSON error instead of a report.
    const report = JSON.parse(stdout || '{}') as Partial<SearchResult>;
    if (report.findings === undefined) throw new Error(`${suite}: ${stderr}${stdout}`);
    return { ...(report as SearchResult), exitCode: child.exitCode };
  } finally {
    rmSync(scratchDir, { recursive: true, force: true });
  }
}

/** Prints the reason if the suites in this language have to be skipped. */
export function isInstalled(program: string): boolean {
  const isFound = spawnSync(program, ['--help']).error === undefined;
  if (!isFound) reportNotTested(`the suites that need ${program} are not tested here: install it`);
  return isFound;
}
