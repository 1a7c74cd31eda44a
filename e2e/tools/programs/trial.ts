// Runs `corral try` on a temporary copy of a sample program, either buggy or fixed.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { systemClock } from '@corral/kit';

/** The GOPATH in which Debian installs etcd's source, including its Go client. */
const goPath = '/usr/share/gocode';

type Language = {
  /** Matches the file name of the program's test. */
  readonly testFilePattern: RegExp;
  readonly command: (testFile: string) => readonly string[];
  /** Returns the Debian packages to install, or undefined if nothing is missing. */
  readonly findMissingPackages: () => string | undefined;
};

const languages: readonly Language[] = [
  {
    testFilePattern: /\.test\.js$/,
    command: (testFile) => ['node', '--test-force-exit', testFile],
    findMissingPackages: () => undefined,
  },
  {
    testFilePattern: /^test_.*\.py$/,
    command: (testFile) => ['/usr/bin/python3', '-m', 'unittest', basename(testFile, '.py')],
    findMissingPackages: () =>
      existsSync('/usr/lib/python3/dist-packages/etcd3') ? undefined : 'python3-etcd3',
  },
  {
    testFilePattern: /_test\.go$/,
    command: () => ['go', 'test', '.'],
    findMissingPackages: () =>
      existsSync(`${goPath}/src/go.etcd.io/etcd/clientv3`)
        ? undefined
        : 'golang-go golang-etcd-server-dev',
  },
];

function detectLanguage(programDir: string): {
  readonly language: Language;
  readonly testFile: string;
} {
  for (const language of languages) {
    const testFile = readdirSync(programDir).find((name) => language.testFilePattern.test(name));
    if (testFile !== undefined) return { language, testFile };
  }
  throw new Error(`${programDir} has no test`);
}

/** Returns the Debian packages that a program needs, or undefined if they are installed. */
export function findMissingPackages(programDir: string): string | undefined {
  return detectLanguage(programDir).language.findMissingPackages();
}

export type Trial = {
  /** The IDs of the faults that break the program. */
  readonly findingIds: readonly string[];
  /** The fault kind of each entry in `findingIds`. */
  readonly findingKinds: readonly string[];
  readonly survived: number;
  readonly toReview: number;
  readonly propagated: number;
  /** How many faults failed a test as they would with a correct program. */
  readonly expected: number;
  readonly verdict: string;
  /** Null if `corral try` was killed by a signal. */
  readonly exitCode: number | null;
  readonly inconclusive: readonly string[];
  readonly time: string;
};

type Fault = { readonly id: string; readonly kind: string };

/** The parts of the output of `corral try -o json` that are used here. */
export type Report = {
  readonly verdict: string;
  readonly findings: readonly (Fault & { readonly alike: readonly Fault[] })[];
  readonly toReview?: readonly unknown[];
  readonly passedUp?: readonly unknown[];
  readonly expected?: readonly unknown[];
  readonly survived: readonly unknown[];
  readonly undecided?: readonly { readonly id: string }[];
  readonly skipped?: readonly { readonly id: string }[];
  readonly unclear: readonly { readonly id: string }[];
  readonly missed: readonly { readonly id: string }[];
  readonly untried: readonly string[];
};

/** If `corral try` produces no report, throws an error with its output. */
export async function tryProgram(
  programDir: string,
  options: {
    readonly isFixed: boolean;
    readonly repoRoot: string;
    /** A temporary directory, which the caller must remove. */
    readonly scratchDir: string;
    /** The value for `corral try --kill`. */
    readonly killPattern?: string | undefined;
    readonly flags?: readonly string[];
  },
): Promise<Trial> {
  const { isFixed, repoRoot, scratchDir, killPattern, flags = [] } = options;
  const { language, testFile } = detectLanguage(programDir);
  const workDir = join(scratchDir, `${basename(programDir)}${isFixed ? '-fixed' : ''}`);
  cpSync(programDir, workDir, { recursive: true });
  if (isFixed) execFileSync('patch', ['-p0', '-i', 'fix.diff'], { cwd: workDir });
  writeFileSync(join(workDir, 'package.json'), '{ "type": "module" }');
  symlinkSync(join(repoRoot, 'node_modules'), join(workDir, 'node_modules'));
  const env = {
    ...process.env,
    CORRAL_HOME: join(scratchDir, 'home'),
    GO111MODULE: 'off',
    GOPATH: goPath,
  };
  const killFlags = killPattern === undefined ? [] : ['--kill', killPattern];
  const args = ['try', '-q', '-o', 'json', '--time', '10m', ...killFlags, ...flags];
  const startMs = systemClock.now();
  const child = spawn(
    join(repoRoot, 'packages/cli/bin/corral'),
    [...args, '--', ...language.command(testFile)],
    { cwd: workDir, env, stdio: ['ignore', 'pipe', 'pipe'] },
  );
  const [stdout, stderr] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, 'exit'),
  ]);
  // The command may print a JSON error instead of a report.
  type JsonOutput = Report | { readonly findings?: undefined };
  const report = stdout === '' ? undefined : (JSON.parse(stdout) as JsonOutput);
  if (report?.findings === undefined) throw new Error(`${basename(workDir)}: ${stderr}${stdout}`);
  return toTrial(report, child.exitCode, `${((systemClock.now() - startMs) / 1000).toFixed(0)} s`);
}

export function toTrial(report: Report, exitCode: number | null, time: string): Trial {
  const {
    verdict,
    findings,
    survived,
    toReview = [],
    passedUp = [],
    expected = [],
    undecided = [],
    skipped = [],
    unclear,
    missed,
    untried,
  } = report;
  const faults = findings.flatMap((finding) => [finding, ...finding.alike]);
  return {
    findingIds: faults.map(({ id }) => id),
    findingKinds: faults.map(({ kind }) => kind),
    survived: survived.length,
    toReview: toReview.length,
    propagated: passedUp.length,
    expected: expected.length,
    verdict,
    exitCode,
    inconclusive: [
      ...[...undecided, ...skipped, ...unclear, ...missed].map(({ id }) => id),
      ...untried,
    ],
    time,
  };
}
