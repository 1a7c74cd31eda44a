// Tests how ReadIndex requests reach the leader, and how the responses get back to the requester.
import type { Role } from '@corral/raft';
import { describe, expect, it } from 'vitest';
import { ReadIndexRouter } from '../../../src/member/requests/read-index-router.js';

class Fixture {
  readonly lines: string[] = [];
  readonly core = {
    role: 'leader' as Role,
    leader: 'me' as string | undefined,
    acceptsReads: true,
    requestRead: (id: number, from?: string) => {
      this.lines.push(`core: ${id} from ${from ?? 'self'}`);
      return this.core.acceptsReads
        ? ({ ok: true } as const)
        : ({ ok: false, reason: 'not-leader', leader: undefined } as const);
    },
  };
  connected = true;
  readonly reads = new ReadIndexRouter({
    core: this.core,
    transport: {
      connected: () => this.connected,
      sendHost: (to, message) => this.lines.push(`to ${to}: ${JSON.stringify(message)}`),
    },
    reads: [
      {
        confirm: (round, index) => this.lines.push(`${round} confirmed at ${index}`),
        fail: (round) => this.lines.push(`${round} failed`),
      },
    ],
  });
}

const responseLine = (round: number, index?: number): string =>
  `to b2: ${JSON.stringify({ kind: 'readIndexAnswer', round, index })}`;

describe('ReadIndexRouter on the leader', () => {
  it('responds exactly once to each ReadIndex request, local or from a peer', () => {
    const { reads, lines } = new Fixture();

    expect(reads.requestReadIndex(70)).toBe(true);
    reads.onPeerRequest('b2', 80);
    reads.onCoreResult(1, 12);
    reads.onCoreResult(2, 13);
    for (const id of [1, 2]) reads.onCoreResult(id, undefined);

    expect(lines).toEqual([
      'core: 1 from self',
      'core: 2 from b2',
      '70 confirmed at 12',
      responseLine(80, 13),
    ]);
  });

  it('reports a failure to the requester if the Raft core fails a pending read', () => {
    const { reads, lines } = new Fixture();
    reads.requestReadIndex(70);
    reads.onPeerRequest('b2', 80);

    for (const id of [1, 2]) reads.onCoreResult(id, undefined);
    reads.onCoreResult(1, 12);

    expect(lines.slice(2)).toEqual(['70 failed', responseLine(80)]);
  });

  it('fails a request immediately if the Raft core rejects it', () => {
    const { core, reads, lines } = new Fixture();
    core.acceptsReads = false;

    expect(reads.requestReadIndex(70)).toBe(false);
    reads.onPeerRequest('b2', 80);
    for (const id of [1, 2]) reads.onCoreResult(id, undefined);

    expect(lines.slice(1)).toEqual(['core: 2 from b2', responseLine(80)]);
  });
});

describe('ReadIndexRouter on a follower', () => {
  it.each([
    { leader: 'c3', connected: true, forwards: true },
    { leader: 'c3', connected: false, forwards: false },
    { leader: undefined, connected: true, forwards: false },
  ])('forwards only to a connected leader (leader: $leader, connected: $connected)', (row) => {
    const fixture = new Fixture();
    Object.assign(fixture.core, { role: 'follower', leader: row.leader });
    fixture.connected = row.connected;

    expect(fixture.reads.requestReadIndex(70)).toBe(row.forwards);
    expect(fixture.lines).toEqual(row.forwards ? ['to c3: {"kind":"readIndex","round":70}'] : []);
  });
});
