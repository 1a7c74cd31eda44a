// Tests which membership changes are rejected, depending on which members have started, vote and
// are connected.
import { describe, expect, it } from 'vitest';
import type { Member } from '../../../src/member/common/backend.js';
import {
  validateChange,
  checkLearnerReady,
  checkConnectedQuorum,
  checkStartedQuorum,
} from '../../../src/member/membership/change-rules.js';
import type {
  ChangeKind,
  MembersView,
  RequestedChange,
} from '../../../src/member/membership/change-rules.js';

/**
 * Parses a list of member IDs. A "?" suffix marks a member that has not started, and a "~" prefix
 * marks a learner.
 */
function parseMembers(text: string): MembersView {
  const list = text.split(' ').map((token): Member => {
    const id = token.replace(/[?~]/g, '');
    const name = token.includes('?') ? '' : `name-${id}`;
    const member = { id, name, peerUrls: [`http://${id}:2380`, `http://${id}`], clientUrls: [] };
    return token.startsWith('~') ? { ...member, isLearner: true } : member;
  });
  const get = (id: string): Member | undefined => list.find((member) => member.id === id);
  return { get, list: () => list, removed: new Set(['e9']) };
}

const makeChange = (kind: ChangeKind, id: string, url = `http://${id}:2380`): RequestedChange => ({
  kind,
  id,
  peerUrls: ['http://new', url],
});

type Row = readonly [string, ChangeKind, string, string | undefined];

describe('membership change validation', () => {
  it.each<readonly [ChangeKind, string, string, string | undefined]>([
    ['add', 'd4', 'http://d4', undefined],
    ['add', 'e9', 'http://d4', 'removed'],
    ['remove', 'e9', 'http://d4', 'removed'],
    ['add', 'a1', 'http://d4', 'id-exists'],
    ['addLearner', 'a1', 'http://d4', 'id-exists'],
    ['remove', 'd4', 'http://d4', 'not-found'],
    ['update', 'd4', 'http://d4', 'not-found'],
    ['promote', 'd4', 'http://d4', 'not-found'],
    ['remove', 'a1', 'http://b2', undefined],
    ['add', 'd4', 'http://b2', 'peer-url-exists'],
    ['addLearner', 'd4', 'http://b2', 'peer-url-exists'],
    ['update', 'a1', 'http://b2', 'peer-url-exists'],
    ['update', 'a1', 'http://a1', undefined],
    ['addLearner', 'd4', 'http://d4', undefined],
    ['promote', 'a1', 'http://a1', 'votes-already'],
  ])('%s of member %s with peer URL %s gives the rejection %s', (kind, id, url, expected) => {
    const rejection = validateChange(makeChange(kind, id, url), parseMembers('a1 b2'));

    expect(rejection?.kind === 'learner' ? rejection.problem : rejection?.kind).toBe(expected);
  });

  it('rejects a second learner, but allows other changes while one exists', () => {
    const members = parseMembers('a1 ~l4');
    const validate = (kind: ChangeKind, id: string) =>
      validateChange(makeChange(kind, id), members);

    expect(validate('addLearner', 'd5')).toEqual({ kind: 'learner', problem: 'too-many' });
    expect([validate('promote', 'l4'), validate('add', 'd5'), validate('update', 'l4')]).toEqual([
      undefined,
      undefined,
      undefined,
    ]);
  });

  it.each([
    ['~l4', 90, 'promote', true],
    ['~l4', 89, 'promote', false],
    ['~l4?', 100, 'promote', false],
    ['~l4', undefined, 'promote', false],
    ['~l4', 0, 'remove', true],
  ] as const)(
    'with learner %s at %s of 100 entries, "%s" is allowed: %s',
    (learnerSpec, match, kind, isAllowed) => {
      const progressDefaults = {
        next: 0,
        state: 'replicate',
        inflight: 0,
        recentlyActive: true,
      } as const;
      const progress = new Map(match === undefined ? [] : [['l4', { match, ...progressDefaults }]]);
      const core = { status: () => ({ progress, lastIndex: 100 }) };

      const rejection = checkLearnerReady(
        makeChange(kind, 'l4'),
        parseMembers(`a1 ${learnerSpec}`),
        core,
      );

      expect(rejection).toEqual(isAllowed ? undefined : { kind: 'learner', problem: 'not-ready' });
    },
  );
});

describe('the check for enough started members', () => {
  it.each<Row>([
    ['a1', 'add', 'd4', undefined],
    ['a1?', 'add', 'd4', '0 started, 2 needed after the addition'],
    ['a1 b2', 'add', 'd4', undefined],
    ['a1 b2?', 'add', 'd4', '1 started, 2 needed after the addition'],
    ['a1 b2? ~l4', 'add', 'd4', '1 started, 2 needed after the addition'],
    ['a1 b2 c3?', 'add', 'd4', '2 started, 3 needed after the addition'],
    ['a1 b2 c3', 'add', 'd4', undefined],
    ['a1 b2? ~l4', 'promote', 'l4', undefined],
    ['a1 b2? c3? ~l4', 'promote', 'l4', '2 started, 3 needed after the promotion'],
    ['a1 b2 c3? ~l4', 'promote', 'l4', undefined],
    ['a1', 'remove', 'a1', '0 would be left, 1 needed'],
    ['a1 b2', 'remove', 'a1', undefined],
    ['a1 b2 c3', 'remove', 'a1', undefined],
    ['a1 b2 c3?', 'remove', 'a1', '1 would be left, 2 needed'],
    ['a1 b2 c3?', 'remove', 'c3', undefined],
    ['a1? b2? ~l4', 'remove', 'l4', undefined],
    ['a1? b2?', 'update', 'a1', undefined],
    ['a1? b2?', 'addLearner', 'l4', undefined],
  ])(
    'in cluster [%s], %s of member %s gives the rejection: %s',
    (memberSpec, kind, id, expected) => {
      const reason = `re-configuration failed due to not enough started members: ${expected}`;

      expect(checkStartedQuorum(makeChange(kind, id), parseMembers(memberSpec))).toEqual(
        expected === undefined ? undefined : { kind: 'unsafe', reason },
      );
    },
  );
});

describe('the check for enough members connected for five seconds', () => {
  // Member a1 performs the check. The last column says how long each peer has been connected to it,
  // in ms.
  it.each<readonly [...Row, Readonly<Record<string, number>>]>([
    ['a1', 'add', 'd4', undefined, {}],
    ['a1 b2', 'add', 'd4', undefined, { b2: 5_001 }],
    [
      'a1 b2',
      'add',
      'd4',
      'members connected for five seconds: 1, needed to add a member: 2',
      { b2: 5_000 },
    ],
    [
      'a1 b2 c3',
      'add',
      'd4',
      'members connected for five seconds: 2, needed to add a member: 3',
      { b2: 9e3 },
    ],
    ['a1 ~l4', 'addLearner', 'd4', undefined, {}],
    [
      'a1 b2 ~l4',
      'addLearner',
      'd4',
      'members connected for five seconds: 1, needed to add a member: 2',
      { l4: 9e3 },
    ],
    ['a1 b2 c3', 'remove', 'a1', undefined, { b2: 9e3, c3: 9e3 }],
    ['a1 b2 c3', 'remove', 'b2', undefined, { b2: 9e3, c3: 9e3 }],
    [
      'a1 b2 c3',
      'remove',
      'b2',
      'members connected for five seconds after the removal: 1, needed: 2',
      { b2: 9e3 },
    ],
    [
      'a1 b2 c3',
      'remove',
      'a1',
      'members connected for five seconds after the removal: 1, needed: 2',
      { b2: 9e3 },
    ],
    ['a1 b2 c3', 'remove', 'c3', undefined, { b2: 9e3 }],
    [
      'a1 b2 c3',
      'remove',
      'c3',
      'members connected for five seconds after the removal: 1, needed: 2',
      { b2: 9e3, c3: 0 },
    ],
    [
      'a1 b2',
      'remove',
      'a1',
      'members connected for five seconds after the removal: 0, needed: 1',
      {},
    ],
    ['a1 b2 ~l4', 'remove', 'l4', undefined, { l4: 9e3 }],
    ['a1 b2 ~l4', 'promote', 'l4', undefined, { l4: 9e3 }],
    ['a1 b2', 'update', 'b2', undefined, { b2: 1 }],
  ])(
    'in cluster [%s], %s of member %s gives the rejection: %s',
    (memberSpec, kind, id, expected, uptimesMs) => {
      const rejection = checkConnectedQuorum(
        makeChange(kind, id),
        parseMembers(memberSpec),
        'a1',
        (peerId) => uptimesMs[peerId],
      );

      expect(rejection).toEqual(
        expected === undefined
          ? undefined
          : { kind: 'unhealthy', reason: `unhealthy cluster: ${expected}` },
      );
    },
  );
});
