// Serves the v2 client API on top of a fake backend.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { systemClock } from '@corral/kit';
import { RecordingLog } from '@corral/kit/testing';
import { Store } from '@corral/v2-store';
import { AuthState } from '../../../src/auth/auth-state.js';
import type { PasswordHasher } from '../../../src/auth/hasher.js';
import type { Backend } from '../../../src/member/common/backend.js';
import { createApp } from '../../../src/api/v2/app.js';
import type { App } from '../../../src/api/v2/app.js';

const store = new Store({ namespaces: ['/0', '/1'] });
/** A follower without a leader, on which all writes fail. */
export const idleBackend: Backend = {
  clusterId: 'c1',
  memberId: 'a1',
  store,
  auth: new AuthState(store),
  failover: 'quick',
  versions: { server: '2.3.8', cluster: undefined },
  raft: {
    term: 3,
    appliedIndex: 7,
    commitIndex: 7,
    lastIndex: 8,
    leaderId: undefined,
    leaderlessMs: 0,
    role: 'follower',
  },
  isLearner: false,
  caughtUp: true,
  isPublished: true,
  write: () => Promise.resolve({ ok: false, failure: 'E_RAFT_CANCELLED' }),
  writeV3: () => Promise.resolve({ ok: false, failure: 'E_RAFT_CANCELLED' }),
  readBarrier: () => Promise.resolve({ ok: false, failure: 'E_RAFT_NO_LEADER' }),
  readBarrierV3: () => Promise.resolve({ ok: false, failure: 'E_RAFT_NO_LEADER' }),
  members: () => [],
  leader: () => undefined,
  addMember: () => Promise.resolve({ ok: false, refusal: { kind: 'id-exists' } }),
  addLearner: () => Promise.resolve({ ok: false, refusal: { kind: 'id-exists' } }),
  promoteMember: () => Promise.resolve({ ok: false, refusal: { kind: 'removed' } }),
  removeMember: () => Promise.resolve({ ok: false, refusal: { kind: 'removed' } }),
  updateMember: () => Promise.resolve({ ok: false, refusal: { kind: 'removed' } }),
  isRemoved: () => false,
  linkTo: () => 0,
  moveLeader: () => Promise.resolve(false),
  selfStats: () => ({
    name: 'n',
    id: 'a1',
    startTime: 0,
    leaderSince: undefined,
    recvAppendRequestCnt: 0,
    sendAppendRequestCnt: 0,
    recvPkgRate: 0,
    recvBandwidthRate: 0,
    sendPkgRate: 1.5,
    sendBandwidthRate: 0,
  }),
  followerStats: () => [],
  counters: () => new Map(),
  raftStatus: () => ({}),
  setLogLevel: () => undefined,
};

/**
 * Serves the v2 API on `idleBackend` with the given overrides. `afterRequest` runs right after each
 * request is passed to the API.
 */
export async function serveBackend(
  overrides: Partial<Backend>,
  afterRequest: (app: App) => void = () => undefined,
  hasher?: PasswordHasher,
  options: { readonly profiling?: boolean } = {},
): Promise<AsyncDisposable & { readonly url: string; readonly log: RecordingLog }> {
  const log = new RecordingLog();
  const app = createApp({
    backend: { ...idleBackend, ...overrides },
    clock: systemClock,
    logger: log,
    corsOrigins: [],
    commandLine: ['etcd2', '-name', 'n'],
    ...options,
    ...(hasher === undefined ? {} : { hasher }),
  });
  const server = createServer((request, response) => {
    app.handle(request, response);
    afterRequest(app);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    log,
    async [Symbol.asyncDispose]() {
      server.close();
      server.closeAllConnections();
      await once(server, 'close');
      await app.close();
    },
  };
}
