// Peer transports on real loopback sockets.
import type { RequestListener } from 'node:http';
import { onTestFinished } from 'vitest';
import { seededPrng, systemClock } from '@corral/kit';
import type { Clock, DialOptions, TlsFiles } from '@corral/kit';
import { RecordingLog } from '@corral/kit/testing';
import type { NodeId } from '@corral/raft';
import { formatListenUrl } from '@corral/server-kit';
import { formatLevel } from '../../../src/disk/format-level.js';
import { boundAddress, bindPeerListeners } from '../../../src/peer/peer-listeners.js';
import { PeerTransport } from '../../../src/peer/peer-transport.js';
import { MemorySnapshots } from '../disk/memory-snapshots.js';
import { RecordingEvents } from './recording-events.js';

export type RealPeer = {
  readonly id: NodeId;
  readonly host: string;
  readonly port: number;
  readonly url: string;
  readonly transport: PeerTransport;
  readonly events: RecordingEvents;
  readonly snapshots: MemorySnapshots;
  readonly log: RecordingLog;
};

const notFound: RequestListener = (_request, response) => {
  response.writeHead(404).end('not here');
};

/** Starts a listening transport without any peers. It is closed when the test finishes. */
export async function startPeer(
  id: NodeId,
  options: {
    readonly clusterId?: string;
    readonly port?: number;
    readonly electionTimeoutMs?: number;
    readonly silenceMs?: number;
    readonly level?: number;
    readonly httpHandler?: RequestListener;
    readonly clock?: Clock;
    /** If set, the peer listens on HTTPS. */
    readonly tls?: TlsFiles;
    /** Overrides the dial options, for example to dial with another certificate. */
    readonly dialOptions?: Partial<DialOptions>;
  } = {},
): Promise<RealPeer> {
  const log = new RecordingLog();
  const { tls } = options;
  const secure = tls !== undefined;
  const listen = [{ host: '127.0.0.1', port: options.port ?? 0, secure }];
  const servers = await bindPeerListeners(listen, tls);
  const events = new RecordingEvents();
  const snapshots = new MemorySnapshots();
  const transport = new PeerTransport({
    identity: { clusterId: options.clusterId ?? 'c1', memberId: id },
    servers,
    httpHandler: options.httpHandler ?? notFound,
    events,
    snapshots,
    clock: options.clock ?? systemClock,
    logger: log,
    prng: seededPrng(id.charCodeAt(0)),
    dialOptions: {
      dialMap: (host) => host,
      secureContext: tls && (() => tls.dialContext()),
      ...options.dialOptions,
    },
    electionTimeoutMs: options.electionTimeoutMs ?? 5_000,
    silenceMs: options.silenceMs,
    level: options.level ?? formatLevel.v2,
  });
  onTestFinished(() => transport.close());
  const [server] = servers;
  if (server === undefined) throw new Error('no listener');
  const { host, port } = boundAddress(server);
  return {
    id,
    host,
    port,
    url: formatListenUrl({ host, port, secure }),
    transport,
    events,
    snapshots,
    log,
  };
}

/** Gives each transport the addresses of all the others. */
export function connectPeers(peers: readonly RealPeer[]): void {
  for (const peer of peers) {
    const others = peers.filter((other) => other !== peer);
    peer.transport.setPeers(others.map(({ id, url }) => ({ id, peerUrls: [url] })));
  }
}
