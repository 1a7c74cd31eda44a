// Invariants of `Progress` that hold for any sequence of events. fast-check prints the seed on failure.
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Progress } from '../src/progress.js';

const limits = { messages: 3, bytes: 100 };

type Step =
  | { readonly kind: 'send' | 'accept' | 'reject' | 'snapshot'; readonly value: number }
  | { readonly kind: 'heartbeatReply' | 'unreachable' | 'snapshotDelivered' | 'snapshotFailed' };

const stepsArbitrary = fc.array(
  fc.oneof(
    fc.record({
      kind: fc.constantFrom('send' as const, 'accept' as const, 'reject' as const, 'snapshot'),
      value: fc.integer({ min: 0, max: 60 }),
    }),
    fc.record({
      kind: fc.constantFrom(
        'heartbeatReply' as const,
        'unreachable',
        'snapshotDelivered',
        'snapshotFailed',
      ),
    }),
  ),
  { maxLength: 80 },
) as fc.Arbitrary<readonly Step[]>;

function applyStep(progress: Progress, step: Step): void {
  switch (step.kind) {
    case 'send':
      if (!progress.paused)
        progress.onEntriesSent(progress.next + (step.value % 4), 10 + step.value);
      break;
    case 'accept':
      progress.onAccepted(step.value);
      break;
    case 'reject':
      progress.onRejected(step.value, step.value - 3);
      break;
    case 'snapshot':
      progress.onSnapshotSent(progress.match + step.value);
      break;
    case 'heartbeatReply':
      progress.onHeartbeatReply();
      break;
    case 'unreachable':
      progress.onUnreachable();
      break;
    case 'snapshotDelivered':
      progress.onSnapshotFinished(true);
      break;
    case 'snapshotFailed':
      progress.onSnapshotFinished(false);
      break;
    default:
      step satisfies never;
  }
}

describe('Progress', () => {
  it('keeps its index and in-flight invariants under random events', async () => {
    await fc.assert(
      fc.property(stepsArbitrary, (stepList) => {
        const progress = new Progress(10, limits);
        for (const step of stepList) {
          const { match } = progress;

          applyStep(progress, step);

          expect(progress.match).toBeGreaterThanOrEqual(match);
          expect(progress.next).toBeGreaterThan(progress.match);
          expect(progress.status().inflight).toBeLessThanOrEqual(limits.messages);
        }
      }),
      { numRuns: 2_000 },
    );
  });

  it('always resumes once the snapshot has finished and heartbeat replies arrive', async () => {
    await fc.assert(
      fc.property(stepsArbitrary, (stepList) => {
        const progress = new Progress(10, limits);
        for (const step of stepList) applyStep(progress, step);

        progress.onSnapshotFinished(false);
        for (let i = 0; i < limits.messages; i += 1) progress.onHeartbeatReply();

        expect(progress.paused).toBe(false);
      }),
      { numRuns: 2_000 },
    );
  });

  it('frees only the messages that an acknowledgment covers', () => {
    const progress = new Progress(1, limits);
    progress.onAccepted(0);
    for (const last of [1, 2, 3]) progress.onEntriesSent(last, 10);
    const wasPaused = progress.paused;

    progress.onAccepted(2);

    expect([wasPaused, progress.paused, progress.status().inflight]).toEqual([true, false, 1]);
  });

  it('ignores a stale rejection', () => {
    const progress = new Progress(5, limits);
    progress.onAccepted(4);
    progress.onEntriesSent(6, 10);

    const changed = progress.onRejected(3, 1);

    expect([changed, progress.state, progress.next]).toEqual([false, 'replicate', 7]);
  });

  it('advances match for a snapshot only when the follower acknowledges it', () => {
    const progress = new Progress(5, limits);
    progress.onSnapshotSent(20);

    progress.onSnapshotFinished(true);
    const before = [progress.match, progress.next, progress.paused];
    progress.onAccepted(20);

    expect(before).toEqual([0, 21, true]);
    expect([progress.match, progress.next, progress.state]).toEqual([20, 21, 'replicate']);
  });
});
