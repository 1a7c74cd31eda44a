// Runs `corral try` with a program in a folder of its own, as it is or mended.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { systemClock } from '@corral/kit';

/** Debian's source of etcd, with its client. */
const goSources = '/usr/share/gocode';

type Language = {
  /** How the name of a test ends. */
  readonly test: RegExp;
  /** Runs once, before the command runs again and again. */
  readonly build?: readonly string[];
  readonly command: (test: string) => readonly string[];
  /** Undefined where it is there. */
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

/** Debian's packages that the program in this folder needs, where they are missing. */
export function missingFor(folder: string): string | undefined {
  return languageOf(folder).language.missing();
}

export type Trial = {
  /** The failures that break it. */
  readonly found: readonly string[];
  /** The fault kinds of `findingIds`. */
  readonly foundKinds: readonly string[];
  /** How many it survives. */
  readonly survived: number;
  readonly toReview: number;
  readonly passedUp: number;
  readonly verdict: string;
  /** Null after a signal. */
  readonly exitCode: number | null;
  /** Without a clear answer. */
  readonly open: readonly string[];
  readonly time: string;
};

type Fault = { readonly id: string; readonly kind: string };

/** What `corral try -o json` prints. */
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

/** Throws an error with what the command said, where it could not try anything. */
export async function tryProgram(
  folder: string,
  options: {
    readonly isMended: boolean;
    /** The folder of the repository. */
    readonly root: string;
    /** A folder that the caller removes. */
    readonly scratch: string;
    /** What `corral try --kill` takes. */
    readonly kill?: string | undefined;
    /** More of `corral try`. */
    readonly flags?: readonly string[];
  },
): Promise<Trial> {
  const { isMended, root, scratch, kill, flags = [] } = options;
  const { language, test } = languageOf(folder);
  const own = join(scratch, `${basename(folder)}${isMended ? '-mended' : ''}`);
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
  // In place of a report there may be an error.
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
