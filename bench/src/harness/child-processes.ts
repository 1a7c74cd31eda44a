// Tracks child processes, so that none of them outlives the benchmark.
import type { ChildProcess } from 'node:child_process';

const running = new Set<ChildProcess>();

export function trackChild<Child extends ChildProcess>(child: Child): Child {
  running.add(child);
  child.once('exit', () => running.delete(child));
  return child;
}

export function killAllChildren(): void {
  for (const child of running) child.kill('SIGKILL');
}
