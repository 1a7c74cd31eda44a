// Tests what an operator and a supervisor see when a disk fails. Runs real processes, and uses
// strace to inject system errors into one of three members.
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { Machines, canInject, canRun } from './support/processes.js';
import type { Machine } from './support/processes.js';

const patienceMs = 120_000;

/** Writes through `writers` until `member` exits, and returns the acknowledged keys. */
async function writeUntilEnd(
  machines: Machines,
  writers: readonly string[],
  machine: Machine,
  prefix: string,
): Promise<string[]> {
  const acknowledged: string[] = [];
  let ended = false;
  void machine.exit.then(() => (ended = true));
  const isOver = (): boolean => ended;
  for (let i = 0; i < 20_000 && !isOver(); i += 1) {
    const key = `${prefix}-${i}`;
    if (await machines.put(writers[i % writers.length] ?? '', key, key)) acknowledged.push(key);
  }
  return acknowledged;
}

async function missing(
  machines: Machines,
  name: string,
  keys: readonly string[],
): Promise<readonly string[]> {
  const listing = (await machines.get(name, ''))?.split('"') ?? [];
  const there = new Set(listing);
  return keys.filter((key) => !there.has(`/${key}`));
}

function segmentOf(machines: Machines, name: string): string {
  const wal = join(machines.dataDir(name), 'member', 'wal');
  const [first = ''] = readdirSync(wal)
    .filter((file) => file.endsWith('.wal'))
    .sort();
  return join(wal, first);
}

describe.runIf(canInject)('one of three members with a failing disk', () => {
  const shared = Machines.forAll(['one', 'two', 'three']);

  /** Restarts the first member of the shared cluster with an injected disk fault. */
  async function withFault(
    fault: string,
  ): Promise<{ readonly machines: Machines; readonly broken: Machine }> {
    const machines = shared();
    await machines.stop('one');
    const [call = ''] = fault.split(':');
    const broken = machines.start('one', ['-e', `trace=${call}`, '-e', `inject=${fault}`]);
    for (const name of ['two', 'three']) if (!machines.runs(name)) machines.start(name);
    await Promise.all(['two', 'three'].map((name) => machines.serves(name)));
    return { machines, broken };
  }

  it(
    'exits with code 1 and a clear message on a write error, while the others lose nothing',
    async () => {
      const { machines, broken } = await withFault('pwrite64:error=EIO:when=40+');

      const acknowledged = await writeUntilEnd(machines, ['two', 'three', 'one'], broken, 'key');

      expect(await broken.exit).toBe(1);
      expect(broken.stderr).toContain(
        `writing the log in ${join(machines.dataDir('one'), 'member', 'wal')} failed: `,
      );
      expect(broken.stderr).toContain('EIO');
      expect(broken.stderr).toContain('start it again after you have fixed the disk problem');
      expect(acknowledged.length).toBeGreaterThan(5);
      await machines.serves('two');
      expect(await machines.put('two', 'after', 'it')).toBe(true);
      expect(await missing(machines, 'two', acknowledged)).toEqual([]);

      machines.start('one');
      await machines.serves('one');
      expect(await missing(machines, 'one', [...acknowledged, 'after'])).toEqual([]);
    },
    patienceMs,
  );

  it(
    'waits while the disk is full, and resumes when there is space',
    async () => {
      const { machines, broken: full } = await withFault('pwrite64:error=ENOSPC:when=40..50');
      const acknowledged: string[] = [];
      const says = (text: string): boolean => {
        expect(full.child.exitCode, full.stderr).toBeNull();
        return full.stderr.includes(text);
      };

      const write = async (): Promise<void> => {
        const i = acknowledged.length;
        const key = `key-${i}`;
        if (await machines.put(i % 2 === 0 ? 'two' : 'three', key, key)) acknowledged.push(key);
      };

      while (!says('disk is full: writes are refused')) await write();
      // The full member misses these writes, and retries its disk by itself.
      for (let i = 0; i < 20; i += 1) await write();
      await vi.waitUntil(() => says('disk has space again'), { timeout: patienceMs });

      await machines.serves('one');
      // strace counts calls per thread, so another thread may still have failures to come.
      await vi.waitUntil(() => machines.put('one', 'after', 'it'), { timeout: patienceMs });
      expect(await missing(machines, 'one', [...acknowledged, 'after'])).toEqual([]);
    },
    patienceMs,
  );
});

// Must run after the tests above, whose members use the same addresses.
describe.runIf(canInject)('one of three members whose disk is full at startup', () => {
  it(
    'rejects writes with a disk-full error, and still serves reads',
    async () => {
      const machines = Machines.forTest(['one', 'two', 'three']);
      const next = join(machines.dataDir('one'), 'member', 'wal', 'next.tmp');
      const fault = 'inject=pwrite64:error=ENOSPC';
      // Let another member lead. A leader with a full disk transfers leadership, which can lose a
      // write, as in etcd.
      machines.start('two');
      machines.start('three');
      await Promise.all(['two', 'three'].map((name) => machines.serves(name)));
      const full = machines.start('one', ['-P', next, '-e', 'trace=pwrite64', '-e', fault]);
      await machines.serves('one');
      await vi.waitUntil(() => full.stderr.includes('disk is full: writes are refused'), {
        timeout: patienceMs,
      });

      const refused = await machines.putText('one', 'key');
      const elsewhere = await machines.put('two', 'key', 'value');

      expect(refused).toMatch(/^5\d\d .*(disk|space)/is);
      expect(elsewhere).toBe(true);
      expect(await machines.get('one', 'key')).toContain('"value":"value"');
      expect(full.child.exitCode).toBeNull();
    },
    patienceMs,
  );
});

describe.runIf(canRun)('starting on an existing data directory', () => {
  async function stopped(): Promise<Machines> {
    const machines = Machines.forTest(['one']);
    const first = machines.start('one');
    await machines.serves('one');
    for (let i = 0; i < 10; i += 1) await machines.put('one', `key-${i}`, 'kept');
    await first.stop();
    return machines;
  }

  it(
    'exits with code 1 on mid-log corruption, and names the file, the offset and the remedy',
    async () => {
      const machines = await stopped();
      const path = segmentOf(machines, 'one');
      const bytes = readFileSync(path);
      const at = bytes.indexOf('/1/key-3');
      bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at);
      writeFileSync(path, bytes);

      const again = machines.start('one');

      expect(await again.exit).toBe(1);
      expect(again.stderr).toContain(`${path} is damaged at offset `);
      expect(again.stderr).toContain('delete its data directory, and add it again');
      expect(readFileSync(path).equals(bytes), 'the file is not truncated').toBe(true);
    },
    patienceMs,
  );

  it(
    'removes a torn tail, logs that, and keeps every acknowledged write',
    async () => {
      const machines = await stopped();
      const path = segmentOf(machines, 'one');
      const bytes = readFileSync(path);
      let end = bytes.length;
      while (bytes[end - 1] === 0) end -= 1;
      bytes.fill('half a record', end, end + 100);
      writeFileSync(path, bytes);

      const again = machines.start('one');
      await machines.serves('one');

      const keys = Array.from({ length: 10 }, (_, i) => `key-${i}`);
      expect(await missing(machines, 'one', keys)).toEqual([]);
      expect(again.stderr).toContain('removed an incomplete record from the end of the log');
      expect(readdirSync(join(path, '..')).filter((name) => name.endsWith('.broken'))).toHaveLength(
        1,
      );
    },
    patienceMs,
  );

  it(
    'exits with code 1 if another process uses the directory, and names that process',
    async () => {
      const machines = Machines.forTest(['one']);
      const first = machines.start('one');
      await machines.serves('one');

      const second = machines.start('one');

      expect(await second.exit).toBe(1);
      expect(second.stderr).toContain(`is in use by process ${first.child.pid ?? 0}`);
    },
    patienceMs,
  );
});
