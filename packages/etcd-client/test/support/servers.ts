// Real one-member servers for comparisons: ours as a process of its own, and etcd's where installed.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { freePorts } from '@corral/kit/testing';
import { Connections } from '../../src/request.js';

export const realEtcd = '/usr/bin/etcd';
export const realEtcdctl = '/usr/bin/etcdctl';
export const ourEtcd = join(import.meta.dirname, '../../../../node_modules/.bin/etcd2');
/** As etcd 3.6, it serves no v2 API. */
export const ourNewerEtcd = join(ourEtcd, '../etcd');

/** What is missing on this machine, said once. */
export function installed(...programs: readonly string[]): boolean {
  const missing = programs.filter((program) => !existsSync(program));
  if (missing.length > 0) console.log(`etcd-client: no ${missing.join(', ')} here, not compared`);
  return missing.length === 0;
}

export type RunningServer = {
  readonly clientUrl: string;
  /** With certificates, where it has any. */
  readonly secureUrl: string;
  readonly peerUrl: string;
  readonly memberId: string;
  stop(): Promise<void>;
};

/** Files of a certificate for the server, its key, and the CA of its clients. */
export type ServerTls = { readonly cert: string; readonly key: string; readonly ca: string };

const membersOfV2 = { method: 'GET', path: '/v2/members' } as const;
const membersOfV3 = { method: 'POST', path: '/v3/cluster/member/list', body: '{}' } as const;

/** Starts one member named `m1` and resolves when it is healthy. */
export async function startServer(
  program: string,
  tls?: ServerTls,
  flags: readonly string[] = [],
): Promise<RunningServer> {
  const dir = mkdtempSync(join(tmpdir(), 'corral-etcd-'));
  const [client, peer, secure] = await freePorts(3);
  const clientUrl = `http://127.0.0.1:${client ?? 0}`;
  const peerUrl = `http://127.0.0.1:${peer ?? 0}`;
  const secureUrl = `https://127.0.0.1:${secure ?? 0}`;
  const clientUrls = tls === undefined ? clientUrl : `${clientUrl},${secureUrl}`;
  const words = ['--name', 'm1', '--data-dir', join(dir, 'data')];
  words.push('--listen-client-urls', clientUrls, '--advertise-client-urls', clientUrls);
  words.push('--listen-peer-urls', peerUrl, '--initial-advertise-peer-urls', peerUrl);
  words.push('--initial-cluster', `m1=${peerUrl}`);
  // It elects itself, which needs no second.
  words.push('--heartbeat-interval', '10', '--election-timeout', '50');
  if (program === realEtcd) words.push('--enable-v2', '--unsafe-no-fsync');
  else if (program !== ourNewerEtcd) words.push('--enable-v3');
  words.push(...flags);
  if (tls !== undefined) {
    words.push('--cert-file', tls.cert, '--key-file', tls.key);
    words.push('--client-cert-auth', '--trusted-ca-file', tls.ca);
  }
  const lacksV2 = program === ourNewerEtcd || flags.includes('--enable-v2=false');
  const child = spawn(program, words, { stdio: 'ignore', env: { PATH: process.env['PATH'] } });
  const exited = once(child, 'exit');
  const connections = new Connections();
  const stop = async (): Promise<void> => {
    connections.close();
    child.kill('SIGKILL');
    await exited;
    rmSync(dir, { recursive: true, force: true });
  };
  try {
    const memberId = await poll(
      async () => {
        // A member is healthy a moment before it has published where clients find it.
        const request = lacksV2 ? membersOfV3 : membersOfV2;
        const result = await connections.exchange(clientUrl, { ...request, timeoutMs: 1_000 });
        if (!result.ok || !result.answer.body.includes(clientUrl)) return undefined;
        const id = /"id":"([0-9a-f]+)"/i.exec(result.answer.body)?.[1];
        return id !== undefined && request === membersOfV3 ? BigInt(id).toString(16) : id;
      },
      { clock: systemClock, what: `${program} to publish its address`, timeoutMs: 30_000 },
    );
    return { clientUrl, secureUrl, peerUrl, memberId, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}
