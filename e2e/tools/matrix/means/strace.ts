// Makes a member's system calls fail or slow down, by attaching strace to its running process.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { storePid } from '../stage/process-facts.js';
import type { Stage } from '../stage/stage.js';
import { until } from '../stage/until.js';

/** Returns the reason why strace cannot be used on this host, or undefined if it can. */
export function straceMissing(): string | undefined {
  if (spawnSync('strace', ['-V']).error !== undefined) return 'strace is not installed';
  const scope = '/proc/sys/kernel/yama/ptrace_scope';
  const isFree = !existsSync(scope) || readFileSync(scope, 'utf8').trim() === '0';
  if (isFree || process.getuid?.() === 0) return undefined;
  return `this kernel lets only root attach to a running process (${scope})`;
}

/**
 * Injects a fault into every later call of one system call, until `release` is called. `injection`
 * is an strace expression such as `pwrite64:error=EIO` or `pwrite64:delay_enter=100000` (in
 * microseconds). See strace(1), "Tampering".
 */
export async function disturb(
  stage: Stage,
  node: string,
  what: string,
): Promise<{ release(): Promise<void> }> {
  const pid = await storePid(stage, node);
  const [call = ''] = what.split(':');
  const folder = mkdtempSync(join(stage.world.home, 'strace-'));
  const calls = join(folder, 'calls');
  const words = ['-f', '-o', calls, '-e', `trace=${call}`, '-e', `inject=${what}`];
  const tracer = spawn('strace', [...words, '-p', String(pid)], {
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let said = '';
  tracer.stderr.on('data', (chunk: Buffer) => (said += chunk.toString()));
  const gone = once(tracer, 'exit');
  let isOver = false;
  const release = async (): Promise<void> => {
    if (isOver) return;
    isOver = true;
    tracer.kill('SIGINT');
    await gone;
    const disturbed = readFileSync(calls, 'utf8').includes(`${call}(`);
    rmSync(folder, { recursive: true });
    if (!disturbed) throw new Error(`etcd on ${node} did not call ${call} during the fault`);
    stage.broke(what);
  };
  stage.undo(release);
  await until(`strace to attach to etcd on ${node} (${said.trim()})`, () =>
    said.includes('attached'),
  );
  return { release };
}
