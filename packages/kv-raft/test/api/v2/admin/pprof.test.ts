// Tests the profiling endpoints under /debug/pprof.
import { request } from 'node:http';
import { describe, expect, it } from 'vitest';
import { poll, systemClock } from '@corral/kit';
import { encodeUser } from '../../../../src/auth/auth-data.js';
import { createAuthBackend, setKeyCommand } from '../../../support/api/auth-backend.js';
import { sendRawRequest, get } from '../../../support/api/exchange.js';
import { FakeHasher, fakeHash } from '../../../support/api/fake-hasher.js';
import { serveBackend } from '../../../support/api/fake-backend.js';

const profiling = { profiling: true };
const startServer = (options: { readonly profiling?: boolean }): ReturnType<typeof serveBackend> =>
  serveBackend({}, undefined, undefined, options);

describe('/debug/pprof', () => {
  it.each(['', 'profile?seconds=1', 'heap', 'cmdline'])(
    'returns 404 for "%s" without -enable-pprof',
    async (name) => {
      await using api = await startServer({});

      const response = await get(api.url, `/debug/pprof/${name}`);

      expect([response.status, response.body]).toEqual([404, '404 page not found\n']);
    },
  );

  it('returns a CPU profile of the requested duration', async () => {
    await using api = await startServer(profiling);

    const response = await get(api.url, '/debug/pprof/profile?seconds=1');

    const profile = JSON.parse(response.body) as Record<'startTime' | 'endTime', number> & {
      nodes: unknown[];
    };
    expect(response.headers['content-disposition']).toBe(
      'attachment; filename="profile.cpuprofile"',
    );
    expect(profile.nodes.length).toBeGreaterThan(1);
    expect(profile.endTime - profile.startTime).toBeGreaterThanOrEqual(900_000);
  });

  it('rejects a second profile until the client of the first one disconnects', async () => {
    await using api = await startServer(profiling);
    const longProfile = request(`${api.url}/debug/pprof/profile?seconds=300`);
    longProfile.on('error', () => undefined);
    longProfile.end();
    const shortProfilePath = '/debug/pprof/profile?seconds=1';
    const waitForStatus = (description: string, status: number): Promise<string> =>
      poll(
        async () => {
          const response = await get(api.url, shortProfilePath);
          return response.status === status ? response.body : undefined;
        },
        { what: description, timeoutMs: 30_000, clock: systemClock },
      );

    const rejection = await waitForStatus('a rejection', 500);
    longProfile.destroy();
    const profileJson = await waitForStatus('a profile', 200);

    expect(rejection).toBe('Could not enable CPU profiling: cpu profiling already in use\n');
    expect(Object.keys(JSON.parse(profileJson) as object)).toContain('nodes');
  });

  describe('with authentication', () => {
    const startServerWithAuth = (): ReturnType<typeof serveBackend> => {
      const backend = createAuthBackend();
      const root = { user: 'root', password: fakeHash('r'), roles: null };
      backend.apply(setKeyCommand('/2/users/root', encodeUser(root)));
      backend.apply(setKeyCommand('/2/enabled', 'true'));
      return serveBackend(backend, undefined, new FakeHasher(), profiling);
    };

    it.each(['', 'profile?seconds=1', 'heap', 'cmdline'])(
      'rejects a guest\'s request for "%s"',
      async (name) => {
        await using api = await startServerWithAuth();

        expect((await get(api.url, `/debug/pprof/${name}`)).status).toBe(401);
      },
    );

    // The heap snapshot is tested in process/heap-snapshot.slow.test.ts, because it takes seconds
    // of CPU time.
    it.each([
      ['', 200],
      ['profile?seconds=0', 400],
      ['cmdline', 200],
    ])('responds to root\'s request for "%s" with %d', async (name, status) => {
      await using api = await startServerWithAuth();
      const headers = { Authorization: `Basic ${Buffer.from('root:r').toString('base64')}` };
      const path = `/debug/pprof/${name}`;

      const response = await sendRawRequest(api.url, { method: 'GET', path, headers });

      expect(response.status).toBe(status);
    });
  });

  it.each(['0', '-1', '301', '1e2', 'abc', '', '99999999999999999999'])(
    'rejects profile?seconds=%s',
    async (seconds) => {
      await using api = await startServer(profiling);

      const response = await get(api.url, `/debug/pprof/profile?seconds=${seconds}`);

      expect([response.status, response.body]).toEqual([
        400,
        'seconds must be a number from 1 to 300\n',
      ]);
    },
  );

  it.each([
    ['GET', 'goroutine', 404],
    ['GET', 'symbol', 404],
    ['GET', '', 200],
    ['GET', 'cmdline', 200],
    ['POST', 'heap', 405],
    ['DELETE', 'profile', 405],
  ] as const)('responds to %s "%s" with %d', async (method, name, status) => {
    await using api = await startServer(profiling);

    const response = await sendRawRequest(api.url, { method, path: `/debug/pprof/${name}` });

    expect(response.status).toBe(status);
  });
});
