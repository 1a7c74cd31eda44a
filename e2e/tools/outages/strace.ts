// Makes a member's system calls slow, by attaching strace to its running process.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { findMemberPid } from '../../support/member-process.js';
import type { TestCluster } from '../test-cluster.js';

export function straceSkipReason(): string | undefined {
  if (spawnSync('strace', ['-V']).error !== undefined) return 'strace is not installed';
  const ptraceScopePath = '/proc/sys/kernel/yama/ptrace_scope';
  const isUnrestricted =
    !existsSync(ptraceScopePath) || readFileSync(ptraceScopePath, 'utf8').trim() === '0';
  if (isUnrestricted || process.getuid?.() === 0) return undefined;
  return `this kernel lets only root attach to a running process (${ptraceScopePath})`;
}

/**
 * Delays the system call that makes a member's log durable, until `cleanups` are run. Unlike the disk
 * fault, this also works on a real etcd. See strace(1), "Tampering".
 */
export async function delaySyncs(
  cluster: TestCluster,
  node: string,
  delayMs: number,
  cleanups: (() => Promise<unknown>)[],
): Promise<void> {
  const pid = await findMemberPid(cluster, node);
  // Corral opens its log with O_DSYNC, so each write is also the sync.
  const syscall = cluster.spec.store === 'etcd' ? 'fdatasync' : 'pwrite64';
  const injection = `${syscall}:delay_enter=${delayMs * 1000}`;
  const dir = mkdtempSync(join(cluster.home, 'strace-'));
  const tracePath = join(dir, 'calls');
  const args = ['-f', '-o', tracePath, '-e', `trace=${syscall}`, '-e', `inject=${injection}`];
  const tracer = spawn('strace', [...args, '-p', String(pid)], {
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let stderr = '';
  tracer.stderr.on('data', (chunk: Buffer) => (stderr += chunk.toString()));
  const exited = once(tracer, 'exit');
  cleanups.push(async () => {
    tracer.kill('SIGINT');
    await exited;
    const wasCalled = readFileSync(tracePath, 'utf8').includes(`${syscall}(`);
    rmSync(dir, { recursive: true });
    if (!wasCalled) throw new Error(`etcd on ${node} did not call ${syscall} during the fault`);
  });
  await poll(() => stderr.includes('attached') || undefined, {
    clock: systemClock,
    what: `strace to attach to etcd on ${node}`,
    timeoutMs: 10_000,
  });
}
