// Starts the three servers that `npx nx answers` compares: a real etcd, Corral's etcd, and
// Corral's default cluster. The first two each run as a new single-member cluster with the same
// flags.
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { sendRawRequest } from '@corral/etcd-client/testing';
import { poll, systemClock } from '@corral/kit';
import { freePorts } from '@corral/kit/testing';
import { DefaultCluster, binDir } from '../../support/default-cluster.js';
import type { ScriptLine } from './script.js';

type RunningServer = AsyncDisposable & { readonly url: string };

export type Server = {
  readonly name: string;
  /** Whether `corral up` boots it. */
  readonly isCluster?: boolean;
  /** Starts an empty server that is ready to handle the given script. */
  readonly start: (lines: readonly ScriptLine[]) => Promise<RunningServer>;
};

export const realEtcd = (binary: string): Server => ({
  name: binary,
  start: () => startMember(binary),
});

/** `flags` are those of `corral up`. */
export const corralCluster = (...flags: readonly string[]): Server => ({
  name: flags.length === 0 ? 'default cluster' : `corral up ${flags.join(' ')}`,
  isCluster: true,
  start: (lines) => startCluster(lines, flags),
});

export const corralServers = {
  etcd: { name: "Corral's etcd", start: () => startMember(join(binDir, 'etcd')) },
  cluster: corralCluster(),
} as const satisfies Readonly<Record<string, Server>>;

/** Returns the leader's URL, because the single-member reference etcd is also a leader. */
async function startCluster(
  lines: readonly ScriptLine[],
  flags: readonly string[],
): Promise<RunningServer> {
  const cluster = await DefaultCluster.up('process', ...flags);
  try {
    const { nodes, leader } = await cluster.status();
    const node = nodes.find(({ name }) => name === leader);
    const url = cluster.urls.find((endpoint) => node?.doorUrls?.includes(endpoint));
    if (url === undefined) throw new Error('corral up printed no address of the leader');
    if (lines.some(({ text }) => text.startsWith('memberAdd') && text.includes('isLearner'))) {
      const description = 'the cluster to accept new members';
      const options = { what: description, timeoutMs: 60_000, clock: systemClock };
      await poll(() => acceptsMembers(url, node?.peerUrls ?? []), options);
    }
    return { url, [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose]() };
  } catch (error) {
    await cluster[Symbol.asyncDispose]();
    throw error;
  }
}

/**
 * Like etcd, Corral accepts new members only after all members have been connected for a few
 * seconds. The probe uses a peer URL that is already taken, so it never adds a member.
 */
async function acceptsMembers(url: string, peerURLs: readonly string[]): Promise<true | undefined> {
  const request = { method: 'POST', path: '/v3/cluster/member/add' };
  const { body } = await sendRawRequest(url, { ...request, body: JSON.stringify({ peerURLs }) });
  return body.includes('unhealthy cluster') ? undefined : true;
}

async function startMember(binary: string): Promise<RunningServer> {
  const tempDir = mkdtempSync(join(tmpdir(), 'corral-answers-'));
  const [clientPort = 0, peerPort = 0] = await freePorts(2);
  const url = `http://127.0.0.1:${clientPort}`;
  const peerUrl = `http://127.0.0.1:${peerPort}`;
  const flags = {
    name: 'one',
    'data-dir': join(tempDir, 'data'),
    'listen-client-urls': url,
    'advertise-client-urls': url,
    'listen-peer-urls': peerUrl,
    'initial-advertise-peer-urls': peerUrl,
    'initial-cluster': `one=${peerUrl}`,
    // Shorten the election timeout, so that the single member elects itself without waiting a second.
    'heartbeat-interval': '10',
    'election-timeout': '50',
    'bcrypt-cost': '4',
  };
  const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
  const env = { PATH: process.env['PATH'] };
  const child = spawn(binary, [...args, '--unsafe-no-fsync'], { env, stdio: 'ignore' });
  const stop = async (): Promise<void> => {
    const exited = once(child, 'exit');
    if (child.exitCode === null && child.kill('SIGKILL')) await exited;
    rmSync(tempDir, { recursive: true, force: true });
  };
  try {
    const description = `${binary} to be ready`;
    await poll(() => isReady(url, child), {
      what: description,
      timeoutMs: 60_000,
      clock: systemClock,
    });
  } catch (error) {
    await stop();
    throw error;
  }
  return { url, [Symbol.asyncDispose]: stop };
}

async function isReady(url: string, child: ChildProcess): Promise<true | undefined> {
  if (child.exitCode !== null) throw new Error(`the member exited with ${child.exitCode}`);
  try {
    const { status } = await sendRawRequest(url, { method: 'GET', path: '/health' });
    // Also wait for the cluster version. etcd reports healthy before it has decided the version,
    // and until then it rejects a downgrade with a different error.
    const { body } = await sendRawRequest(url, { method: 'GET', path: '/version' });
    return status === 200 && /"etcdcluster":"\d/.test(body) ? true : undefined;
  } catch {
    return undefined;
  }
}
