// The responses of fleet's API v1, against a real store.
import { systemClock } from '@corral/kit';
import type { RawResponse } from '@corral/kit/testing';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { createFleetApi } from '../../src/api/server.js';
import { TestApi } from '../support/api.js';
import { TestCluster } from '../support/cluster.js';
import { useStore } from '../support/store.js';

const client = useStore();
let cluster: TestCluster;
let api: TestApi;

beforeEach(async () => {
  cluster = new TestCluster(client());
  const { registry, log } = cluster;
  const options = { registry, clock: systemClock, logger: log, version: '1.0.0', pageLimit: 2 };
  api = await TestApi.start(createFleetApi(options));
});
afterEach(() => api.close());

const jsonHeaders = { 'Content-Type': 'application/json' };
const execOption = { name: 'ExecStart', section: 'Service', value: '/bin/sleep 1000' };
const put = (
  unit: string,
  body: unknown,
  headers: Record<string, string> = jsonHeaders,
): Promise<RawResponse> =>
  api.request('PUT', `/fleet/v1/units/${unit}`, { body: JSON.stringify(body), headers });
const errorBody = (code: number, message: string): string =>
  JSON.stringify({ error: { code, message } });
const targetStateOf = async (unit: string): Promise<string | undefined> =>
  (await cluster.registry.snapshot()).jobs.get(unit)?.targetState;

describe('paths and methods', () => {
  it.each([
    [
      'POST',
      '/fleet/v1/units/a.service',
      405,
      'only GET, PUT and DELETE supported against this resource',
    ],
    ['POST', '/fleet/v1/units', 405, 'only GET supported against this resource'],
    ['PUT', '/fleet/v1/state', 405, 'only GET supported against this resource'],
    ['DELETE', '/fleet/v1/state/a.service', 405, 'only GET supported against this resource'],
    ['POST', '/fleet/v1/machines', 405, 'only GET and PATCH supported against this resource'],
    ['POST', '/fleet/v1/discovery', 400, 'only HTTP GET supported against this resource'],
    ['GET', '/fleet/v1', 405, ''],
    ['GET', '/v1-alpha', 405, ''],
    ['GET', '/', 405, ''],
    ['GET', '/fleet/v1/', 404, ''],
    ['GET', '/fleet/v1/units/', 404, ''],
    ['GET', '/fleet/v1/units/a.service/', 404, ''],
    ['GET', '/fleet/v2/units', 404, ''],
    ['GET', '/metrics', 404, ''],
  ])('responds to %s %s with %i %j', async (method, path, status, message) => {
    const response = await api.request(method, path);

    expect([response.status, response.body]).toEqual([status, errorBody(status, message)]);
    expect(response.headers).toMatchObject({
      'content-type': 'application/json',
      server: 'fleetd/1.0.0',
    });
  });

  it('serves the discovery document for client libraries', async () => {
    const response = await api.request('GET', '/v1-alpha/discovery');

    expect(JSON.parse(response.body)).toMatchObject({ id: 'fleet:v1', rootUrl: '$ENDPOINT/' });
  });
});

describe('/units', () => {
  it('lists units by name in pages, omitting empty values', async () => {
    await cluster.addMachine('m1');
    await cluster.run('b.service', 'm1');
    await cluster.submit('c.service', 'inactive', '[Service]\nEnvironment=\nExecStart=/bin/a\n');
    await cluster.submit('a@1.service');

    const first = await api.request('GET', '/fleet/v1/units?alt=json');
    const second = await api.request('GET', '/v1-alpha/units?nextPageToken=AgACAA==');

    expect(first.body).toBe(
      JSON.stringify({
        nextPageToken: 'AgACAA==',
        units: [
          {
            currentState: 'inactive',
            desiredState: 'inactive',
            name: 'a@1.service',
            options: [execOption],
          },
          {
            currentState: 'launched',
            desiredState: 'launched',
            machineID: 'm1',
            name: 'b.service',
            options: [execOption],
          },
        ],
      }),
    );
    expect(JSON.parse(second.body)).toMatchObject({
      units: [{ name: 'c.service', options: [{ name: 'Environment', section: 'Service' }, {}] }],
    });
    expect(second.body).not.toContain('nextPageToken');
  });

  it('returns an empty object if there are no units', async () => {
    expect((await api.request('GET', '/fleet/v1/units')).body).toBe('{}');
  });

  it('gets a unit by its URL-encoded name', async () => {
    await cluster.submit('a@1.service');

    const response = await api.request('GET', '/fleet/v1/units/a%401.service?alt=json');

    expect([response.status, JSON.parse(response.body)]).toMatchObject([
      200,
      { name: 'a@1.service' },
    ]);
    expect(await api.request('GET', '/fleet/v1/units/b.service')).toMatchObject({
      status: 404,
      body: errorBody(404, 'unit does not exist'),
    });
  });

  it('creates a unit and changes its desired state', async () => {
    expect(await put('a.service', { options: [execOption] })).toMatchObject({
      status: 201,
      body: '',
    });
    expect(await targetStateOf('a.service')).toBe('inactive');
    expect(await put('a.service', { desiredState: 'launched' })).toMatchObject({ status: 204 });
    expect(await targetStateOf('a.service')).toBe('launched');
    const unchangedText = { name: 'a.service', desiredState: 'loaded', options: [execOption] };
    expect(await put('a.service', unchangedText)).toMatchObject({ status: 204 });
    expect(await targetStateOf('a.service')).toBe('loaded');
  });

  it('makes a unit inactive when its text changes, unless a desired state is included', async () => {
    await cluster.submit('a.service', 'launched');

    const withState = { options: [{ ...execOption, value: '/bin/b' }], desiredState: 'launched' };
    expect((await put('a.service', withState)).status).toBe(201);
    expect(await targetStateOf('a.service')).toBe('launched');
    expect((await put('a.service', { options: [execOption] })).status).toBe(201);
    expect(await targetStateOf('a.service')).toBe('inactive');
  });

  it.each([
    ['a.service', { desiredState: 'loaded' }, 409, 'unit does not exist and options field empty'],
    ['there.service', {}, 409, 'must provide DesiredState to update existing unit'],
    [
      'there.service',
      { name: 'b.service' },
      400,
      'name in URL "there.service" differs from unit name in request body "b.service"',
    ],
    ['a.foo', { options: [execOption] }, 400, 'invalid unit type: "foo"'],
    [`${'a'.repeat(256)}.service`, {}, 400, 'unit name exceeds maximum length (256)'],
    [
      'a@.service',
      { options: [execOption], desiredState: 'launched' },
      400,
      'cannot activate template "a@.service"',
    ],
    [
      'there@.service',
      { desiredState: 'loaded' },
      400,
      'cannot activate template "there@.service"',
    ],
    [
      'there.service',
      { desiredState: 'bogus' },
      400,
      'invalid desiredState "bogus": must be one of inactive, loaded, launched',
    ],
    [
      'there.service',
      { options: [execOption, { section: 'X-Fleet', name: 'MachineMetadata', value: 'x' }] },
      400,
      '[X-Fleet] MachineMetadata= must be KEY=VALUE, but is "x"',
    ],
    [
      'a.service',
      { options: [{ value: 'x' }] },
      400,
      'unable to decode body: options must be a list of objects with section, name and value',
    ],
    ['a.service', [], 400, 'unable to decode body: it is not an object'],
  ])('rejects PUT %s %j and changes nothing', async (unit, body, status, message) => {
    await cluster.submit('there.service');
    await cluster.submit('there@.service');

    const response = await put(unit, body);

    expect([response.status, response.body]).toEqual([status, errorBody(status, message)]);
    expect((await cluster.registry.snapshot()).jobs.size).toBe(2);
  });

  it('accepts only JSON bodies', async () => {
    const path = '/fleet/v1/units/a.service';
    const send = (headers: Record<string, string | string[]>, body = '{}'): Promise<RawResponse> =>
      api.request('PUT', path, { body, headers });

    const unsupportedTypeError = errorBody(415, 'only acceptable Content-Type is application/json');
    expect((await send({ 'Content-Type': 'text/plain' })).body).toBe(unsupportedTypeError);
    expect((await send({})).body).toBe(errorBody(415, 'expected 1 Content-Type, got 0'));
    const duplicateHeader = await send({
      'Content-Type': ['application/json', 'application/json'],
    });
    expect(duplicateHeader.body).toBe(errorBody(415, 'expected 1 Content-Type, got 2'));
    const withParameter = await send({ 'Content-Type': 'application/json; charset=utf-8' }, '{');
    expect(withParameter.body).toContain('unable to decode body: ');
    expect((await send(jsonHeaders, '')).body).toBe(
      errorBody(400, 'unable to decode body: it is empty'),
    );
  });

  it('reports a stopped unit as launched on the first read only, for fleetctl 1.0', async () => {
    await cluster.addMachine('m1');
    await cluster.run('a.service', 'm1');
    const getUnit = async (): Promise<unknown> =>
      JSON.parse((await api.request('GET', '/fleet/v1/units/a.service')).body);

    await put('a.service', { desiredState: 'loaded' });
    await cluster.agent('m1').clearLaunched('a.service');
    const firstReads = [await getUnit(), await getUnit()];
    await put('a.service', { desiredState: 'launched' });
    await put('a.service', { desiredState: 'loaded' });
    await put('a.service', { desiredState: 'launched' });

    expect([...firstReads, await getUnit()]).toMatchObject([
      { currentState: 'launched', desiredState: 'loaded' },
      { currentState: 'loaded', desiredState: 'loaded' },
      { currentState: 'loaded', desiredState: 'launched' },
    ]);
  });

  it('destroys a unit', async () => {
    await cluster.submit('a.service');

    expect(await api.request('DELETE', '/fleet/v1/units/a.service')).toMatchObject({ status: 204 });
    expect(await api.request('DELETE', '/fleet/v1/units/a.service')).toMatchObject({
      status: 404,
      body: errorBody(404, 'unit does not exist'),
    });
    expect((await api.request('DELETE', '/fleet/v1/units/..%2Fmachines')).status).toBe(404);
  });
});

describe('/state', () => {
  it('lists and filters states by unit and machine', async () => {
    await cluster.run('b.service', 'm1');
    await cluster.submit(
      'a.service',
      'launched',
      '[Service]\nExecStart=/a\n[X-Fleet]\nGlobal=true\n',
    );
    await cluster.report('a.service', 'm2');
    await cluster.report('a.service', 'm1', { activeState: 'failed', subState: 'failed' });
    const list = async (query: string): Promise<unknown> =>
      JSON.parse((await api.request('GET', `/fleet/v1/state${query}`)).body);

    expect(await list('')).toMatchObject({
      nextPageToken: 'AgACAA==',
      states: [
        { machineID: 'm1', name: 'a.service', systemdActiveState: 'failed' },
        { machineID: 'm2', name: 'a.service' },
      ],
    });
    const { hash } = (await cluster.registry.snapshot()).jobs.get('b.service')!.file;
    const running = {
      hash,
      machineID: 'm1',
      name: 'b.service',
      systemdActiveState: 'active',
      systemdLoadState: 'loaded',
      systemdSubState: 'running',
    };
    expect(await list('?machineID=m1&unitName=b.service')).toEqual({ states: [running] });
    expect(await list('?machineID=m3')).toEqual({});
  });

  it("returns a unit's state on its target machine, or {} if none is reported yet", async () => {
    await cluster.run('a.service', 'm2');
    await cluster.report('a.service', 'm1', { activeState: 'inactive' });
    await cluster.submit('b.service', 'launched');
    const get = (unit: string): Promise<RawResponse> =>
      api.request('GET', `/fleet/v1/state/${unit}`);

    expect(JSON.parse((await get('a.service')).body)).toMatchObject({ machineID: 'm2' });
    expect(await get('b.service')).toMatchObject({ status: 200, body: '{}' });
    expect(await get('c.service')).toMatchObject({ status: 404 });
  });
});

describe('/machines', () => {
  const patch = (operations: unknown): Promise<RawResponse> =>
    api.request('PATCH', '/fleet/v1/machines', {
      body: JSON.stringify(operations),
      headers: jsonHeaders,
    });

  it('lists machines', async () => {
    await cluster.addMachine('m2', { publicIp: '', metadata: new Map() });
    await cluster.addMachine('m1');

    expect((await api.request('GET', '/fleet/v1/machines')).body).toBe(
      '{"machines":[{"id":"m1","metadata":{"region":"eu"},"primaryIP":"10.0.0.1"},{"id":"m2"}]}',
    );
  });

  it('patches metadata with values given as a string or as an object', async () => {
    await cluster.addMachine('m1');

    const response = await patch([
      { op: 'add', path: '/m1/metadata/disk', value: 'ssd' },
      { op: 'replace', path: '/m1/metadata/rack', value: { value: '7' } },
      { op: 'remove', path: '/m1/metadata/region' },
      { op: 'add', path: '/unknown/metadata/disk', value: 'ssd' },
    ]);

    expect([response.status, response.body]).toEqual([204, '']);
    const { metadata } = (await cluster.registry.snapshot()).machines.get('m1')!;
    expect([...metadata]).toEqual([
      ['disk', 'ssd'],
      ['rack', '7'],
    ]);
  });

  it.each([
    [{ op: 'test', path: '/m1/metadata/a' }, 'invalid op: expect add, remove, or replace'],
    [{ op: 'remove', path: '/m1/a' }, 'machine metadata path invalid'],
    [{ op: 'remove', path: '/../metadata/a' }, 'machine metadata path invalid'],
    [{ op: 'remove', path: '/m1/metadata/..' }, 'machine metadata path invalid'],
    [{ op: 'add', path: '/m1/metadata/a' }, 'invalid value: add and replace require a value'],
  ])('rejects the whole patch if it contains %j', async (operation, message) => {
    await cluster.addMachine('m1');

    const response = await patch([{ op: 'remove', path: '/m1/metadata/region' }, operation]);

    expect([response.status, response.body]).toEqual([400, errorBody(400, message)]);
    expect((await cluster.registry.snapshot()).machines.get('m1')!.metadata.size).toBe(1);
  });
});
