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

type Raised = Omit<Ran, 'code'> & {
  readonly code?: Ran['code'];
  readonly ended?: Promise<unknown>;
};

const etcdctl = join(import.meta.dirname, '../../../etcd-client/bin/etcdctl.js');

/** The state directory and the extra environment variables for a command line. */
export type Scene = { readonly home: string; readonly environment?: Record<string, string> };

export async function tryRemedy(one: Case, world: Scene): Promise<void> {
  const scene = { ...world, environment: one.environment ?? {} };
  const { state = [], after = [] } = one;
  const clean = async (): Promise<void> => {
    for (const line of after) await succeed(line, scene);
  };
  try {
    for (const line of state) await succeed(line, scene);
    for (const other of one.before ?? []) await tryIn(other, scene);
    await tryIn(one, scene);
  } catch (error) {
    // Report the original error, because the cleanup may fail as a consequence of it.
    await clean().catch(() => undefined);
    throw error;
  }
  await clean();
}

async function tryIn(one: Case, scene: Scene): Promise<void> {
  const { shell, shows, meanwhile } = one;
  const raised = await raise(one, scene);
  if (one.unless !== undefined && raised.code === 0) {
    reportNotTested(`${one.advice}: ${one.unless}`);
    return;
  }
  const output = `${raised.stdout}${raised.stderr}`;
  const advice = adviceIn(output, one);
  const remedy = one.isDry === true ? `${bare(advice)} --dry-run` : advice;
  for (const other of one.same ?? []) {
    const { stdout, stderr, ended } = await raise(other, scene);
    await ended;
    expect(bare(adviceIn(`${stdout}${stderr}`, { advice: one.advice }))).toBe(bare(remedy));
  }
  for (const other of one.beside ?? []) {
    const { stdout, stderr } = await succeed(adviceIn(output, { ...one, ...other }), scene);
    expect(`${stdout}${stderr}`).toMatch(other.shows ?? /^/);
  }
  const next = shows === undefined ? (one.then ?? one.raise) : ':';
  const [given] = await Promise.all([
    succeed(shell === undefined ? remedy : [shell, remedy, next].join('\n'), scene),
    meanwhile === undefined ? undefined : succeed(meanwhile, scene),
  ]);
  if (shows !== undefined) expect(`${given.stdout}${given.stderr}`).toMatch(shows);
  else if (shell === undefined) await succeed(next, scene);
  await raised.ended;
}

function raise(
  { raise: line, shell, by, isProcess }: Omit<Case, 'advice'>,
  scene: Scene,
): Promise<Raised> {
  if (by instanceof RegExp) return (isProcess ? leaveProcess : leave)(wordsOf(line), by, scene);
  if (by === 'no') return inProcess(wordsOf(line), { ...scene, ask: () => Promise.resolve('no') });
  return give(shell === undefined ? line : `${shell}\n${line}`, scene);
}

/** Interrupts a command once its stderr matches `pattern`, and resolves without waiting for its cleanup. */
function leave(words: readonly string[], begun: RegExp, scene: Scene): Promise<Raised> {
  const interrupted = new AbortController();
  return new Promise((resolve) => {
    let said = '';
    let hint = '';
    const hear = (text: string): void => {
      said += text;
      if (hint === '' || !begun.test(said) || interrupted.signal.aborted) return;
      interrupted.abort(new Error('interrupted'));
      resolve({ stdout: `${hint}\n`, stderr: said, ended });
    };
    const onLeave = (one: { readonly hint: string } | undefined): void => {
      if (one === undefined) return;
      hint = one.hint;
      // Check again on the next iteration of the event loop, when the command has started its next
      // step.
      setImmediate(() => hear(''));
    };
    const signal = interrupted.signal;
    const ended = inProcess(words, { ...scene, signal, onLeave, onStderr: hear });
  });
}

/** Sends SIGINT on every output after `pattern` matches. The second signal makes the command exit immediately. */
function leaveProcess(words: readonly string[], begun: RegExp, scene: Scene): Promise<Raised> {
  let said = '';
  return asProcess(words, {
    ...scene,
    onOutput: (text, kill) => {
      said += text;
      if (begun.test(said)) kill('SIGINT');
    },
  });
}

/**
 * Finds the suggested command. After `fix` or `or` it is the rest of the line. Elsewhere it ends at
 * two spaces, a semicolon or a closing parenthesis.
 */
function adviceIn(
  output: string,
  { advice: command, line: printed = command, fill = {} }: Omit<Case, 'raise'>,
): string {
  const pattern = new RegExp(patternOf(printed));
  const line = output.split('\n').find((text) => pattern.test(text)) ?? '';
  expect(line, `there is no "${printed}" in:\n${output}`).not.toBe('');
  const whole = /^ +(?:fix|or) +(.*)$/.exec(line)?.[1];
  const advice = whole ?? line.slice(line.search(pattern)).replace(/( {2}|[;)]).*$/, '');
  return advice.replace(/\b[A-Z]+(-[A-Z]+)?\b/g, (word) => fill[word] ?? word);
}

function wordsOf(line: string): readonly string[] {
  return bare(line).split(' ').slice(1);
}

function bare(line: string): string {
  return line.replace(/ {2}# .*$/, '');
}

async function succeed(line: string, scene: Scene): Promise<Ran> {
  const ran = await give(line, scene);
  expect(ran.code, `${line}\n${ran.stdout}${ran.stderr}`).toBe(0);
  return ran;
}

/** Runs a line as a shell would. Plain `corral` commands run in this process, which is faster. */
export async function give(line: string, { home: usual, environment = {} }: Scene): Promise<Ran> {
  const { CORRAL_HOME: home = usual } = environment;
  const commands = bare(line).split(' && ');
  if (commands.every((one) => /^corral( [\w.,:/@%+=-]+)+$/.test(one))) {
    let all: Ran = { code: 0, stdout: '', stderr: '' };
    for (const command of commands) {
      const { code, stdout, stderr } = await inProcess(wordsOf(command), { home, environment });
      all = { code, stdout: all.stdout + stdout, stderr: all.stderr + stderr };
      if (code !== 0) break;
    }
    return all;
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
