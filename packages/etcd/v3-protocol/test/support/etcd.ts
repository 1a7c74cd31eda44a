// Starts a real etcd on loopback, if one is installed, and calls it over gRPC and its JSON gateway.
import { spawn, spawnSync } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect } from 'node:http2';
import type { ClientHttp2Session, IncomingHttpHeaders } from 'node:http2';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { freePorts } from '@corral/kit/testing';

/**
 * The environment for etcd and etcdctl. It omits the developer's etcd settings, and removes this
 * repository's programs from PATH.
 */
const env = {
  PATH: (process.env['PATH'] ?? '')
    .split(':')
    .filter((dir) => !dir.includes('node_modules'))
    .join(':'),
  ETCDCTL_API: '3',
};

/** The reason why tests cannot use a real etcd, or undefined if etcd and etcdctl are installed. */
export const etcdMissingReason = ['etcd --version', 'etcdctl version']
  .filter((command) => spawnSync(command, { shell: true, env }).status !== 0)
  .map((command) => `no program "${command.split(' ')[0] ?? ''}" is installed`)[0];

/** Runs the real etcdctl and returns its output. Throws if it fails. */
export function etcdctl(...args: readonly string[]): string {
  const { status, stdout, stderr } = spawnSync('etcdctl', args, { env, encoding: 'utf8' });
  if (status !== 0) throw new Error(`etcdctl ${args.join(' ')}: ${stderr}`);
  return stdout;
}

export type GrpcResult = {
  readonly status: number;
  readonly message: string;
  readonly messages: readonly Buffer[];
};

export class RealEtcd implements AsyncDisposable {
  readonly url: string;
  readonly #process: ChildProcess;
  readonly #session: ClientHttp2Session;
  readonly #dir: string;

  private constructor(url: string, process: ChildProcess, dir: string) {
    this.url = url;
    this.#process = process;
    this.#dir = dir;
    this.#session = connect(url);
  }

  /** Starts etcd with a new data directory, or with the existing one at `dataDir`. */
  static async start(dataDir?: string): Promise<RealEtcd> {
    const dir = mkdtempSync(join(tmpdir(), 'etcd3-'));
    const [clientPort = 0, peerPort = 0] = await freePorts(2);
    const url = `http://127.0.0.1:${clientPort}`;
    const peerUrl = `http://127.0.0.1:${peerPort}`;
    const flags = {
      name: 'n1',
      'data-dir': dataDir ?? join(dir, 'data'),
      'listen-client-urls': url,
      'advertise-client-urls': url,
      'listen-peer-urls': peerUrl,
      'initial-advertise-peer-urls': peerUrl,
      'initial-cluster': `n1=${peerUrl}`,
      'log-level': 'error',
    };
    const args = Object.entries(flags).flatMap(([name, value]) => [`--${name}`, value]);
    const child = spawn('etcd', [...args, '--unsafe-no-fsync'], { stdio: 'ignore', env });
    const isHealthy = async (): Promise<true | undefined> => {
      const response = await fetch(`${url}/health`).catch(() => undefined);
      return response?.ok === true ? true : undefined;
    };
    await poll(isHealthy, { clock: systemClock, timeoutMs: 30_000, what: 'a healthy etcd' });
    return new RealEtcd(url, child, dir);
  }

  async json(path: string, body: string): Promise<{ status: number; text: string }> {
    const response = await fetch(this.url + path, { method: 'POST', body });
    return { status: response.status, text: await response.text() };
  }

  /** Sends one request message, and returns the status and all response messages. */
  async grpc(path: string, request: Uint8Array): Promise<GrpcResult> {
    const stream = this.#session.request({
      ':method': 'POST',
      ':path': path,
      'content-type': 'application/grpc',
      te: 'trailers',
    });
    let headers: IncomingHttpHeaders = {};
    const chunks: Buffer[] = [];
    stream.on('response', (responseHeaders) => (headers = { ...headers, ...responseHeaders }));
    stream.on(
      'trailers',
      (trailers: IncomingHttpHeaders) => (headers = { ...headers, ...trailers }),
    );
    stream.on('data', (chunk: Buffer) => chunks.push(chunk));
    const prefix = Buffer.alloc(5);
    prefix.writeUInt32BE(request.length, 1);
    stream.end(Buffer.concat([prefix, request]));
    await once(stream, 'close');
    return {
      status: Number(headers['grpc-status']),
      message: decodeURIComponent([headers['grpc-message']].flat()[0] ?? ''),
      messages: splitMessages(Buffer.concat(chunks)),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#session.destroy();
    if (this.#process.exitCode === null) {
      const exited = once(this.#process, 'exit');
      this.#process.kill();
      await exited;
    }
    rmSync(this.#dir, { recursive: true, force: true });
  }
}

function splitMessages(bytes: Buffer): Buffer[] {
  const messages: Buffer[] = [];
  for (let offset = 0; offset < bytes.length;) {
    const end = offset + 5 + bytes.readUInt32BE(offset + 1);
    messages.push(bytes.subarray(offset + 5, end));
    offset = end;
  }
  return messages;
}
