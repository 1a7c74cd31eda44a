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

const postgresRoot = '/usr/lib/postgresql';
const version = existsSync(postgresRoot) ? readdirSync(postgresRoot).sort().at(-1) : undefined;
const isInstalled = version !== undefined && existsSync('/usr/bin/patroni');
/** PostgreSQL refuses to run as root. If this test runs as root, it starts Patroni as the `postgres` user. */
const postgresAccount = /^postgres:[^:]*:(\d+):(\d+)/m.exec(readFileSync('/etc/passwd', 'utf8'));
const runAs =
  userInfo().uid === 0
    ? { uid: Number(postgresAccount?.[1]), gid: Number(postgresAccount?.[2]) }
    : {};

type PatroniNode = {
  readonly patroni: ChildProcess;
  readonly apiUrl: string;
  readonly address: string;
  readonly dataDir: string;
};

test.override('spec', { workers: 0 });

beforeEach(({ skip }) => {
  skip(!isInstalled, 'Patroni: apt-get install patroni postgresql');
});

test(
  'PostgreSQL keeps all data when the etcd leader and then the primary are killed',
  { timeout: 180_000 },
  async ({ cluster }) => {
    const dir = await mkdtemp(join(tmpdir(), 'corral-patroni-'));
    if (runAs.uid !== undefined) await chown(dir, runAs.uid, runAs.gid);
    const { nodes: etcdNodes } = await cluster.status();
    const hosts = etcdNodes.flatMap(({ clientUrls }) => clientUrls.map((url) => new URL(url).host));
    const nodes = [
      startPatroni('pg1', loopbackAddress(1), dir, hosts.join()),
      startPatroni('pg2', loopbackAddress(2), dir, hosts.join()),
    ] as const;
    try {
      const primary = await waitForPrimary(nodes);
      await runSql(primary, 'create table accounts (id int)');

      await cluster.kill('leader');
      for (let id = 1; id <= 10; id += 1)
        await runSql(primary, `insert into accounts values (${id})`);
      expect(await waitForPrimary(nodes)).toBe(primary);

      await killPatroni(primary);
      const newPrimary = await waitForPrimary(nodes.filter((node) => node !== primary));
      expect(await runSql(newPrimary, 'select count(*) from accounts')).toBe('10');
    } finally {
      for (const node of nodes) await killPatroni(node);
      await rm(dir, { recursive: true, maxRetries: 9 });
    }
  },
);

/**
 * Returns a loopback address that is derived from the pid, so that concurrent test runs can all use
 * the default ports.
 */
function loopbackAddress(nodeNumber: number): string {
  return `127.${100 + nodeNumber}.${(process.pid >> 8) & 255}.${process.pid & 255 || 1}`;
}

function startPatroni(name: string, address: string, dir: string, hosts: string): PatroniNode {
  const dataDir = join(dir, name);
  const log = openSync(`${dataDir}.log`, 'a');
  const patroni = spawn('patroni', [join(import.meta.dirname, 'patroni.yaml')], {
    cwd: dir,
    ...runAs,
    stdio: ['ignore', log, log],
    env: {
      PATH: process.env['PATH'],
      PATRONI_NAME: name,
      PATRONI_ETCD3_HOSTS: hosts,
      PATRONI_RESTAPI_LISTEN: `${address}:8008`,
      PATRONI_RESTAPI_CONNECT_ADDRESS: `${address}:8008`,
      PATRONI_POSTGRESQL_LISTEN: `${address}:5432`,
      PATRONI_POSTGRESQL_CONNECT_ADDRESS: `${address}:5432`,
      PATRONI_POSTGRESQL_BIN_DIR: join(postgresRoot, version ?? '', 'bin'),
      PATRONI_POSTGRESQL_DATA_DIR: dataDir,
      PATRONI_POSTGRESQL_PGPASS: `${dataDir}.pgpass`,
    },
  });
  closeSync(log);
  return { patroni, address, dataDir, apiUrl: `http://${address}:8008` };
}

/** Waits for a primary and, if there is a second node, for a synchronous replica. Returns the primary. */
async function waitForPrimary(nodes: readonly PatroniNode[]): Promise<PatroniNode> {
  const findNodeByRole = async (path: string): Promise<PatroniNode | undefined> => {
    const checks = nodes.map(async (node) => {
      const { ok } = await fetch(`${node.apiUrl}${path}`).catch(() => ({ ok: false }));
      return ok ? node : undefined;
    });
    return (await Promise.all(checks)).find((node) => node !== undefined);
  };
  return vi.waitFor(
    async () => {
      const primary = await findNodeByRole('/primary');
      const replica = nodes.length > 1 ? await findNodeByRole('/synchronous') : primary;
      return replica === undefined
        ? expect.fail('no synchronous replica or primary yet')
        : (primary ?? expect.fail());
    },
    { timeout: 90_000, interval: 200 },
  );
}

async function runSql({ address }: PatroniNode, query: string): Promise<string> {
  const args = ['-h', address, '-U', 'postgres', '-tAc', query];
  return (await promisify(execFile)('psql', args)).stdout.trim();
}

/** Kills Patroni and PostgreSQL as in a crash, so that Patroni cannot release its lease. */
async function killPatroni({ patroni, dataDir }: PatroniNode): Promise<void> {
  if (patroni.exitCode !== null || patroni.signalCode !== null) return;
  patroni.kill('SIGKILL');
  await once(patroni, 'exit');
  const pidFile = join(dataDir, 'postmaster.pid');
  if (!existsSync(pidFile)) return;
  const [pid] = readFileSync(pidFile, 'utf8').split('\n');
  // SIGQUIT is PostgreSQL's immediate shutdown. SIGKILL would leak its shared memory.
  process.kill(Number(pid), 'SIGQUIT');
  await vi.waitFor(() => expect(existsSync(pidFile)).toBe(false), { timeout: 30_000 });
}
