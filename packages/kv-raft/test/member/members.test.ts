// Tests how the membership is stored under etcd's keys.
import type { MembershipChange } from '@corral/raft';
import { Store } from '@corral/store';
import { describe, expect, it } from 'vitest';
import {
  Members,
  attributesPath,
  clusterVersionCommand,
  decodeChangeContext,
  encodeChangeContext,
  membersPath,
  publishCommand,
} from '../../src/member/members.js';

class Setup {
  readonly store = new Store();
  readonly members = new Members(this.store);

  change(kind: MembershipChange['kind'], node: string, url = `http://${node}:2380`): this {
    const context = encodeChangeContext({ peerUrls: [url], session: 0, sequence: 0 });
    this.members.applyChange({ kind, node, context });
    return this;
  }

  publish(id: string, level: number): void {
    const understands = { level, version: '3.6.0' };
    this.store.apply(
      publishCommand({ id, name: `name-${id}`, clientUrls: ['http://c'], understands }),
    );
    this.members.reload();
  }

  read(path: string): string | undefined {
    const result = this.store.get(path, { recursive: false, sorted: false });
    return result.ok ? (result.event.node.value ?? 'a directory') : undefined;
  }

  raft(id: string): unknown {
    return JSON.parse(this.read(`${membersPath}/${id}/raftAttributes`) ?? 'null');
  }
}

describe('Members', () => {
  it('sorts members by numeric ID', () => {
    const setup = new Setup().change('add', '10').change('add', 'a');
    const before = setup.members.list().map(({ id }) => id);
    setup.change('add', '9');

    expect(before).toEqual(['a', '10']);
    expect(setup.members.list().map(({ id }) => id)).toEqual(['9', 'a', '10']);
    expect(setup.raft('9')).toEqual({ peerURLs: ['http://9:2380'] });
  });

  it('keeps the URLs on promotion, and the learner flag on an update', () => {
    const setup = new Setup().change('addLearner', 'a1').change('update', 'a1', 'http://moved');
    const moved = [setup.members.get('a1')?.isLearner, setup.raft('a1')];
    setup.change('add', 'a1', 'http://old');
    const votes = [setup.members.get('a1')?.isLearner, setup.raft('a1')];
    setup.change('update', 'b2');
    const { index } = setup.store;
    setup.change('add', 'a1', 'http://old').change('add', 'b2', 'http://old');

    expect(moved).toEqual([true, { peerURLs: ['http://moved'], isLearner: true }]);
    expect(votes).toEqual([undefined, { peerURLs: ['http://moved'] }]);
    expect(setup.store.index, 'adding an existing member does not write to the store').toBe(index);
    expect([setup.raft('a1'), setup.raft('b2')]).toEqual([
      { peerURLs: ['http://moved'] },
      { peerURLs: ['http://b2:2380'] },
    ]);
  });

  it('leaves only a tombstone for a removed member', () => {
    const setup = new Setup().change('add', 'a1');
    setup.publish('a1', 3);
    setup.change('remove', 'a1');

    expect(setup.read(`${membersPath}/a1`)).toBeUndefined();
    expect(setup.read('/0/removed_members/a1')).toBe('');
    expect([setup.members.get('a1'), setup.members.understands('a1')]).toEqual([
      undefined,
      undefined,
    ]);
  });

  it('reads published capabilities, with defaults for a v2-only member', () => {
    const setup = new Setup().change('add', 'a1').change('add', 'b2');
    const before = [setup.members.understands('a1'), setup.members.levelOf('a1')];
    setup.publish('a1', 2);
    setup.publish('b2', 1);

    expect(before).toEqual([undefined, 0]);
    expect(setup.members.get('a1')?.name).toBe('name-a1');
    expect(setup.members.levelOf('a1')).toBe(2);
    expect(setup.members.understands('a1')).toEqual({ level: 2, version: '3.6.0' });
    expect(setup.members.understands('b2')).toEqual({ level: 1, version: '2.3.0' });
    expect(setup.read(attributesPath('b2'))).toBe('{"name":"name-b2","clientURLs":["http://c"]}');
  });

  it.each(['null', '5', 'no JSON'])(
    'tolerates published attributes that are not an object: %s',
    (value) => {
      const setup = new Setup().change('add', 'a1');
      setup.store.apply({
        kind: 'set',
        path: attributesPath('a1'),
        value,
        dir: false,
        expiration: undefined,
        refresh: false,
      });
      setup.members.reload();

      expect(setup.members.get('a1')).toMatchObject({ name: '', clientUrls: [] });
    },
  );
});

it('reads the cluster version on reload', () => {
  const { members, store } = new Setup();
  store.apply(clusterVersionCommand('3.6.0'));
  members.reload();

  expect(members.clusterVersion).toBe('3.6.0');
});

it.each([
  ['{}', { peerUrls: [], session: 0, sequence: 0 }],
  ['{"peerUrls":["a"],"session":5,"sequence":6}', { peerUrls: ['a'], session: 5, sequence: 6 }],
])('decodes the change context %s as %o', (text, context) => {
  expect(decodeChangeContext(Buffer.from(text))).toEqual(context);
});
