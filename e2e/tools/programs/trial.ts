// Runs `corral try` on a temporary copy of a sample program, either buggy or fixed.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { systemClock } from '@corral/kit';

/** The GOPATH in which Debian installs etcd's source, including its Go client. */
const goSources = '/usr/share/gocode';

type Language = {
  /** Matches the file name of the program's test. */
  readonly test: RegExp;
  /** A build command that runs once, before the search runs `command` many times. */
  readonly build?: readonly string[];
  readonly command: (test: string) => readonly string[];
  /** Returns the Debian packages to install, or undefined if nothing is missing. */
  readonly missing: () => string | undefined;
};

const languages: readonly Language[] = [
  {
    test: /\.test\.js$/,
    command: (test) => ['node', '--test-force-exit', test],
    missing: () => undefined,
  },
  {
    test: /^test_.*\.py$/,
    command: (test) => ['/usr/bin/python3', '-m', 'unittest', basename(test, '.py')],
    missing: () =>
      existsSync('/usr/lib/python3/dist-packages/etcd3') ? undefined : 'python3-etcd3',
  },
  {
    test: /_test\.go$/,
    build: ['go', 'test', '-c', '-o', 'program.test', '.'],
    command: () => ['./program.test'],
    missing: () =>
      existsSync(`${goSources}/src/go.etcd.io/etcd/clientv3`)
        ? undefined
        : 'golang-go golang-etcd-server-dev',
  },
];

function languageOf(folder: string): { readonly language: Language; readonly test: string } {
  for (const language of languages) {
    const test = readdirSync(folder).find((name) => language.test.test(name));
    if (test !== undefined) return { language, test };
  }
  throw new Error(`${folder} has no test`);
}

/** Returns the Debian packages that a program needs, or undefined if they are installed. */
export function missingFor(folder: string): string | undefined {
  return languageOf(folder).language.missing();
}

export type Trial = {
  /** The IDs of the faults that break the program. */
  readonly found: readonly string[];
  /** The fault kind of each entry in `findingIds`. */
  readonly foundKinds: readonly string[];
  /** The number of faults that the program survived. */
  readonly survived: number;
  readonly toReview: number;
  readonly passedUp: number;
  readonly verdict: string;
  /** Null if `corral try` was killed by a signal. */
  readonly exitCode: number | null;
  /** The IDs of the faults without a conclusive result. */
  readonly open: readonly string[];
  readonly time: string;
};

type Fault = { readonly id: string; readonly kind: string };

/** The parts of the output of `corral try -o json` that are used here. */
export type Report = {
  readonly verdict: string;
  readonly findings: readonly (Fault & { readonly alike: readonly Fault[] })[];
  readonly toReview?: readonly unknown[];
  readonly passedUp?: readonly unknown[];
  readonly survived: readonly unknown[];
  readonly unclear: readonly { readonly id: string }[];
  readonly missed: readonly { readonly id: string }[];
  readonly untried: readonly string[];
};

/** Runs the search. Throws an error with the command's output if it produced no report. */
export async function tryProgram(
  folder: string,
  options: {
    readonly isMended: boolean;
    readonly root: string;
    /** A temporary directory, which the caller must remove. */
    readonly scratch: string;
    /** The value for `corral try --kill`. */
    readonly kill?: string | undefined;
    /** Extra flags for `corral try`. */
    readonly flags?: readonly string[];
  },
): Promise<Trial> {
  const { isMended, root, scratch, kill, flags = [] } = options;
  const { language, test } = languageOf(folder);
  const own = join(scratch, `${basename(folder)}${isMended ? '-fixed' : ''}`);
  cpSync(folder, own, { recursive: true });
  if (isMended) execFileSync('patch', ['-p0', '-i', 'mended.diff'], { cwd: own });
  writeFileSync(join(own, 'package.json'), '{ "type": "module" }');
  symlinkSync(join(root, 'node_modules'), join(own, 'node_modules'));
  const env = {
    ...process.env,
    CORRAL_HOME: join(scratch, 'home'),
    GO111MODULE: 'off',
    GOPATH: goSources,
  };
  const [builder, ...steps] = language.build ?? [];
  if (builder !== undefined) execFileSync(builder, steps, { cwd: own, env });
  const killing = kill === undefined ? [] : ['--kill', kill];
  const words = ['try', '-q', '-o', 'json', '--time', '10m', ...killing, ...flags];
  const begun = systemClock.now();
  const child = spawn(
    join(root, 'packages/cli/bin/corral'),
    [...words, '--', ...language.command(test)],
    { cwd: own, env, stdio: ['ignore', 'pipe', 'pipe'] },
  );
  const [said, complaint] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, 'exit'),
  ]);
  // The command may print a JSON error instead of a report.
  type Printed = Report | { readonly findings?: undefined };
  const report = said === '' ? undefined : (JSON.parse(said) as Printed);
  if (report?.findings === undefined) throw new Error(`${basename(own)}: ${complaint}${said}`);
  return trialOf(report, child.exitCode, `${((systemClock.now() - begun) / 1000).toFixed(0)} s`);
}

export function trialOf(report: Report, exitCode: number | null, time: string): Trial {
  const {
    verdict,
    findings,
    survived,
    toReview = [],
    passedUp = [],
    unclear,
    missed,
    untried,
  } = report;
  const faults = findings.flatMap((finding) => [finding, ...finding.alike]);
  return {
    found: faults.map(({ id }) => id),
    foundKinds: faults.map(({ kind }) => kind),
    survived: survived.length,
    toReview: toReview.length,
    passedUp: passedUp.length,
    verdict,
    exitCode,
    open: [...[...unclear, ...missed].map(({ id }) => id), ...untried],
    time,
  };
}
