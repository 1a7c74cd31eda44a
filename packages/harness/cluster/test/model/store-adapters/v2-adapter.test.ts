// Tests querying the Raft status of members that respond in time, late or never.
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { MemberPoller } from '../../../src/model/status/member-poller.js';
import { v2Adapter } from '../../../src/model/store-adapters/v2-adapter.js';
import { serve } from '../../support/serve.js';

type RaftStatus = {
  readonly id: string;
  readonly term: number;
  readonly commit: number;
  readonly leader: string | null;
  readonly role: string;
  readonly serves?: boolean;
  readonly learners?: readonly string[];
  readonly alarms?: readonly object[];
};

const deposedLeader = { id: 'a1', term: 4, commit: 12, leader: 'b2', role: 'follower' };
const defaultFields = { applied: 11, serves: true, learners: [], alarms: [] };

/** The member does not respond while `isHanging` is set. */
async function startMember(raft: RaftStatus): Promise<{
  readonly url: string;
  raft: RaftStatus;
  isHanging: boolean;
  readonly nextRequest: () => Promise<void>;
  readonly close: () => void;
}> {
  let onRequest: (() => void) | undefined;
  const server = await serve((_request, response) => {
    onRequest?.();
    if (!member.isHanging) response.end(JSON.stringify({ ...defaultFields, ...member.raft }));
  });
  const nextRequest = (): Promise<void> => new Promise((resolve) => (onRequest = resolve));
  const member = { ...server, raft, isHanging: false, nextRequest };
  return member;
}

describe('querying the Raft status of a member', () => {
  it('reports a deposed leader as a follower of the new term', async () => {
    const { url } = await startMember(deposedLeader);

    expect(await v2Adapter.getRaftStatus(url)).toEqual({
      role: 'follower',
      term: 4,
      commit: 12,
      applied: 11,
      memberId: 'a1',
      leaderId: 'b2',
    });
  });

  it('reports that a member is a learner', async () => {
    const { url } = await startMember({ ...deposedLeader, learners: ['a1'] });

    expect(await v2Adapter.getRaftStatus(url)).toMatchObject({ role: 'follower', learner: true });
  });

  it('reports alarms and that the member is waiting for a quorum', async () => {
    const alarms = [{ alarm: 'NOSPACE', memberId: 'b2' }];
    const { url } = await startMember({ ...deposedLeader, leader: null, serves: false, alarms });

    expect(await v2Adapter.getRaftStatus(url)).toMatchObject({
      role: 'candidate',
      waitsForQuorum: true,
      alarms,
    });
  });

  it('falls back to the older status format when /debug/member is missing', async () => {
    const status = {
      id: 'a1',
      term: 4,
      commit: 12,
      lead: 'b2',
      raftState: 'StateFollower',
      learner: true,
    };
    const { url } = await serve((request, response) => {
      if (request.url === '/debug/member') response.writeHead(404).end('404 page not found\n');
      else response.setHeader('X-Raft-Index', '11').end(JSON.stringify({ 'raft.status': status }));
    });

    expect(await v2Adapter.getRaftStatus(url)).toEqual({
      role: 'follower',
      term: 4,
      commit: 12,
      applied: 11,
      memberId: 'a1',
      leaderId: 'b2',
      learner: true,
    });
  });

  it('distinguishes a slow member from an unreachable one', async () => {
    const clock = new ManualClock();
    const member = await startMember(deposedLeader);
    member.isHanging = true;
    const requestReceived = member.nextRequest();

    const lateResult = v2Adapter.getRaftStatus(member.url, clock);
    await requestReceived;
    await clock.advance(1_000);
    member.close();
    const closedResult = await v2Adapter.getRaftStatus(member.url, clock);

    expect([await lateResult, closedResult]).toEqual(['late', 'none']);
  });

  it('accepts a response that arrived while the event loop was blocked', async () => {
    // The fake member runs in a worker thread, so it can respond while this thread is blocked.
    const flags = new Int32Array(new SharedArrayBuffer(8));
    const worker = new Worker(serverWorkerSource, { eval: true, workerData: flags });
    onTestFinished(() => void worker.terminate());
    const [port] = (await once(worker, 'message')) as [number];
    const timerCallbacks: (() => void)[] = [];
    const clock: Clock = {
      ...systemClock,
      setTimer: (_ms, callback) => {
        timerCallbacks.push(callback);
        return { cancel: () => undefined };
      },
    };

    const query = v2Adapter.getRaftStatus(`http://127.0.0.1:${port}`, clock);
    await once(worker, 'message');
    // Block this thread until the worker has responded, then fire the query's timeout. Like a real
    // timeout, it runs in the timers phase, before the event loop has read the response from the
    // socket.
    await new Promise<void>((resolve) => {
      systemClock.setTimer(0, () => {
        Atomics.store(flags, 0, 1);
        Atomics.notify(flags, 0);
        Atomics.wait(flags, 1, 0);
        for (const callback of timerCallbacks) callback();
        resolve();
      });
    });

    expect(await query).toMatchObject({ memberId: 'c3' });
  });
});

/**
 * A fake member for a worker thread. It posts its port on startup. For each request, it posts
 * "received", waits until `flags[0]` is set, responds, and sets `flags[1]`.
 */
const serverWorkerSource = `
  const { parentPort, workerData: flags } = require('node:worker_threads');
  const server = require('node:http').createServer((request, response) => {
    parentPort.postMessage('received');
    Atomics.wait(flags, 0, 0);
    response.end('{"id":"c3","serves":true,"learners":[],"alarms":[]}', () => {
      Atomics.store(flags, 1, 1);
      Atomics.notify(flags, 1);
    });
  });
  server.listen(0, '127.0.0.1', () => parentPort.postMessage(server.address().port));
`;

describe('querying several members', () => {
  it('still reports an unresponsive member as the leader, but only while a follower confirms it', async () => {
    const clock = new ManualClock();
    const leaderStatus = { id: 'a1', term: 4, commit: 12, leader: 'a1', role: 'leader' };
    const followerStatus = { ...leaderStatus, role: 'follower' };
    const n1 = await startMember(leaderStatus);
    const n2 = await startMember({ ...followerStatus, id: 'b2' });
    const n3 = await startMember({ ...followerStatus, id: 'c3' });
    const poller = new MemberPoller(clock, v2Adapter);
    const queryAll = async () => {
      const results = Object.entries({ n1, n2, n3 }).map(
        async ([name, { url }]) => [name, await poller.query(url)] as const,
      );
      return poller.toViews(new Map(await Promise.all(results)));
    };
    await queryAll();
    const queryUntilTimeout = async (): Promise<unknown[]> => {
      const requestsReceived = Promise.all([n1.nextRequest(), n2.nextRequest(), n3.nextRequest()]);
      const query = queryAll();
      await requestsReceived;
      await clock.advance(1_000);
      return [...(await query).values()];
    };

    n1.isHanging = true;
    n3.isHanging = true;
    n2.raft = { ...n2.raft, commit: 15 };
    const viewsWithLeader = await queryUntilTimeout();
    n2.raft = { ...n2.raft, term: 5, leader: null, role: 'candidate' };
    const [viewAfterElection] = await queryUntilTimeout();

    const slowView = { raft: null, slowToAnswer: true };
    expect(viewsWithLeader).toEqual([
      {
        memberId: 'a1',
        raft: { role: 'leader', term: 4, commit: 15, applied: 11 },
        slowToAnswer: true,
      },
      { memberId: 'b2', raft: { role: 'follower', term: 4, commit: 15, applied: 11 } },
      { ...slowView, memberId: 'c3' },
    ]);
    expect(viewAfterElection).toEqual({ ...slowView, memberId: 'a1' });
  });
});
