// Starts a member without peers and with no-op storage. A request then passes only through the
// handlers, the Raft core and the store.
import { silentLogger, systemClock } from '@corral/kit';
import { EtcdServer, encodeChangeContext } from '@corral/kv-raft/parts';
import type { Storage, Transport } from '@corral/kv-raft/parts';
import { defaultConfig } from '@corral/raft';

const id = 'a1';
const peerUrls = ['http://a1:2380'];
const resolved = Promise.resolve();

const noopStorage: Storage = {
  save: () => resolved,
  createSnapshot: () => Promise.reject(new Error('no-op storage has no snapshots')),
  commitSnapshot: () => resolved,
  readSnapshot: () => {
    throw new Error('no-op storage has no snapshots');
  },
  onSpace: () => undefined,
  onFailure: () => undefined,
  stats: { fsyncs: 0, lastFsyncMs: 0, lastSavedIndex: 0 },
  close: () => resolved,
};

const noopTransport: Transport = {
  send: () => undefined,
  sendHost: () => undefined,
  setPeers: () => undefined,
  setRemoved: () => undefined,
  connected: () => false,
  stats: () => [],
  close: () => resolved,
};

/** The member elects itself within one election timeout. */
export function startStandaloneMember(): EtcdServer {
  const context = encodeChangeContext({ peerUrls, session: 0, sequence: 0 });
  const change = { kind: 'add', node: id, context } as const;
  const firstEntry = {
    index: 1,
    term: 1,
    kind: 'membership',
    data: new Uint8Array(0),
    change,
  } as const;
  const server = new EtcdServer({
    name: id,
    advertiseClientUrls: [],
    recovered: {
      identity: { clusterId: 'c1', memberId: id },
      hardState: { term: 1, vote: undefined, commit: 1 },
      snapshot: undefined,
      entries: [firstEntry],
    },
    seedPeers: [{ id, peerUrls }],
    storage: noopStorage,
    makeTransport: () => noopTransport,
    raft: { ...defaultConfig, random: { next: () => 0 } },
    tickMs: 10,
    snapshotCount: Infinity,
    strictReconfigCheck: true,
    quorumRead: 'index',
    failover: 'quick',
    session: 1,
    clock: systemClock,
    logger: silentLogger,
    setLogLevel: () => undefined,
    defer: setImmediate,
    onFatal: (error) => {
      throw error;
    },
    onRemoved: () => undefined,
  });
  server.start();
  return server;
}
