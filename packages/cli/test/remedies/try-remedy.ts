// Extracts the command that an error suggests from its output, and runs it in the state that caused
// the error.
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, symlinkSync } from 'node:fs';
import { join, parse } from 'node:path';
import { reportNotTested } from '@corral/kit/testing';
import { expect } from 'vitest';
import { asProcess, environmentOf, inProcess, launcher } from '../run.js';
import type { Ran } from '../run.js';
import { patternOf } from './known.js';
import type { Case } from './known.js';

type TriggerResult = Omit<Ran, 'code'> & {
  readonly code?: Ran['code'];
  readonly ended?: Promise<unknown>;
};

const etcdctl = join(import.meta.dirname, '../../../etcd-client/bin/etcdctl.js');

/** The state directory and the extra environment variables for a command line. */
export type ShellEnvironment = {
  readonly home: string;
  readonly environment?: Record<string, string>;
};

export async function tryRemedy(testCase: Case, baseEnv: ShellEnvironment): Promise<void> {
  const shellEnv = { ...baseEnv, environment: testCase.environment ?? {} };
  const { state: setup = [], after: cleanup = [] } = testCase;
  const runCleanup = async (): Promise<void> => {
    for (const line of cleanup) await runOk(line, shellEnv);
  };
  try {
    for (const line of setup) await runOk(line, shellEnv);
    for (const other of testCase.before ?? []) await runRemedy(other, shellEnv);
    await runRemedy(testCase, shellEnv);
  } catch (error) {
    // Report the original error, because the cleanup may fail as a consequence of it.
    await runCleanup().catch(() => undefined);
    throw error;
  }
  await runCleanup();
}

async function runRemedy(testCase: Case, shellEnv: ShellEnvironment): Promise<void> {
  const { shell: shellSetup, shows: expectedOutput, meanwhile: concurrentCommand } = testCase;
  const triggered = await runTrigger(testCase, shellEnv);
  if (testCase.unless !== undefined && triggered.code === 0) {
    reportNotTested(`${testCase.advice}: ${testCase.unless}`);
    return;
  }
  const output = `${triggered.stdout}${triggered.stderr}`;
  const suggested = extractRemedy(output, testCase);
  const remedy = testCase.isDry === true ? `${stripComment(suggested)} --dry-run` : suggested;
  for (const other of testCase.same ?? []) {
    const { stdout, stderr, ended: finished } = await runTrigger(other, shellEnv);
    await finished;
    expect(stripComment(extractRemedy(`${stdout}${stderr}`, { advice: testCase.advice }))).toBe(
      stripComment(remedy),
    );
  }
  for (const other of testCase.beside ?? []) {
    const { stdout, stderr } = await runOk(
      extractRemedy(output, { ...testCase, ...other }),
      shellEnv,
    );
    expect(`${stdout}${stderr}`).toMatch(other.shows ?? /^/);
  }
  const verifyCommand = expectedOutput === undefined ? (testCase.then ?? testCase.raise) : ':';
  const [result] = await Promise.all([
    runOk(
      shellSetup === undefined ? remedy : [shellSetup, remedy, verifyCommand].join('\n'),
      shellEnv,
    ),
    concurrentCommand === undefined ? undefined : runOk(concurrentCommand, shellEnv),
  ]);
  if (expectedOutput !== undefined)
    expect(`${result.stdout}${result.stderr}`).toMatch(expectedOutput);
  else if (shellSetup === undefined) await runOk(verifyCommand, shellEnv);
  await triggered.ended;
}

function runTrigger(
  { raise: line, shell: shellSetup, by: cancelWith, isProcess: isSubprocess }: Omit<Case, 'advice'>,
  shellEnv: ShellEnvironment,
): Promise<TriggerResult> {
  if (cancelWith instanceof RegExp)
    return (isSubprocess ? interruptSubprocess : interruptInProcess)(
      toArgs(line),
      cancelWith,
      shellEnv,
    );
  if (cancelWith === 'no')
    return inProcess(toArgs(line), { ...shellEnv, ask: () => Promise.resolve('no') });
  return give(shellSetup === undefined ? line : `${shellSetup}\n${line}`, shellEnv);
}

/** Interrupts a command once its stderr matches `pattern`, and resolves without waiting for its cleanup. */
function interruptInProcess(
  args: readonly string[],
  pattern: RegExp,
  shellEnv: ShellEnvironment,
): Promise<TriggerResult> {
  const interrupted = new AbortController();
  return new Promise((resolve) => {
    let output = '';
    let hint = '';
    const onOutput = (text: string): void => {
      output += text;
      if (hint === '' || !pattern.test(output) || interrupted.signal.aborted) return;
      interrupted.abort(new Error('interrupted'));
      resolve({ stdout: `${hint}\n`, stderr: output, ended: finished });
    };
    const onLeave = (notice: { readonly hint: string } | undefined): void => {
      if (notice === undefined) return;
      hint = notice.hint;
      // Check again on the next iteration of the event loop, when the command has started its next
      // step.
      setImmediate(() => onOutput(''));
    };
    const signal = interrupted.signal;
    const finished = inProcess(args, { ...shellEnv, signal, onLeave, onStderr: onOutput });
  });
}

/** Sends SIGINT on every output after `pattern` matches. The second signal makes the command exit immediately. */
function interruptSubprocess(
  args: readonly string[],
  pattern: RegExp,
  shellEnv: ShellEnvironment,
): Promise<TriggerResult> {
  let output = '';
  return asProcess(args, {
    ...shellEnv,
    onOutput: (text, kill) => {
      output += text;
      if (pattern.test(output)) kill('SIGINT');
    },
  });
}

/**
 * Finds the suggested command. After `fix` or `or` it is the rest of the line. Elsewhere it ends at
 * two spaces, a semicolon or a closing parenthesis.
 */
function extractRemedy(
  output: string,
  { advice: command, line: printed = command, fill: placeholders = {} }: Omit<Case, 'raise'>,
): string {
  const pattern = new RegExp(patternOf(printed));
  const line = output.split('\n').find((text) => pattern.test(text)) ?? '';
  expect(line, `there is no "${printed}" in:\n${output}`).not.toBe('');
  const remedyLine = /^ +(?:fix|or) +(.*)$/.exec(line)?.[1];
  const suggested = remedyLine ?? line.slice(line.search(pattern)).replace(/( {2}|[;)]).*$/, '');
  return suggested.replace(
    /\b[A-Z]+(-[A-Z]+)?\b/g,
    (placeholder) => placeholders[placeholder] ?? placeholder,
  );
}

function toArgs(line: string): readonly string[] {
  return stripComment(line).split(' ').slice(1);
}

function stripComment(line: string): string {
  return line.replace(/ {2}# .*$/, '');
}

async function runOk(line: string, shellEnv: ShellEnvironment): Promise<Ran> {
  const result = await give(line, shellEnv);
  expect(result.code, `${line}\n${result.stdout}${result.stderr}`).toBe(0);
  return result;
}

/** Runs a line as a shell would. Plain `corral` commands run in this process, which is faster. */
export async function give(
  line: string,
  { home: defaultHome, environment = {} }: ShellEnvironment,
): Promise<Ran> {
  const { CORRAL_HOME: home = defaultHome } = environment;
  const commands = stripComment(line).split(' && ');
  if (commands.every((part) => /^corral( [\w.,:/@%+=-]+)+$/.test(part))) {
    let combined: Ran = { code: 0, stdout: '', stderr: '' };
    for (const command of commands) {
      const { code, stdout, stderr } = await inProcess(toArgs(command), { home, environment });
      combined = { code, stdout: combined.stdout + stdout, stderr: combined.stderr + stderr };
      if (code !== 0) break;
    }
    return combined;
  }
  const bin = join(home, 'bin');
  mkdirSync(bin, { recursive: true });
  // Link Corral's own etcdctl, so that it is used on every host. npm would put it on PATH, but
  // plain Node does not.
  for (const program of [launcher, etcdctl]) {
    const link = join(bin, parse(program).name);
    if (!existsSync(link)) symlinkSync(program, link);
  }
  const path = process.env['PATH'] ?? '';
  const env = { ...environmentOf(home), ...environment, PATH: `${bin}:${path}` };
  return new Promise((resolve) => {
    execFile('sh', ['-c', line], { env }, (error, stdout, stderr) => {
      const code = error === null ? 0 : typeof error.code === 'number' ? error.code : null;
      resolve({ code, stdout, stderr });
    });
  });
}
