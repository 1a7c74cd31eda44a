// Starts programs that do not outlive this process, however that ends.
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';

/** A shell waits for the end of a pipe from us, and then kills its own group, in which the program is. */
const guard = '(read -r end <&3; kill -KILL 0) >/dev/null 2>&1 & exec "$@" 3<&-';

/** It has a group of its own, so that it gets a signal only from us. */
export function startGuarded(words: readonly string[], output: 'inherit' | number): ChildProcess {
  const child = spawn('/bin/sh', ['-c', guard, 'sh', ...words], {
    detached: true,
    stdio: ['ignore', output, output, 'pipe'],
  });
  child.once('exit', () => child.stdio[3]?.destroy());
  return child;
}
