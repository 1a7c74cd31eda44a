// Tests checks with probes against HTTP servers on loopback.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, expect, it, onTestFinished } from 'vitest';
import { describeHeadline } from '../../src/report/headline.js';
import type { CheckedService } from '../../src/service/checked-service.js';
import { formatProbe, parseProbe, sendProbe } from '../../src/service/http-probe.js';
import { runServiceCheck } from '../../src/service/service-check.js';
import type { ServiceCheckOptions } from '../../src/service/service-check.js';
import { createFakeService } from '../support/fake-service.js';
import { toProjectLayout } from '../support/project-layout.js';

const { signal } = new AbortController();
/** The status of a request that gets no response. */
const hang = 0;

async function serve(
  handle: (request: IncomingMessage, response: ServerResponse) => void,
): Promise<string> {
  const server = createServer(handle).listen(0, '127.0.0.1');
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, 'listening');
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

function send(url: string, address: string) {
  const probe = parseProbe(url);
  return sendProbe({ probe, node: 'web', address, hostHeader: probe.url.host }, signal);
}

describe('a probe', () => {
  it("keeps the URL's host, path and credentials, and follows no redirect", async () => {
    const requests: unknown[] = [];
    const address = await serve(({ url, headers }, response) => {
      requests.push([url, headers.host, headers.authorization]);
      response.writeHead(302, { location: '/other?state=1' }).end();
    });
    const url = 'http://me:secret@web:8080/orders?a=1';

    expect(await send(url, address)).toEqual({ status: 302, redirectPath: '/other' });

    expect(requests).toEqual([['/orders?a=1', 'web:8080', `Basic ${btoa('me:secret')}`]]);
    expect(formatProbe(parseProbe(url))).toBe('http://web:8080/orders?a=1');
  });

  it.for([
    [
      (response: ServerResponse) => response.writeHead(400).end('<h1>No\n way</h1>'),
      'GET http://web/: status 400 (No way)',
    ],
    [
      (response: ServerResponse) => response.write('half', () => response.destroy()),
      'GET http://web/: aborted',
    ],
  ] as const)('fails with an error status or a broken response', async ([respond, message]) => {
    const address = await serve((_, response) => respond(response));

    await expect(send('http://web', address)).rejects.toThrow(message);
  });

  it.for(['web:8080/orders', 'https://web', ''])('cannot be "%s"', (text) => {
    expect(() => parseProbe(text)).toThrow('starts with http://');
  });
});

describe('a check with probes', { timeout: 60_000 }, () => {
  type State = {
    readonly node: string;
    readonly path: string;
    readonly host: string | undefined;
    readonly down: string;
    readonly hit: readonly string[];
  };

  /** Kills db, and then cache. `getStatus` decides each response of the two replicas of web. */
  async function check(
    getStatus: (state: State) => number,
    options: Partial<ServiceCheckOptions> = {},
  ) {
    const faults = { down: '', hit: [] as string[] };
    const addresses: Record<string, Record<number, string>> = {};
    for (const node of ['web-1', 'web-2'])
      addresses[node] = {
        80: await serve(({ url: path = '', headers: { host } }, response) => {
          const status = getStatus({ node, path, host, ...faults });
          if (status !== hang) response.writeHead(status, { location: '/install' }).end();
        }),
      };
    const service: CheckedService = {
      ...createFakeService({ layout: toProjectLayout(['web*2', 'db', 'cache']) }),
      inject(spec) {
        faults.hit.push((faults.down = 'node' in spec ? spec.node : ''));
        return Promise.resolve({ id: 1, spec, since: '', until: null });
      },
      heal: () => Promise.resolve((faults.down = '')),
      addresses,
      nodeAddresses: { 'web-1': '', 'web-2': '' },
      workload: () => expect.unreachable(),
    };
    const rounds = ['db', 'cache'].map((node) => ({
      restMs: 100,
      holdMs: 500,
      faults: [{ kind: 'kill', nodes: [node], atMs: 0 } as const],
    }));
    return runServiceCheck(service, {
      client: { command: '', cwd: '', environment: {}, log: () => undefined },
      workload: 'set',
      probes: ['http://web/health', 'http://web/orders'].map(parseProbe),
      schedule: { version: 1, rounds },
      seed: 1,
      forMs: 1,
      clients: 2,
      rate: 100,
      burstRate: 1_000,
      ...options,
    });
  }

  it('passes, and names the service on which the probes do not depend', async () => {
    const run = await check(({ path, down }) => (path === '/orders' && down === 'db' ? 500 : 200));

    expect(run).toMatchObject({
      anomalies: [],
      result: { verdict: 'passed', acknowledged: 0 },
      project: { isProbeShallow: false },
    });
    expect(run.project.table.slice(0, 2)).toMatchObject([
      { service: 'db', failedRequests: 'all', note: '' },
      { service: 'cache', failedRequests: 'none', note: 'the probe does not depend on it' },
    ]);
  });

  it('claims no recovery if there was no fault', async () => {
    const { result } = await check(() => 200, { schedule: undefined, faults: [], forMs: 500 });

    expect(describeHeadline(result)).toMatch(/^the application responded, .*no fault was injected/);
  });

  it('says so if the probes depend on no other service', async () => {
    expect((await check(() => 200)).project.isProbeShallow).toBe(true);
  });

  it('fails if one probe on one replica never succeeds again', async () => {
    const run = await check(
      ({ node, path, hit }) =>
        node === 'web-2' && path === '/orders' && hit.length > 0 ? 503 : 200,
      { recoveryMs: 2_000 },
    );

    expect(run.anomalies).toEqual(['not-recovered']);
    expect(run.runError?.message).toMatch(
      /after kill db .*last error: GET http:..web.orders: status 503/,
    );
    expect(run.runError?.message).not.toContain('write');
  });

  it('is undecided if the probes have used up a rate limit', async () => {
    const { result } = await check(({ hit }) => (hit.length > 0 ? 429 : 200), {
      recoveryMs: 1_000,
    });

    expect(result).toMatchObject({ verdict: 'undecided', findings: [] });
    expect(result.gaps.map(({ reason }) => reason).join()).toMatch(
      /rate limit.*--rate.*status 429/,
    );
  });

  it('fails if a URL only redirects after a fault', async () => {
    const run = await check(({ hit }) => (hit.length > 0 ? 302 : 200), { recoveryMs: 1_000 });

    expect(run.runError).toMatchObject({ kind: 'changed-response' });
    expect(run.runError?.message).toContain('status 302 to /install, instead of status 200');
  });

  it('sends "localhost" as the Host only to a server that rejects the name of its service', async () => {
    const accepted = new Set<string>();

    const run = await check(
      ({ node, host }) => {
        if (node === 'web-1' && host !== 'localhost') return 400;
        accepted.add(`${node} ${host}`);
        return 200;
      },
      { schedule: undefined, faults: [] },
    );

    expect(run.runError).toBeUndefined();
    expect([...accepted].sort()).toEqual(['web-1 localhost', 'web-2 web']);
  });

  it('names --request-timeout if a URL is too slow', async () => {
    await expect(check(() => hang, { requestTimeoutMs: 50, recoveryMs: 1 })).rejects.toMatchObject({
      code: 'E_FAILED',
      remedies: expect.arrayContaining([expect.stringContaining('--request-timeout')]) as unknown,
    });
  });

  it('does not wait for the recovery time if a status blames the request', async () => {
    await expect(check(() => 404, { recoveryMs: 600_000 })).rejects.toThrow(
      /^cannot start the check: .*status 404/,
    );
  });

  it('shows any other error while it waits for the first success', async () => {
    const notices: string[] = [];

    await check(({ node }) => (node === 'web-1' && notices.length === 0 ? 503 : 200), {
      probes: [parseProbe('http://web-1/')],
      onNotice: (text) => notices.push(text),
    });

    expect(notices).toEqual(['the probe keeps failing on web-1: GET http://web-1/: status 503']);
  });

  it.for([
    ['http://other/', 'no such service or node'],
    ['http://web:81/', 'its port 81 is not published'],
  ] as const)('rejects %s', async ([url, message]) => {
    await expect(check(() => 200, { probes: [parseProbe(url)] })).rejects.toThrow(message);
  });
});
