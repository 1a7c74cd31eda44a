// Tests the commands that a member proposes on its own, and their timing. The fixture applies them
// directly, without a cluster.
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import type { Command } from '@corral/v2-store';
import { describe, expect, it } from 'vitest';
import { Applier } from '../../src/member/state/applier.js';
import { Housekeeping } from '../../src/member/housekeeping.js';
import { clusterVersionCommand, publishCommand } from '../../src/member/state/members.js';
import type { ProposalOutcome } from '../../src/member/common/backend.js';
import type { Proposals } from '../../src/member/requests/proposals.js';
import { formatLevel } from '../../src/disk/format-level.js';
import { encodeRequest } from '../../src/disk/request-codec.js';
import type { Request } from '../../src/disk/request-codec.js';
import { noopListener } from '../support/applier-helpers.js';
import { Counter } from '../support/counter-machine.js';
import { memberEntry } from '../support/disk/entries.js';
import { setCommand } from '../support/test-cluster.js';

type Proposal = {
  readonly request: Request;
  readonly resolve: (outcome: ProposalOutcome) => void;
};

const timedOut: ProposalOutcome = { ok: false, failure: 'E_RAFT_TIMEOUT' };
const localClientUrls = ['http://b:2379', 'http://a:2379'];

/** Runs `Housekeeping` for member a1 in a cluster of a1 and b2. The log starts with only the bootstrap entries. */
class Fixture {
  readonly clock = new ManualClock();
  readonly log = new RecordingLog();
  readonly applier = new Applier(noopListener);
  readonly #proposals: Proposal[] = [];
  readonly housekeeping: Housekeeping;
  #index = 2;

  constructor(options: { readonly v3?: Counter; readonly version?: string } = {}) {
    for (const [i, id] of ['a1', 'b2'].entries()) this.applier.apply(memberEntry(i + 1, id));
    const add = (request: Request): Promise<ProposalOutcome> =>
      new Promise((resolve) => void this.#proposals.push({ request, resolve }));
    const { clock, log: logger, applier } = this;
    this.housekeeping = new Housekeeping({
      memberId: 'a1',
      clusterId: 'c1',
      options: { name: 'one', advertiseClientUrls: localClientUrls, clock, logger, ...options },
      applier,
      proposals: { add } as Pick<Proposals, 'add'> as Proposals,
    });
  }

  apply(request: Request): void {
    this.#index += 1;
    const data = encodeRequest({ session: 7, sequence: this.#index, low: 1 }, request);
    this.applier.apply({ index: this.#index, term: 2, kind: 'command', data, change: undefined });
  }

  publishPeer(version: string, clientUrls: readonly string[] = []): void {
    const capabilities = { level: formatLevel.learners, version };
    this.apply(publishCommand({ id: 'b2', name: 'two', clientUrls, capabilities }));
  }

  tick(role: 'leader' | 'follower' | 'leaderless'): void {
    const leader = { leader: 'a1', follower: 'b2', leaderless: undefined }[role];
    this.housekeeping.tick({ leader, role: role === 'leader' ? 'leader' : 'follower' });
  }

  /** Applies or fails all pending proposals, and returns them as text. */
  async settle(succeeds = true): Promise<readonly string[]> {
    const proposals = this.#proposals.splice(0);
    for (const { request, resolve } of proposals) {
      if (succeeds) this.apply(request);
      resolve(succeeds ? { ok: true, answer: undefined } : timedOut);
    }
    await this.clock.advance(0);
    return proposals.map(({ request }) => formatRequest(request));
  }

  get messages(): readonly string[] {
    return this.log.lines.map(({ message }) => message);
  }
}

function formatRequest(request: Request): string {
  if (request.kind === 'expire') return `expire ${request.now}`;
  const { path, value } = request as Command & { readonly kind: 'set' };
  return `${path} ${value}`;
}

const publishPrefix =
  '/0/members/a1/attributes {"name":"one","clientURLs":["http://a:2379","http://b:2379"]';

describe("publishing a member's attributes", () => {
  it('starts once an entry from a leader is applied, and retries after a failure', async () => {
    const fixture = new Fixture();
    fixture.tick('follower');
    const beforeLeaderEntry = await fixture.settle();
    fixture.apply(setCommand('key'));
    fixture.tick('leaderless');
    const leaderless = await fixture.settle();
    fixture.tick('follower');
    fixture.tick('follower');
    const firstAttempt = await fixture.settle(false);
    const afterFailure = [fixture.housekeeping.isPublished, fixture.messages];
    fixture.tick('follower');
    const secondAttempt = await fixture.settle();
    fixture.tick('follower');

    expect([beforeLeaderEntry, leaderless]).toEqual([[], []]);
    expect([firstAttempt, secondAttempt]).toEqual([[`${publishPrefix}}`], [`${publishPrefix}}`]]);
    expect(afterFailure).toEqual([false, []]);
    expect([fixture.housekeeping.isPublished, await fixture.settle()]).toEqual([true, []]);
    expect(fixture.log.lines).toEqual([
      {
        level: 'info',
        message: 'published {Name:one ClientURLs:[http://a:2379 http://b:2379]} to cluster',
        fields: { clusterId: 'c1' },
      },
    ]);
  });

  it.each([
    ['the name', { name: 'other' }],
    ['the list of client URLs', { clientUrls: ['http://a:2379'] }],
    ['the version', { capabilities: { level: formatLevel.learners, version: '3.4.0' } }],
    ['the entry level', { capabilities: { level: formatLevel.v3, version: '3.5.0' } }],
  ])('is repeated if %s has changed since the last run', async (_label, previous) => {
    const fixture = new Fixture({ v3: new Counter(), version: '3.5.0' });
    const capabilities = { level: formatLevel.learners, version: '3.5.0' };
    const clientUrls = [...localClientUrls].sort();
    fixture.apply(publishCommand({ id: 'a1', name: 'one', clientUrls, capabilities, ...previous }));

    fixture.tick('follower');

    expect(await fixture.settle()).toEqual([`${publishPrefix},"level":3,"version":"3.5.0"}`]);
    fixture.tick('follower');
    expect(await fixture.settle()).toEqual([]);
  });

  it('warns once about client URLs that another member also advertises', async () => {
    const fixture = new Fixture();
    fixture.publishPeer('2.3.0', ['http://a:2379', 'http://c:2379']);
    for (let i = 0; i < 3; i += 1) {
      fixture.tick('follower');
      await fixture.settle();
    }

    const warnings = fixture.log.lines.filter(({ level }) => level === 'warn');

    expect(warnings.map(({ fields }) => fields)).toEqual([
      { member: 'b2', urls: ['http://a:2379'] },
    ]);
  });

  it('is skipped if the member has been removed', async () => {
    const fixture = new Fixture();
    fixture.apply(setCommand('key'));
    fixture.applier.members.applyChange({ kind: 'remove', node: 'a1', context: Buffer.from('{}') });

    fixture.tick('follower');

    expect(await fixture.settle()).toEqual([]);
  });
});

describe('the cluster version', () => {
  it('is initialized by a new leader only while it is unset', async () => {
    const fixture = new Fixture();
    fixture.housekeeping.onBecameLeader();
    const failedAttempt = await fixture.settle(false);
    const messagesAfterFailure = fixture.messages;
    fixture.housekeeping.onBecameLeader();
    const retry = await fixture.settle();
    fixture.housekeeping.onBecameLeader();

    expect([failedAttempt, messagesAfterFailure, retry]).toEqual([
      ['/0/version 2.3.0'],
      [],
      ['/0/version 2.3.0'],
    ]);
    expect(await fixture.settle()).toEqual([]);
    expect(fixture.messages).toEqual(['set the initial cluster version to 2.3']);
  });

  it.each([
    ['3.5.21', '2.3.0', '3.5.0'],
    ['3.4.9', '2.3.0', '3.4.0'],
    ['3.5.21', '3.4.0', '3.5.0'],
    ['3.5.21', '3.5.0', undefined],
    ['2.3.8', '2.3.0', undefined],
    ['2.4.0', '3.0.0', undefined],
    ['3.10.1', '3.9.0', '3.10.0'],
    ['3.12.0', '3.5.0', '3.11.0'],
  ])(
    'follows the oldest member but never decreases (members: %s and 3.11, current: %s, raised to: %s)',
    async (version, currentVersion, raisedVersion) => {
      const fixture = new Fixture({ v3: new Counter(), version: '3.11.2' });
      fixture.apply(clusterVersionCommand(currentVersion));
      fixture.tick('leader');
      await fixture.settle();
      fixture.tick('leader');
      const beforePeerPublished = await fixture.settle();
      fixture.publishPeer(version);

      fixture.tick('follower');
      const byFollower = await fixture.settle();
      fixture.tick('leader');
      fixture.tick('leader');
      const raised = await fixture.settle();
      fixture.tick('leader');

      expect([beforePeerPublished, byFollower]).toEqual([[], []]);
      expect(raised).toEqual(raisedVersion === undefined ? [] : [`/0/version ${raisedVersion}`]);
      expect(await fixture.settle()).toEqual([]);
      const finalVersion = raisedVersion ?? currentVersion;
      const messages = fixture.messages.filter((line) => !line.startsWith('published'));
      const enabledMessages = (text: string): string[] =>
        text === '2.3.0' ? [] : [`enabled capabilities for version ${text.replace(/\.0$/, '')}`];
      const updated = `updated the cluster version from ${currentVersion} to ${finalVersion}`;
      expect(messages).toEqual([
        ...enabledMessages(currentVersion),
        ...(raisedVersion === undefined ? [] : [updated, ...enabledMessages(finalVersion)]),
      ]);
    },
  );

  it('is not raised before it is initialized', async () => {
    const fixture = new Fixture({ v3: new Counter(), version: '3.5.0' });
    fixture.publishPeer('3.5.0');
    fixture.tick('leader');
    await fixture.settle();

    fixture.tick('leader');

    expect(await fixture.settle()).toEqual([]);
  });

  it('is proposed again if the proposal fails or the leader is reelected', async () => {
    const fixture = new Fixture({ v3: new Counter(), version: '3.5.0' });
    fixture.apply(clusterVersionCommand('2.3.0'));
    fixture.publishPeer('3.5.0');
    fixture.tick('leader');
    await fixture.settle();
    fixture.tick('leader');
    fixture.housekeeping.onBecameLeader();
    fixture.tick('leader');
    const proposals = await fixture.settle(false);
    fixture.tick('leader');

    expect(proposals).toEqual(['/0/version 3.5.0', '/0/version 3.5.0']);
    expect(fixture.messages.at(-1)).toMatch('published');
    expect(await fixture.settle()).toEqual(['/0/version 3.5.0']);
  });
});

describe('key expiry', () => {
  it('is proposed by the leader every 500 ms while any key has a TTL', async () => {
    const fixture = new Fixture();
    fixture.apply(setCommand('key'));
    fixture.tick('leader');
    await fixture.settle();
    const tickAndSettle = async (succeeds = true): Promise<readonly string[]> => {
      fixture.tick('leader');
      const proposals = await fixture.settle(succeeds);
      return proposals.map((text) => text.replace(String(fixture.clock.wallTime()), 'now'));
    };
    await fixture.clock.advance(1_000);
    const withoutExpiringKeys = await tickAndSettle();
    const expiration = fixture.clock.wallTime() + 60_000;
    fixture.apply({ ...setCommand('key'), expiration } as Command);
    fixture.tick('follower');
    const byFollower = await fixture.settle();
    const rounds = [await tickAndSettle()];
    await fixture.clock.advance(499);
    rounds.push(await tickAndSettle());
    await fixture.clock.advance(1);
    rounds.push(await tickAndSettle(false));

    await fixture.clock.advance(500);
    fixture.tick('leader');
    await fixture.clock.advance(500);
    fixture.tick('leader');
    const pendingCount = (await fixture.settle(false)).length;
    await fixture.clock.advance(500);
    fixture.tick('leader');
    fixture.housekeeping.onBecameLeader();
    await fixture.clock.advance(500);
    fixture.tick('leader');

    expect([withoutExpiringKeys, byFollower]).toEqual([[], []]);
    expect(rounds).toEqual([['expire now'], [], ['expire now']]);
    expect(pendingCount).toBe(1);
    expect((await fixture.settle()).filter((text) => text.startsWith('expire'))).toHaveLength(2);
  });
});
