// Outage votes between machines m1, m2, and so on, whose links the test controls.
import type { Transport } from '@corral/etcd-client';
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import type { Machine, SchedulingState } from '../../src/model/snapshot.js';
import { OutageVoter, decodeVote } from '../../src/peers/outage-voter.js';
import { PeerQuorum } from '../../src/peers/peer-quorum.js';
import type { PeerQuorumOptions } from '../../src/peers/peer-quorum.js';
import { buildMachine } from '../support/builders.js';

const ttlMs = 30_000;

class Machines {
  readonly clock = new ManualClock();
  /** Connections to these machines fail at once. */
  unreachable: readonly string[] = [];
  /** Requests to these machines never end. */
  hanging: readonly string[] = [];
  /** Requests to these machines take two seconds to arrive. */
  slow: readonly string[] = [];
  /** How the records of some machines differ from that of a current fleetd. */
  records: Readonly<Record<string, Partial<Machine>>> = {};
  readonly timeoutsMs: (number | undefined)[] = [];
  readonly #overrides: Partial<PeerQuorumOptions>;
  readonly #voters = new Map<string, OutageVoter>();
  readonly #quorums = new Map<string, PeerQuorum>();
  readonly #listeners: ((cluster: SchedulingState) => void)[] = [];

  constructor(count: number, overrides: Partial<PeerQuorumOptions> = {}) {
    const ids = Array.from({ length: count }, (_, i) => `m${i + 1}`);
    this.#overrides = overrides;
    for (const id of ids) this.load(id);
    this.sendHeartbeats(ids);
    this.register(ids);
  }

  /** Starts a machine's fleetd, or reloads it. */
  load(machineId: string): void {
    const shared = { clock: this.clock, ttlMs, machineId };
    const onUpdate = (listener: (cluster: SchedulingState) => void): (() => void) => {
      this.#listeners.push(listener);
      return () => undefined;
    };
    const voter = new OutageVoter(shared, this.#voters.get(machineId));
    const options = { ...shared, voter, port: 4002, leaseMs: 10_000, movesInMinority: false };
    const links = { view: { onUpdate }, transport: this.#transport };
    const previous = this.#quorums.get(machineId);
    this.#voters.set(machineId, voter);
    this.#quorums.set(
      machineId,
      new PeerQuorum({ ...options, ...links, ...this.#overrides }, previous),
    );
  }

  /** Returns the response to a request for the machine's vote. */
  requestVote(id: string): unknown {
    return this.#voters.get(id)!.cast();
  }

  hasPeers(id: string): boolean {
    return this.#quorums.get(id)!.hasPeers;
  }

  /** Lets all machines read a registry that lists these machines. */
  register(ids: readonly string[]): void {
    const machines = new Map(ids.map((id) => [id, this.#record(id)]));
    for (const listener of this.#listeners) listener({ machines, jobs: new Map(), index: 1 });
  }

  sendHeartbeats(ids: readonly string[]): void {
    for (const id of ids) this.#quorums.get(id)!.recordHeartbeat(this.clock.now());
  }

  /** Lets `ms` pass, in which only the `connected` machines reach the store. */
  async advance(ms: number, connected: readonly string[]): Promise<void> {
    await this.clock.advance(ms);
    this.sendHeartbeats(connected);
  }

  async keepsUnits(id: string, isInTime = true): Promise<boolean> {
    return (await this.#quorums.get(id)!.confirmOutage(() => isInTime)) !== undefined;
  }

  /** The first machine of `present` runs the engine. */
  movesUnits(present: readonly string[], trustsSilence = false): Promise<boolean> {
    return this.#quorums.get(present[0]!)!.ruleOutOutage({
      present: present.map((id) => this.#record(id)),
      knownCount: this.#quorums.size,
      trustsSilence,
    });
  }

  #record(id: string): Machine {
    return { ...buildMachine(id), publicIp: id, canVote: true, ...this.records[id] };
  }

  readonly #transport: Transport = {
    exchange: async (endpoint, { method, timeoutMs }) => {
      this.timeoutsMs.push(timeoutMs);
      const id = new URL(endpoint).hostname;
      if (this.hanging.includes(id)) return new Promise(() => undefined);
      if (this.slow.includes(id)) await this.clock.sleep(2_000);
      if (this.unreachable.includes(id))
        return { ok: false, failure: { kind: 'not-sent', error: new Error(id) } };
      const voter = this.#voters.get(id)!;
      const body = JSON.stringify(method === 'POST' ? voter.cast() : voter.read());
      return { ok: true, answer: { status: 200, headers: {}, body } };
    },
    close: () => undefined,
  };
}

it.each([
  [2, false],
  [3, false],
  [4, false],
  [5, false],
  [12, false],
  [4, true],
])(
  'lets exactly one side of a partition run the units (%i machines, movesInMinority: %s)',
  async (count, movesInMinority) => {
    const ids = Array.from({ length: count }, (_, i) => `m${i + 1}`);
    for (let cutOffCount = 1; cutOffCount < count; cutOffCount += 1) {
      const machines = new Machines(count, { movesInMinority });
      const connected = ids.slice(cutOffCount);
      await machines.advance(ttlMs / 2, connected);

      const keeps = await machines.keepsUnits('m1');

      expect(keeps).toBe(!movesInMinority && cutOffCount * 2 > count);
      expect(await machines.movesUnits(connected)).toBe(!keeps);
    }
  },
);

describe('an agent without the store', () => {
  it('does not count machines that it cannot reach', async () => {
    const machines = new Machines(5);
    await machines.advance(ttlMs / 2, []);
    machines.unreachable = ['m3', 'm4', 'm5'];

    expect(await machines.keepsUnits('m1')).toBe(false);
  });

  it('does not wait for silent machines once it has a majority', async () => {
    const machines = new Machines(5);
    await machines.advance(ttlMs / 2, []);
    machines.hanging = ['m2', 'm3'];

    expect(await machines.keepsUnits('m1')).toBe(true);
  });

  it('does not count a machine that lost the store much earlier', async () => {
    const machines = new Machines(3);
    await machines.advance(ttlMs, ['m1', 'm3']);
    await machines.advance(ttlMs / 2, ['m3']);

    expect(await machines.keepsUnits('m1')).toBe(false);
  });

  it('measures its isolation from the newest won poll, even if an older poll ends later', async () => {
    const machines = new Machines(2);
    await machines.advance(ttlMs / 2, []);
    machines.slow = ['m2'];
    const olderPoll = machines.keepsUnits('m1');
    await machines.advance(1_500, []);
    machines.slow = [];
    await machines.keepsUnits('m1');
    await machines.advance(500, []);

    expect(await olderPoll).toBe(true);
    expect(machines.requestVote('m1')).toMatchObject({ isolatedMs: 500 });
  });

  it('counts a machine that missed a brief return of the store', async () => {
    const machines = new Machines(3);
    await machines.advance(ttlMs, []);
    await machines.keepsUnits('m2');
    machines.sendHeartbeats(['m1', 'm3']);
    await machines.advance(ttlMs / 2, []);
    machines.unreachable = ['m3'];

    expect(await machines.keepsUnits('m1')).toBe(true);
  });

  it.each([
    [60_000, false],
    [3_700_000, true],
  ])('counts machines that left %i ms ago as gone for good: %s', async (ms, isForgotten) => {
    const machines = new Machines(5);
    await machines.advance(ms, ['m1', 'm2']);
    machines.register(['m1', 'm2']);
    machines.unreachable = ['m3', 'm4', 'm5'];
    await machines.advance(ttlMs / 2, []);

    expect(await machines.keepsUnits('m1')).toBe(isForgotten);
  });
});

it.each([4, 12, 50])('a bare majority of %i machines wins its first polls', async (count) => {
  const ids = Array.from({ length: count }, (_, i) => `m${i + 1}`).sort();
  const machines = new Machines(count);
  machines.hanging = ids.splice(0, count / 2 - 1);
  await machines.advance(ttlMs / 3, []);

  for (const id of ids) expect(await machines.keepsUnits(id), id).toBe(true);
});

describe('in a half-upgraded cluster', () => {
  const vote = { machineId: 'm1', hasVoted: true, isolatedMs: 2_000 };
  const majority = { ageMs: 2_000, voteCount: 9, isolatedMaxMs: 15_000 };

  it('a vote includes the last majority, which release 02bd135a adopts instead of polling', async () => {
    const machines = new Machines(12);
    machines.unreachable = ['m2', 'm3', 'm4'];
    await machines.advance(15_000, []);
    await machines.keepsUnits('m1');
    await machines.advance(2_000, []);

    expect(machines.requestVote('m1')).toEqual({ ...vote, majority });
  });

  it('the last majority includes votes that arrived after the poll was won', async () => {
    const machines = new Machines(12);
    machines.slow = ['m2', 'm3', 'm4'];
    await machines.advance(15_000, []);
    await machines.keepsUnits('m1');
    await machines.advance(2_000, []);

    expect(machines.requestVote('m1')).toMatchObject({
      majority: { voteCount: 12, isolatedMaxMs: 17_000 },
    });
  });

  it.each([
    ['24f4c606', vote],
    ['02bd135a', { ...vote, majority }],
  ])('a vote of release %s counts', (_release, response) => {
    expect(decodeVote(JSON.stringify(response), 'm1')).toEqual(vote);
  });
});

describe('among machines that cannot vote', () => {
  it.each([false, true])(
    'a vote counts only if their engines are disabled: %s',
    async (isEngineDisabled) => {
      const machines = new Machines(3);
      machines.records = { m3: { canVote: false, isEngineDisabled } };
      machines.register(['m1', 'm2', 'm3']);
      await machines.advance(ttlMs / 2, ['m3']);

      expect(await machines.keepsUnits('m1')).toBe(isEngineDisabled);
      expect(machines.hasPeers('m1')).toBe(isEngineDisabled);
    },
  );

  it('an agent has nobody to poll', () => {
    const machines = new Machines(2);
    machines.records = { m2: { canVote: false, isEngineDisabled: true } };
    machines.register(['m1', 'm2']);

    expect(machines.hasPeers('m1')).toBe(false);
  });

  it('an engine does not wait for their responses', async () => {
    const machines = new Machines(3);
    machines.records = { m2: { canVote: false } };
    machines.unreachable = ['m2'];

    expect(await machines.movesUnits(['m3', 'm2'])).toBe(true);
  });
});

describe('a new fleetd', () => {
  it('still admits its vote, votes and polls after a reload', async () => {
    const machines = new Machines(3);
    await machines.advance(ttlMs / 2, ['m3']);
    await machines.keepsUnits('m1');

    machines.load('m2');

    expect(await machines.movesUnits(['m3', 'm2'])).toBe(false);
    expect([await machines.keepsUnits('m1'), await machines.keepsUnits('m2')]).toEqual([
      true,
      true,
    ]);
  });

  it.each([
    [undefined, false],
    [0, false],
    [ttlMs / 2, true],
  ])('votes after a restart with a countdown that is %s ms old: %s', (countdownAgeMs, hasVoted) => {
    const voter = new OutageVoter({
      machineId: 'm1',
      clock: new ManualClock(),
      ttlMs,
      countdownAgeMs,
    });

    expect(voter.cast().hasVoted).toBe(hasVoted);
  });
});

describe('an engine', () => {
  it('distrusts the silence of a voter until the voter denies a vote', async () => {
    const machines = new Machines(3);
    const connected = ['m3', 'm2'];
    const movesInSilence = async (): Promise<boolean> => {
      await machines.movesUnits(connected);
      machines.unreachable = ['m2'];
      const moves = await machines.movesUnits(connected, true);
      machines.unreachable = [];
      return moves;
    };
    await machines.advance(ttlMs / 2, ['m3']);
    await machines.keepsUnits('m1');

    const movesEarly = await movesInSilence();
    await machines.advance(ttlMs, connected);

    expect([movesEarly, await movesInSilence()]).toEqual([false, true]);
  });

  it('ends its poll well before a short lease expires', async () => {
    const machines = new Machines(3, { leaseMs: 1_000 });

    await machines.movesUnits(['m3', 'm2']);

    expect(machines.timeoutsMs).toEqual([1_000 / 3]);
  });

  it('does not count a voter for one TTL, even if the voter reaches the store again', async () => {
    const machines = new Machines(3);
    const connected = ['m3', 'm2'];
    await machines.advance(ttlMs / 2, ['m3']);
    await machines.keepsUnits('m1');

    await machines.advance(ttlMs - 1, connected);
    const movesEarly = await machines.movesUnits(connected, true);
    await machines.advance(1, connected);

    expect([movesEarly, await machines.movesUnits(connected)]).toEqual([false, true]);
  });

  it('counts a machine that does not respond only if it trusts silence', async () => {
    const machines = new Machines(3);
    machines.unreachable = ['m2'];

    expect(await machines.movesUnits(['m3', 'm2'])).toBe(false);
    expect(await machines.movesUnits(['m3', 'm2'], true)).toBe(true);
  });
});

it('holds no votes without a reports port', async () => {
  const machines = new Machines(3, { port: 0 });
  await machines.advance(ttlMs / 2, []);

  expect([await machines.keepsUnits('m1'), await machines.movesUnits(['m3'])]).toEqual([
    false,
    true,
  ]);
});

it.each(['', 'null', '{"error":{"code":404}}', '{"machineId":"m2","hasVoted":false}'])(
  'does not take %j for a vote of m1',
  (text) => {
    expect(decodeVote(text, 'm1')).toBeUndefined();
  },
);

it.each([true, false])(
  'offers a majority to others only if it was won in time: %s',
  async (isInTime) => {
    const machines = new Machines(3);
    await machines.advance(ttlMs / 2, []);

    expect(await machines.keepsUnits('m1', isInTime)).toBe(isInTime);
    expect(JSON.stringify(machines.requestVote('m1')).includes('majority')).toBe(isInTime);
  },
);
