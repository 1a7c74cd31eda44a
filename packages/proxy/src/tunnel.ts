// Tunnels HTTP/2 connections, which carry gRPC, and WebSocket connections. Each is piped to one
// member, and the client sees that member's failures directly. The client's next connection goes to
// another member.
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { resetConnection } from '@corral/kit';
import { markFailed } from './forward.js';
import type { ForwardOptions } from './forward.js';
import { dial } from './connection-pool.js';
import type { RequestLine } from './proxy-metrics.js';

/**
 * How long to wait for a member's first byte. A healthy member sends it immediately. The timeout
 * detects a frozen member, whose connections the kernel still accepts.
 */
const firstByteTimeoutMs = 5_000;
/** The idle time before TCP keep-alive probes a client (etcd: 30 s). */
const keepAliveMs = 30_000;
/**
 * The request line under which HTTP/2 connections appear in metrics. The method label is PRI, after
 * the first bytes of the HTTP/2 connection preface.
 */
const http2RequestLine: RequestLine = { method: 'PRI' };

/** Rebuilds the request line and headers of a WebSocket handshake as the client sent them. */
export function serializeRequestHead({ method, url, rawHeaders }: IncomingMessage): Buffer {
  let text = `${method} ${url} HTTP/1.1\r\n`;
  for (let i = 0; i + 1 < rawHeaders.length; i += 2) {
    text += `${rawHeaders[i]}: ${rawHeaders[i + 1]}\r\n`;
  }
  return Buffer.from(`${text}\r\n`, 'latin1');
}

/** Pipes `client` to the first reachable member. Never rejects. `requestLine` is given for HTTP/1.1 requests. */
export async function tunnelToMember(
  options: ForwardOptions,
  client: Socket,
  firstBytes: Buffer,
  requestLine = http2RequestLine,
): Promise<void> {
  const { endpoints, clock, metrics, prober } = options;
  metrics.recordReceived(requestLine);
  client.pause();
  client.on('error', () => undefined);
  client.setNoDelay(true);
  client.setKeepAlive(true, keepAliveMs);
  for (const url of await prober.sortServingFirst(endpoints.available(clock.now()))) {
    const member = await connectToMember(
      options,
      url,
      requestLine === http2RequestLine ? ['h2', 'http/1.1'] : ['http/1.1'],
    );
    if (typeof member === 'string') {
      markFailed(options, requestLine, { url, reason: member });
      continue;
    }
    const firstByteTimer = clock.setTimer(firstByteTimeoutMs, () => {
      markFailed(options, requestLine, {
        url,
        reason: `no response within ${firstByteTimeoutMs} ms`,
      });
      member.destroy();
    });
    for (const event of ['data', 'close']) member.once(event, () => firstByteTimer.cancel());
    const onClientGone = (): void => {
      client.off('close', onClientGone);
      if (member.bytesRead === 0) prober.recheck(url);
    };
    for (const event of ['end', 'close']) client.once(event, onClientGone);
    member.once(
      'close',
      prober.registerStream(url, () => member.destroy()),
    );
    member.write(firstBytes);
    pipeSocket(client, member);
    pipeSocket(member, client);
    return;
  }
  metrics.recordDropped(requestLine, 'zero_endpoints');
  client.destroy();
}

/** Resolves with a connection to the member, or with the reason why connecting failed. */
function connectToMember(
  { pool, clock }: ForwardOptions,
  url: string,
  protocols: string[],
): Promise<Socket | string> {
  const { dialling: dialOptions, dialTimeoutMs } = pool.options;
  return new Promise((resolve) => {
    const member = dial(url, dialOptions, protocols);
    const onTimeout = (): void => void member.destroy(new Error('dial timed out'));
    const dialTimer = dialTimeoutMs === 0 ? undefined : clock.setTimer(dialTimeoutMs, onTimeout);
    member.on('error', (error) => resolve(error.message));
    member.once('close', () => dialTimer?.cancel());
    member.once(url.startsWith('https:') ? 'secureConnect' : 'connect', () => {
      dialTimer?.cancel();
      resolve(member);
    });
  });
}

/** Pipes `from` to `to` with backpressure, and propagates a close or an error. */
function pipeSocket(from: Socket, to: Socket): void {
  if (from.destroyed) to.destroy();
  from.pipe(to);
  from.on('error', () => {
    // A TLS socket cannot be reset.
    if ('encrypted' in to) to.destroy();
    else resetConnection(to);
  });
  from.on('close', () => {
    if (!from.readableEnded) to.destroy();
  });
}
