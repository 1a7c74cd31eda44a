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

/** Excludes the developer's etcd settings and this repository's own programs. */
const env = {
  PATH: (process.env['PATH'] ?? '')
    .split(':')
    .filter((folder) => !folder.includes('node_modules'))
    .join(':'),
  ETCDCTL_API: '3',
};

/** Undefined if a real etcd and etcdctl are installed. */
export const noEtcd = ['etcd --version', 'etcdctl version']
  .filter((command) => spawnSync(command, { shell: true, env }).status !== 0)
  .map((command) => `no program "${command.split(' ')[0] ?? ''}" is installed`)[0];

/** Runs the real etcdctl and returns its output. Throws if it fails. */
export function etcdctl(...words: readonly string[]): string {
  const { status, stdout, stderr } = spawnSync('etcdctl', words, { env, encoding: 'utf8' });
  if (status !== 0) throw new Error(`etcdctl ${words.join(' ')}: ${stderr}`);
  return stdout;
}

export type GrpcAnswer = {
  readonly status: number;
  readonly message: string;
  readonly messages: readonly Buffer[];
};

export class RealEtcd implements AsyncDisposable {
  readonly url: string;
  readonly #process: ChildProcess;
  readonly #session: ClientHttp2Session;
  readonly #folder: string;

  private constructor(url: string, process: ChildProcess, folder: string) {
    this.url = url;
    this.#process = process;
    this.#folder = folder;
    this.#session = connect(url);
  }

  /** `dataDir` is an existing data directory to use instead of a new one. */
  static async start(dataDir?: string): Promise<RealEtcd> {
    const folder = mkdtempSync(join(tmpdir(), 'etcd3-'));
    const [client = 0, peer = 0] = await freePorts(2);
    const url = `http://127.0.0.1:${client}`;
    const peerUrl = `http://127.0.0.1:${peer}`;
    const flags = {
      name: 'n1',
      'data-dir': dataDir ?? join(folder, 'data'),
      'listen-client-urls': url,
      'advertise-client-urls': url,
      'listen-peer-urls': peerUrl,
      'initial-advertise-peer-urls': peerUrl,
      'initial-cluster': `n1=${peerUrl}`,
      'log-level': 'error',
    };
    const list = Object.entries(flags).flatMap(([name, value]) => [`--${name}`, value]);
    const child = spawn('etcd', [...list, '--unsafe-no-fsync'], { stdio: 'ignore', env });
    const isHealthy = async (): Promise<true | undefined> => {
      const response = await fetch(`${url}/health`).catch(() => undefined);
      return response?.ok === true ? true : undefined;
    };
    await poll(isHealthy, { clock: systemClock, timeoutMs: 30_000, what: 'a healthy etcd' });
    return new RealEtcd(url, child, folder);
  }

  /** Posts to a gateway path and returns the response. */
  async json(path: string, body: string): Promise<{ status: number; text: string }> {
    const response = await fetch(this.url + path, { method: 'POST', body });
    return { status: response.status, text: await response.text() };
  }

  /** Sends one request message, and returns the status and all response messages. */
  async grpc(path: string, request: Uint8Array): Promise<GrpcAnswer> {
    const stream = this.#session.request({
      ':method': 'POST',
      ':path': path,
      'content-type': 'application/grpc',
      te: 'trailers',
    });
    let headers: IncomingHttpHeaders = {};
    const chunks: Buffer[] = [];
    stream.on('response', (head) => (headers = { ...headers, ...head }));
    stream.on(
      'trailers',
      (trailers: IncomingHttpHeaders) => (headers = { ...headers, ...trailers }),
    );
    stream.on('data', (chunk: Buffer) => chunks.push(chunk));
    const head = Buffer.alloc(5);
    head.writeUInt32BE(request.length, 1);
    stream.end(Buffer.concat([head, request]));
    await once(stream, 'close');
    return {
      status: Number(headers['grpc-status']),
      message: decodeURIComponent([headers['grpc-message']].flat()[0] ?? ''),
      messages: messagesOf(Buffer.concat(chunks)),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#session.destroy();
    if (this.#process.exitCode === null) {
      const exited = once(this.#process, 'exit');
      this.#process.kill();
      await exited;
    }
    rmSync(this.#folder, { recursive: true, force: true });
  }
}

function messagesOf(bytes: Buffer): Buffer[] {
  const messages: Buffer[] = [];
  for (let at = 0; at < bytes.length;) {
    const end = at + 5 + bytes.readUInt32BE(at + 1);
    messages.push(bytes.subarray(at + 5, end));
    at = end;
  }
  return messages;
}
