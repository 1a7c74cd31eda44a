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

describe('a follower', () => {
  const waits = true;
  const goesOn = false;

  it.each([
    ['is probed', probed, ['probe', 0, 8, 0, waits]],
    ['is followed', followed, ['replicate', 5, 10, 2, goesOn]],
    ['has a full window', full, ['replicate', 5, 11, 3, waits]],
    ['gets a snapshot', installing, ['snapshot', 5, 6, 0, waits]],
  ])('%s', (_, make, expected) => {
    expect(shown(make())).toEqual(expected);
  });

  it.each([
    ['that is probed: all is known', probed, 7, true, ['replicate', 7, 8, 0, goesOn]],
    [
      'that is followed: what it covers has arrived',
      followed,
      7,
      true,
      ['replicate', 7, 10, 1, goesOn],
    ],
    ['of a part of a message', followed, 6, true, ['replicate', 6, 10, 2, goesOn]],
    ['of more than was sent', followed, 12, true, ['replicate', 12, 13, 0, goesOn]],
    ['that comes late', followed, 3, false, ['replicate', 5, 10, 2, goesOn]],
    ['that says nothing new', followed, 5, false, ['replicate', 5, 10, 2, goesOn]],
    ['of entries before the snapshot', installing, 19, true, ['snapshot', 19, 20, 0, waits]],
    ['of the snapshot', installing, 20, true, ['replicate', 20, 21, 0, goesOn]],
  ])('accepts: an answer %s', (_, make, index, news, expected) => {
    const progress = make();

    expect(progress.accepted(index)).toBe(news);
    expect(shown(progress)).toEqual(expected);
  });

  it.each([
    ['with a hint', probed, 7, 3, true, ['probe', 0, 4, 0, goesOn]],
    ['with a hint behind it', probed, 7, 9, true, ['probe', 0, 7, 0, goesOn]],
    ['an older probe', probed, 6, 3, false, ['probe', 0, 8, 0, waits]],
    ['what was sent on trust', followed, 9, 6, true, ['probe', 5, 7, 0, goesOn]],
    ['that with a hint behind it', followed, 7, 9, true, ['probe', 5, 7, 0, goesOn]],
    ['that with a hint at what it holds', followed, 9, 2, true, ['probe', 5, 6, 0, goesOn]],
    ['what it has accepted since', followed, 5, 3, false, ['replicate', 5, 10, 2, goesOn]],
    ['an append from before the snapshot', installing, 5, 3, false, ['snapshot', 5, 6, 0, waits]],
  ])('refuses %s', (_, make, index, nextProbe, counts, expected) => {
    const progress = make();

    expect(progress.refused(index, nextProbe)).toBe(counts);
    expect(shown(progress)).toEqual(expected);
  });

  it.each([
    ['another probe', probed, ['probe', 0, 8, 0, goesOn]],
    ['nothing more while the window has room', followed, ['replicate', 5, 10, 2, goesOn]],
    ['room for one message in a full window', full, ['replicate', 5, 11, 2, goesOn]],
    ['nothing more while it gets a snapshot', installing, ['snapshot', 5, 6, 0, waits]],
  ])('that answers a heartbeat gets %s', (_, make, expected) => {
    const progress = make();
    const before = progress.status().recentlyActive;

    progress.heardFrom();

    expect([before, progress.status().recentlyActive]).toEqual([false, true]);
    expect(shown(progress)).toEqual(expected);
  });

  it.each([
    ['goes on waiting for the answer', probed, ['probe', 0, 8, 0, waits]],
    ['is asked where it stands', followed, ['probe', 5, 6, 0, goesOn]],
    ['goes on waiting for the snapshot', installing, ['snapshot', 5, 6, 0, waits]],
  ])('whose connection is lost %s', (_, make, expected) => {
    const progress = make();

    progress.unreachable();

    expect(shown(progress)).toEqual(expected);
  });

  // Sending stays paused until the follower replies to the snapshot or to a heartbeat.
  it.each([
    ['arrived: it is probed behind it', installing, true, ['probe', 5, 21, 0, waits]],
    ['failed: it is probed where it stood', installing, false, ['probe', 5, 6, 0, waits]],
    ['ended too late to mean something', followed, false, ['replicate', 5, 10, 2, goesOn]],
  ])('whose snapshot %s', (_, make, arrived, expected) => {
    const progress = make();

    progress.snapshotEnded(arrived);

    expect(shown(progress)).toEqual(expected);
  });
});

it('a probe without entries waits for its answer, too', () => {
  const progress = new Progress(8, window);
  const before = progress.paused;

  progress.probed();

  expect([before, progress.paused]).toEqual([false, true]);
});

describe('the bytes on their way', () => {
  it('count no more when the connection is lost', () => {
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
  ])('are those that were not answered, and %i more', (bytes, paused) => {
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
