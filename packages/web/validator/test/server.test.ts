// Tests the server's responses, the requests that it rejects, and mounting it in a larger server.
import { once } from 'node:events';
import { request } from 'node:http';
import type { IncomingMessage } from 'node:http';
import { gzipSync } from 'node:zlib';
import fastify from 'fastify';
import type { FastifyInstance } from 'fastify';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { startValidator, validatorRoutes } from '../src/index.js';
import type { RunningValidator, ValidatorOptions } from '../src/index.js';
import { rawFetch } from '@corral/kit/testing';

const options: ValidatorOptions = { host: '127.0.0.1', port: 0, names: ['checks.example'] };
const invalidConfig = '#cloud-config\nhostnme: n1\ncoreos:\n  update:\n    reboot-strategy: no\n';

let server: RunningValidator;
beforeAll(async () => {
  server = await startValidator(options);
});
afterAll(() => server.close());

describe('PUT /validate', () => {
  const validate = (body: string | Buffer, headers = {}) =>
    rawFetch(`${server.url}validate`, { method: 'PUT', body, headers });

  it("responds in the JSON format of CoreOS's original validator", async () => {
    const { status, headers, body } = await validate(invalidConfig);

    expect(status).toBe(200);
    expect(headers['content-type']).toMatch(/^application\/json/);
    expect(body).toBe(
      '{"result":[{"kind":"warning","line":2,"message":"unrecognized key \\"hostnme\\""},' +
        '{"kind":"error","line":5,"message":"invalid value no"}]}',
    );
  });

  it('returns a null result for valid input, regardless of its content type', async () => {
    const headers = { 'content-type': 'application/x-www-form-urlencoded' };
    const text = '#cloud-config\r\nhostname: n1\r\n';

    expect((await validate(text, headers)).body).toBe('{"result":null}');
    expect((await validate(gzipSync(text))).body).toBe('{"result":null}');
    expect((await validate('')).body).toBe('{"result":null}');
  });

  it('rejects input that is not text or is too large', async () => {
    expect((await validate(Buffer.from([0x61, 0xff, 0x0a]))).body).toContain('"kind":"error"');

    const oversizedResponse = await validate(`#cloud-config\n#${'x'.repeat(256 * 1024)}\n`);
    expect(oversizedResponse.status).toBe(413);
    expect(oversizedResponse.body).toContain('larger than the limit of 256 KiB');
  });
});

describe('Host and Origin checks', () => {
  const port = () => new URL(server.url).port;
  const postCheck = (headers: Readonly<Record<string, string>>) =>
    rawFetch(`${server.url}check`, { method: 'POST', body: invalidConfig, headers });

  it.each([
    ['from the page itself', '127.0.0.1', 'http://127.0.0.1'],
    ['without an Origin header', 'localhost', undefined],
    ['to an allowed host name', 'checks.example', 'https://checks.example'],
    ['to an IPv6 address', '[::1]', 'http://[::1]'],
  ])('accepts a request %s', async (_description, host, origin) => {
    const headers = {
      host: `${host}:${port()}`,
      ...(origin !== undefined && { origin: `${origin}:${port()}` }),
    };

    expect((await postCheck(headers)).status).toBe(200);
  });

  it.each([
    [
      'from another origin',
      '127.0.0.1',
      'http://127.0.0.2',
      'cross-origin requests are not allowed',
    ],
    ['from the null origin', '127.0.0.1', 'null', 'cross-origin requests are not allowed'],
    ['to an unknown host name', 'evil.example', 'http://evil.example', '--allow-host evil.example'],
  ])('rejects a request %s', async (_description, host, origin, expectedMessage) => {
    const headers = { host: `${host}:${port()}`, origin };
    const { status, body } = await postCheck(headers);

    expect(status).toBe(403);
    expect(body).toContain(expectedMessage);
    expect(body).not.toContain('findings');
  });

  it('serves the page with a strict Content-Security-Policy', async () => {
    const { headers, body } = await rawFetch(server.url);

    const policy = String(headers['content-security-policy']);
    expect(policy).toContain("default-src 'none'");
    expect(policy).toContain("require-trusted-types-for 'script'");
    expect(policy).not.toContain('unsafe');
    expect(headers).not.toHaveProperty('access-control-allow-origin');
    expect(body).not.toMatch(/(src|href)="(?!data:)/);
  });
});

it('responds with 408 to a request that is never completed', async () => {
  const shortTimeoutServer = await startValidator({ ...options, requestTimeoutMs: 50 });
  onTestFinished(() => shortTimeoutServer.close());
  const pendingRequest = request(`${shortTimeoutServer.url}check`, {
    method: 'POST',
    headers: { 'content-length': '100' },
    agent: false,
  });
  pendingRequest.on('error', () => undefined);
  pendingRequest.write('#cloud');
  const [response] = (await once(pendingRequest, 'response')) as [IncomingMessage];

  expect(response.statusCode).toBe(408);
  pendingRequest.destroy();
});

it('can be mounted under a prefix in a larger server', async () => {
  const parentApp = fastify() as unknown as FastifyInstance;
  onTestFinished(() => parentApp.close());
  parentApp.register(validatorRoutes, { prefix: '/cloud-config', names: [] });

  const page = await parentApp.inject('/cloud-config/');
  const health = await parentApp.inject('/cloud-config/health');

  expect(page.body).toContain('<title>Cloud-config validator</title>');
  expect(health.body).toBe('{"result":null}');
});

it('fails if an explicitly requested port is in use', async () => {
  const port = Number(new URL(server.url).port);

  await expect(startValidator({ ...options, port })).rejects.toMatchObject({
    code: 'E_PORT_TAKEN',
    message: `cannot listen on http://127.0.0.1:${port}: the port is in use`,
  });
});
