// Connections of HTTP/2, which carry gRPC, and of WebSockets. Each is joined with one to a member, whose failures its
// client sees as they are; the client's next connection goes to another member.
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { resetConnection } from '@corral/kit';
import { markFailed } from './forward.js';
import type { ForwardOptions } from './forward.js';
import { dial } from './member-connections.js';
import type { RequestLine } from './proxy-metrics.js';

/** A member greets a client at once. One that is frozen lets the system accept connections, and says nothing. */
const greetingMs = 5_000;
/** Silence before the system asks whether a client lives. (etcd: 30 s) */
const keepAliveMs = 30_000;
/** How a connection of HTTP/2 is counted: by its first word, where others have their method. */
const preface: RequestLine = { method: 'PRI' };

/** The head of a request that asks for a WebSocket, as its client sent it. */
export function headOf({ method, url, rawHeaders }: IncomingMessage): Buffer {
  let text = `${method} ${url} HTTP/1.1\r\n`;
  for (let i = 0; i + 1 < rawHeaders.length; i += 2) {
    text += `${rawHeaders[i]}: ${rawHeaders[i + 1]}\r\n`;
  }
  return Buffer.from(`${text}\r\n`, 'latin1');
}

/** Joins `client` with a member that can be reached; never rejects. `requestLine`: its request, if it is of HTTP/1.1. */
export async function joinToMember(
  options: ForwardOptions,
  client: Socket,
  firstBytes: Buffer,
  line = preface,
): Promise<void> {
  const { endpoints, clock, metrics, probes } = options;
  metrics.received(line);
  client.pause();
  client.on('error', () => undefined);
  client.setNoDelay(true);
  client.setKeepAlive(true, keepAliveMs);
  for (const url of await probes.servingFirst(endpoints.available(clock.now()))) {
    const member = await reach(options, url, line === preface ? ['h2', 'http/1.1'] : ['http/1.1']);
    if (typeof member === 'string') {
      markFailed(options, line, { url, reason: member });
      continue;
    }
    const greeting = clock.setTimer(greetingMs, () => {
      markFailed(options, line, { url, reason: `no response within ${greetingMs} ms` });
      member.destroy();
    });
    for (const event of ['data', 'close']) member.once(event, () => greeting.cancel());
    member.write(firstBytes);
    join(client, member);
    join(member, client);
    return;
  }
  metrics.dropped(line, 'zero_endpoints');
  client.destroy();
}

/** A connection to a member, or why there is none. */
function reach(
  { members, clock }: ForwardOptions,
  url: string,
  protocols: string[],
): Promise<Socket | string> {
  const { dialling, dialTimeoutMs } = members.options;
  return new Promise((resolve) => {
    const member = dial(url, dialling, protocols);
    const onLate = (): void => void member.destroy(new Error('dial timed out'));
    const limit = dialTimeoutMs === 0 ? undefined : clock.setTimer(dialTimeoutMs, onLate);
    member.on('error', (error) => resolve(error.message));
    member.once('close', () => limit?.cancel());
    member.once(url.startsWith('https:') ? 'secureConnect' : 'connect', () => {
      limit?.cancel();
      resolve(member);
    });
  });
}

/** What `from` says goes to `to`, at the pace of that one, and so does its end. */
function join(from: Socket, to: Socket): void {
  if (from.destroyed) to.destroy();
  from.pipe(to);
  from.on('error', () => {
    // TLS has no way to say it.
    if ('encrypted' in to) to.destroy();
    else resetConnection(to);
  });
  from.on('close', () => {
    if (!from.readableEnded) to.destroy();
  });
}
