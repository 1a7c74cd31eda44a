// Minimal etcd clients without retries or failover. Each request goes to one member exactly once,
// and reports the member's response or the connection error.
import { Agent, request } from 'node:http';
import { Client, Metadata, credentials, status } from '@grpc/grpc-js';
import type { ClientDuplexStream, ServiceError, StatusObject } from '@grpc/grpc-js';
import { rpcs } from '@corral/v3-protocol';
import { systemClock } from '@corral/kit';

/** `result` is `ok` or an error message. The times are from `systemClock`. */
export type RequestResult = {
  readonly result: string;
  readonly startedAt: number;
  readonly endedAt: number;
  /** The key that the request tried to write. It is set only for v3 puts. */
  readonly key?: string;
};

export type Operation = 'put' | 'read';

/** A client with its own connection. */
export interface ProbeClient {
  /** Sends one request. Only v3 clients support `key`, which overrides the default key. */
  send(key?: string): Promise<RequestResult>;
  close(): void;
}

/** Longer than any server-side timeout, even one that starts after the longest outage has ended. */
const requestTimeoutMs = 25_000;
const passThrough = (bytes: Buffer): Buffer => bytes;

export function createV3Client(url: string, operation: Operation, defaultKey: string): ProbeClient {
  const client = connect(url);
  const send = (key: string): Promise<ServiceError | undefined> =>
    operation === 'put'
      ? call(client, rpcs.put.path, rpcs.put.request.encode({ key, value: 'v' }))
      : call(client, rpcs.range.path, rpcs.range.request.encode({ key }));
  return {
    send: async (key = defaultKey) => {
      const response = await timeRequest(async () => {
        const error = await send(key);
        return error === undefined ? 'ok' : formatGrpcStatus(error);
      });
      return operation === 'put' ? { ...response, key } : response;
    },
    close: () => client.close(),
  };
}

/** Uses quorum reads, to match the linearizable reads of the v3 API. */
export function createV2Client(url: string, operation: Operation, key: string): ProbeClient {
  const agent = new Agent({ keepAlive: true });
  const isPut = operation === 'put';
  const target = `${url}/v2/keys/${key}${isPut ? '' : '?quorum=true'}`;
  const send = (): Promise<string> =>
    new Promise((resolve) => {
      const httpRequest = request(target, {
        method: isPut ? 'PUT' : 'GET',
        headers: { 'content-type': 'application/x-www-form-urlencoded' },
        agent,
        timeout: requestTimeoutMs,
      });
      httpRequest.on('timeout', () => {
        resolve('no answer');
        httpRequest.destroy();
      });
      httpRequest.on('error', () => resolve('connection lost'));
      httpRequest.on('response', (response) => {
        let text = '';
        response.setEncoding('utf8');
        response.on('data', (chunk: string) => (text += chunk));
        response.on('error', () => resolve('connection lost'));
        response.on('end', () => resolve(formatHttpResponse(response.statusCode ?? 0, text)));
      });
      httpRequest.end(isPut ? 'value=v' : undefined);
    });
  return { send: () => timeRequest(send), close: () => agent.destroy() };
}

/** Watches a key that never changes, until the stream ends or `signal` aborts. */
export function watchIdleKey(
  url: string,
  { requiresLeader, signal }: { readonly requiresLeader: boolean; readonly signal: AbortSignal },
): Promise<RequestResult> {
  const metadata = new Metadata();
  if (requiresLeader) metadata.set('hasleader', 'true');
  const firstMessage = rpcs.watch.request.encode({ createRequest: { key: 'silent' } });
  return timeRequest(() =>
    runStream(url, { path: rpcs.watch.path, firstMessage, metadata, signal }, () => false),
  );
}

/** Attaches `key` to the new lease, and returns the lease's ID. */
export async function grantLease(url: string, ttlSeconds: number, key: string): Promise<bigint> {
  const client = connect(url);
  const id = BigInt(Math.ceil(systemClock.wallTime()));
  const { leaseGrant, put } = rpcs;
  const error =
    (await call(client, leaseGrant.path, leaseGrant.request.encode({ ttl: ttlSeconds, id }))) ??
    (await call(client, put.path, put.request.encode({ key, value: 'v', lease: id })));
  client.close();
  if (error !== undefined) throw error;
  return id;
}

/**
 * Also returns false if the request fails. Unless `isLinearizable` is set, the member reads its
 * local state, which works without a leader.
 */
export async function hasKey(url: string, key: string, isLinearizable = false): Promise<boolean> {
  const { path, request, response } = rpcs.range;
  const client = connect(url);
  const message = request.encode({ key, serializable: !isLinearizable });
  const responseBytes = await new Promise<Buffer | undefined>((resolve) => {
    client.makeUnaryRequest(path, passThrough, passThrough, message, (_, bytes) => resolve(bytes));
  });
  client.close();
  return responseBytes !== undefined && response.decode(responseBytes).kvs.length > 0;
}

/** Sends one keep-alive over a stream, as etcd's clients do. */
export function renewLease(url: string, id: bigint, signal: AbortSignal): Promise<RequestResult> {
  const { path, request, response } = rpcs.leaseKeepAlive;
  const options = { path, firstMessage: request.encode({ id }), metadata: new Metadata(), signal };
  return timeRequest(async () => {
    let ttl = 0;
    const streamResult = await runStream(url, options, (message) => {
      ttl = response.decode(message).ttl;
      return true;
    });
    return streamResult === 'ok' && ttl === 0 ? 'lease not found' : streamResult;
  });
}

type StreamOptions = {
  readonly path: string;
  readonly firstMessage: Buffer;
  readonly metadata: Metadata;
  readonly signal: AbortSignal;
};

/**
 * Opens a stream and sends one message. Returns `ok` once `isDone` accepts a response, `silent` if
 * `signal` aborts first, or else the status that ended the stream.
 */
export function runStream(
  url: string,
  { path, firstMessage, metadata, signal }: StreamOptions,
  isDone: (message: Buffer) => boolean,
): Promise<string> {
  const client = connect(url);
  const stream: ClientDuplexStream<Buffer, Buffer> = client.makeBidiStreamRequest(
    path,
    passThrough,
    passThrough,
    metadata,
  );
  return new Promise<string>((resolve) => {
    // Ignore the error event, because the status event also reports why the stream ended.
    stream.on('error', () => undefined);
    stream.on('status', (streamStatus: StatusObject) => resolve(formatGrpcStatus(streamStatus)));
    stream.on('data', (message: Buffer) => {
      if (isDone(message)) resolve('ok');
    });
    signal.addEventListener('abort', () => resolve('silent'), { once: true });
    stream.write(firstMessage);
  }).finally(() => {
    stream.cancel();
    client.close();
  });
}

function call(client: Client, path: string, message: Buffer): Promise<ServiceError | undefined> {
  const deadline = new Date(systemClock.wallTime() + requestTimeoutMs);
  return new Promise((resolve) => {
    client.makeUnaryRequest(path, passThrough, passThrough, message, { deadline }, (error) => {
      resolve(error ?? undefined);
    });
  });
}

function connect(url: string): Client {
  return new Client(new URL(url).host, credentials.createInsecure(), {
    'grpc.enable_retries': 0,
    'grpc.use_local_subchannel_pool': 1,
  });
}

async function timeRequest(run: () => Promise<string>): Promise<RequestResult> {
  const startedAt = systemClock.now();
  return { result: await run(), startedAt, endedAt: systemClock.now() };
}

function formatGrpcStatus({ code, details }: Pick<StatusObject, 'code' | 'details'>): string {
  if (code === status.DEADLINE_EXCEEDED) return 'no answer';
  const isServerError = details.startsWith('etcdserver: ');
  return code === status.UNAVAILABLE && !isServerError ? 'connection lost' : `${code} ${details}`;
}

function formatHttpResponse(code: number, text: string): string {
  // A 404 counts as success, because the key may not have been written yet.
  if ([200, 201, 404].includes(code)) return 'ok';
  const [, cause = text.trim()] = /"cause":"([^"]*)"/.exec(text) ?? [];
  return `${code} ${cause}`;
}
