// Tests how `Progress` handles each event in each of its states.
import { describe, expect, it } from 'vitest';
import { Progress } from '../src/progress.js';

const limits = { messages: 3, bytes: 100 };

/** The follower's position is unknown, and the leader has just sent a probe. */
const createProbing = (): Progress => {
  const progress = new Progress(8, limits);
  progress.onEntriesSent(9, 10);
  return progress;
};
/** The follower has entries up to 5. Entries 6 to 9 are in flight in two messages. */
const createReplicating = (): Progress => {
  const progress = new Progress(8, limits);
  progress.onAccepted(5);
  progress.onEntriesSent(7, 10);
  progress.onEntriesSent(9, 10);
  return progress;
};
/** Like `createReplicating`, but a third message fills the in-flight window. */
const createWithFullWindow = (): Progress => {
  const progress = createReplicating();
  progress.onEntriesSent(10, 10);
  return progress;
};
/** The follower has entries up to 5 and is receiving a snapshot at index 20. */
const createSendingSnapshot = (): Progress => {
  const progress = createReplicating();
  progress.onSnapshotSent(20);
  return progress;
};

const summarize = (progress: Progress) => {
  const { state, match, next, inflight } = progress.status();
  return [state, match, next, inflight, progress.paused];
};

describe('Progress', () => {
  const isPaused = true;
  const notPaused = false;

  it.each([
    ['probing', createProbing, ['probe', 0, 8, 0, isPaused]],
    ['replicating', createReplicating, ['replicate', 5, 10, 2, notPaused]],
    ['the window is full', createWithFullWindow, ['replicate', 5, 11, 3, isPaused]],
    ['sending a snapshot', createSendingSnapshot, ['snapshot', 5, 6, 0, isPaused]],
  ])('reports its state while %s', (_, createProgress, expected) => {
    expect(summarize(createProgress())).toEqual(expected);
  });

  it.each([
    ['of a probe', createProbing, 7, true, ['replicate', 7, 8, 0, notPaused]],
    ['of one in-flight message', createReplicating, 7, true, ['replicate', 7, 10, 1, notPaused]],
    ['of part of a message', createReplicating, 6, true, ['replicate', 6, 10, 2, notPaused]],
    ['of more than was sent', createReplicating, 12, true, ['replicate', 12, 13, 0, notPaused]],
    ['that is stale', createReplicating, 3, false, ['replicate', 5, 10, 2, notPaused]],
    ['that is a duplicate', createReplicating, 5, false, ['replicate', 5, 10, 2, notPaused]],
    [
      'of entries before the snapshot',
      createSendingSnapshot,
      19,
      true,
      ['snapshot', 19, 20, 0, isPaused],
    ],
    ['of the snapshot', createSendingSnapshot, 20, true, ['replicate', 20, 21, 0, notPaused]],
  ])('handles an acknowledgment %s', (_, createProgress, index, advanced, expected) => {
    const progress = createProgress();

    expect(progress.onAccepted(index)).toBe(advanced);
    expect(summarize(progress)).toEqual(expected);
  });

  it.each([
    ['of a probe, with a hint', createProbing, 7, 3, true, ['probe', 0, 4, 0, notPaused]],
    [
      'of a probe, with a hint past the rejected index',
      createProbing,
      7,
      9,
      true,
      ['probe', 0, 7, 0, notPaused],
    ],
    ['of an older probe', createProbing, 6, 3, false, ['probe', 0, 8, 0, isPaused]],
    ['of a pipelined append', createReplicating, 9, 6, true, ['probe', 5, 7, 0, notPaused]],
    [
      'of a pipelined append, with a hint past the rejected index',
      createReplicating,
      7,
      9,
      true,
      ['probe', 5, 7, 0, notPaused],
    ],
    [
      'of a pipelined append, with a hint below match',
      createReplicating,
      9,
      2,
      true,
      ['probe', 5, 6, 0, notPaused],
    ],
    [
      'of an index that has since been acknowledged',
      createReplicating,
      5,
      3,
      false,
      ['replicate', 5, 10, 2, notPaused],
    ],
    [
      'of an append sent before the snapshot',
      createSendingSnapshot,
      5,
      3,
      false,
      ['snapshot', 5, 6, 0, isPaused],
    ],
  ])('handles a rejection %s', (_, createProgress, index, nextProbe, isCurrent, expected) => {
    const progress = createProgress();

    expect(progress.onRejected(index, nextProbe)).toBe(isCurrent);
    expect(summarize(progress)).toEqual(expected);
  });

  it.each([
    ['allows another probe', createProbing, ['probe', 0, 8, 0, notPaused]],
    [
      'leaves a window with free slots unchanged',
      createReplicating,
      ['replicate', 5, 10, 2, notPaused],
    ],
    ['frees one slot in a full window', createWithFullWindow, ['replicate', 5, 11, 2, notPaused]],
    ['stays paused during a snapshot', createSendingSnapshot, ['snapshot', 5, 6, 0, isPaused]],
  ])('%s on a heartbeat reply', (_, createProgress, expected) => {
    const progress = createProgress();
    const before = progress.status().recentlyActive;

    progress.onHeartbeatReply();

    expect([before, progress.status().recentlyActive]).toEqual([false, true]);
    expect(summarize(progress)).toEqual(expected);
  });

  it.each([
    ['keeps waiting for the probe reply', createProbing, ['probe', 0, 8, 0, isPaused]],
    ['falls back to probing', createReplicating, ['probe', 5, 6, 0, notPaused]],
    ['keeps waiting for the snapshot', createSendingSnapshot, ['snapshot', 5, 6, 0, isPaused]],
  ])('%s when the connection is lost', (_, createProgress, expected) => {
    const progress = createProgress();

    progress.onUnreachable();

    expect(summarize(progress)).toEqual(expected);
  });

  // Sending stays paused until the follower replies to the snapshot or to a heartbeat.
  it.each([
    [
      'probes after the snapshot if it was delivered',
      createSendingSnapshot,
      true,
      ['probe', 5, 21, 0, isPaused],
    ],
    [
      'probes at the old position if the snapshot failed',
      createSendingSnapshot,
      false,
      ['probe', 5, 6, 0, isPaused],
    ],
    [
      'ignores a stale snapshot result',
      createReplicating,
      false,
      ['replicate', 5, 10, 2, notPaused],
    ],
  ])('%s', (_, createProgress, succeeded, expected) => {
    const progress = createProgress();

    progress.onSnapshotFinished(succeeded);

    expect(summarize(progress)).toEqual(expected);
  });
});

it('pauses after a probe without entries', () => {
  const progress = new Progress(8, limits);
  const before = progress.paused;

  progress.onProbeSent();

  expect([before, progress.paused]).toEqual([false, true]);
});

describe('in-flight bytes', () => {
  it('resets the count when the connection is lost', () => {
    const progress = new Progress(1, limits);
    progress.onAccepted(0);
    progress.onEntriesSent(1, 99);
    progress.onUnreachable();
    progress.onAccepted(0);

    progress.onEntriesSent(1, 99);

    expect(progress.paused).toBe(false);
  });

  it.each([
    [49, false],
    [50, true],
  ])('excludes acknowledged bytes from the limit (sending %i more bytes)', (bytes, paused) => {
    const progress = new Progress(1, limits);
    progress.onAccepted(0);
    progress.onEntriesSent(1, 50);
    progress.onEntriesSent(2, 50);
    const before = progress.paused;

    progress.onAccepted(1);
    progress.onEntriesSent(3, bytes);

    expect([before, progress.paused]).toEqual([true, paused]);
  });
});
