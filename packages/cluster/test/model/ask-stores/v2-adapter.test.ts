// Tests querying the Raft status of members that respond in time, late or never. The members are
// fakes whose responses the test controls.
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { MemberViews } from '../../../src/model/status/member-views.js';
import { v2Adapter } from '../../../src/model/ask-stores/v2-adapter.js';
import { serve } from '../../support/serve.js';

type Raft = {
  readonly id: string;
  readonly term: number;
  readonly commit: number;
  readonly leader: string | null;
  readonly role: string;
  readonly serves?: boolean;
  readonly learners?: readonly string[];
  readonly alarms?: readonly object[];
};

const deposed = { id: 'a1', term: 4, commit: 12, leader: 'b2', role: 'follower' };
const usual = { applied: 11, serves: true, learners: [], alarms: [] };

/**
 * Starts a fake member that does not respond while `isHeld` is set. `nextRequest()` resolves when
 * the next request arrives.
 */
async function startMember(raft: Raft): Promise<{
  readonly url: string;
  raft: Raft;
  isHeld: boolean;
  readonly asked: () => Promise<void>;
  readonly close: () => void;
}> {
  let onAsked: (() => void) | undefined;
  const server = await serve((_question, answer) => {
    onAsked?.();
    if (!member.isHeld) answer.end(JSON.stringify({ ...usual, ...member.raft }));
  });
  const asked = (): Promise<void> => new Promise((resolve) => (onAsked = resolve));
  const member = { ...server, raft, isHeld: false, asked };
  return member;
}

describe('querying the Raft status of a member', () => {
  it('reports a deposed leader as a follower of the new term', async () => {
    const { url } = await startMember(deposed);

    expect(await v2Adapter.raft(url)).toEqual({
      role: 'follower',
      term: 4,
      commit: 12,
      applied: 11,
      memberId: 'a1',
      leaderId: 'b2',
    });
  });

  it('reports a learner', async () => {
    const { url } = await startMember({ ...deposed, learners: ['a1'] });

    expect(await v2Adapter.raft(url)).toMatchObject({ role: 'follower', learner: true });
  });

  it('reports alarms and that the member is waiting for a quorum', async () => {
    const alarms = [{ alarm: 'NOSPACE', memberId: 'b2' }];
    const { url } = await startMember({ ...deposed, leader: null, serves: false, alarms });

    expect(await v2Adapter.raft(url)).toMatchObject({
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

    expect(await v2Adapter.raft(url)).toEqual({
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
    const member = await startMember(deposed);
    member.isHeld = true;
    const asked = member.asked();

    const late = v2Adapter.raft(member.url, clock);
    await asked;
    await clock.advance(1_000);
    member.close();
    const gone = await v2Adapter.raft(member.url, clock);

    expect([await late, gone]).toEqual(['late', 'none']);
  });

  it('accepts a response that arrived while the event loop was blocked', async () => {
    // The fake member runs in a worker thread, so it can respond while this thread is blocked.
    const shared = new Int32Array(new SharedArrayBuffer(8));
    const worker = new Worker(answeringThread, { eval: true, workerData: shared });
    onTestFinished(() => void worker.terminate());
    const [port] = (await once(worker, 'message')) as [number];
    const due: (() => void)[] = [];
    const clock: Clock = {
      ...systemClock,
      setTimer: (_ms, callback) => {
        due.push(callback);
        return { cancel: () => undefined };
      },
    };

    const looking = v2Adapter.raft(`http://127.0.0.1:${port}`, clock);
    await once(worker, 'message');
    // Fire the timeout as a real one would fire: in the timers phase, before the event loop polls
    // its sockets.
    await new Promise<void>((resolve) => {
      systemClock.setTimer(0, () => {
        Atomics.store(shared, 0, 1);
        Atomics.notify(shared, 0);
        Atomics.wait(shared, 1, 0);
        for (const callback of due) callback();
        resolve();
      });
    });

    expect(await looking).toMatchObject({ memberId: 'c3' });
  });
});

/**
 * A server that posts its port, and then a message when a request arrives. It responds once flag 0
 * is set, and then sets flag 1.
 */
const answeringThread = `
  const { parentPort, workerData: shared } = require('node:worker_threads');
  const server = require('node:http').createServer((question, answer) => {
    parentPort.postMessage('asked');
    Atomics.wait(shared, 0, 0);
    answer.end('{"id":"c3","serves":true,"learners":[],"alarms":[]}', () => {
      Atomics.store(shared, 1, 1);
      Atomics.notify(shared, 1);
    });
  });
  server.listen(0, '127.0.0.1', () => parentPort.postMessage(server.address().port));
`;

describe('querying several members', () => {
  it('keeps a slow leader as leader only while its followers confirm it', async () => {
    const clock = new ManualClock();
    const leads = { id: 'a1', term: 4, commit: 12, leader: 'a1', role: 'leader' };
    const follows = { ...leads, role: 'follower' };
    const n1 = await startMember(leads);
    const n2 = await startMember({ ...follows, id: 'b2' });
    const n3 = await startMember({ ...follows, id: 'c3' });
    const urls = new Map(Object.entries({ n1: n1.url, n2: n2.url, n3: n3.url }));
    const views = new MemberViews(clock, v2Adapter);
    await views.ask(urls);
    const lookWithoutAnswer = async (): Promise<unknown[]> => {
      const asked = Promise.all([n1.asked(), n2.asked(), n3.asked()]);
      const looking = views.ask(urls);
      await asked;
      await clock.advance(1_000);
      return [...(await looking).values()];
    };

    n1.isHeld = true;
    n3.isHeld = true;
    n2.raft = { ...n2.raft, commit: 15 };
    const led = await lookWithoutAnswer();
    n2.raft = { ...n2.raft, term: 5, leader: null, role: 'candidate' };
    const [leaderless] = await lookWithoutAnswer();

    const slow = { raft: null, slowToAnswer: true };
    expect(led).toEqual([
      {
        memberId: 'a1',
        raft: { role: 'leader', term: 4, commit: 15, applied: 11 },
        slowToAnswer: true,
      },
      { memberId: 'b2', raft: { role: 'follower', term: 4, commit: 15, applied: 11 } },
      { ...slow, memberId: 'c3' },
    ]);
    expect(leaderless).toEqual({ ...slow, memberId: 'a1' });
  });
});
