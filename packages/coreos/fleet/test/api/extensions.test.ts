// Corral's extensions to the fleet API. Unit status and logs come from a fake `UnitReports`.
import { once } from 'node:events';
import { request } from 'node:http';
import type { IncomingMessage } from 'node:http';
import { systemClock } from '@corral/kit';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { LogOptions, UnitLocation, UnitReports } from '../../src/api/extensions.js';
import { createFleetApi } from '../../src/api/server.js';
import { TestApi } from '../support/api.js';
import { TestCluster } from '../support/cluster.js';
import { useStore } from '../support/store.js';

const client = useStore();
const globalText = '[Service]\nExecStart=/a\n[X-Fleet]\nGlobal=true\n';
let cluster: TestCluster;
let api: TestApi;
let followEnded: Promise<void>;

const reports: UnitReports = {
  status: ({ unit, machineId }: UnitLocation) => Promise.resolve(`● ${unit} on ${machineId}\n`),
  log: (location, options) =>
    Promise.resolve(location.machineId === 'm3' ? undefined : fakeLogLines(location, options)),
};

async function* fakeLogLines(
  { unit, machineId }: UnitLocation,
  { lines, follow, signal }: LogOptions,
): AsyncGenerator<string> {
  yield `${unit} ${machineId} ${lines}\n`;
  if (!follow) return;
  const aborted = once(signal, 'abort');
  followEnded = aborted.then(() => undefined);
  await aborted;
}

beforeEach(async () => {
  cluster = new TestCluster(client());
  const { registry, log } = cluster;
  const options = { registry, clock: systemClock, logger: log, version: '1.0.0', reports };
  api = await TestApi.start(createFleetApi({ ...options, metrics: () => 'fleet_x 1\n' }));
  await cluster.run('a.service', 'm1');
  await cluster.submit('all.service', 'launched', globalText);
});
afterEach(() => api.close());

describe('status and log endpoints', () => {
  it.each([
    ['units/a.service/status', 200, '● a.service on m1\n'],
    ['units/all.service/status?machineID=m2', 200, '● all.service on m2\n'],
    ['units/a.service/log', 200, 'a.service m1 10\n'],
    ['units/a.service/log?lines=3', 200, 'a.service m1 3\n'],
    ['units/b.service/status', 404, 'unit does not exist'],
    ['units/a.service/log?machineID=m3', 404, '"message":""'],
    ['units/all.service/log', 409, 'specify one with machineID='],
    ['units/a.service/log?lines=x', 400, 'lines is not a number'],
  ])('responds to %s with %i', async (path, status, text) => {
    const response = await api.request('GET', `/ext/v1/${path}`);

    expect([response.status, response.body]).toEqual([status, expect.stringContaining(text)]);
  });

  it('follows a log until the client disconnects', async () => {
    const path = '/ext/v1/units/a.service/log?follow=true';
    const clientRequest = request({ socketPath: api.socket, path, agent: false });
    clientRequest.end();
    const [response] = (await once(clientRequest, 'response')) as [IncomingMessage];
    const [line] = (await once(response, 'data')) as [Buffer];

    response.destroy();

    expect(line.toString()).toBe('a.service m1 10\n');
    await followEnded;
  });
});

describe('start requests', () => {
  it('records a restart request for a unit that is already launched', async () => {
    const response = await api.request('POST', '/ext/v1/units/all.service/restart');

    const { startRequest } = (await cluster.registry.snapshot()).jobs.get('all.service')!;
    expect(startRequest?.command).toBe('restart');
    expect([response.status, JSON.parse(response.body)]).toEqual([
      202,
      { generation: startRequest?.generation },
    ]);
  });

  it('rejects a missing unit and a template', async () => {
    await cluster.submit('a@.service');

    expect((await api.request('POST', '/ext/v1/units/b.service/start')).status).toBe(404);
    expect((await api.request('POST', '/ext/v1/units/a@.service/start')).status).toBe(400);
  });
});

it("serves the daemon's metrics", async () => {
  expect((await api.request('GET', '/metrics')).body).toBe('fleet_x 1\n');
});
