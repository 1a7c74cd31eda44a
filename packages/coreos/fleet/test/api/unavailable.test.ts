// The API while etcd is unavailable.
import { ClientError, EtcdApiError, EtcdClient } from '@corral/etcd-client';
import { ManualClock, RecordingLog, connectionRefusedUrl } from '@corral/kit/testing';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { createFleetApi } from '../../src/api/server.js';
import { Registry } from '../../src/registry/registry.js';
import type { Snapshot } from '../../src/model/snapshot.js';
import { TestApi } from '../support/api.js';
import { buildMachine } from '../support/builders.js';

const clock = new ManualClock();
const log = new RecordingLog();
const lastSnapshot: Snapshot = {
  machines: new Map([['m1', buildMachine('m1')]]),
  jobs: new Map(),
  states: new Map(),
  lease: undefined,
  index: 1,
};
let etcd: EtcdClient;
let registry: Registry;
let api: TestApi;

beforeEach(async () => {
  etcd = new EtcdClient({ endpoints: [await connectionRefusedUrl()], rounds: 1 });
  registry = new Registry({ etcd, logger: log });
  api = await TestApi.start(createFleetApi({ registry, clock, logger: log, version: '1.0.0' }));
});
afterEach(async () => {
  await api.close();
  etcd.close();
});

const unavailableMessage = 'fleet server unable to communicate with etcd: ';
const noLeaderError = {
  errorCode: 300,
  message: 'Raft Internal Error',
  cause: 'etcdserver: no leader',
  index: 0,
  status: 500,
  endpoint: '',
};

describe('the API without etcd', () => {
  it.each([
    ['GET', '/fleet/v1/units'],
    ['GET', '/fleet/v1/state/a.service'],
    ['DELETE', '/fleet/v1/units/a.service'],
  ])('responds to %s %s with 503 and the reason', async (method, path) => {
    const response = await api.request(method, path);

    expect([response.status, response.body]).toEqual([
      503,
      expect.stringContaining(unavailableMessage),
    ]);
    expect(response.body).toContain('ECONNREFUSED');
  });

  it('serves the last snapshot with its age to clients that accept stale data', async () => {
    const failingSnapshot = registry.snapshot.bind(registry);
    registry.snapshot = () => Promise.resolve(lastSnapshot);
    await api.request('GET', '/fleet/v1/machines');
    registry.snapshot = failingSnapshot;
    await clock.advance(3_500);

    const headers = { 'Cache-Control': 'max-stale' };
    const staleResponse = await api.request('GET', '/fleet/v1/machines', { headers });

    expect([staleResponse.status, staleResponse.headers.age]).toEqual([200, '4']);
    expect(staleResponse.body).toBe('{"machines":[{"id":"m1","primaryIP":"10.0.0.1"}]}');
    expect((await api.request('GET', '/fleet/v1/machines')).status).toBe(503);
  });
});

it.each([
  [503, new EtcdApiError(noLeaderError)],
  [503, new ClientError('E_UNKNOWN_OUTCOME', 'no response')],
  [500, new EtcdApiError({ ...noLeaderError, errorCode: 110 })],
  [500, new ClientError('E_BAD_ANSWER', 'secret')],
])('responds with %i if the registry fails with %s', async (status, error) => {
  registry.snapshot = () => Promise.reject(error);

  const response = await api.request('GET', '/fleet/v1/units');

  expect(response.status).toBe(status);
  if (status === 500) expect(response.body).toBe('{"error":{"code":500,"message":""}}');
  expect(JSON.stringify(log.lines)).toContain(error.message);
});
