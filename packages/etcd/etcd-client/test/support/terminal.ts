// Runs our etcdctl in a pseudo-terminal, using script(1) from util-linux.
import { spawn, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { reportNotTested } from '@corral/kit/testing';
import { onTestFinished } from 'vitest';
import { waitUntil } from './clients.js';

const program = join(import.meta.dirname, '../../bin/etcdctl.js');

export function isTerminalAvailable(): boolean {
  const { error, stdout } = spawnSync('script', ['--version'], { encoding: 'utf8' });
  const isAvailable = error === undefined && stdout.includes('util-linux');
  if (!isAvailable)
    reportNotTested('etcdctl at a terminal is not tested here: no script(1) of util-linux');
  return isAvailable;
}

export type TerminalResult = { readonly output: string; readonly code: number };

/**
 * Runs etcdctl in a terminal, and types each input of `dialog` as soon as its prompt appears.
 * Throws if etcdctl leaves the terminal's echo off.
 */
export async function runInTerminal(
  args: readonly string[],
  dialog: readonly (readonly [prompt: string, input: string])[],
  environment: Readonly<Record<string, string>>,
): Promise<TerminalResult> {
  // The trap lets the surrounding shell survive Ctrl-C.
  const line = `trap : INT; '${process.execPath}' '${program}' ${args.join(' ')}; echo "<$?>"; stty -a`;
  const child = spawn('script', ['-qec', line, '/dev/null'], {
    stdio: ['pipe', 'pipe', 'inherit'],
    env: { PATH: process.env['PATH'], SHELL: '/bin/sh', ...environment },
  });
  onTestFinished(() => void child.kill('SIGKILL'));
  let screen = '';
  child.stdout.on('data', (data: Buffer) => (screen += data.toString().replaceAll('\r\n', '\n')));
  let offset = 0;
  for (const [prompt, input] of dialog) {
    await waitUntil(`"${prompt}" on the terminal`, () => screen.includes(prompt, offset));
    offset = screen.indexOf(prompt, offset) + prompt.length;
    child.stdin.write(input);
  }
  const exitPattern = /^([^]*)<(\d+)>\n[^]* (-?echo) /;
  await waitUntil('the program to exit', () => exitPattern.test(screen));
  const [, output = '', code, echo] = exitPattern.exec(screen) ?? [];
  if (echo !== 'echo') throw new Error(`terminal echo was left off: ${screen}`);
  return { output, code: Number(code) };
}
