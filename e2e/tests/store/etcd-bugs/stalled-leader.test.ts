// etcd issue 15247: a leader that was stuck in a sync kept expiring leases after it had been replaced.
// When its disk recovered, it sent the revocations to the new leader, which applied them.
import { spawn } from 'node:child_process';
import { TrackedLease, expect, failoverTest } from 'corral/vitest';
import type { TestContext } from 'vitest';

const test = failoverTest.extend('apis', ['v3']);
const stallSeconds = 60;

test('a leader whose disk stalls does not revoke a lease that is renewed elsewhere', async ({
  cluster,
  client,
  skip,
}) => {
  const { leader, followers } = await cluster.waitFor.roles();
  await using v3 = await cluster.etcd3({ node: followers[0] });
  const lease = await TrackedLease.grant(v3, 'renewed', 5);

  {
    const isRealEtcd = cluster.plan.etcd !== undefined;
    using _stall = isRealEtcd ? await stallSyncs((await cluster.resolve(leader)).pid, skip) : null;
    if (!isRealEtcd) await cluster.slowDisk(leader, { delayMs: stallSeconds * 1_000 });
    await Promise.all([
      client.via(leader, { timeoutMs: 1_000 }).tryPut('color', 'red'),
      cluster.waitFor.leader({ not: leader, within: 30_000 }),
      lease.keepAlive(v3, 2 * lease.ttlMs),
    ]);
  }
  await Promise.all([cluster.heal(), lease.keepAlive(v3, 3_000)]);

  await client.via(leader).put('color', 'green');
  expect(await v3.get('renewed')).toMatchObject({ lease: lease.id });
});

/** Corral's disk faults do not reach a real etcd, so strace delays its syncs until it is disposed of. */
async function stallSyncs(pid: number | null, skip: TestContext['skip']): Promise<Disposable> {
  skip(pid === null, 'strace needs process nodes');
  const injection = `inject=fdatasync:delay_enter=${stallSeconds * 1_000_000}`;
  const args = ['-f', '-e', 'trace=fdatasync', '-e', injection, '-p', String(pid)];
  const strace = spawn('strace', args, { stdio: ['ignore', 'ignore', 'pipe'] });
  const problem = await new Promise<string | undefined>((resolve) => {
    let output = '';
    strace.stderr.on('data', (chunk: Buffer) => {
      output += chunk.toString();
      if (/Process \d+ attached/.test(output)) resolve(undefined);
    });
    strace.on('error', (error) => resolve(error.message));
    strace.on('close', () => resolve(output.trim()));
  });
  skip(problem !== undefined, `strace cannot attach to etcd: ${problem}`);
  return { [Symbol.dispose]: () => void strace.kill() };
}
