// Tests what an operator and a supervisor see when a disk fails. Runs real processes, and uses
// strace to inject system errors into one of three members.
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { ProcessCluster, canInjectDiskErrors, canSpawnEtcd2 } from './support/process-cluster.js';
import type { MemberProcess } from './support/process-cluster.js';

const timeoutMs = 120_000;

/** Writes through `writers` until `member` exits, and returns the acknowledged keys. */
async function writeUntilExit(
  cluster: ProcessCluster,
  writers: readonly string[],
  member: MemberProcess,
  prefix: string,
): Promise<string[]> {
  const acknowledged: string[] = [];
  let exited = false;
  void member.exit.then(() => (exited = true));
  const hasExited = (): boolean => exited;
  for (let i = 0; i < 20_000 && !hasExited(); i += 1) {
    const key = `${prefix}-${i}`;
    if (await cluster.put(writers[i % writers.length] ?? '', key, key)) acknowledged.push(key);
  }
  return acknowledged;
}

async function findMissingKeys(
  cluster: ProcessCluster,
  name: string,
  keys: readonly string[],
): Promise<readonly string[]> {
  const listing = (await cluster.get(name, ''))?.split('"') ?? [];
  const presentKeys = new Set(listing);
  return keys.filter((key) => !presentKeys.has(`/${key}`));
}

function firstSegmentPath(cluster: ProcessCluster, name: string): string {
  const wal = join(cluster.dataDir(name), 'member', 'wal');
  const [first = ''] = readdirSync(wal)
    .filter((file) => file.endsWith('.wal'))
    .sort();
  return join(wal, first);
}

describe.runIf(canInjectDiskErrors)('one of three members with a failing disk', () => {
  const sharedCluster = ProcessCluster.forSuite(['one', 'two', 'three']);

  /** Restarts member "one" of the shared cluster under strace, which injects `fault` into its system calls. */
  async function injectFault(
    fault: string,
  ): Promise<{ readonly cluster: ProcessCluster; readonly broken: MemberProcess }> {
    const cluster = sharedCluster();
    await cluster.stop('one');
    const [syscall = ''] = fault.split(':');
    const broken = cluster.start('one', ['-e', `trace=${syscall}`, '-e', `inject=${fault}`]);
    for (const name of ['two', 'three']) if (!cluster.isRunning(name)) cluster.start(name);
    await Promise.all(['two', 'three'].map((name) => cluster.waitUntilServing(name)));
    return { cluster, broken };
  }

  it(
    'exits with code 1 on a write error, without losing acknowledged writes',
    async () => {
      const { cluster, broken } = await injectFault('pwrite64:error=EIO:when=40+');

      const acknowledged = await writeUntilExit(cluster, ['two', 'three', 'one'], broken, 'key');

      expect(await broken.exit).toBe(1);
      expect(broken.stderr).toContain(
        `writing the log in ${join(cluster.dataDir('one'), 'member', 'wal')} failed: `,
      );
      expect(broken.stderr).toContain('EIO');
      expect(broken.stderr).toContain('start it again after you have fixed the disk problem');
      expect(acknowledged.length).toBeGreaterThan(5);
      await cluster.waitUntilServing('two');
      expect(await cluster.put('two', 'after', 'it')).toBe(true);
      expect(await findMissingKeys(cluster, 'two', acknowledged)).toEqual([]);

      cluster.start('one');
      await cluster.waitUntilServing('one');
      expect(await findMissingKeys(cluster, 'one', [...acknowledged, 'after'])).toEqual([]);
    },
    timeoutMs,
  );

  it(
    'waits while the disk is full, and resumes when there is space',
    async () => {
      const { cluster, broken: full } = await injectFault('pwrite64:error=ENOSPC:when=40..50');
      const acknowledged: string[] = [];
      const hasLogged = (text: string): boolean => {
        expect(full.child.exitCode, full.stderr).toBeNull();
        return full.stderr.includes(text);
      };

      const write = async (): Promise<void> => {
        const i = acknowledged.length;
        const key = `key-${i}`;
        if (await cluster.put(i % 2 === 0 ? 'two' : 'three', key, key)) acknowledged.push(key);
      };

      while (!hasLogged('disk is full: writes are rejected')) await write();
      // The member with the full disk cannot save these writes, and keeps retrying on its own.
      for (let i = 0; i < 20; i += 1) await write();
      await vi.waitUntil(() => hasLogged('disk has space again'), { timeout: timeoutMs });

      await cluster.waitUntilServing('one');
      // Retry the write, because strace counts calls per thread and may still inject errors into
      // another one.
      await vi.waitUntil(() => cluster.put('one', 'after', 'it'), { timeout: timeoutMs });
      expect(await findMissingKeys(cluster, 'one', [...acknowledged, 'after'])).toEqual([]);
    },
    timeoutMs,
  );
});

// Must run after the tests above, whose members use the same addresses.
describe.runIf(canInjectDiskErrors)('one of three members whose disk is full at startup', () => {
  it(
    'rejects writes with a disk-full error, and still serves reads',
    async () => {
      const cluster = ProcessCluster.forTest(['one', 'two', 'three']);
      const nextSegment = join(cluster.dataDir('one'), 'member', 'wal', 'next.tmp');
      const fault = 'inject=pwrite64:error=ENOSPC';
      // Start the healthy members first, so that one of them leads. A leader with a full disk would
      // transfer leadership, which can lose a write, as in etcd.
      cluster.start('two');
      cluster.start('three');
      await Promise.all(['two', 'three'].map((name) => cluster.waitUntilServing(name)));
      const full = cluster.start('one', ['-P', nextSegment, '-e', 'trace=pwrite64', '-e', fault]);
      await cluster.waitUntilServing('one');
      await vi.waitUntil(() => full.stderr.includes('disk is full: writes are rejected'), {
        timeout: timeoutMs,
      });

      const rejectedWrite = await cluster.putText('one', 'key');
      const acceptedElsewhere = await cluster.put('two', 'key', 'value');

      expect(rejectedWrite).toMatch(/^5\d\d .*(disk|space)/is);
      expect(acceptedElsewhere).toBe(true);
      expect(await cluster.get('one', 'key')).toContain('"value":"value"');
      expect(full.child.exitCode).toBeNull();
    },
    timeoutMs,
  );
});

describe.runIf(canSpawnEtcd2)('starting on an existing data directory', () => {
  async function writeAndStop(): Promise<ProcessCluster> {
    const cluster = ProcessCluster.forTest(['one']);
    const first = cluster.start('one');
    await cluster.waitUntilServing('one');
    for (let i = 0; i < 10; i += 1) await cluster.put('one', `key-${i}`, 'kept');
    await first.stop();
    return cluster;
  }

  it(
    'exits with code 1 and recovery instructions if the middle of the log is corrupt',
    async () => {
      const cluster = await writeAndStop();
      const path = firstSegmentPath(cluster, 'one');
      const bytes = readFileSync(path);
      const offset = bytes.indexOf('/1/key-3');
      bytes.writeUInt8(bytes.readUInt8(offset) ^ 1, offset);
      writeFileSync(path, bytes);

      const restarted = cluster.start('one');

      expect(await restarted.exit).toBe(1);
      expect(restarted.stderr).toContain(`${path} is damaged at offset `);
      expect(restarted.stderr).toContain('delete its data directory, and add it again');
      expect(readFileSync(path).equals(bytes), 'the file is not truncated').toBe(true);
    },
    timeoutMs,
  );

  it(
    'removes a torn tail from the log and keeps every acknowledged write',
    async () => {
      const cluster = await writeAndStop();
      const path = firstSegmentPath(cluster, 'one');
      const bytes = readFileSync(path);
      let end = bytes.length;
      while (bytes[end - 1] === 0) end -= 1;
      bytes.fill('half a record', end, end + 100);
      writeFileSync(path, bytes);

      const restarted = cluster.start('one');
      await cluster.waitUntilServing('one');

      const keys = Array.from({ length: 10 }, (_, i) => `key-${i}`);
      expect(await findMissingKeys(cluster, 'one', keys)).toEqual([]);
      expect(restarted.stderr).toContain('removed an incomplete record from the end of the log');
      expect(readdirSync(join(path, '..')).filter((name) => name.endsWith('.broken'))).toHaveLength(
        1,
      );
    },
    timeoutMs,
  );

  it(
    'exits with code 1 and names the process if another one uses the directory',
    async () => {
      const cluster = ProcessCluster.forTest(['one']);
      const first = cluster.start('one');
      await cluster.waitUntilServing('one');

      const second = cluster.start('one');

      expect(await second.exit).toBe(1);
      expect(second.stderr).toContain(`is in use by process ${first.child.pid ?? 0}`);
    },
    timeoutMs,
  );
});
