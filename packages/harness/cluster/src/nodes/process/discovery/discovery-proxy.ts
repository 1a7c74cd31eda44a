// An HTTP proxy that nodes use for discovery. It serves requests for discovery.etcd.io locally,
// over TLS with a certificate from the cluster's CA, and forwards those for other hosts. A
// cloud-config with the public discovery URL therefore boots unchanged.
import { createServer, request as httpRequest } from 'node:http';
import type { IncomingMessage, RequestListener, Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { connect, createServer as createTcpServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { Certificate } from '@corral/kit';
import { publicHost } from '../../../model/plan/discovery-url.js';

export type DiscoveryProxy = { readonly port: number; close(): Promise<void> };

export async function startDiscoveryProxy(options: {
  readonly certificate: Certificate;
  readonly handle: RequestListener;
  /** The port to listen on, or 0 to pick a free one. */
  readonly port: number;
  /** New connections are not read until the returned promise has settled. */
  readonly whenReady?: () => Promise<unknown> | undefined;
}): Promise<DiscoveryProxy> {
  const { certificate, handle, whenReady } = options;
  // The TLS server is created on first use, because that takes 25 ms, and most cloud-configs do not use the
  // public URL.
  let tlsServer: Server | undefined;
  const sockets = new Set<Socket>();
  const proxy: Server = createServer((request, response) => {
    const url = URL.parse(request.url ?? '');
    if (url?.protocol !== 'http:') {
      response
        .writeHead(400)
        .end('this is a proxy: request an absolute http:// URL, or use CONNECT\n');
    } else if (url.hostname === publicHost) {
      request.url = url.pathname + url.search;
      handle(request, response);
    } else {
      const { method, headers } = request;
      const upstream = httpRequest(url, { method, headers, agent: false });
      upstream.on('response', (upstreamResponse) => {
        response.writeHead(upstreamResponse.statusCode ?? 502, upstreamResponse.headers);
        upstreamResponse.pipe(response);
      });
      upstream.on('error', (error) => response.writeHead(502).end(`${error.message}\n`));
      request.pipe(upstream);
    }
  });
  const listener = createTcpServer({ pauseOnConnect: true, allowHalfOpen: true }, (socket) => {
    sockets.add(socket);
    socket.on('close', () => sockets.delete(socket)).on('error', () => undefined);
    const accept = (): void => void proxy.emit('connection', socket.resume());
    Promise.resolve(whenReady?.()).then(accept, accept);
  });
  proxy.on('connect', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    socket.on('error', () => socket.destroy());
    const target = parseTarget(request.url ?? '');
    if (target === undefined) {
      socket.end('HTTP/1.1 400 Bad Request\r\n\r\n');
      return;
    }
    if (target.host === publicHost) {
      socket.write('HTTP/1.1 200 Connection Established\r\n\r\n');
      if (head.length > 0) socket.unshift(head);
      tlsServer ??= createTlsServer({ cert: certificate.cert, key: certificate.key }, handle);
      tlsServer.emit('connection', socket);
      return;
    }
    const upstream = connect(target, () => {
      socket.write('HTTP/1.1 200 Connection Established\r\n\r\n');
      upstream.write(head);
      upstream.pipe(socket).pipe(upstream);
    });
    upstream.on('error', () => socket.end('HTTP/1.1 502 Bad Gateway\r\n\r\n'));
    socket.on('close', () => upstream.destroy());
  });
  await new Promise<void>((resolve, reject) => {
    listener.on('error', reject);
    listener.listen({ host: '127.0.0.1', port: options.port }, resolve);
  });
  return {
    port: (listener.address() as AddressInfo).port,
    close: () =>
      new Promise((resolve) => {
        for (const socket of sockets) socket.destroy();
        tlsServer?.closeAllConnections();
        listener.close(() => resolve());
      }),
  };
}

function parseTarget(text: string): { readonly host: string; readonly port: number } | undefined {
  const match = /^(?:\[([0-9A-Fa-f:.]+)\]|([^:[\]]+))(?::(\d{1,5}))?$/.exec(text);
  const host = match?.[1] ?? match?.[2];
  const port = Number(match?.[3] ?? 443);
  return host === undefined || port > 65_535 ? undefined : { host, port };
}
