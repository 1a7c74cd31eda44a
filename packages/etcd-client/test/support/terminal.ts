// Runs our etcdctl in a pseudo-terminal, using script(1) from util-linux.
import { spawn, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { tellNotTested } from '@corral/kit/testing';
import { onTestFinished } from 'vitest';
import { until } from './clients.js';

const program = join(import.meta.dirname, '../../bin/etcdctl.js');

export function hasTerminals(): boolean {
  const { error, stdout } = spawnSync('script', ['--version'], { encoding: 'utf8' });
  const found = error === undefined && stdout.includes('util-linux');
  if (!found) tellNotTested('etcdctl at a terminal is not tested here: no script(1) of util-linux');
  return found;
}

export type AtTerminal = { readonly shown: string; readonly code: number };

/**
 * Types each input of `dialog` as soon as its prompt appears. Afterwards, checks with `stty` that
 * terminal echo is on again.
 */
export async function atTerminal(
  words: readonly string[],
  answers: readonly (readonly [shown: string, typed: string])[],
  environment: Readonly<Record<string, string>>,
): Promise<AtTerminal> {
  // The trap lets the surrounding shell survive Ctrl-C.
  const line = `trap : INT; '${process.execPath}' '${program}' ${words.join(' ')}; echo "<$?>"; stty -a`;
  const child = spawn('script', ['-qec', line, '/dev/null'], {
    stdio: ['pipe', 'pipe', 'inherit'],
    env: { PATH: process.env['PATH'], SHELL: '/bin/sh', ...environment },
  });
  onTestFinished(() => void child.kill('SIGKILL'));
  let all = '';
  child.stdout.on('data', (data: Buffer) => (all += data.toString().replaceAll('\r\n', '\n')));
  let seen = 0;
  for (const [text, typed] of answers) {
    await until(`"${text}" on the terminal`, () => all.includes(text, seen));
    seen = all.indexOf(text, seen) + text.length;
    child.stdin.write(typed);
  }
  const end = /^([^]*)<(\d+)>\n[^]* (-?echo) /;
  await until('the program to exit', () => end.test(all));
  const [, shown = '', code, echo] = end.exec(all) ?? [];
  if (echo !== 'echo') throw new Error(`terminal echo was left off: ${all}`);
  return { shown, code: Number(code) };
}
