// Tests how `RaftHost` carries out the core's Readys: in which order, and what it defers to the
// next pass of the event loop.
import type { Message } from '@corral/raft';
import { describe, expect, it } from 'vitest';
import { entryBytes } from '../../src/member/limits.js';
import { entries, hard, memberEntry } from '../support/entries.js';
import { ScriptedHost, textEntries } from '../support/scripted-host.js';

const started = (): Promise<ScriptedHost> => new ScriptedHost().started();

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
  it('sends, applies, reports reads and saves, then sends the messages that needed the save', async () => {
    const setup = await started();

    const first = await setup.turn({
      soft,
      entries: entries(1, 2, 1),
      hardState: hard(3, 0),
      messages: [heartbeat],
      messagesAfterSave: [reply],
      committed: entries(1, 1, 1),
      reads: [{ id: 7, index: 1 }],
      failedReads: [{ id: 8 }],
    });

    expect(first).toEqual([
      'turn',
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
    expect(await setup.passes()).toEqual([['turn']]);
  });

  it('starts the next write before it reports the previous one as saved', async () => {
    const setup = await started();
    setup.storage.hold();
    await setup.turn({ entries: entries(1, 1, 1) });
    await setup.turn({ entries: entries(2, 3, 1) });
    setup.storage.release();

    expect(await setup.pass()).toEqual(['write 2, commit undefined', 'saved 1', 'saved 2']);
  });

  it('runs once for several schedule() calls', async () => {
    const setup = await started();
    for (let i = 0; i < 3; i += 1) setup.host.schedule();

    expect(await setup.passes()).toEqual([['turn']]);
  });

  it('is not scheduled by a message that produces no Ready', async () => {
    const setup = await started();
    setup.host.step(heartbeat);
    const quiet = await setup.passes();
    setup.wants({ messages: [reply] });
    setup.host.step(heartbeat);

    expect(quiet).toEqual([]);
    expect((await setup.passes())[0]).toEqual([
      'heartbeat of b2 in 3',
      'heartbeat of b2 in 3',
      'turn',
      'send heartbeatReply',
      'saved 1',
    ]);
  });

  it('yields to socket I/O after 32 Readys', async () => {
    const setup = await started();
    setup.storage.hold();
    await setup.turn({ entries: entries(1, 1, 1) });
    for (let i = 0; i < 40; i += 1) setup.wants({ messages: [reply] });
    setup.host.schedule();

    const passes = await setup.passes();
    const sent = passes.map((lines) => lines.filter((line) => line.startsWith('send')).length);

    expect(sent).toEqual([32, 8]);
  });
});

describe('RaftHost timers', () => {
  it('ticks the core, and saves a lone commit index on every tenth tick', async () => {
    const setup = await started();
    await setup.turn({ hardState: hard(1, 5) });
    await setup.passes();

    await setup.clock.advance(99);
    const early = await setup.pass();
    await setup.clock.advance(1);
    const first = await setup.pass();
    const later: string[][] = [];
    for (let i = 0; i < 9; i += 1) {
      await setup.clock.advance(100);
      later.push(await setup.pass());
    }

    expect(early).toEqual([]);
    expect(first).toEqual(['tick', 'turn']);
    expect(later.slice(0, -1).flat()).not.toContain('write 0, commit 5');
    expect(later.at(-1)).toEqual(['tick', 'write 0, commit 5', 'turn']);
  });

  it("wakes the core only for its latest wake request, with that request's token", async () => {
    const setup = await started();
    await setup.turn({ wake: { afterMs: 10, token: 4 } });
    await setup.turn({ wake: { afterMs: 20, token: 5 } });
    await setup.passes();

    await setup.clock.advance(19);
    const early = await setup.pass();
    await setup.clock.advance(1);

    expect(early).toEqual([]);
    expect(await setup.pass()).toEqual(['wake 5', 'turn']);
  });

  it('treats chunks of a large message as one heartbeat per tick', async () => {
    const setup = await started();
    setup.core.leader = 'b2';
    for (const from of ['b2', 'c3', 'b2']) setup.host.partCame(from);
    const asFollower = await setup.pass();
    setup.core.leader = 'me';
    setup.core.role = 'leader';
    setup.host.partCame('b2');
    await setup.clock.advance(100);
    await setup.pass();
    setup.host.partCame('b2');

    expect(asFollower).toEqual(['heartbeat of b2 in 3']);
    expect(await setup.pass()).toEqual(['heartbeatReply of b2 in 3']);
  });
});

describe('committed entries', () => {
  it('are applied 256 KiB at a time, yielding in between', async () => {
    const setup = await started();
    const half = 'x'.repeat(128 * 1024 - entryBytes);
    const committed = textEntries(1, half, half, half, half.slice(1), half, half);

    const first = await setup.turn({ committed });

    expect(first).toEqual(['turn', 'saved 1', 'apply 1', 'apply 2']);
    expect(await setup.passes()).toEqual([
      ['turn', 'applied', 'apply 3', 'apply 4', 'apply 5'],
      ['applied', 'apply 6', 'applied', 'turn'],
    ]);
  });

  it('wait for a long command to finish', async () => {
    const setup = await started();

    const first = await setup.turn({ committed: textEntries(1, 'long', 'short', 'short') });
    const more = await setup.turn({ committed: textEntries(4, 'short') });
    const rest = await setup.passes();

    expect(first).toEqual(['turn', 'saved 1', 'apply 1']);
    expect(more).toEqual(['turn', 'saved 2', 'a part']);
    expect(rest.flat()).toEqual([
      'turn',
      'a part',
      'applied',
      'apply 2',
      'apply 3',
      'applied',
      'apply 4',
      'applied',
      'turn',
    ]);
  });

  it('leave the membership stale exactly until a membership change is applied', async () => {
    const setup = await started();
    const [large, long] = textEntries(1, 'x'.repeat(256 * 1024), 'long');
    const committed = [large!, memberEntry(2, 'd4'), { ...long!, index: 3 }];

    await setup.turn({ committed });
    const before = [setup.state.appliedIndex, setup.host.hasOldMembers];
    await setup.pass();

    expect(before).toEqual([1, true]);
    expect([setup.state.appliedIndex, setup.host.hasOldMembers]).toEqual([2, false]);
  });
});

describe('a snapshot from the leader', () => {
  const meta = (index: number) => ({ index, term: 2, voters: ['me'] });

  async function arrived(setup: ScriptedHost, index: number, text: string): Promise<void> {
    const writer = await setup.storage.createSnapshot(meta(index));
    for (const part of text.split(' ')) await writer.write(Buffer.from(part));
    await writer.finish();
  }

  it('is restored in steps, delays later entries, and skips the entries that it covers', async () => {
    const setup = await started();
    await arrived(setup, 50, 'some content');

    const first = await setup.turn({ snapshot: meta(50), committed: textEntries(50, 'a', 'b') });
    const isOld = setup.host.hasOldMembers;
    const rest = await setup.passes();

    expect(first).toEqual(['turn', 'write 0, commit undefined', 'restore 50', 'saved 1']);
    expect(isOld).toBe(true);
    expect(rest.flat()).toEqual([
      'turn',
      'restored 50',
      'snapshot 50 has 11 bytes',
      'all is new',
      'apply 51',
      'applied',
      'applied',
      'turn',
    ]);
    expect(setup.host.hasOldMembers).toBe(false);
  });

  it('cancels a long command, and later ones still run one step per pass', async () => {
    const setup = await started();
    setup.state.pauses = false;
    await arrived(setup, 50, 'content');
    await setup.turn({ committed: textEntries(1, 'long') });

    await setup.turn({ snapshot: meta(50), committed: textEntries(51, 'long') });
    const passes = await setup.passes();

    const parts = passes.map((lines) => lines.filter((line) => line === 'a part').length);
    expect(parts.filter((count) => count > 0)).toEqual([1, 1]);
  });

  it.each(['while it is read', 'between restore steps'])(
    'is superseded by a newer snapshot %s',
    async (when) => {
      const setup = await started();
      await arrived(setup, 50, 'old');
      await arrived(setup, 60, 'new');
      let goOn = (): void => undefined;
      const isRead = when === 'while it is read';
      setup.storage.beforeRead = ({ index }) =>
        isRead && index === 50 ? new Promise((resolve) => (goOn = resolve)) : Promise.resolve();

      const lines = await setup.turn({ snapshot: meta(50) });
      setup.wants({ snapshot: meta(60) });
      goOn();
      setup.host.schedule();
      lines.push(...(await setup.passes()).flat());

      expect(lines.filter((line) => line.startsWith('restore'))).toEqual([
        ...(isRead ? [] : ['restore 50']),
        'restore 60',
        'restored 60',
      ]);
    },
  );
});

describe('a stopped RaftHost', () => {
  it('reports a fatal error once and then does nothing', async () => {
    const setup = await started();
    await setup.turn({ wake: { afterMs: 10, token: 1 } });
    setup.storage.hold();
    await setup.turn({ entries: entries(1, 1, 1), committed: textEntries(1, 'long') });
    setup.failure = new Error('a bad message');
    setup.host.step(heartbeat);
    setup.failure = undefined;
    const last = setup.lines.splice(0);
    const timers = setup.clock.pendingTimers;

    setup.storage.fail();
    setup.host.step(heartbeat);
    setup.wants({ messages: [reply] });
    setup.host.schedule();
    await setup.clock.advance(1_000);

    expect(last).toEqual(['fatal: a bad message']);
    expect(setup.host.isClosed).toBe(true);
    expect((await setup.passes()).flat()).toEqual([]);
    expect(timers).toBe(0);
  });

  it('does not finish restoring a snapshot', async () => {
    const setup = await started();
    await setup.turn({ snapshot: { index: 50, term: 2, voters: ['me'] } });

    setup.host.close();

    expect((await setup.passes()).flat()).toEqual([]);
  });
});
