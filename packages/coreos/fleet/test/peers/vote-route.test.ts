import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { ManualClock } from '@corral/kit/testing';
import { expect, it, onTestFinished } from 'vitest';
import { OutageVoter, outageVotePath } from '../../src/peers/outage-voter.js';
import { withVoteRoute } from '../../src/peers/vote-route.js';

it('casts a vote only on POST, and passes other requests on', async () => {
  const voter = new OutageVoter({
    machineId: 'm1',
    clock: new ManualClock(),
    ttlMs: 30_000,
    countdownAgeMs: 15_000,
  });
  const server = createServer(
    withVoteRoute(voter, (_request, response) => response.end('"other"')),
  );
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const send = async (method: string, path = outageVotePath): Promise<unknown> =>
    (
      await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}${path}`, { method })
    ).json();

  expect([await send('PUT'), await send('POST', '/ext/v1/units')]).toEqual(['other', 'other']);
  expect(await send('GET')).toEqual({ machineId: 'm1', hasVoted: false });
  expect(await send('POST')).toEqual({ machineId: 'm1', hasVoted: true, isolatedMs: 15_000 });
});
