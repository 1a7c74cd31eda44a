// Extracts the command that an error suggests from its output, and runs it in the state that caused
// the error.
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, symlinkSync } from 'node:fs';
import { join, parse } from 'node:path';
import { reportNotTested } from '@corral/kit/testing';
import { expect } from 'vitest';
import { runAsSubprocess, subprocessEnv, runInProcess, launcher } from '../run-cli.js';
import type { RunResult } from '../run-cli.js';
import { templateToPattern } from './remedy-case.js';
import type { RemedyCase } from './remedy-case.js';

type TriggerResult = Omit<RunResult, 'code'> & {
  readonly code?: RunResult['code'];
  readonly finished?: Promise<unknown>;
};

const etcdctl = join(import.meta.dirname, '../../../etcd/etcd-client/bin/etcdctl.js');

export type ShellEnvironment = {
  readonly home: string;
  readonly environment?: Record<string, string>;
};

export async function runRemedyCase(
  testCase: RemedyCase,
  baseEnv: ShellEnvironment,
): Promise<void> {
  const shellEnv = { ...baseEnv, environment: testCase.environment ?? {} };
  const { setup = [], cleanup = [] } = testCase;
  const runCleanup = async (): Promise<void> => {
    for (const line of cleanup) await runOk(line, shellEnv);
  };
  try {
    for (const line of setup) await runOk(line, shellEnv);
    for (const other of testCase.casesSharingSetup ?? []) await runRemedy(other, shellEnv);
    await runRemedy(testCase, shellEnv);
  } catch (error) {
    // Report the original error, because the cleanup may fail as a consequence of it.
    await runCleanup().catch(() => undefined);
    throw error;
  }
  await runCleanup();
}

async function runRemedy(testCase: RemedyCase, shellEnv: ShellEnvironment): Promise<void> {
  const { shellSetup, expectedOutput, concurrentCommand } = testCase;
  const triggered = await runTrigger(testCase, shellEnv);
  if (testCase.skipReason !== undefined && triggered.code === 0) {
    reportNotTested(`${testCase.remedy}: ${testCase.skipReason}`);
    return;
  }
  const output = `${triggered.stdout}${triggered.stderr}`;
  const suggested = extractRemedy(output, testCase);
  const remedy = testCase.isDryRun === true ? `${stripComment(suggested)} --dry-run` : suggested;
  for (const other of testCase.otherTriggers ?? []) {
    const { stdout, stderr, finished } = await runTrigger(other, shellEnv);
    await finished;
    expect(stripComment(extractRemedy(`${stdout}${stderr}`, { remedy: testCase.remedy }))).toBe(
      stripComment(remedy),
    );
  }
  for (const other of testCase.otherRemedies ?? []) {
    const { stdout, stderr } = await runOk(
      extractRemedy(output, { ...testCase, ...other }),
      shellEnv,
    );
    expect(`${stdout}${stderr}`).toMatch(other.expectedOutput ?? /^/);
  }
  const verifyCommand = expectedOutput === undefined ? (testCase.verify ?? testCase.trigger) : ':';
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
  await triggered.finished;
}

function runTrigger(
  { trigger: line, shellSetup, cancelWith, isSubprocess }: Omit<RemedyCase, 'remedy'>,
  shellEnv: ShellEnvironment,
): Promise<TriggerResult> {
  if (cancelWith instanceof RegExp)
    return (isSubprocess ? interruptSubprocess : interruptInProcess)(
      toArgs(line),
      cancelWith,
      shellEnv,
    );
  if (cancelWith === 'no')
    return runInProcess(toArgs(line), { ...shellEnv, ask: () => Promise.resolve('no') });
  return runCommandLine(shellSetup === undefined ? line : `${shellSetup}\n${line}`, shellEnv);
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
      resolve({ stdout: `${hint}\n`, stderr: output, finished });
    };
    const onLeave = (notice: { readonly hint: string } | undefined): void => {
      if (notice === undefined) return;
      hint = notice.hint;
      // Match the output again on the next event loop iteration, after the command has started its
      // next step.
      setImmediate(() => onOutput(''));
    };
    const signal = interrupted.signal;
    const finished = runInProcess(args, { ...shellEnv, signal, onLeave, onStderr: onOutput });
  });
}

/**
 * Once the output matches `pattern`, sends SIGINT for each further chunk. The second signal makes
 * the command exit immediately.
 */
function interruptSubprocess(
  args: readonly string[],
  pattern: RegExp,
  shellEnv: ShellEnvironment,
): Promise<TriggerResult> {
  let output = '';
  return runAsSubprocess(args, {
    ...shellEnv,
    onOutput: (text, kill) => {
      output += text;
      if (pattern.test(output)) kill('SIGINT');
    },
  });
}

/**
 * Extracts the suggested command from `output`. On a `fix` or `or` line it is the rest of the line.
 * Elsewhere it ends at two spaces, a semicolon or a closing parenthesis.
 */
function extractRemedy(
  output: string,
  { remedy: command, printedAs: printed = command, placeholders = {} }: Omit<RemedyCase, 'trigger'>,
): string {
  const pattern = new RegExp(templateToPattern(printed));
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

async function runOk(line: string, shellEnv: ShellEnvironment): Promise<RunResult> {
  const result = await runCommandLine(line, shellEnv);
  expect(result.code, `${line}\n${result.stdout}${result.stderr}`).toBe(0);
  return result;
}

/** Runs a line as a shell would. Plain `corral` commands run in this process, which is faster. */
export async function runCommandLine(
  line: string,
  { home: defaultHome, environment = {} }: ShellEnvironment,
): Promise<RunResult> {
  const { CORRAL_HOME: home = defaultHome } = environment;
  const commands = stripComment(line).split(' && ');
  if (commands.every((part) => /^corral( [\w.,:/@%+=-]+)+$/.test(part))) {
    let combined: RunResult = { code: 0, stdout: '', stderr: '' };
    for (const command of commands) {
      const { code, stdout, stderr } = await runInProcess(toArgs(command), { home, environment });
      combined = { code, stdout: combined.stdout + stdout, stderr: combined.stderr + stderr };
      if (code !== 0) break;
    }
    return combined;
  }
  const bin = join(home, 'bin');
  mkdirSync(bin, { recursive: true });
  // Put Corral's own etcdctl on PATH, so that the test does not depend on the host's etcdctl or on
  // being started by npm.
  for (const program of [launcher, etcdctl]) {
    const link = join(bin, parse(program).name);
    if (!existsSync(link)) symlinkSync(program, link);
  }
  const path = process.env['PATH'] ?? '';
  const env = { ...subprocessEnv(home), ...environment, PATH: `${bin}:${path}` };
  return new Promise((resolve) => {
    execFile('sh', ['-c', line], { env }, (error, stdout, stderr) => {
      const code = error === null ? 0 : typeof error.code === 'number' ? error.code : null;
      resolve({ code, stdout, stderr });
    });
  });
}
