// Clients that hide nothing: each request goes to one member, once, and is told as the member or the
// connection ended it.
import { Agent, request } from 'node:http';
import { Client, Metadata, credentials, status } from '@grpc/grpc-js';
import type { ClientDuplexStream, ServiceError, StatusObject } from '@grpc/grpc-js';
import { rpcs } from '@corral/etcd3';
import { systemClock } from '@corral/kit';

/** `result` in the words of etcd; times are those of the system's clock. */
export type Answer = {
  readonly what: string;
  readonly from: number;
  readonly to: number;
  /** The one that it was to write through the v3 API. */
  readonly key?: string;
};

export type Operation = 'put' | 'read';

/** One client with a connection of its own. */
export interface Asker {
  /** The v3 API alone takes another key for one request. */
  ask(key?: string): Promise<Answer>;
  close(): void;
}

/** Longer than any time-out of a member, which can begin when an outage of ten seconds is over. */
const patienceMs = 20_000;
const asIs = (bytes: Buffer): Buffer => bytes;

export function openV3(url: string, operation: Operation, usualKey: string): Asker {
  const client = connect(url);
  const send = (key: string): Promise<ServiceError | undefined> =>
    operation === 'put'
      ? call(client, rpcs.put.path, rpcs.put.request.encode({ key, value: 'v' }))
      : call(client, rpcs.range.path, rpcs.range.request.encode({ key }));
  return {
    ask: async (key = usualKey) => {
      const answer = await timed(async () => {
        const error = await send(key);
        return error === undefined ? 'ok' : wordsOf(error);
      });
      return operation === 'put' ? { ...answer, key } : answer;
    },
    close: () => client.close(),
  };
}

/** A read asks for a quorum, as those of the v3 API do. */
export function openV2(url: string, operation: Operation, key: string): Asker {
  const agent = new Agent({ keepAlive: true });
  const isPut = operation === 'put';
  const target = `${url}/v2/keys/${key}${isPut ? '' : '?quorum=true'}`;
  const send = (): Promise<string> =>
    new Promise((resolve) => {
      const asked = request(target, {
        method: isPut ? 'PUT' : 'GET',
        headers: { 'content-type': 'application/x-www-form-urlencoded' },
        agent,
        timeout: patienceMs,
      });
      asked.on('timeout', () => {
        resolve('no answer');
        asked.destroy();
      });
      asked.on('error', () => resolve('connection lost'));
      asked.on('response', (answer) => {
        let text = '';
        answer.setEncoding('utf8');
        answer.on('data', (part: string) => (text += part));
        answer.on('error', () => resolve('connection lost'));
        answer.on('end', () => resolve(answerOf(answer.statusCode ?? 0, text)));
      });
      asked.end(isPut ? 'value=v' : undefined);
    });
  return { ask: () => timed(send), close: () => agent.destroy() };
}

/** A watch of a key that nobody changes, until it ends or `signal` aborts. */
export function watchSilently(
  url: string,
  { asksForLeader, signal }: { readonly asksForLeader: boolean; readonly signal: AbortSignal },
): Promise<Answer> {
  const metadata = new Metadata();
  if (asksForLeader) metadata.set('hasleader', 'true');
  const first = rpcs.watch.request.encode({ createRequest: { key: 'silent' } });
  return timed(() =>
    inStream(url, { path: rpcs.watch.path, first, metadata, signal }, () => false),
  );
}

/** Gives the id of a new lease, on which `key` lies. */
export async function grantLease(url: string, seconds: number, key: string): Promise<bigint> {
  const client = connect(url);
  const id = BigInt(Math.ceil(systemClock.wallTime()));
  const { leaseGrant, put } = rpcs;
  const failed =
    (await call(client, leaseGrant.path, leaseGrant.request.encode({ ttl: seconds, id }))) ??
    (await call(client, put.path, put.request.encode({ key, value: 'v', lease: id })));
  client.close();
  if (failed !== undefined) throw failed;
  return id;
}

/** False also where nobody answers. Without `isLinearizable` the member looks at its own data, which needs no leader. */
export async function holdsKey(url: string, key: string, isFresh = false): Promise<boolean> {
  const { path, request, response } = rpcs.range;
  const client = connect(url);
  const message = request.encode({ key, serializable: !isFresh });
  const answer = await new Promise<Buffer | undefined>((resolve) => {
    client.makeUnaryRequest(path, asIs, asIs, message, (_, bytes) => resolve(bytes));
  });
  client.close();
  return answer !== undefined && response.decode(answer).kvs.length > 0;
}

/** One renewal, as clients send it: over a stream. */
export function renewLease(url: string, id: bigint, signal: AbortSignal): Promise<Answer> {
  const { path, request, response } = rpcs.leaseKeepAlive;
  const options = { path, first: request.encode({ id }), metadata: new Metadata(), signal };
  return timed(async () => {
    let ttl = 0;
    const ended = await inStream(url, options, (message) => {
      ttl = response.decode(message).ttl;
      return true;
    });
    return ended === 'ok' && ttl === 0 ? 'lease not found' : ended;
  });
}

type StreamOptions = {
  readonly path: string;
  readonly first: Buffer;
  readonly metadata: Metadata;
  readonly signal: AbortSignal;
};

/** `ok` when a message was `isDone`, `silent` when `signal` aborts before the stream has ended. */
export function inStream(
  url: string,
  { path, first, metadata, signal }: StreamOptions,
  enough: (message: Buffer) => boolean,
): Promise<string> {
  const client = connect(url);
  const stream: ClientDuplexStream<Buffer, Buffer> = client.makeBidiStreamRequest(
    path,
    asIs,
    asIs,
    metadata,
  );
  return new Promise<string>((resolve) => {
    // The status tells why the stream ended.
    stream.on('error', () => undefined);
    stream.on('status', (state: StatusObject) => resolve(wordsOf(state)));
    stream.on('data', (message: Buffer) => {
      if (enough(message)) resolve('ok');
    });
    signal.addEventListener('abort', () => resolve('silent'), { once: true });
    stream.write(first);
  }).finally(() => {
    stream.cancel();
    client.close();
  });
}

function call(client: Client, path: string, message: Buffer): Promise<ServiceError | undefined> {
  const deadline = new Date(systemClock.wallTime() + patienceMs);
  return new Promise((resolve) => {
    client.makeUnaryRequest(path, asIs, asIs, message, { deadline }, (error) => {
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

async function timed(run: () => Promise<string>): Promise<Answer> {
  const from = systemClock.now();
  return { what: await run(), from, to: systemClock.now() };
}

function wordsOf({ code, details }: Pick<StatusObject, 'code' | 'details'>): string {
  if (code === status.DEADLINE_EXCEEDED) return 'no answer';
  const isOfMember = details.startsWith('etcdserver: ');
  return code === status.UNAVAILABLE && !isOfMember ? 'connection lost' : `${code} ${details}`;
}

function answerOf(code: number, text: string): string {
  // Nobody has written the key yet.
  if ([200, 201, 404].includes(code)) return 'ok';
  const [, cause = text.trim()] = /"cause":"([^"]*)"/.exec(text) ?? [];
  return `${code} ${cause}`;
}
