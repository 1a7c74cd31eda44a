// Tests the proposals that a member makes on its own, and their timing. The fixture applies them
// directly, without a cluster.
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import type { Command } from '@corral/store';
import { describe, expect, it } from 'vitest';
import { Applier } from '../../src/member/applier.js';
import { Housekeeping } from '../../src/member/housekeeping.js';
import { clusterVersionCommand, publishCommand } from '../../src/member/members.js';
import type { ProposalOutcome } from '../../src/member/backend.js';
import type { Proposals } from '../../src/member/proposals.js';
import { entryLevel } from '../../src/disk/entry-level.js';
import { encodeRequest } from '../../src/disk/request-codec.js';
import type { Request } from '../../src/disk/request-codec.js';
import { nobody } from '../support/applying.js';
import { Counter } from '../support/counter.js';
import { memberEntry } from '../support/entries.js';
import { set } from '../support/test-cluster.js';

type Proposal = {
  readonly request: Request;
  readonly resolve: (outcome: ProposalOutcome) => void;
};

const refused: ProposalOutcome = { ok: false, failure: 'E_RAFT_TIMEOUT' };
const urls = ['http://b:2379', 'http://a:2379'];

/** Member a1 of a cluster with b2. Its log contains only the bootstrap entries. */
class Home {
  readonly clock = new ManualClock();
  readonly log = new RecordingLog();
  readonly applier = new Applier(nobody);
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
      options: { name: 'one', advertiseClientUrls: urls, clock, logger, ...options },
      applier,
      proposals: { add } as Pick<Proposals, 'add'> as Proposals,
    });
  }

  apply(request: Request): void {
    this.#index += 1;
    const data = encodeRequest({ session: 7, sequence: this.#index, low: 1 }, request);
    this.applier.apply({ index: this.#index, term: 2, kind: 'command', data, change: undefined });
  }

  /** Applies a publish command from b2. */
  other(version: string, clientUrls: readonly string[] = []): void {
    const understands = { level: entryLevel.learners, version };
    this.apply(publishCommand({ id: 'b2', name: 'two', clientUrls, understands }));
  }

  tick(as: 'leader' | 'follower' | 'leaderless'): void {
    const leader = { leader: 'a1', follower: 'b2', leaderless: undefined }[as];
    this.housekeeping.tick({ leader, role: as === 'leader' ? 'leader' : 'follower' });
  }

  /** Applies or fails all pending proposals, and returns them as text. */
  async settle(succeeds = true): Promise<readonly string[]> {
    const taken = this.#proposals.splice(0);
    for (const { request, resolve } of taken) {
      if (succeeds) this.apply(request);
      resolve(succeeds ? { ok: true, answer: undefined } : refused);
    }
    await this.clock.advance(0);
    return taken.map(({ request }) => textOf(request));
  }

  get messages(): readonly string[] {
    return this.log.lines.map(({ message }) => message);
  }
}

function textOf(request: Request): string {
  if (request.kind === 'expire') return `expire ${request.now}`;
  const { path, value } = request as Command & { readonly kind: 'set' };
  return `${path} ${value}`;
}

const publication =
  '/0/members/a1/attributes {"name":"one","clientURLs":["http://a:2379","http://b:2379"]';

describe("publishing a member's attributes", () => {
  it('waits for an entry from a leader, and retries until it succeeds', async () => {
    const home = new Home();
    home.tick('follower');
    const early = await home.settle();
    home.apply(set('key'));
    home.tick('leaderless');
    const leaderless = await home.settle();
    home.tick('follower');
    home.tick('follower');
    const first = await home.settle(false);
    const before = [home.housekeeping.isPublished, home.messages];
    home.tick('follower');
    const second = await home.settle();
    home.tick('follower');

    expect([early, leaderless]).toEqual([[], []]);
    expect([first, second]).toEqual([[`${publication}}`], [`${publication}}`]]);
    expect(before).toEqual([false, []]);
    expect([home.housekeeping.isPublished, await home.settle()]).toEqual([true, []]);
    expect(home.log.lines).toEqual([
      {
        level: 'info',
        message: 'published {Name:one ClientURLs:[http://a:2379 http://b:2379]} to cluster',
        fields: { clusterId: 'c1' },
      },
    ]);
  });

  it.each([
    ['its name', { name: 'other' }],
    ['its list of client URLs', { clientUrls: ['http://a:2379'] }],
    ['its version', { understands: { level: entryLevel.learners, version: '3.4.0' } }],
    ['its entry level', { understands: { level: entryLevel.v3, version: '3.5.0' } }],
  ])('publishes again if %s has changed since the last run', async (_what, last) => {
    const home = new Home({ v3: new Counter(), version: '3.5.0' });
    const understands = { level: entryLevel.learners, version: '3.5.0' };
    const clientUrls = [...urls].sort();
    home.apply(publishCommand({ id: 'a1', name: 'one', clientUrls, understands, ...last }));

    home.tick('follower');

    expect(await home.settle()).toEqual([`${publication},"level":3,"version":"3.5.0"}`]);
    home.tick('follower');
    expect(await home.settle()).toEqual([]);
  });

  it('warns once about client URLs that another member also advertises', async () => {
    const home = new Home();
    home.other('2.3.0', ['http://a:2379', 'http://c:2379']);
    for (let i = 0; i < 3; i += 1) {
      home.tick('follower');
      await home.settle();
    }

    const warnings = home.log.lines.filter(({ level }) => level === 'warn');

    expect(warnings.map(({ fields }) => fields)).toEqual([
      { member: 'b2', urls: ['http://a:2379'] },
    ]);
  });

  it('does not publish for a removed member', async () => {
    const home = new Home();
    home.apply(set('key'));
    home.applier.members.applyChange({ kind: 'remove', node: 'a1', context: Buffer.from('{}') });

    home.tick('follower');

    expect(await home.settle()).toEqual([]);
  });
});

describe('the cluster version', () => {
  it('is initialized by a new leader only while it is unset', async () => {
    const home = new Home();
    home.housekeeping.startLeading();
    const failed = await home.settle(false);
    const before = home.messages;
    home.housekeeping.startLeading();
    const first = await home.settle();
    home.housekeeping.startLeading();

    expect([failed, before, first]).toEqual([['/0/version 2.3.0'], [], ['/0/version 2.3.0']]);
    expect(await home.settle()).toEqual([]);
    expect(home.messages).toEqual(['set the initial cluster version to 2.3']);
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
  ])('with members at %s and 3.11 goes from %s to %s', async (version, now, next) => {
    const home = new Home({ v3: new Counter(), version: '3.11.2' });
    home.apply(clusterVersionCommand(now));
    home.tick('leader');
    await home.settle();
    home.tick('leader');
    const early = await home.settle();
    home.other(version);

    home.tick('follower');
    const byFollower = await home.settle();
    home.tick('leader');
    home.tick('leader');
    const raised = await home.settle();
    home.tick('leader');

    expect([early, byFollower]).toEqual([[], []]);
    expect(raised).toEqual(next === undefined ? [] : [`/0/version ${next}`]);
    expect(await home.settle()).toEqual([]);
    const end = next ?? now;
    const told = home.messages.filter((line) => !line.startsWith('published'));
    const enabled = (text: string): string[] =>
      text === '2.3.0' ? [] : [`enabled capabilities for version ${text.replace(/\.0$/, '')}`];
    const updated = `updated the cluster version from ${now} to ${end}`;
    expect(told).toEqual([
      ...enabled(now),
      ...(next === undefined ? [] : [updated, ...enabled(end)]),
    ]);
  });

  it('is not raised before it is initialized', async () => {
    const home = new Home({ v3: new Counter(), version: '3.5.0' });
    home.other('3.5.0');
    home.tick('leader');
    await home.settle();

    home.tick('leader');

    expect(await home.settle()).toEqual([]);
  });

  it('is proposed again after a reelection, and after a failure', async () => {
    const home = new Home({ v3: new Counter(), version: '3.5.0' });
    home.apply(clusterVersionCommand('2.3.0'));
    home.other('3.5.0');
    home.tick('leader');
    await home.settle();
    home.tick('leader');
    home.housekeeping.startLeading();
    home.tick('leader');
    const twice = await home.settle(false);
    home.tick('leader');

    expect(twice).toEqual(['/0/version 3.5.0', '/0/version 3.5.0']);
    expect(home.messages.at(-1)).toMatch('published');
    expect(await home.settle()).toEqual(['/0/version 3.5.0']);
  });
});

describe('key expiry', () => {
  it('is proposed by the leader every 500 ms, one at a time, while any key has a TTL', async () => {
    const home = new Home();
    home.apply(set('key'));
    home.tick('leader');
    await home.settle();
    const expiries = async (succeeds = true): Promise<readonly string[]> => {
      home.tick('leader');
      const all = await home.settle(succeeds);
      return all.map((text) => text.replace(String(home.clock.wallTime()), 'now'));
    };
    await home.clock.advance(1_000);
    const without = await expiries();
    const expiration = home.clock.wallTime() + 60_000;
    home.apply({ ...set('key'), expiration } as Command);
    home.tick('follower');
    const byFollower = await home.settle();
    const all = [await expiries()];
    await home.clock.advance(499);
    all.push(await expiries());
    await home.clock.advance(1);
    all.push(await expiries(false));

    await home.clock.advance(500);
    home.tick('leader');
    await home.clock.advance(500);
    home.tick('leader');
    const underWay = (await home.settle(false)).length;
    await home.clock.advance(500);
    home.tick('leader');
    home.housekeeping.startLeading();
    await home.clock.advance(500);
    home.tick('leader');

    expect([without, byFollower]).toEqual([[], []]);
    expect(all).toEqual([['expire now'], [], ['expire now']]);
    expect(underWay).toBe(1);
    expect((await home.settle()).filter((text) => text.startsWith('expire'))).toHaveLength(2);
  });
});
