// Starts single-member servers for comparison tests: ours as a separate process, and the real etcd
// if it is installed.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { freePorts, reportNotTested } from '@corral/kit/testing';
import { HttpTransport } from '../../src/http-transport.js';

export const realEtcd = '/usr/bin/etcd';
export const realEtcdctl = '/usr/bin/etcdctl';
export const corralEtcd2 = join(import.meta.dirname, '../../../../../node_modules/.bin/etcd2');
/** Corral's server in the mode that imitates etcd 3.6, which serves no v2 API. */
export const corralEtcd3 = join(corralEtcd2, '../etcd');

/** Whether all `programs` exist. Logs the missing ones in one line. */
export function areInstalled(...programs: readonly string[]): boolean {
  const missing = programs.filter((program) => !existsSync(program));
  if (missing.length > 0)
    reportNotTested(`etcd-client: no ${missing.join(', ')} here, not compared`);
  return missing.length === 0;
}

export type RunningServer = {
  readonly clientUrl: string;
  /** The HTTPS client URL, which is served only if the server was started with TLS files. */
  readonly secureUrl: string;
  readonly peerUrl: string;
  readonly memberId: string;
  stop(): Promise<void>;
};

/** Paths of the server's certificate and key, and of the CA for client certificates. */
export type ServerTls = { readonly cert: string; readonly key: string; readonly ca: string };

const v2MembersRequest = { method: 'GET', path: '/v2/members' } as const;
const v3MembersRequest = { method: 'POST', path: '/v3/cluster/member/list', body: '{}' } as const;

/** Starts one member named `m1` and resolves when it is healthy. */
export async function startServer(
  program: string,
  tls?: ServerTls,
  flags: readonly string[] = [],
): Promise<RunningServer> {
  const dir = mkdtempSync(join(tmpdir(), 'corral-etcd-'));
  const [clientPort, peerPort, securePort] = await freePorts(3);
  const clientUrl = `http://127.0.0.1:${clientPort ?? 0}`;
  const peerUrl = `http://127.0.0.1:${peerPort ?? 0}`;
  const secureUrl = `https://127.0.0.1:${securePort ?? 0}`;
  const clientUrls = tls === undefined ? clientUrl : `${clientUrl},${secureUrl}`;
  const args = ['--name', 'm1', '--data-dir', join(dir, 'data')];
  args.push('--listen-client-urls', clientUrls, '--advertise-client-urls', clientUrls);
  args.push('--listen-peer-urls', peerUrl, '--initial-advertise-peer-urls', peerUrl);
  args.push('--initial-cluster', `m1=${peerUrl}`);
  // Shorten the election timeout, so that the single member does not wait a second before it elects
  // itself.
  args.push('--heartbeat-interval', '10', '--election-timeout', '50');
  if (program === realEtcd) args.push('--enable-v2', '--unsafe-no-fsync');
  else if (program !== corralEtcd3) args.push('--enable-v3');
  args.push(...flags);
  if (tls !== undefined) {
    args.push('--cert-file', tls.cert, '--key-file', tls.key);
    args.push('--client-cert-auth', '--trusted-ca-file', tls.ca);
  }
  const lacksV2 = program === corralEtcd3 || flags.includes('--enable-v2=false');
  const child = spawn(program, args, { stdio: 'ignore', env: { PATH: process.env['PATH'] } });
  const exited = once(child, 'exit');
  const connections = new HttpTransport();
  const stop = async (): Promise<void> => {
    connections.close();
    child.kill('SIGKILL');
    await exited;
    rmSync(dir, { recursive: true, force: true });
  };
  try {
    const memberId = await poll(
      async () => {
        // Wait until the member lists its client URL. /health is not enough, because it succeeds
        // slightly earlier.
        const request = lacksV2 ? v3MembersRequest : v2MembersRequest;
        const result = await connections.exchange(clientUrl, { ...request, timeoutMs: 1_000 });
        if (!result.ok || !result.answer.body.includes(clientUrl)) return undefined;
        const id = /"id":"([0-9a-f]+)"/i.exec(result.answer.body)?.[1];
        return id !== undefined && request === v3MembersRequest ? BigInt(id).toString(16) : id;
      },
      { clock: systemClock, what: `${program} to publish its address`, timeoutMs: 30_000 },
    );
    // Setting the cluster version takes a v2 index, so it must not happen during a test.
    await poll(
      async () => {
        const request = { method: 'GET', path: '/version', timeoutMs: 1_000 } as const;
        const result = await connections.exchange(clientUrl, request);
        if (!result.ok) return undefined;
        const versions = JSON.parse(result.answer.body) as Record<
          'etcdserver' | 'etcdcluster',
          string
        >;
        return versions.etcdcluster === versions.etcdserver.replace(/\d+$/, '0') || undefined;
      },
      { clock: systemClock, what: `${program} to set the cluster version`, timeoutMs: 30_000 },
    );
    return { clientUrl, secureUrl, peerUrl, memberId, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}
