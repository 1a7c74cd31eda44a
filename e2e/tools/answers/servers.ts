// The servers that are compared: a real etcd and Corral's, each a new cluster of one with the same flags, and the
// cluster of a bare `corral up`.
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { sendRawRequest } from '@corral/etcd-client/testing';
import { poll, systemClock } from '@corral/kit';
import { freePorts } from '@corral/kit/testing';
import { DefaultCluster, bins } from '../../support/default-cluster.js';
import type { Line } from './script.js';

type Running = AsyncDisposable & { readonly url: string };

export type Server = {
  readonly name: string;
  /** A new one, without keys, that is ready for these requests. */
  readonly start: (lines: readonly Line[]) => Promise<Running>;
};

export const realEtcd = (file: string): Server => ({ name: file, start: () => startMember(file) });

export const ourServers = {
  etcd: { name: "Corral's etcd", start: () => startMember(join(bins, 'etcd')) },
  cluster: { name: 'default cluster', start: startCluster },
} as const satisfies Readonly<Record<string, Server>>;

/** Requests go to the printed address of the leader, since the one member that it is compared with leads too. */
async function startCluster(lines: readonly Line[]): Promise<Running> {
  const cluster = await DefaultCluster.up();
  try {
    const { nodes, leader } = await cluster.status();
    const node = nodes.find(({ name }) => name === leader);
    const url = cluster.urls.find((one) => node?.doorUrls?.includes(one));
    if (url === undefined) throw new Error('corral up printed no address of the leader');
    if (lines.some(({ text }) => text.startsWith('memberAdd') && text.includes('isLearner'))) {
      const what = 'the cluster to accept new members';
      const options = { what, timeoutMs: 60_000, clock: systemClock };
      await poll(() => acceptsMembers(url, node?.peerUrls ?? []), options);
    }
    return { url, [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose]() };
  } catch (error) {
    await cluster[Symbol.asyncDispose]();
    throw error;
  }
}

/** Like etcd, it does once all members have been connected for some seconds. A URL that is in use changes nothing. */
async function acceptsMembers(url: string, peerURLs: readonly string[]): Promise<true | undefined> {
  const request = { method: 'POST', path: '/v3/cluster/member/add' };
  const { body } = await sendRawRequest(url, { ...request, body: JSON.stringify({ peerURLs }) });
  return body.includes('unhealthy cluster') ? undefined : true;
}

async function startMember(file: string): Promise<Running> {
  const folder = mkdtempSync(join(tmpdir(), 'corral-answers-'));
  const [clientPort = 0, peerPort = 0] = await freePorts(2);
  const url = `http://127.0.0.1:${clientPort}`;
  const peerUrl = `http://127.0.0.1:${peerPort}`;
  const flags = {
    name: 'one',
    'data-dir': join(folder, 'data'),
    'listen-client-urls': url,
    'advertise-client-urls': url,
    'listen-peer-urls': peerUrl,
    'initial-advertise-peer-urls': peerUrl,
    'initial-cluster': `one=${peerUrl}`,
    // It elects itself, which needs no second.
    'heartbeat-interval': '10',
    'election-timeout': '50',
    'bcrypt-cost': '4',
  };
  const all = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
  const env = { PATH: process.env['PATH'] };
  const child = spawn(file, [...all, '--unsafe-no-fsync'], { env, stdio: 'ignore' });
  const end = async (): Promise<void> => {
    const gone = once(child, 'exit');
    if (child.exitCode === null && child.kill('SIGKILL')) await gone;
    rmSync(folder, { recursive: true, force: true });
  };
  try {
    const what = `${file} to be ready`;
    await poll(() => isReady(url, child), { what, timeoutMs: 60_000, clock: systemClock });
  } catch (error) {
    await end();
    throw error;
  }
  return { url, [Symbol.asyncDispose]: end };
}

async function isReady(url: string, child: ChildProcess): Promise<true | undefined> {
  if (child.exitCode !== null) throw new Error(`the member ended with ${child.exitCode}`);
  try {
    const { status } = await sendRawRequest(url, { method: 'GET', path: '/health' });
    // etcd is healthy before it has decided the cluster's version, and until then it refuses a downgrade differently.
    const { body } = await sendRawRequest(url, { method: 'GET', path: '/version' });
    return status === 200 && /"etcdcluster":"\d/.test(body) ? true : undefined;
  } catch {
    return undefined;
  }
}
