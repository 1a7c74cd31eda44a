// Runs the built CLI in a pseudo-terminal, using script(1) from util-linux. Closing it simulates
// closing a terminal window.
import { spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { environmentOf, launcher } from './run.js';

export const hasTerminals = String(spawnSync('script', ['--version']).stdout).includes(
  'util-linux',
);

export type InTerminal = {
  /** Waits until the output matches `pattern`, and returns all of it. */
  readonly shows: (pattern: RegExp) => Promise<string>;
  readonly close: () => void;
  /** Returns the exit status as a shell reports it, which is 128 plus the signal number after a signal. */
  readonly ended: () => Promise<number>;
};

/** The wrapping shell outlives the terminal and sends no SIGHUP, so the CLI sees only failing writes. */
export function inTerminal(
  words: readonly string[],
  options: { readonly home: string; readonly onEnd: (undo: () => void) => void },
): InTerminal {
  const folder = mkdtempSync(join(tmpdir(), 'corral-pty-'));
  const code = join(folder, 'code');
  const line = `trap : HUP; '${launcher}' ${words.join(' ')}; echo $? >'${code}.new'; mv '${code}.new' '${code}'`;
  const env = { ...environmentOf(options.home), CI: '', TERM: 'xterm', SHELL: '/bin/sh' };
  const child = spawn('script', ['-qfc', line, '/dev/null'], { env, stdio: 'pipe' });
  options.onEnd(() => {
    child.kill('SIGKILL');
    rmSync(folder, { recursive: true, force: true });
  });
  let shown = '';
  child.stdout.on('data', (data: Buffer) => (shown += data.toString()));
  const until = <T>(what: string, look: () => T | undefined): Promise<T> =>
    poll(() => Promise.resolve(look()), { clock: systemClock, what, timeoutMs: 30_000 });
  return {
    shows: (pattern) =>
      until(`${String(pattern)} on the terminal`, () => (pattern.test(shown) ? shown : undefined)),
    close: () => void child.kill('SIGKILL'),
    ended: () =>
      until('the program to exit', () =>
        existsSync(code) ? Number(readFileSync(code, 'utf8')) : undefined,
      ),
  };
}
