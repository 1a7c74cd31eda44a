// Runs the README's commands and edits in a fresh copy of the repository, and checks their results.
// The caller provides the kind of machine, and may adapt commands for it.
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';

export type ReadmeMachine = {
  /** Text to replace in the commands, to suit the machine or to run fewer tests. */
  readonly replacements: Readonly<Record<string, string>>;
  /** Runs a bash script in `clone`, whose parent is an otherwise empty directory. Returns all output. */
  readonly runScript: (script: string, clone: string) => Promise<string>;
};

const repoRoot = join(import.meta.dirname, '../..');
/** Matches a shell block, or a sentence that asks the reader to edit a file. */
const stepPattern = /```sh\n(.*?)\n```|In\s`(\S+)`,\schange\s`(\S+)`\sto\s`(\S+)`/gs;
/** Removes the README's first cluster, and so fails if another section has removed it. */
const lastCommand = 'npx corral down default';
/** The shop example needs Docker and a network, and takes minutes, so it has a test of its own. */
const omittedCommands: ReadonlySet<string> = new Set([
  'npx corral image build node',
  '(cd examples/shop && npx corral check run --compose compose.yaml --probe http://web:8080/orders)',
]);
/** Matches the source of a test that skips itself somewhere, or that names something that differs between hosts. */
const hostDependencePattern = new RegExp(
  [
    /\b(skipIf|runIf|skip|reportNotTested)\(/,
    /gete?[ug]id|umask|chown|chmod|unshare|\b0o[0-7]{3}|EACCES|EPERM/,
    /process\.(platform|version)|darwin|\/(proc|sys)\/|node:child_process/,
    /\.sock(et)?['`]|\b127\.(?!0\.0\.1\b)\d+\./,
  ]
    .map(({ source }) => source)
    .join('|'),
);

/**
 * Adds the tests that hold on every machine to the current suite. Returns a function that gives
 * further tests the output of the first command that contains `text`.
 */
export function testReadmeCommands(machine: ReadmeMachine): (text: string) => string | undefined {
  const commands = [...readCommands(), lastCommand].filter(
    (command) => !omittedCommands.has(command),
  );
  const adapt = (command: string): string =>
    Object.entries(machine.replacements).reduce(
      (text, [from, to]) => text.replace(from, to),
      command,
    );
  let dir: string;
  /** Each command's output, followed by its exit code. */
  let results: readonly string[] = [];
  const outputOf = (text: string): string | undefined =>
    results[2 * commands.findIndex((command) => command.includes(text))];

  beforeAll(async () => {
    dir = mkdtempSync(join(tmpdir(), 'corral-readme-'));
    const clone = join(dir, 'clone');
    copyRepository(clone);
    // Run all commands in one shell, as a reader would.
    const lines = commands.map(
      (command) => `${adapt(command)}\necho "[README command exited with $?]"`,
    );
    const output = await machine.runScript(['set +e', 'exec 2>&1', ...lines].join('\n'), clone);
    results = output.split(/\[README command exited with (\d+)\]\n/);
  }, 0);
  afterAll(() => rmSync(dir, { recursive: true, force: true }));

  it.for(commands.map((command, index) => [command, index] as const))(
    'runs `%s`',
    ([command, index]) => {
      const [output, code] = results.slice(2 * index);
      expect(code, output?.slice(-10_000)).toBe(findExpectedExitCode(command));
    },
  );

  it('has every command that this machine replaces', () => {
    for (const text of Object.keys(machine.replacements))
      expect(commands.join('\n')).toContain(text);
  });

  it('has no comments, which an interactive zsh would treat as arguments', () => {
    expect(commands.filter((command) => /(^|\s)#/.test(command))).toEqual([]);
  });

  it('reads the value after the leader was killed', () => {
    expect(outputOf('etcdctl get hello')).toMatch(/^world$/m);
  });

  it('runs the changed store on every member', () => {
    expect(outputOf('endpoint status')?.match(/3\.6\.99/g)).toHaveLength(3);
  });

  it('catches the planted Raft bug with a single test', () => {
    expect(outputOf('e2e -- elections')).toContain('missed the acknowledged write color=red');
    expect(outputOf('e2e -- elections')).toMatch(/^0 passed, 1 failed/m);
  });

  it("finds the example's bug", () => {
    expect(outputOf('corral try')).toContain('delete jobs/0#1=answer-lost');
  });

  return outputOf;
}

/** Lists the files of `npm test` whose result may depend on the user's privileges or the operating system. */
export function listHostDependentTests(): readonly string[] {
  return listFiles()
    .filter((file) => /^(packages|tools|bench)\/.*\.test\.ts$/.test(file))
    .filter((file) => !/\.(slow|gate|nightly)\./.test(file))
    .filter((file) => hostDependencePattern.test(readFileSync(join(repoRoot, file), 'utf8')));
}

/** Lists the README's commands in order, with a command for each edit that it describes in words. */
function readCommands(): readonly string[] {
  const steps = readFileSync(join(repoRoot, 'README.md'), 'utf8').matchAll(stepPattern);
  return [...steps].flatMap(([, block, file, from, to]) =>
    block === undefined
      ? [`perl -pi -e 's/\\Q${from}\\E/${to}/' ${file}`]
      : block.replaceAll(/\\\n +/g, '').split('\n'),
  );
}

function findExpectedExitCode(command: string): string {
  if (command.includes('corral try')) return '9';
  return command.includes('e2e -- elections') ? '1' : '0';
}

/** Includes uncommitted changes. The index lets `git restore` work. */
function copyRepository(target: string): void {
  for (const file of listFiles())
    cpSync(join(repoRoot, file), join(target, file), { verbatimSymlinks: true });
  git(target, 'init', '--quiet');
  git(target, 'add', '--all');
}

function listFiles(): readonly string[] {
  return git(repoRoot, 'ls-files', '-z', '--cached', '--others', '--exclude-standard')
    .split('\0')
    .filter((file) => file !== '' && existsSync(join(repoRoot, file)));
}

function git(cwd: string, ...args: readonly string[]): string {
  return execFileSync('git', args, { cwd, encoding: 'utf8' });
}
