// A command that an error recommends is taken out of what was printed, and given in that very state.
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

/** Where clusters live, and the environment of a shell. */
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
    // The first failure is the one to read: what follows from it may fail too.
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

/** Calls a command off once it has said what matches, and does not wait for what it undoes. */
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
      // By then the command has begun its next step.
      setImmediate(() => hear(''));
    };
    const signal = interrupted.signal;
    const ended = inProcess(words, { ...scene, signal, onLeave, onStderr: hear });
  });
}

/** Ctrl-C at all that it says from then on: the second one leaves at once. */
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

/** Behind `fix` or `or` a line is a command to its end, elsewhere up to what follows it. */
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

/** As a shell would take it; plain words need no shell, which is quicker. */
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
  // Corral's own etcdctl, whichever the machine has: npm puts it on PATH, and Node alone does not.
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
