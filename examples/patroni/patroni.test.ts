// Tests PostgreSQL with Patroni, which stores its leader lease in etcd. Writes must continue when
// etcd's leader is killed, and the replica must take over with all data when the primary is killed.
//
//     apt-get install patroni postgresql
//     npx vitest run examples/patroni
import { execFile, spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, openSync, readFileSync, readdirSync } from 'node:fs';
import { chown, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'corral/vitest';
import { beforeEach, vi } from 'vitest';

const programs = '/usr/lib/postgresql';
const version = existsSync(programs) ? readdirSync(programs).sort().at(-1) : undefined;
const isInstalled = version !== undefined && existsSync('/usr/bin/patroni');
/** PostgreSQL refuses to run as root, so root runs it as the `postgres` user. */
const owner = /^postgres:[^:]*:(\d+):(\d+)/m.exec(readFileSync('/etc/passwd', 'utf8'));
const identity = userInfo().uid === 0 ? { uid: Number(owner?.[1]), gid: Number(owner?.[2]) } : {};

type Node = {
  readonly patroni: ChildProcess;
  readonly api: string;
  readonly address: string;
  readonly data: string;
};

test.override('spec', { workers: 0 });

beforeEach(({ skip }) => {
  skip(!isInstalled, 'Patroni: apt-get install patroni postgresql');
});

test('survives the loss of both leaders', { timeout: 180_000 }, async ({ cluster }) => {
  const folder = await mkdtemp(join(tmpdir(), 'corral-patroni-'));
  if (identity.uid !== undefined) await chown(folder, identity.uid, identity.gid);
  const { nodes: stores } = await cluster.status();
  const hosts = stores.flatMap(({ clientUrls }) => clientUrls.map((url) => new URL(url).host));
  const nodes = [
    start('pg1', addressOf(1), folder, hosts.join()),
    start('pg2', addressOf(2), folder, hosts.join()),
  ] as const;
  try {
    const leader = await leaderOf(nodes);
    await sql(leader, 'create table accounts (id int)');

    await cluster.kill('leader');
    for (let id = 1; id <= 10; id += 1) await sql(leader, `insert into accounts values (${id})`);
    expect(await leaderOf(nodes)).toBe(leader);

    await kill(leader);
    const next = await leaderOf(nodes.filter((node) => node !== leader));
    expect(await sql(next, 'select count(*) from accounts')).toBe('10');
  } finally {
    for (const node of nodes) await kill(node);
    await rm(folder, { recursive: true, maxRetries: 9 });
  }
});

/** Derives a loopback address from the pid, so that concurrent test runs can all use the default ports. */
function addressOf(node: number): string {
  return `127.${100 + node}.${(process.pid >> 8) & 255}.${process.pid & 255 || 1}`;
}

function start(name: string, address: string, folder: string, hosts: string): Node {
  const data = join(folder, name);
  const log = openSync(`${data}.log`, 'a');
  const patroni = spawn('patroni', [join(import.meta.dirname, 'patroni.yaml')], {
    cwd: folder,
    ...identity,
    stdio: ['ignore', log, log],
    env: {
      PATH: process.env['PATH'],
      PATRONI_NAME: name,
      PATRONI_ETCD3_HOSTS: hosts,
      PATRONI_RESTAPI_LISTEN: `${address}:8008`,
      PATRONI_RESTAPI_CONNECT_ADDRESS: `${address}:8008`,
      PATRONI_POSTGRESQL_LISTEN: `${address}:5432`,
      PATRONI_POSTGRESQL_CONNECT_ADDRESS: `${address}:5432`,
      PATRONI_POSTGRESQL_BIN_DIR: join(programs, version ?? '', 'bin'),
      PATRONI_POSTGRESQL_DATA_DIR: data,
      PATRONI_POSTGRESQL_PGPASS: `${data}.pgpass`,
    },
  });
  closeSync(log);
  return { patroni, address, data, api: `http://${address}:8008` };
}

/** Waits for a primary and, if there is a second node, for a synchronous replica. Returns the primary. */
async function leaderOf(nodes: readonly Node[]): Promise<Node> {
  const answers = async (path: string): Promise<Node | undefined> => {
    const asked = nodes.map(async (node) => {
      const { ok } = await fetch(`${node.api}${path}`).catch(() => ({ ok: false }));
      return ok ? node : undefined;
    });
    return (await Promise.all(asked)).find((node) => node !== undefined);
  };
  return vi.waitFor(
    async () => {
      const leader = await answers('/primary');
      const replica = nodes.length > 1 ? await answers('/synchronous') : leader;
      return replica === undefined
        ? expect.fail('no synchronous replica or primary yet')
        : (leader ?? expect.fail());
    },
    { timeout: 90_000, interval: 200 },
  );
}

async function sql({ address }: Node, text: string): Promise<string> {
  const words = ['-h', address, '-U', 'postgres', '-tAc', text];
  return (await promisify(execFile)('psql', words)).stdout.trim();
}

/** Simulates a crash, so that Patroni cannot release its lease. */
async function kill({ patroni, data }: Node): Promise<void> {
  if (patroni.exitCode !== null || patroni.signalCode !== null) return;
  patroni.kill('SIGKILL');
  await once(patroni, 'exit');
  const file = join(data, 'postmaster.pid');
  if (!existsSync(file)) return;
  const [pid] = readFileSync(file, 'utf8').split('\n');
  // SIGQUIT is PostgreSQL's immediate shutdown. SIGKILL would leak its shared memory.
  process.kill(Number(pid), 'SIGQUIT');
  await vi.waitFor(() => expect(existsSync(file)).toBe(false), { timeout: 30_000 });
}
