// Makes a member's system calls fail or slow down, by attaching strace to its running process.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { TestCluster } from '../../../support/test-cluster.js';
import { findMemberPid } from '../harness/process-info.js';
import type { ScenarioContext } from '../harness/context.js';
import { waitUntil } from '../harness/polling.js';

export function straceSkipReason(): string | undefined {
  if (spawnSync('strace', ['-V']).error !== undefined) return 'strace is not installed';
  const ptraceScopePath = '/proc/sys/kernel/yama/ptrace_scope';
  const isUnrestricted =
    !existsSync(ptraceScopePath) || readFileSync(ptraceScopePath, 'utf8').trim() === '0';
  if (isUnrestricted || process.getuid?.() === 0) return undefined;
  return `this kernel lets only root attach to a running process (${ptraceScopePath})`;
}

type FaultContext = Pick<ScenarioContext, 'defer' | 'recordFault'> & {
  readonly cluster: TestCluster;
};

/**
 * Makes one system call fail or slow down in a member's process, until `release` is called.
 * `injection` is an strace expression such as `pwrite64:error=EIO` or `pwrite64:delay_enter=100000`
 * (in microseconds). See strace(1), "Tampering".
 */
export async function injectSyscallFault(
  context: FaultContext,
  node: string,
  injection: string,
): Promise<{ release(): Promise<void> }> {
  const pid = await findMemberPid(context, node);
  const [syscall = ''] = injection.split(':');
  const dir = mkdtempSync(join(context.cluster.home, 'strace-'));
  const tracePath = join(dir, 'calls');
  const args = ['-f', '-o', tracePath, '-e', `trace=${syscall}`, '-e', `inject=${injection}`];
  const tracer = spawn('strace', [...args, '-p', String(pid)], {
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let stderr = '';
  tracer.stderr.on('data', (chunk: Buffer) => (stderr += chunk.toString()));
  const exited = once(tracer, 'exit');
  let isReleased = false;
  const release = async (): Promise<void> => {
    if (isReleased) return;
    isReleased = true;
    tracer.kill('SIGINT');
    await exited;
    const wasCalled = readFileSync(tracePath, 'utf8').includes(`${syscall}(`);
    rmSync(dir, { recursive: true });
    if (!wasCalled) throw new Error(`etcd on ${node} did not call ${syscall} during the fault`);
    context.recordFault(injection);
  };
  context.defer(release);
  await waitUntil(`strace to attach to etcd on ${node} (${stderr.trim()})`, () =>
    stderr.includes('attached'),
  );
  return { release };
}
