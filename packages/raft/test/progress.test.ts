// Tests how `Progress` handles each event in each of its states.
import { describe, expect, it } from 'vitest';
import { Progress } from '../src/progress.js';

const window = { messages: 3, bytes: 100 };

/** The follower's position is unknown, and the leader has just sent a probe. */
const probed = (): Progress => {
  const progress = new Progress(8, window);
  progress.sent(9, 10);
  return progress;
};
/** The follower has entries up to 5. Entries 6 to 9 are in flight in two messages. */
const followed = (): Progress => {
  const progress = new Progress(8, window);
  progress.accepted(5);
  progress.sent(7, 10);
  progress.sent(9, 10);
  return progress;
};
/** Like `replicating`, but a third message fills the window. */
const full = (): Progress => {
  const progress = followed();
  progress.sent(10, 10);
  return progress;
};
/** The follower has entries up to 5 and is receiving a snapshot at index 20. */
const installing = (): Progress => {
  const progress = followed();
  progress.snapshotSent(20);
  return progress;
};

const shown = (progress: Progress) => {
  const { state, match, next, inflight } = progress.status();
  return [state, match, next, inflight, progress.paused];
};

describe('Progress', () => {
  const waits = true;
  const goesOn = false;

  it.each([
    ['probing', probed, ['probe', 0, 8, 0, waits]],
    ['replicating', followed, ['replicate', 5, 10, 2, goesOn]],
    ['the window is full', full, ['replicate', 5, 11, 3, waits]],
    ['sending a snapshot', installing, ['snapshot', 5, 6, 0, waits]],
  ])('reports its state while %s', (_, make, expected) => {
    expect(shown(make())).toEqual(expected);
  });

  it.each([
    ['of a probe', probed, 7, true, ['replicate', 7, 8, 0, goesOn]],
    ['of one in-flight message', followed, 7, true, ['replicate', 7, 10, 1, goesOn]],
    ['of part of a message', followed, 6, true, ['replicate', 6, 10, 2, goesOn]],
    ['of more than was sent', followed, 12, true, ['replicate', 12, 13, 0, goesOn]],
    ['that is stale', followed, 3, false, ['replicate', 5, 10, 2, goesOn]],
    ['that is a duplicate', followed, 5, false, ['replicate', 5, 10, 2, goesOn]],
    ['of entries before the snapshot', installing, 19, true, ['snapshot', 19, 20, 0, waits]],
    ['of the snapshot', installing, 20, true, ['replicate', 20, 21, 0, goesOn]],
  ])('handles an acknowledgment %s', (_, make, index, news, expected) => {
    const progress = make();

    expect(progress.accepted(index)).toBe(news);
    expect(shown(progress)).toEqual(expected);
  });

  it.each([
    ['of a probe, with a hint', probed, 7, 3, true, ['probe', 0, 4, 0, goesOn]],
    [
      'of a probe, with a hint past the rejected index',
      probed,
      7,
      9,
      true,
      ['probe', 0, 7, 0, goesOn],
    ],
    ['of an older probe', probed, 6, 3, false, ['probe', 0, 8, 0, waits]],
    ['of a pipelined append', followed, 9, 6, true, ['probe', 5, 7, 0, goesOn]],
    [
      'of a pipelined append, with a hint past the rejected index',
      followed,
      7,
      9,
      true,
      ['probe', 5, 7, 0, goesOn],
    ],
    [
      'of a pipelined append, with a hint below match',
      followed,
      9,
      2,
      true,
      ['probe', 5, 6, 0, goesOn],
    ],
    [
      'of an index that has since been acknowledged',
      followed,
      5,
      3,
      false,
      ['replicate', 5, 10, 2, goesOn],
    ],
    [
      'of an append sent before the snapshot',
      installing,
      5,
      3,
      false,
      ['snapshot', 5, 6, 0, waits],
    ],
  ])('handles a rejection %s', (_, make, index, nextProbe, counts, expected) => {
    const progress = make();

    expect(progress.refused(index, nextProbe)).toBe(counts);
    expect(shown(progress)).toEqual(expected);
  });

  it.each([
    ['allows another probe', probed, ['probe', 0, 8, 0, goesOn]],
    ['leaves a window with free slots unchanged', followed, ['replicate', 5, 10, 2, goesOn]],
    ['frees one slot in a full window', full, ['replicate', 5, 11, 2, goesOn]],
    ['stays paused during a snapshot', installing, ['snapshot', 5, 6, 0, waits]],
  ])('%s on a heartbeat reply', (_, make, expected) => {
    const progress = make();
    const before = progress.status().recentlyActive;

    progress.heardFrom();

    expect([before, progress.status().recentlyActive]).toEqual([false, true]);
    expect(shown(progress)).toEqual(expected);
  });

  it.each([
    ['keeps waiting for the probe reply', probed, ['probe', 0, 8, 0, waits]],
    ['falls back to probing', followed, ['probe', 5, 6, 0, goesOn]],
    ['keeps waiting for the snapshot', installing, ['snapshot', 5, 6, 0, waits]],
  ])('%s when the connection is lost', (_, make, expected) => {
    const progress = make();

    progress.unreachable();

    expect(shown(progress)).toEqual(expected);
  });

  // Sending stays paused until the follower replies to the snapshot or to a heartbeat.
  it.each([
    ['probes after the snapshot if it was delivered', installing, true, ['probe', 5, 21, 0, waits]],
    [
      'probes at the old position if the snapshot failed',
      installing,
      false,
      ['probe', 5, 6, 0, waits],
    ],
    ['ignores a stale snapshot result', followed, false, ['replicate', 5, 10, 2, goesOn]],
  ])('%s', (_, make, arrived, expected) => {
    const progress = make();

    progress.snapshotEnded(arrived);

    expect(shown(progress)).toEqual(expected);
  });
});

it('pauses after a probe without entries', () => {
  const progress = new Progress(8, window);
  const before = progress.paused;

  progress.probed();

  expect([before, progress.paused]).toEqual([false, true]);
});

describe('in-flight bytes', () => {
  it('resets the count when the connection is lost', () => {
    const progress = new Progress(1, window);
    progress.accepted(0);
    progress.sent(1, 99);
    progress.unreachable();
    progress.accepted(0);

    progress.sent(1, 99);

    expect(progress.paused).toBe(false);
  });

  it.each([
    [49, false],
    [50, true],
  ])('counts only unacknowledged bytes when %i more are sent', (bytes, paused) => {
    const progress = new Progress(1, window);
    progress.accepted(0);
    progress.sent(1, 50);
    progress.sent(2, 50);
    const before = progress.paused;

    progress.accepted(1);
    progress.sent(3, bytes);

    expect([before, progress.paused]).toEqual([true, paused]);
  });
});
