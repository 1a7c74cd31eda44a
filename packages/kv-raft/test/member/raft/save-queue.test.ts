import type { Message } from '@corral/raft';
import { describe, expect, it } from 'vitest';
import { SaveQueue } from '../../../src/member/raft/save-queue.js';
import { entries, makeHardState, identity } from '../../support/disk/entries.js';
import { MemoryStorage } from '../../support/disk/memory-storage.js';
import { makeReady } from '../../support/ready.js';
import { runEventLoop } from '../../support/test-cluster.js';

const message = (term: number): Message => ({
  kind: 'heartbeatReply',
  from: 'a',
  to: 'b',
  term,
  readRound: 0,
});

class Fixture {
  readonly storage = new MemoryStorage(identity, [], makeHardState(0));
  readonly events: string[] = [];
  readonly queue = new SaveQueue({
    storage: this.storage,
    onSaved: (readyNumber, messages) => {
      this.events.push(`saved ${readyNumber}`, ...messages.map(({ term }) => `message ${term}`));
    },
    onFailure: (error) => this.events.push(`failed: ${(error as Error).message}`),
  });
}

describe('SaveQueue', () => {
  it('reports a Ready as saved only once it is on disk', async () => {
    const { storage, queue, events } = new Fixture();
    storage.hold();
    queue.add(makeReady(1, { entries: entries(1, 2, 1), messagesAfterSave: [message(1)] }));

    queue.flush();
    await runEventLoop(3);
    const before = [...events];
    storage.release();
    await runEventLoop(3);

    expect(before).toEqual([]);
    expect(events).toEqual(['saved 1', 'message 1']);
  });

  it('combines everything that arrives during a save into one batch', async () => {
    const { storage, queue, events } = new Fixture();
    storage.hold();
    for (let i = 1; i <= 6; i += 1) {
      queue.add(makeReady(i, { entries: entries(i, i, 1) }));
      queue.flush();
    }

    storage.release();
    await runEventLoop(3);
    queue.flush();
    await runEventLoop(3);

    expect(events).toEqual(['saved 1', 'saved 6']);
    expect(storage.savedBatches.map(({ runs }) => runs.flat().length)).toEqual([1, 5]);
  });

  it('reports a Ready with nothing to write immediately, unless a save is in flight', async () => {
    const { storage, queue, events } = new Fixture();
    queue.add(makeReady(1, { messagesAfterSave: [message(1)] }));
    const immediateEvents = [...events];
    storage.hold();
    queue.add(makeReady(2, { entries: entries(1, 1, 1) }));
    queue.flush();
    queue.add(makeReady(3, { messagesAfterSave: [message(3)] }));
    const before = [...events];

    storage.release();
    await runEventLoop(3);

    expect(immediateEvents).toEqual(['saved 1', 'message 1']);
    expect(before).toEqual(immediateEvents);
    expect(events.slice(2)).toEqual(['saved 3', 'message 3']);
  });

  it('reports a Ready with nothing to write only after all earlier ones are saved', async () => {
    const { storage, queue, events } = new Fixture();
    storage.hold();
    queue.add(makeReady(1, { entries: entries(1, 1, 1) }));
    queue.flush();
    queue.add(makeReady(2, { entries: entries(2, 2, 1) }));
    queue.add(makeReady(3, { messagesAfterSave: [message(3)] }));

    storage.release();
    await runEventLoop(3);
    const afterFirstBatch = [...events];
    queue.flush();
    await runEventLoop(3);

    expect(afterFirstBatch).toEqual(['saved 1']);
    expect(events.slice(1)).toEqual(['saved 3', 'message 3']);
  });

  it('saves a new commit index with the next batch, or on its own when idle', async () => {
    const { storage, queue } = new Fixture();
    queue.add(makeReady(1, { entries: entries(1, 3, 1), hardState: makeHardState(1, 0) }));
    queue.add(makeReady(2, { hardState: makeHardState(1, 2) }));
    queue.add(makeReady(3));
    queue.flush();
    await runEventLoop(3);
    queue.flushIdle();
    queue.add(makeReady(4, { hardState: makeHardState(1, 3) }));

    queue.flush();
    queue.flushIdle();
    queue.flushIdle();
    await runEventLoop(3);

    expect(storage.savedBatches.map(({ hardState }) => hardState?.commit)).toEqual([2, 3]);
  });

  it('never saves a commit index before the entries that it covers', async () => {
    const { storage, queue } = new Fixture();
    storage.hold();
    queue.add(makeReady(1, { entries: entries(1, 3, 1), hardState: makeHardState(1, 3) }));
    queue.flushIdle();
    queue.flush();
    queue.add(makeReady(2, { hardState: makeHardState(1, 4) }));
    queue.flushIdle();

    storage.release();
    await runEventLoop(3);

    expect(storage.savedBatches.map(({ runs }) => runs.flat().length)).toEqual([3]);
  });

  it('drops queued entries that a snapshot replaces', async () => {
    const { storage, queue } = new Fixture();
    const snapshot = { index: 50, term: 2, voters: ['a1'] };
    queue.add(makeReady(1, { entries: entries(1, 3, 1), hardState: makeHardState(1) }));
    queue.add(
      makeReady(2, { snapshot, entries: entries(51, 51, 2), hardState: makeHardState(2, 50) }),
    );
    queue.add(makeReady(3, { entries: entries(52, 52, 2), hardState: makeHardState(2, 50) }));

    queue.flush();
    await runEventLoop(3);

    expect(storage.savedBatches).toHaveLength(1);
    expect(storage.savedBatches[0]?.installed).toEqual(snapshot);
    expect(storage.savedBatches[0]?.runs.flat().map(({ index }) => index)).toEqual([51, 52]);
  });

  it('reports a failed save, and does not report its Ready as saved', async () => {
    const { storage, queue, events } = new Fixture();
    storage.hold();
    queue.add(makeReady(1, { entries: entries(1, 1, 1), messagesAfterSave: [message(1)] }));
    queue.flush();

    storage.fail();
    await runEventLoop(3);

    expect(events).toEqual(['failed: writing the log failed: EIO']);
  });

  it('reports a failure while saving only the commit index', async () => {
    const { storage, queue, events } = new Fixture();
    storage.fail();
    queue.add(makeReady(1, { hardState: makeHardState(1, 3) }));
    queue.flushIdle();
    await runEventLoop(3);

    expect(events).toEqual(['saved 1', 'failed: writing the log failed: EIO']);
  });
});
