// Tests what a member may do while its disk writes are still pending.
import { describe, expect, it } from 'vitest';
import { Harness, append, heartbeat } from './support/harness.js';

describe('delayed disk writes', () => {
  it('makes a single voter leader only once its vote is durable', () => {
    const harness = new Harness({ voters: ['a'] });
    harness.core.campaign();
    const ready = harness.takeReady();
    const before = harness.core.role;

    harness.core.saved(ready.number);

    expect([before, harness.core.role]).toEqual(['candidate', 'leader']);
  });

  it('does not start another term while a single voter waits for its disk', () => {
    const harness = new Harness({ voters: ['a'] });
    harness.core.campaign();
    const ready = harness.takeReady();

    for (let i = 0; i < 100; i += 1) harness.core.tick();
    harness.core.saved(ready.number);

    expect([harness.core.term, harness.core.role]).toEqual([1, 'leader']);
  });

  it('does not elect a single voter until its vote in the current term is saved', () => {
    const harness = new Harness({ voters: ['a'] });
    harness.core.campaign();
    const firstReady = harness.takeReady();
    harness.stepUnsaved(append('z', 5, [0, 0], []));
    for (let i = 0; i < 30; i += 1) harness.core.tick();
    const secondReady = harness.takeReady();

    harness.core.saved(firstReady.number);
    const roleAfterFirstSave = harness.core.role;
    harness.core.saved(secondReady.number);

    expect([roleAfterFirstSave, harness.core.role, harness.core.term]).toEqual([
      'candidate',
      'leader',
      6,
    ]);
  });

  // While entry 1 is being written, the leader of term 2 overwrites it, and the leader of term 3
  // restores the original. Completing the first write does not make the entry stable, because the
  // overwrite has yet to reach the disk.
  it('does not mark an entry stable if it was overwritten and restored during the save', () => {
    const harness = new Harness({ term: 1 });
    const firstReady = harness.stepUnsaved(append('b', 1, [0, 0], [1]));
    harness.stepUnsaved(append('c', 2, [0, 0], [2]));
    const thirdReady = harness.stepUnsaved(append('b', 3, [0, 0], [1, 3], 1));

    harness.core.saved(firstReady.number);
    const afterFirstSave = [harness.core.status().stableIndex, harness.core.hasReady()];
    harness.core.saved(thirdReady.number);
    harness.drain();

    expect(afterFirstSave).toEqual([0, false]);
    expect([harness.core.status().stableIndex, harness.applied]).toEqual([2, [1]]);
  });

  it('does not mark an entry stable when only the entry that it overwrote was saved', () => {
    const harness = new Harness({ term: 1 });
    const firstReady = harness.stepUnsaved(append('b', 1, [0, 0], [1, 1]));
    harness.core.step(append('c', 2, [1, 1], [2]));

    harness.core.saved(firstReady.number);

    expect(harness.core.status().stableIndex).toBe(1);
  });

  it('delays a heartbeat reply until earlier Readys are saved', () => {
    const harness = new Harness({ term: 1 });
    harness.stepUnsaved(append('b', 1, [0, 0], [1]));

    const ready = harness.stepUnsaved(heartbeat('b', 1));

    expect([ready.mustSync, ready.messages, ready.messagesAfterSave.length]).toEqual([
      false,
      [],
      1,
    ]);
  });
});
