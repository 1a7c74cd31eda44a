// Runs the built CLI in a pseudo-terminal, using script(1) from util-linux. Closing it simulates
// closing a terminal window.
import { spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { subprocessEnv, launcher } from './run-cli.js';

export const hasPtySupport = String(spawnSync('script', ['--version']).stdout).includes(
  'util-linux',
);

export type PtySession = {
  /** Waits until the output matches `pattern`, and returns all of it. */
  readonly waitForOutput: (pattern: RegExp) => Promise<string>;
  readonly type: (keys: string) => void;
  readonly close: () => void;
  /** Returns the exit status as a shell reports it: 128 plus the signal number if a signal killed the CLI. */
  readonly waitForExit: () => Promise<number>;
};

/** The wrapping shell ignores SIGHUP and does not forward it, so after `close` the CLI sees only failing writes. */
export function runInPty(
  args: readonly string[],
  options: { readonly home: string; readonly onCleanup: (cleanup: () => void) => void },
): PtySession {
  const dir = mkdtempSync(join(tmpdir(), 'corral-pty-'));
  const exitCodeFile = join(dir, 'code');
  const script = `trap : HUP; '${launcher}' ${args.join(' ')}; echo $? >'${exitCodeFile}.new'; mv '${exitCodeFile}.new' '${exitCodeFile}'`;
  const env = { ...subprocessEnv(options.home), CI: '', TERM: 'xterm', SHELL: '/bin/sh' };
  const child = spawn('script', ['-qfc', script, '/dev/null'], { env, stdio: 'pipe' });
  options.onCleanup(() => {
    child.kill('SIGKILL');
    rmSync(dir, { recursive: true, force: true });
  });
  let output = '';
  child.stdout.on('data', (data: Buffer) => (output += data.toString()));
  const waitFor = <T>(description: string, check: () => T | undefined): Promise<T> =>
    poll(() => Promise.resolve(check()), {
      clock: systemClock,
      what: description,
      timeoutMs: 30_000,
    });
  return {
    waitForOutput: (pattern) =>
      waitFor(`${String(pattern)} on the terminal`, () =>
        pattern.test(output) ? output : undefined,
      ),
    type: (keys) => void child.stdin.write(keys),
    close: () => void child.kill('SIGKILL'),
    waitForExit: () =>
      waitFor('the program to exit', () =>
        existsSync(exitCodeFile) ? Number(readFileSync(exitCodeFile, 'utf8')) : undefined,
      ),
  };
}
