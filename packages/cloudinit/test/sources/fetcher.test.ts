// Tests the HTTP client of the data sources: which failures it retries, which are final, and what
// it logs.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, expect, it } from 'vitest';
import { Fetcher } from '../../src/sources/fetcher.js';
import { proxyFromEnvironment } from '../../src/sources/proxy.js';
import { AutoAdvanceClock } from '../support/program.js';
import { startLocalService } from '../support/servers.js';

function createFetcher() {
  const clock = new AutoAdvanceClock();
  const logLines: string[] = [];
  const log = (line: string): void => void logLines.push(line);
  return {
    clock,
    logLines,
    fetcher: new Fetcher({ clock, log, environment: {}, fetchAttempts: 15 }),
  };
}

describe('Fetcher', () => {
  it('retries server errors with exponential backoff', async () => {
    const responses = [500, 503, 'there'];
    await using service = await startLocalService(() => responses.shift());
    const { clock, logLines, fetcher } = createFetcher();

    expect((await fetcher.get(`${service.baseUrl}x`)).toString()).toBe('there');

    expect(clock.sleeps).toEqual([100, 200]);
    expect(logLines).toEqual([
      `Fetching data from ${service.baseUrl}x. Attempt #1`,
      'Server error. HTTP status code: 500',
      'Sleeping for 100ms...',
      `Fetching data from ${service.baseUrl}x. Attempt #2`,
      'Server error. HTTP status code: 503',
      'Sleeping for 200ms...',
      `Fetching data from ${service.baseUrl}x. Attempt #3`,
    ]);
  });

  it('gives up after 15 attempts, with delays of at most five seconds', async () => {
    await using service = await startLocalService(() => 500);
    const { clock, fetcher } = createFetcher();

    await expect(fetcher.get(service.baseUrl)).rejects.toMatchObject({
      code: 'E_FETCH',
      message: `Unable to fetch data. Maximum retries reached: 15 (${service.baseUrl})`,
    });

    expect(service.requestedPaths).toHaveLength(15);
    expect(clock.sleeps.slice(0, 8)).toEqual([100, 200, 400, 800, 1_600, 3_200, 5_000, 5_000]);
  });

  it('does not retry a 404 response', async () => {
    await using service = await startLocalService({});
    const { clock, fetcher } = createFetcher();

    await expect(fetcher.get(service.baseUrl)).rejects.toMatchObject({
      code: 'E_NOT_FOUND',
      message: 'Not found. HTTP status code: 404',
    });

    expect([service.requestedPaths, clock.sleeps]).toEqual([['/'], []]);
  });

  it.each([
    ['', 'URL is empty. Skipping.'],
    ['ftp://127.0.0.1/x', 'URL ftp://127.0.0.1/x does not have a valid HTTP scheme. Skipping.'],
    ['user-data', 'URL user-data does not have a valid HTTP scheme. Skipping.'],
  ])('rejects the URL %j without sending a request', async (url, message) => {
    const { logLines, fetcher } = createFetcher();

    await expect(fetcher.get(url)).rejects.toMatchObject({ code: 'E_FETCH', message });
    expect(logLines).toEqual([]);
  });

  it('times out after ten seconds without a response', async () => {
    const server = createServer(() => undefined).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { clock, fetcher } = createFetcher();
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;

    const reason = fetcher.checkAvailability(url, new AbortController().signal);
    await once(server, 'request');
    await clock.advance(10_000);

    expect(await reason).toBe(`${url} did not respond within 10 seconds`);
    expect(clock.pendingTimers).toBe(0);
    server.closeAllConnections();
    server.close();
  });

  it("sends the URL's credentials to the server, but does not log the password", async () => {
    await using service = await startLocalService((_path, { headers }) =>
      headers.authorization === `Basic ${Buffer.from('me:secret').toString('base64')}` ? 'x' : 401,
    );
    const { logLines, fetcher } = createFetcher();

    await fetcher.get(service.baseUrl.replace('//', '//me:secret@'));

    expect(logLines).toEqual([
      `Fetching data from ${service.baseUrl.replace('//', '//me@')}. Attempt #1`,
    ]);
  });
});

describe('proxyFromEnvironment', () => {
  const environment = {
    HTTP_PROXY: 'http://proxy:1',
    https_proxy: 'proxy:2',
    NO_PROXY: 'corp.example, .lan:8080,10.0.0.1',
  };

  it.each([
    ['http://a.example/', 'http://proxy:1'],
    ['https://a.example/', 'proxy:2'],
    ['http://corp.example/', undefined],
    ['https://a.corp.example/', undefined],
    ['http://notcorp.example/', 'http://proxy:1'],
    ['http://a.lan:8080/', undefined],
    ['http://a.lan/', 'http://proxy:1'],
    ['http://10.0.0.1/', undefined],
    ['http://127.0.0.1/', undefined],
    ['http://localhost:1/', undefined],
    ['http://[::1]/', undefined],
  ])('for %s, selects the proxy %s', (url, proxy) => {
    expect(proxyFromEnvironment(environment)(new URL(url))).toBe(proxy);
  });

  it('falls back to the lowercase variable if the uppercase one is empty', () => {
    const mixedCaseEnvironment = { HTTP_PROXY: '', http_proxy: 'http://b.example' };

    expect(proxyFromEnvironment(mixedCaseEnvironment)(new URL('http://a.example/'))).toBe(
      'http://b.example',
    );
  });

  it('uses no proxy if none is set or NO_PROXY is *', () => {
    expect(proxyFromEnvironment({})(new URL('http://a.example/'))).toBeUndefined();
    expect(
      proxyFromEnvironment({ ...environment, NO_PROXY: '*' })(new URL('http://a.example/')),
    ).toBeUndefined();
  });
});
