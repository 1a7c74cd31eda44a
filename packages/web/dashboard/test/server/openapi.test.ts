// Tests that the OpenAPI document matches the server's routes and responses.
import { createRequire } from 'node:module';
import type { RouteOptions } from 'fastify';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startDashboard } from '../../src/index.js';
import type { RunningDashboard } from '../../src/index.js';
import { createDashboardServer } from '../../src/server/server.js';
import { rawFetch } from '@corral/kit/testing';
import { FakeSource } from '../support/fake-source.js';
import { addStore } from '../support/fake-store.js';

type OpenApiDocument = {
  readonly paths: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
  readonly components: { readonly schemas: Readonly<Record<string, unknown>> };
};
type Ajv = {
  addSchema(schema: unknown, key: string): void;
  validate(schema: unknown, value: unknown): boolean;
  errorsText(): string;
};

/** Loads the copy of Ajv that Fastify depends on. */
const { Ajv2020 } = createRequire(
  createRequire(createRequire(import.meta.url).resolve('fastify')).resolve('@fastify/ajv-compiler'),
)('ajv/dist/2020.js') as { readonly Ajv2020: new (options: unknown) => Ajv };

const source = new FakeSource();

let store: { close(): Promise<void> };
let server: RunningDashboard;
let document: OpenApiDocument;
beforeAll(async () => {
  store = await addStore(source);
  server = await startDashboard({ source, token: 'secret' });
  document = JSON.parse(
    (await rawFetch(`${server.url}api/v1/openapi.json`)).body,
  ) as OpenApiDocument;
});
afterAll(async () => {
  await server.close();
  await store.close();
});

it('documents exactly the routes that the server has', async () => {
  const routes: RouteOptions[] = [];
  const app = createDashboardServer({ source, token: 'secret' }, (route) => routes.push(route));
  await app.ready();
  await app.close();

  const served = routes
    // This route only redirects to the dashboard.
    .filter(({ url }) => url !== '/:token')
    .flatMap(({ method, url }) =>
      [method].flat().map((verb) => {
        const path = url.replace('/:token', '').replace('*', ':path');
        return `${verb} ${path.replace(/:(\w+)/g, '{$1}')}`;
      }),
    );
  const documented = Object.entries(document.paths).flatMap(([path, operations]) =>
    Object.keys(operations)
      .filter((name) => name !== 'parameters')
      .map((method) => `${method.toUpperCase()} ${path}`),
  );

  expect(served.length).toBeGreaterThan(20);
  expect(documented.sort()).toEqual(served.sort());
});

it('has schemas that match the real responses', async () => {
  await source.inject({ kind: 'kill', node: 'n1' }, { forMs: 5_000 });
  await source.inject({ kind: 'slow', links: [{ from: 'n2', to: 'w1' }], delayMs: 5, jitterMs: 0 });
  await source.inject({ kind: 'no-leader' });
  source.fleetStatus = {
    nodes: ['w1'],
    units: [{ name: 'web.service', wanted: 'launched', places: [], why: 'no match' }],
  };
  const ajv = new Ajv2020({ strict: false, validateFormats: false });
  ajv.addSchema(document, 'api');
  const expectValid = (name: string, value: unknown): void => {
    const isValid = ajv.validate({ $ref: `api#/components/schemas/${name}` }, value);
    expect(isValid, `${name}: ${ajv.errorsText()}`).toBe(true);
  };
  const get = async (path: string): Promise<unknown> =>
    JSON.parse((await rawFetch(`${server.url}api/v1/${path}`)).body);

  expectValid('Standing', await get('status'));
  expectValid('FleetStatus', await get('fleet'));
  expectValid('Locks', await get('locks'));
  expectValid('Discovery', await get('discovery'));
  expectValid('Refusal', await get('nothing'));
  for (const event of source.history) expectValid('ClusterNews', { kind: 'event', event });
  expect(source.history.map(({ kind }) => kind)).toContain('election');

  const invalidUpdate = { kind: 'event', event: { ...source.history[0], fault: 'one' } };
  expect(ajv.validate({ $ref: 'api#/components/schemas/ClusterNews' }, invalidUpdate)).toBe(false);
});
