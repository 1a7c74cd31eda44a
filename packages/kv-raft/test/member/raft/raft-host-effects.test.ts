// Tests the order in which `RaftHost` handles the contents of a `Ready`, and what it defers to the
// next event-loop iteration.
import type { Message } from '@corral/raft';
import { describe, expect, it } from 'vitest';
import { entryOverheadBytes } from '../../../src/member/common/limits.js';
import { entries, makeHardState, memberEntry } from '../../support/disk/entries.js';
import { ScriptedHost, textEntries } from '../../support/scripted-host.js';

const startHost = (): Promise<ScriptedHost> => new ScriptedHost().start();

const heartbeat: Message = {
  kind: 'heartbeat',
  from: 'b2',
  to: 'me',
  term: 3,
  readRound: 0,
  commit: 0,
};
const reply: Message = { ...heartbeat, kind: 'heartbeatReply' };
const soft = { role: 'leader', term: 3, vote: 'me', leader: 'me' } as const;

describe('a RaftHost iteration', () => {
  it('handles a Ready in order, and sends disk-dependent messages only after the save', async () => {
    const fixture = await startHost();

    const firstPass = await fixture.runReady({
      soft,
      entries: entries(1, 2, 1),
      hardState: makeHardState(3, 0),
      messages: [heartbeat],
      messagesAfterSave: [reply],
      committed: entries(1, 1, 1),
      reads: [{ id: 7, index: 1 }],
      failedReads: [{ id: 8 }],
    });

    expect(firstPass).toEqual([
      'iteration',
      'new 2',
      'leader',
      'send heartbeat',
      'apply 1',
      'applied',
      'read 7 at 1',
      'read 8 failed',
      'write 2, commit 0',
      'saved 1',
      'send heartbeatReply',
    ]);
    expect(await fixture.runUntilIdle()).toEqual([['iteration']]);
  });

  it('tells the recorder about a message, its Ready, and the reply that waited for the save', async () => {
    const fixture = await startHost();
    fixture.storage.hold();
    fixture.host.step(heartbeat);
    await fixture.runReady({ entries: entries(1, 1, 1), messagesAfterSave: [reply] });
    const callsBeforeSave = fixture.recorderCalls.splice(0);
    fixture.storage.release();
    await fixture.runPass();

    expect(callsBeforeSave).toEqual(['received heartbeat', 'readied 1']);
    expect(fixture.recorderCalls).toEqual(['saved 1, sent heartbeatReply']);
  });

  it('starts the next disk write before it reports the previous one as saved', async () => {
    const fixture = await startHost();
    fixture.storage.hold();
    await fixture.runReady({ entries: entries(1, 1, 1) });
    await fixture.runReady({ entries: entries(2, 3, 1) });
    fixture.storage.release();

    expect(await fixture.runPass()).toEqual(['write 2, commit undefined', 'saved 1', 'saved 2']);
  });

  it('runs only once if schedule() is called several times', async () => {
    const fixture = await startHost();
    for (let i = 0; i < 3; i += 1) fixture.host.schedule();

    expect(await fixture.runUntilIdle()).toEqual([['iteration']]);
  });

  it('is not scheduled if a message leaves the Raft core with nothing to do', async () => {
    const fixture = await startHost();
    fixture.host.step(heartbeat);
    const idlePasses = await fixture.runUntilIdle();
    fixture.queueReady({ messages: [reply] });
    fixture.host.step(heartbeat);

    expect(idlePasses).toEqual([]);
    expect((await fixture.runUntilIdle())[0]).toEqual([
      'heartbeat from b2 in term 3',
      'heartbeat from b2 in term 3',
      'iteration',
      'send heartbeatReply',
      'saved 1',
    ]);
  });

  it('yields to socket I/O after handling 32 Ready objects', async () => {
    const fixture = await startHost();
    fixture.storage.hold();
    await fixture.runReady({ entries: entries(1, 1, 1) });
    for (let i = 0; i < 40; i += 1) fixture.queueReady({ messages: [reply] });
    fixture.host.schedule();

    const passes = await fixture.runUntilIdle();
    const sendsPerPass = passes.map(
      (lines) => lines.filter((line) => line.startsWith('send')).length,
    );

    expect(sendsPerPass).toEqual([32, 8]);
  });
});

describe('RaftHost timers', () => {
  it('ticks the core, and saves a changed commit index on every tenth tick', async () => {
    const fixture = await startHost();
    await fixture.runReady({ hardState: makeHardState(1, 5) });
    await fixture.runUntilIdle();

    await fixture.clock.advance(99);
    const beforeDeadline = await fixture.runPass();
    await fixture.clock.advance(1);
    const firstPass = await fixture.runPass();
    const laterPasses: string[][] = [];
    for (let i = 0; i < 9; i += 1) {
      await fixture.clock.advance(100);
      laterPasses.push(await fixture.runPass());
    }

    expect(beforeDeadline).toEqual([]);
    expect(firstPass).toEqual(['tick', 'iteration']);
    expect(laterPasses.slice(0, -1).flat()).not.toContain('write 0, commit 5');
    expect(laterPasses.at(-1)).toEqual(['tick', 'write 0, commit 5', 'iteration']);
  });

  it('replaces a pending wake-up timer when the core requests a new one', async () => {
    const fixture = await startHost();
    await fixture.runReady({ wake: { afterMs: 10, token: 4 } });
    await fixture.runReady({ wake: { afterMs: 20, token: 5 } });
    await fixture.runUntilIdle();

    await fixture.clock.advance(19);
    const beforeDeadline = await fixture.runPass();
    await fixture.clock.advance(1);

    expect(beforeDeadline).toEqual([]);
    expect(await fixture.runPass()).toEqual(['wake 5', 'iteration']);
  });

  it('treats chunks of a large message as one heartbeat per tick', async () => {
    const fixture = await startHost();
    fixture.core.leader = 'b2';
    for (const from of ['b2', 'c3', 'b2']) fixture.host.onChunkReceived(from);
    const followerLines = await fixture.runPass();
    fixture.core.leader = 'me';
    fixture.core.role = 'leader';
    fixture.host.onChunkReceived('b2');
    await fixture.clock.advance(100);
    await fixture.runPass();
    fixture.host.onChunkReceived('b2');

    expect(followerLines).toEqual(['heartbeat from b2 in term 3']);
    expect(await fixture.runPass()).toEqual(['heartbeatReply from b2 in term 3']);
  });
});

describe('committed entries', () => {
  it('are applied 256 KiB at a time, yielding in between', async () => {
    const fixture = await startHost();
    const halfBudget = 'x'.repeat(128 * 1024 - entryOverheadBytes);
    const committed = textEntries(
      1,
      halfBudget,
      halfBudget,
      halfBudget,
      halfBudget.slice(1),
      halfBudget,
      halfBudget,
    );

    const firstPass = await fixture.runReady({ committed });

    expect(firstPass).toEqual(['iteration', 'saved 1', 'apply 1', 'apply 2']);
    expect(await fixture.runUntilIdle()).toEqual([
      ['iteration', 'applied', 'apply 3', 'apply 4', 'apply 5'],
      ['applied', 'apply 6', 'applied', 'iteration'],
    ]);
  });

  it('are not applied until an earlier long-running command has finished', async () => {
    const fixture = await startHost();

    const firstPass = await fixture.runReady({
      committed: textEntries(1, 'long', 'short', 'short'),
    });
    const secondPass = await fixture.runReady({ committed: textEntries(4, 'short') });
    const remainingPasses = await fixture.runUntilIdle();

    expect(firstPass).toEqual(['iteration', 'saved 1', 'apply 1']);
    expect(secondPass).toEqual(['iteration', 'saved 2', 'step']);
    expect(remainingPasses.flat()).toEqual([
      'iteration',
      'step',
      'applied',
      'apply 2',
      'apply 3',
      'applied',
      'apply 4',
      'applied',
      'iteration',
    ]);
  });

  it('keep hasStaleMembership true until their membership change is applied', async () => {
    const fixture = await startHost();
    const [large, long] = textEntries(1, 'x'.repeat(256 * 1024), 'long');
    const committed = [large!, memberEntry(2, 'd4'), { ...long!, index: 3 }];

    await fixture.runReady({ committed });
    const before = [fixture.state.appliedIndex, fixture.host.hasStaleMembership];
    await fixture.runPass();

    expect(before).toEqual([1, true]);
    expect([fixture.state.appliedIndex, fixture.host.hasStaleMembership]).toEqual([2, false]);
  });
});

describe('a snapshot from the leader', () => {
  const meta = (index: number) => ({ index, term: 2, voters: ['me'] });

  async function storeSnapshot(fixture: ScriptedHost, index: number, text: string): Promise<void> {
    const writer = await fixture.storage.createSnapshot(meta(index));
    for (const chunk of text.split(' ')) await writer.write(Buffer.from(chunk));
    await writer.finish();
  }

  it('is restored before later entries are applied, skipping those that it covers', async () => {
    const fixture = await startHost();
    await storeSnapshot(fixture, 50, 'some content');

    const firstPass = await fixture.runReady({
      snapshot: meta(50),
      committed: textEntries(50, 'a', 'b'),
    });
    const wasStale = fixture.host.hasStaleMembership;
    const remainingPasses = await fixture.runUntilIdle();

    expect(firstPass).toEqual(['iteration', 'write 0, commit undefined', 'restore 50', 'saved 1']);
    expect(wasStale).toBe(true);
    expect(remainingPasses.flat()).toEqual([
      'iteration',
      'restored 50',
      'snapshot 50 has 11 bytes',
      'state replaced',
      'apply 51',
      'applied',
      'applied',
      'iteration',
    ]);
    expect(fixture.host.hasStaleMembership).toBe(false);
  });

  it('interrupts a long-running command without affecting the pace of later ones', async () => {
    const fixture = await startHost();
    fixture.state.yieldsInRestore = false;
    await storeSnapshot(fixture, 50, 'content');
    await fixture.runReady({ committed: textEntries(1, 'long') });

    await fixture.runReady({ snapshot: meta(50), committed: textEntries(51, 'long') });
    const passes = await fixture.runUntilIdle();

    const stepsPerPass = passes.map((lines) => lines.filter((line) => line === 'step').length);
    expect(stepsPerPass.filter((count) => count > 0)).toEqual([1, 1]);
  });

  it.each(['while it is read', 'between restore steps'])(
    'is abandoned if a newer snapshot arrives %s',
    async (phase) => {
      const fixture = await startHost();
      await storeSnapshot(fixture, 50, 'old');
      await storeSnapshot(fixture, 60, 'new');
      let resume = (): void => undefined;
      const isDuringRead = phase === 'while it is read';
      fixture.storage.beforeRead = ({ index }) =>
        isDuringRead && index === 50
          ? new Promise((resolve) => (resume = resolve))
          : Promise.resolve();

      const lines = await fixture.runReady({ snapshot: meta(50) });
      fixture.queueReady({ snapshot: meta(60) });
      resume();
      fixture.host.schedule();
      lines.push(...(await fixture.runUntilIdle()).flat());

      expect(lines.filter((line) => line.startsWith('restore'))).toEqual([
        ...(isDuringRead ? [] : ['restore 50']),
        'restore 60',
        'restored 60',
      ]);
    },
  );
});

describe('a stopped RaftHost', () => {
  it('reports a fatal error once, and then ignores all input and timers', async () => {
    const fixture = await startHost();
    await fixture.runReady({ wake: { afterMs: 10, token: 1 } });
    fixture.storage.hold();
    await fixture.runReady({ entries: entries(1, 1, 1), committed: textEntries(1, 'long') });
    fixture.failure = new Error('a bad message');
    fixture.host.step(heartbeat);
    fixture.failure = undefined;
    const linesAtFailure = fixture.lines.splice(0);
    const timers = fixture.clock.pendingTimers;

    fixture.storage.fail();
    fixture.host.step(heartbeat);
    fixture.queueReady({ messages: [reply] });
    fixture.host.schedule();
    await fixture.clock.advance(1_000);

    expect(linesAtFailure).toEqual(['fatal: a bad message']);
    expect(fixture.host.isClosed).toBe(true);
    expect((await fixture.runUntilIdle()).flat()).toEqual([]);
    expect(timers).toBe(0);
  });

  it('does not finish restoring a snapshot', async () => {
    const fixture = await startHost();
    await fixture.runReady({ snapshot: { index: 50, term: 2, voters: ['me'] } });

    fixture.host.close();

    expect((await fixture.runUntilIdle()).flat()).toEqual([]);
  });
});
