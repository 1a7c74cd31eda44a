// Tests how the membership is stored under etcd's keys.
import type { MembershipChange } from '@corral/raft';
import { Store } from '@corral/v2-store';
import { describe, expect, it } from 'vitest';
import {
  Members,
  attributesPath,
  clusterVersionCommand,
  decodeChangeContext,
  encodeChangeContext,
  membersPath,
  publishCommand,
} from '../../../src/member/state/members.js';

class Fixture {
  readonly store = new Store();
  readonly members = new Members(this.store);

  change(kind: MembershipChange['kind'], node: string, url = `http://${node}:2380`): this {
    const context = encodeChangeContext({ peerUrls: [url], session: 0, sequence: 0 });
    this.members.applyChange({ kind, node, context });
    return this;
  }

  publish(id: string, level: number): void {
    const capabilities = { level, version: '3.6.0' };
    this.store.apply(
      publishCommand({ id, name: `name-${id}`, clientUrls: ['http://c'], capabilities }),
    );
    this.members.reload();
  }

  read(path: string): string | undefined {
    const result = this.store.get(path, { recursive: false, sorted: false });
    return result.ok ? (result.event.node.value ?? 'a directory') : undefined;
  }

  raftAttributes(id: string): unknown {
    return JSON.parse(this.read(`${membersPath}/${id}/raftAttributes`) ?? 'null');
  }
}

describe('Members', () => {
  it('sorts members by numeric ID', () => {
    const fixture = new Fixture().change('add', '10').change('add', 'a');
    const before = fixture.members.list().map(({ id }) => id);
    fixture.change('add', '9');

    expect(before).toEqual(['a', '10']);
    expect(fixture.members.list().map(({ id }) => id)).toEqual(['9', 'a', '10']);
    expect(fixture.raftAttributes('9')).toEqual({ peerURLs: ['http://9:2380'] });
  });

  it("keeps a learner's URLs when it is promoted, and its learner status when they change", () => {
    const fixture = new Fixture().change('addLearner', 'a1').change('update', 'a1', 'http://moved');
    const afterUpdate = [fixture.members.get('a1')?.isLearner, fixture.raftAttributes('a1')];
    fixture.change('add', 'a1', 'http://old');
    const afterPromotion = [fixture.members.get('a1')?.isLearner, fixture.raftAttributes('a1')];
    fixture.change('update', 'b2');
    const { index } = fixture.store;
    fixture.change('add', 'a1', 'http://old').change('add', 'b2', 'http://old');

    expect(afterUpdate).toEqual([true, { peerURLs: ['http://moved'], isLearner: true }]);
    expect(afterPromotion).toEqual([undefined, { peerURLs: ['http://moved'] }]);
    expect(fixture.store.index, 'adding an existing member does not write to the store').toBe(
      index,
    );
    expect([fixture.raftAttributes('a1'), fixture.raftAttributes('b2')]).toEqual([
      { peerURLs: ['http://moved'] },
      { peerURLs: ['http://b2:2380'] },
    ]);
  });

  it('leaves only a tombstone for a removed member', () => {
    const fixture = new Fixture().change('add', 'a1');
    fixture.publish('a1', 3);
    fixture.change('remove', 'a1');

    expect(fixture.read(`${membersPath}/a1`)).toBeUndefined();
    expect(fixture.read('/0/removed_members/a1')).toBe('');
    expect([fixture.members.get('a1'), fixture.members.capabilitiesOf('a1')]).toEqual([
      undefined,
      undefined,
    ]);
  });

  it('reads published capabilities, with defaults for a v2-only member', () => {
    const fixture = new Fixture().change('add', 'a1').change('add', 'b2');
    const before = [fixture.members.capabilitiesOf('a1'), fixture.members.levelOf('a1')];
    fixture.publish('a1', 2);
    fixture.publish('b2', 1);

    expect(before).toEqual([undefined, 0]);
    expect(fixture.members.get('a1')?.name).toBe('name-a1');
    expect(fixture.members.levelOf('a1')).toBe(2);
    expect(fixture.members.capabilitiesOf('a1')).toEqual({ level: 2, version: '3.6.0' });
    expect(fixture.members.capabilitiesOf('b2')).toEqual({ level: 1, version: '2.3.0' });
    expect(fixture.read(attributesPath('b2'))).toBe('{"name":"name-b2","clientURLs":["http://c"]}');
  });

  it.each(['null', '5', 'no JSON'])(
    'tolerates published attributes that are not an object: %s',
    (value) => {
      const fixture = new Fixture().change('add', 'a1');
      fixture.store.apply({
        kind: 'set',
        path: attributesPath('a1'),
        value,
        dir: false,
        expiration: undefined,
        refresh: false,
      });
      fixture.members.reload();

      expect(fixture.members.get('a1')).toMatchObject({ name: '', clientUrls: [] });
    },
  );
});

it('reads the cluster version on reload', () => {
  const { members, store } = new Fixture();
  store.apply(clusterVersionCommand('3.6.0'));
  members.reload();

  expect(members.clusterVersion).toBe('3.6.0');
});

it.each([
  ['{}', { peerUrls: [], session: 0, sequence: 0 }],
  ['{"peerUrls":["a"],"session":5,"sequence":6}', { peerUrls: ['a'], session: 5, sequence: 6 }],
])('decodes the payload %s of a membership entry as %o', (text, context) => {
  expect(decodeChangeContext(Buffer.from(text))).toEqual(context);
});
