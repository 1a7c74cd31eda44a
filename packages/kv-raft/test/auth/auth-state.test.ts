// How a member reads users and roles from its store.
import type { Entry } from '@corral/raft';
import { Store } from '@corral/store';
import { describe, expect, it } from 'vitest';
import { Applier } from '../../src/member/applier.js';
import { AuthState } from '../../src/auth/auth-state.js';
import { encodeRequest } from '../../src/disk/request-codec.js';
import { nobody, snapshotOf } from '../support/applying.js';
import { setFile } from '../support/auth-backend.js';

function stateWith(files: Readonly<Record<string, string>>): AuthState {
  const store = new Store({ namespaces: ['/0', '/1'] });
  for (const [path, value] of Object.entries(files)) store.apply(setFile(path, value));
  const state = new AuthState(store);
  state.reload();
  return state;
}

function entry(index: number, path: string, value: string): Entry {
  const data = encodeRequest({ session: 9, sequence: index, low: 1 }, setFile(path, value));
  return { index, term: 1, kind: 'command', data, change: undefined };
}

describe('the state of auth', () => {
  it('is off with nobody in it, as in a store that was made before there was auth', () => {
    const state = stateWith({});

    expect(state.enabled).toBe(false);
    expect(state.userNames()).toEqual([]);
    expect(state.roleNames()).toEqual(['root']);
    expect(state.user('root')).toBeUndefined();
    expect(state.role('root')?.value.kv.write).toEqual(['/*']);
  });

  it('reads what etcd wrote', () => {
    const state = stateWith({
      '/2/enabled': 'true',
      '/2/users/bob': '{"user":"bob","password":"$2a$10$x","roles":["r","s"]}',
      '/2/users/root': '{"user":"root","password":"$2a$10$y","roles":null}',
      '/2/roles/r': '{"role":"r","permissions":{"kv":{"read":["/a/*"],"write":null}}}',
    });

    expect(state.enabled).toBe(true);
    expect(state.userNames()).toEqual(['bob', 'root']);
    expect(state.user('bob')?.value).toEqual({
      user: 'bob',
      password: '$2a$10$x',
      roles: ['r', 's'],
    });
    expect(state.user('root')?.value.roles).toEqual(['root']);
    expect(state.role('r')?.value.kv).toEqual({ read: ['/a/*'], write: null });
  });

  it.each(['', 'x', '7', 'null', '[]', '{"roles":7,"password":{}}', '{"permissions":{"kv":3}}'])(
    'takes %j for a user who cannot come in, and for a role that permits nothing',
    (value) => {
      const state = stateWith({ '/2/users/u': value, '/2/roles/r': value });

      const user = state.user('u')?.value;

      expect(user).toEqual({ user: 'u', password: '', roles: null });
      expect(state.role('r')?.value.kv).toEqual({ read: null, write: null });
    },
  );

  it.each(['', '.', '..', 'a/b', '../enabled', '__proto__', 'constructor', 'toString', 'valueOf'])(
    'knows no user and no role %j that was not made',
    (name) => {
      const state = stateWith({ '/2/enabled': 'true', '/2/users/a/b': '{}' });

      expect([state.user(name), state.role(name)]).toEqual([undefined, undefined]);
    },
  );

  it('follows what comes by the log from any member', () => {
    const member = new Applier(nobody);

    member.apply(entry(1, '/2/users/bob', '{"user":"bob","password":"old","roles":null}'));
    const before = member.auth.user('bob')?.value.password;
    const revision = member.auth.revision;
    member.apply(entry(2, '/2/users/bob', '{"user":"bob","password":"new","roles":null}'));
    member.apply(entry(3, '/2/enabled', 'true'));

    expect([before, member.auth.user('bob')?.value.password]).toEqual(['old', 'new']);
    expect(member.auth.enabled).toBe(true);
    expect(member.auth.revision).toBe(revision + 2);
  });

  it('does not change with keys, not even with those that look alike', () => {
    const member = new Applier(nobody);
    member.apply(entry(1, '/2/enabled', 'true'));
    const { revision } = member.auth;

    member.apply(entry(2, '/1/2/enabled', 'false'));
    member.apply(entry(3, '/1/../1/2/users/x', '{}'));

    expect(member.auth.revision).toBe(revision);
    expect(member.auth.enabled).toBe(true);
  });

  it('comes and goes with a snapshot', () => {
    const off = new Applier(nobody);
    off.apply(entry(1, '/1/a', '1'));
    const on = new Applier(nobody);
    on.apply(entry(1, '/2/users/root', '{"user":"root","password":"h","roles":null}'));
    on.apply(entry(2, '/2/enabled', 'true'));
    const member = new Applier(nobody);

    member.restore({ index: 2, term: 1, voters: [] }, snapshotOf(on));
    const restored = [member.auth.enabled, member.auth.user('root')?.value.password];
    const { revision } = member.auth;
    member.restore({ index: 1, term: 1, voters: [] }, snapshotOf(off));

    expect(restored).toEqual([true, 'h']);
    expect([member.auth.enabled, member.auth.user('root')]).toEqual([false, undefined]);
    expect(member.auth.revision).toBeGreaterThan(revision);
  });
});
