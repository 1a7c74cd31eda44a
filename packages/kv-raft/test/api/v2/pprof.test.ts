// Profiles over HTTP. They are served only if enabled, one at a time, in formats that Node's tools
// read.
import { request } from 'node:http';
import { describe, expect, it } from 'vitest';
import { poll, systemClock } from '@corral/kit';
import { encodeUser } from '../../../src/auth/auth-data.js';
import { authBackend, setFile } from '../../support/auth-backend.js';
import { exchange, get } from '../../support/exchange.js';
import { FakeHasher, fakeHash } from '../../support/fake-hasher.js';
import { serve } from '../../support/served-backend.js';

const profiling = { profiling: true };
const served = (options: { readonly profiling?: boolean }): ReturnType<typeof serve> =>
  serve({}, undefined, undefined, options);

describe('/debug/pprof', () => {
  it.each(['', 'profile?seconds=1', 'heap', 'cmdline'])(
    'returns 404 for "%s" without -enable-pprof',
    async (name) => {
      await using api = await served({});

      const answer = await get(api.url, `/debug/pprof/${name}`);

      expect([answer.status, answer.body]).toEqual([404, '404 page not found\n']);
    },
  );

  it('returns a CPU profile of the requested duration', async () => {
    await using api = await served(profiling);

    const answer = await get(api.url, '/debug/pprof/profile?seconds=1');

    const profile = JSON.parse(answer.body) as Record<'startTime' | 'endTime', number> & {
      nodes: unknown[];
    };
    expect(answer.headers['content-disposition']).toBe('attachment; filename="profile.cpuprofile"');
    expect(profile.nodes.length).toBeGreaterThan(1);
    expect(profile.endTime - profile.startTime).toBeGreaterThanOrEqual(900_000);
  });

  it('runs one profile at a time, and abandons one whose client disconnects', async () => {
    await using api = await served(profiling);
    const long = request(`${api.url}/debug/pprof/profile?seconds=300`);
    long.on('error', () => undefined);
    long.end();
    const short = '/debug/pprof/profile?seconds=1';
    const until = (what: string, status: number): Promise<string> =>
      poll(
        async () => {
          const answer = await get(api.url, short);
          return answer.status === status ? answer.body : undefined;
        },
        { what, timeoutMs: 30_000, clock: systemClock },
      );

    const refused = await until('a rejection', 500);
    long.destroy();
    const taken = await until('a profile', 200);

    expect(refused).toBe('Could not enable CPU profiling: cpu profiling already in use\n');
    expect(Object.keys(JSON.parse(taken) as object)).toContain('nodes');
  });

  describe('with authentication', () => {
    const guarded = (): ReturnType<typeof serve> => {
      const backend = authBackend();
      const root = { user: 'root', password: fakeHash('r'), roles: null };
      backend.apply(setFile('/2/users/root', encodeUser(root)));
      backend.apply(setFile('/2/enabled', 'true'));
      return serve(backend, undefined, new FakeHasher(), profiling);
    };

    it.each(['', 'profile?seconds=1', 'heap', 'cmdline'])(
      'rejects a guest\'s request for "%s"',
      async (name) => {
        await using api = await guarded();

        expect((await get(api.url, `/debug/pprof/${name}`)).status).toBe(401);
      },
    );

    // A heap snapshot takes seconds of CPU time, so it is covered in process/heap-snapshot.test.ts.
    it.each([
      ['', 200],
      ['profile?seconds=0', 400],
      ['cmdline', 200],
    ])('responds to root\'s request for "%s" with %d', async (name, status) => {
      await using api = await guarded();
      const headers = { Authorization: `Basic ${Buffer.from('root:r').toString('base64')}` };
      const path = `/debug/pprof/${name}`;

      const answer = await exchange(api.url, { method: 'GET', path, headers });

      expect(answer.status).toBe(status);
    });
  });

  it.each(['0', '-1', '301', '1e2', 'abc', '', '99999999999999999999'])(
    'rejects profile?seconds=%s',
    async (seconds) => {
      await using api = await served(profiling);

      const answer = await get(api.url, `/debug/pprof/profile?seconds=${seconds}`);

      expect([answer.status, answer.body]).toEqual([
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
    await using api = await served(profiling);

    const answer = await exchange(api.url, { method, path: `/debug/pprof/${name}` });

    expect(answer.status).toBe(status);
  });
});
