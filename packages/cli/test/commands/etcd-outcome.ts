// Fixtures for the tests that need the outcome of a check of etcd, but no cluster.
import type { EtcdOutcome } from '../../src/commands/check/target.js';

export const emptyOutcome: EtcdOutcome = {
  histories: [],
  workload: ['watch', 'lock'],
  rounds: {
    schedule: { version: 1, rounds: [] },
    injected: [],
    situations: [],
    tookTurns: false,
    hasAnomaly: false,
    periods: [],
    faults: {},
    gaps: [],
    damage: [],
    healedAt: -Infinity,
    runError: undefined,
  },
  failedRound: undefined,
  faults: {},
  tookMs: 1_000.4,
  equalAfterMs: undefined,
  trouble: undefined,
  reproduceCommand: 'corral check run',
  replayCommand: 'corral check run',
};

/** Returns a history that writes "x", and then reads `valueRead`. */
export function writeAndRead(valueRead: string): EtcdOutcome['histories'][number] {
  const request = (invokedAt: number, value: string) => {
    const node = { value, modifiedIndex: 0, createdIndex: 0 };
    const response = { kind: 'ok', node, previous: undefined } as const;
    return { client: 1, key: '/a', invokedAt, returnedAt: invokedAt + 1, outcome: response };
  };
  return {
    operations: [
      { ...request(0, 'x'), action: { kind: 'set', value: 'x' } },
      { ...request(2, valueRead), action: { kind: 'get', quorum: true } },
    ],
    marks: [],
  };
}
