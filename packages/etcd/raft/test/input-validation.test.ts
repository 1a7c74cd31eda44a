// Tests that a node rejects an invalid config or recovered log and drops malformed messages.
import { describe, expect, it } from 'vitest';
import { RaftNode, defaultConfig, validateConfig } from '../src/index.js';
import type { Message, RaftConfig, RaftError } from '../src/index.js';
import { Harness, appendAck, append, voteRequest, entry, heartbeat } from './support/harness.js';

describe('input validation', () => {
  const config: RaftConfig = { ...defaultConfig, id: 'a', random: { next: () => 0 } };
  const baseState = { hardState: { term: 1, vote: undefined, commit: 0 }, snapshot: undefined };

  it.each([
    [{ id: '' }, /id must not be empty/],
    [{ electionTicks: 1 }, /electionTicks \(1\) must be above heartbeatTicks \(1\)/],
    [{ electionTicks: NaN }, /electionTicks must be at least 1, not NaN/],
    [{ heartbeatTicks: 0 }, /heartbeatTicks must be at least 1, not 0/],
    [{ maxInflightMessages: 0 }, /maxInflightMessages must be at least 1/],
    [{ maxUncommittedBytes: Infinity }, /maxUncommittedBytes must be at least 1, not Infinity/],
    [{ maxUncommittedBytes: 0 }, /maxUncommittedBytes must be at least 1, not 0/],
    [{ electionTicks: 0 }, /electionTicks must be at least 1, not 0/],
    [{ maxAppendBytes: 0 }, /maxAppendBytes must be at least 1, not 0/],
    [{ maxInflightBytes: 0 }, /maxInflightBytes must be at least 1, not 0/],
    [{ maxCommittedBytes: 0 }, /maxCommittedBytes must be at least 1, not 0/],
  ])('rejects the config %j', (overrides, message) => {
    const validate = () => validateConfig({ ...config, ...overrides });

    expect(validate).toThrow(message);
    expect(validate).toThrow(expect.objectContaining({ code: 'E_RAFT_CONFIG' }) as RaftError);
  });

  it('accepts the minimum value of every limit', () => {
    const { id, random } = config;
    const bytes = { maxAppendBytes: 1, maxInflightBytes: 1, maxUncommittedBytes: 1 };
    const minimums = { ...bytes, maxCommittedBytes: 1, maxInflightMessages: 1, heartbeatTicks: 1 };

    expect(() => {
      validateConfig({ ...defaultConfig, ...minimums, id, random, electionTicks: 2 });
    }).not.toThrow();
  });

  it.each([
    ['a gap', { ...baseState, entries: [entry(1, 1), entry(3, 1)] }],
    ['missing first entries', { ...baseState, entries: [entry(2, 1)] }],
    [
      'a commit index beyond the end',
      { ...baseState, hardState: { ...baseState.hardState, commit: 1 } },
    ],
  ])('rejects a recovered log with %s', (_, recovered) => {
    const load = () => new RaftNode(config, { entries: [], ...recovered });

    expect(load).toThrow(
      expect.objectContaining({ name: 'RaftError', code: 'E_RAFT_INVARIANT' }) as RaftError,
    );
  });

  const validAppend = append('b', 2, [0, 0], [1, 2]);
  const voters = ['a'];
  it.each<[string, Message]>([
    ['addressed to another member', { ...validAppend, to: 'c' }],
    ['from this member itself', { ...validAppend, from: 'a' }],
    ['with term 0', { ...validAppend, term: 0 }],
    ['with a NaN term', { ...validAppend, term: NaN }],
    ['with a gap', { ...validAppend, entries: [entry(2, 2)] }],
    ['with decreasing entry terms', { ...validAppend, entries: [entry(1, 2), entry(2, 1)] }],
    ['with an entry of a later term', { ...validAppend, entries: [entry(1, 3)] }],
    ['with an entry of term 0', { ...validAppend, entries: [entry(1, 0)] }],
    ['whose prevTerm exceeds its term', append('b', 2, [1, 3], [])],
    ['with a negative commit', { ...validAppend, commit: -1 }],
    ['with a fractional index', { ...appendAck('b', 2, 1.5) }],
    ['with a NaN read round', heartbeat('b', 2, 0, NaN)],
    ['with a snapshot that has no voters', snapshotMessage({ index: 1, term: 1, voters: [] })],
    ['with a snapshot from a later term', snapshotMessage({ index: 1, term: 3, voters })],
    ['with a snapshot at index 0', snapshotMessage({ index: 0, term: 1, voters })],
    ['of an unknown kind', { ...validAppend, kind: 'gossip' } as unknown as Message],
    ['with a NaN last index', voteRequest('b', 2, [NaN, 1])],
  ])('drops and counts a message %s', (_, message) => {
    const harness = new Harness({ term: 1 });

    const sent = harness.step(message);

    expect([sent, harness.core.dropped, harness.core.term]).toEqual([[], 1, 1]);
  });

  function snapshotMessage(meta: { index: number; term: number; voters: string[] }): Message {
    return { kind: 'snapshot', from: 'b', to: 'a', term: 2, meta };
  }
});
