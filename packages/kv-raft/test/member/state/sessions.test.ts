import { describe, expect, it } from 'vitest';
import { Sessions, sessionsMax } from '../../../src/member/state/sessions.js';

const requestId = (sequence: number, low = 1, session = 7): Parameters<Sessions['admit']>[0] => ({
  session,
  sequence,
  low,
});

describe('Sessions.admit', () => {
  it('accepts each command only once, even if duplicates arrive out of order', () => {
    const sessions = new Sessions();

    const admitted = [3, 1, 3, 2, 1].map((sequence, i) =>
      sessions.admit(requestId(sequence), i + 1),
    );

    expect(admitted).toEqual([true, true, false, true, false]);
  });

  it('treats the same sequence number in another session as a new command', () => {
    const sessions = new Sessions();
    sessions.admit(requestId(1), 1);

    expect(sessions.admit(requestId(1, 1, 8), 2)).toBe(true);
  });

  it("rejects a command below the session's lowest pending sequence number", () => {
    const sessions = new Sessions();
    sessions.admit(requestId(9, 5), 1);

    expect(sessions.admit(requestId(4), 2)).toBe(false);
    expect(sessions.admit(requestId(5, 5), 3)).toBe(true);
    expect(sessions.admit(requestId(10, 3), 4), 'with an older low-water mark').toBe(true);
    expect(sessions.admit(requestId(4, 3), 5)).toBe(false);
  });
});

describe('Sessions state', () => {
  it('forgets sequence numbers that are below the lowest pending one', () => {
    const sessions = new Sessions();
    for (let i = 1; i <= 20; i += 1) sessions.admit(requestId(i), i);

    sessions.admit(requestId(21, 3), 21);
    const afterSmallAdvance = sessions.toData();
    sessions.admit(requestId(22, 22), 22);

    expect(afterSmallAdvance[0]?.[3]).toEqual(Array.from({ length: 19 }, (_, i) => i + 3));
    expect(sessions.toData()).toEqual([[7, 22, 22, [22]]]);
  });

  it('does not hang if the lowest pending sequence number jumps by 2^50', () => {
    const sessions = new Sessions();
    sessions.admit(requestId(1), 1);

    sessions.admit(requestId(2 ** 50, 2 ** 50), 2);

    expect(sessions.toData()).toEqual([[7, 2 ** 50, 2, [2 ** 50]]]);
  });

  it('can be serialized in a deterministic order and restored', () => {
    const original = new Sessions();
    original.admit(requestId(4, 2, 9), 1);
    for (const [i, sequence] of [3, 1, 2].entries())
      original.admit(requestId(sequence, 1, 7), i + 2);
    const restored = new Sessions();

    restored.restore(original.toData());

    expect(restored.toData()).toEqual([
      [7, 1, 4, [1, 2, 3]],
      [9, 2, 1, [4]],
    ]);
    expect(restored.admit(requestId(4, 2, 9), 3)).toBe(false);
  });

  it('evicts the least recently used session at the limit', () => {
    const sessions = new Sessions();
    for (let i = 0; i < sessionsMax; i += 1) sessions.admit(requestId(1, 1, 1_000 + i), i + 1);
    sessions.admit(requestId(2, 1, 1_000), 900);

    sessions.admit(requestId(1, 1, 5), 901);

    const sessionIds = sessions.toData().map(([session]) => session);
    expect(sessionIds).toHaveLength(sessionsMax);
    expect(sessionIds).toContain(1_000);
    expect(sessionIds).not.toContain(1_001);
  });
});
