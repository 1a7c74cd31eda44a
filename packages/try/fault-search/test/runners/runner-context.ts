// Creates a temporary project, and a RunnerContext that starts real processes in it.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  closeSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { constants, tmpdir } from 'node:os';
import { delimiter, dirname, join, resolve } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { onTestFinished } from 'vitest';
import type {
  Exit,
  Invocation,
  Test,
  TestResult,
  RunnerContext,
} from '../../src/runners/runner.js';

/**
 * Writes the files into a new directory, which is removed after the test. Files that start with `#!` are executable.
 * `env` is added to this process's environment.
 */
export function createRunnerContext(
  files: Record<string, string>,
  env: RunnerContext['env'] = {},
): RunnerContext {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'corral-runner-')));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  const cwd = join(root, 'project');
  const scratch = join(root, 'scratch');
  mkdirSync(cwd);
  mkdirSync(scratch);
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, name)), { recursive: true });
    writeFileSync(join(cwd, name), text, { mode: text.startsWith('#!') ? 0o755 : 0o644 });
  }
  const base = { cwd, env: { ...process.env, ...env } };
  let started = 0;
  const exec = (invocation: Invocation): Promise<Exit> =>
    run(invocation, base, join(root, `output-${++started}`));
  return { ...base, scratch, exec, compile: exec };
}

export async function runAlone(
  test: Test,
  context: RunnerContext,
): Promise<{ exit: Exit; result: TestResult }> {
  const started = test.start();
  const exit = await context.exec(started.invocation);
  return { exit, result: started.read(exit) };
}

async function run(
  {
    words: [program = '', ...args],
    cwd = '.',
    env: extraEnv,
    prepend = {},
    stdoutFile,
  }: Invocation,
  base: Pick<RunnerContext, 'cwd' | 'env'>,
  outputFile: string,
): Promise<Exit> {
  const env = { ...base.env, ...extraEnv };
  for (const [name, value] of Object.entries(prepend)) {
    env[name] = env[name] ? `${value}${delimiter}${env[name]}` : value;
  }
  // Send stdout and stderr to the same file, so that their lines stay in order.
  const output = openSync(outputFile, 'a');
  const stdout = stdoutFile === undefined ? output : openSync(stdoutFile, 'w');
  const child = spawn(program, args, {
    cwd: resolve(base.cwd, cwd),
    env,
    stdio: ['ignore', stdout, output],
  });
  for (const descriptor of new Set([output, stdout])) closeSync(descriptor);
  onTestFinished(() => void child.kill('SIGKILL'));
  try {
    await once(child, 'exit');
  } catch (error) {
    return { code: 127, lines: [String(error)] };
  }
  const lines = stripVTControlCharacters(readFileSync(outputFile, 'utf8'))
    .split(/\r?\n/)
    .filter((line) => line.trim() !== '')
    .slice(-2000)
    .map((line) => line.slice(0, 2000));
  return { code: child.exitCode ?? 128 + constants.signals[child.signalCode ?? 'SIGKILL'], lines };
}
