// Tests access control. Requests need the token, and must not come from another origin.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startDashboard } from '../../src/index.js';
import type { RunningDashboard } from '../../src/index.js';
import { rawFetch } from '@corral/kit/testing';
import { FakeSource } from '../support/fake-source.js';

const source = new FakeSource();
const killBody = JSON.stringify({ spec: { kind: 'kill', node: 'n1' } });
const jsonHeaders = { 'content-type': 'application/json' };

let server: RunningDashboard;
beforeAll(async () => {
  server = await startDashboard({ source, token: 'secret' });
});
afterAll(() => server.close());

const origin = () => new URL(server.url).origin;
const port = () => new URL(server.url).port;

describe('access token', () => {
  it.each(['/', '/secre/', '/secret2/api/v1/status', '/api/v1/status', '//secret/', '/%73ecret/'])(
    'responds with 404 to the path %s, whose token is wrong or missing',
    async (path) => {
      const { status, body } = await rawFetch(`${origin()}${path}`);

      expect(status).toBe(404);
      expect(JSON.parse(body)).toMatchObject({ id: 'E_USAGE', remedies: ['corral open'] });
    },
  );

  it('explains a missing token to a browser in plain text', async () => {
    const { status, headers, body } = await rawFetch(origin(), {
      headers: { accept: 'text/html' },
    });

    expect(status).toBe(404);
    expect(headers['content-type']).toMatch(/^text\/plain/);
    expect(body).toContain('corral open');
  });

  it('redirects to add a missing trailing slash', async () => {
    const { status, headers } = await rawFetch(`${origin()}/secret`);

    expect(status).toBe(308);
    expect(headers.location).toBe('/secret/');
  });
});

describe('request validation', () => {
  it.each([
    ['from another origin', { origin: 'http://127.0.0.2' }],
    ['from a null origin', { origin: 'null' }],
    ['marked as cross-site', { 'sec-fetch-site': 'cross-site' }],
    ['from another port of the host', { 'sec-fetch-site': 'same-site' }],
    ['with an unknown Host header', { host: 'evil.example', origin: 'http://evil.example' }],
  ])('rejects a write %s', async (_label, headers) => {
    const options = { method: 'POST', headers: { ...jsonHeaders, ...headers }, body: killBody };
    const { status } = await rawFetch(`${server.url}api/v1/faults`, options);

    expect(status).toBe(403);
    expect(await source.faults()).toEqual([]);
  });

  it('rejects a read with an unknown Host header', async () => {
    const { status, body } = await rawFetch(`${server.url}api/v1/status`, {
      headers: { host: 'evil.example' },
    });

    expect(status).toBe(403);
    expect(body).toContain('corral open');
    expect(body).not.toContain('nodes');
  });

  it('accepts any Host header when `hasAnyName` is set', async () => {
    const container = await startDashboard({ source, token: 'secret', hasAnyName: true });
    const headers = { host: 'etcd.test:8080' };

    const accepted = await rawFetch(`${container.url}api/v1/status`, { headers });
    const crossOrigin = await rawFetch(`${container.url}api/v1/status`, {
      headers: { ...headers, origin: 'http://evil.example' },
    });
    const validator = await rawFetch(`${container.url}cloud-config/`, { headers });
    const wrongToken = await rawFetch(`${new URL(container.url).origin}/wrong/`, { headers });
    await container.close();

    expect([accepted.status, crossOrigin.status, validator.status]).toEqual([200, 403, 200]);
    // The container has no CLI, so the hint cannot be `corral open`.
    expect(wrongToken.body).toContain('docker logs');
  });

  it.each([
    ['plain text, which needs no CORS preflight', { 'content-type': 'text/plain' }, killBody, 415],
    ['form data', { 'content-type': 'application/x-www-form-urlencoded' }, 'spec=1', 415],
    ['invalid JSON', jsonHeaders, '{', 400],
    ['more than 2 MiB', jsonHeaders, `"${'x'.repeat(2 * 1024 * 1024)}"`, 413],
  ])('rejects a body of %s', async (_label, headers, body, expected) => {
    const response = await rawFetch(`${server.url}api/v1/faults`, {
      method: 'POST',
      headers,
      body,
    });

    expect(response.status).toBe(expected);
    expect(JSON.parse(response.body)).toMatchObject({ id: 'E_USAGE' });
    expect(await source.faults()).toEqual([]);
  });

  it("accepts a write from the dashboard's own origin", async () => {
    const headers = {
      ...jsonHeaders,
      origin: `http://127.0.0.1:${port()}`,
      'sec-fetch-site': 'same-origin',
    };
    const { status } = await rawFetch(`${server.url}api/v1/heal`, {
      method: 'POST',
      headers,
      body: '{}',
    });

    expect(status).toBe(200);
  });
});

it('serves the dashboard with a strict Content-Security-Policy', async () => {
  const { headers, body } = await rawFetch(server.url);
  const policy = String(headers['content-security-policy']);

  expect(body).toContain('<title>Corral</title>');
  expect(policy).toContain("default-src 'none'");
  expect(policy).toContain("frame-src 'self'");
  expect(policy).not.toContain('unsafe');
  expect(headers['referrer-policy']).toBe('no-referrer');
  expect((await rawFetch(`${server.url}cloud-config/`)).body).toContain('cloud-config');
});
