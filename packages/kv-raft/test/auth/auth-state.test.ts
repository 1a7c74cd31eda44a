// How a member reads users and roles from its store.
import type { Entry } from '@corral/raft';
import { Store } from '@corral/v2-store';
import { describe, expect, it } from 'vitest';
import { Applier } from '../../src/member/state/applier.js';
import { AuthState } from '../../src/auth/auth-state.js';
import { encodeRequest } from '../../src/disk/request-codec.js';
import { noopListener, takeSnapshot } from '../support/applier-helpers.js';
import { setKeyCommand } from '../support/api/auth-backend.js';

function createState(files: Readonly<Record<string, string>>): AuthState {
  const store = new Store({ namespaces: ['/0', '/1'] });
  for (const [path, value] of Object.entries(files)) store.apply(setKeyCommand(path, value));
  const state = new AuthState(store);
  state.reload();
  return state;
}

function setEntry(index: number, path: string, value: string): Entry {
  const data = encodeRequest({ session: 9, sequence: index, low: 1 }, setKeyCommand(path, value));
  return { index, term: 1, kind: 'command', data, change: undefined };
}

describe('AuthState', () => {
  it('is disabled and has no users in a store without auth data', () => {
    const state = createState({});

    expect(state.enabled).toBe(false);
    expect(state.userNames()).toEqual([]);
    expect(state.roleNames()).toEqual(['root']);
    expect(state.user('root')).toBeUndefined();
    expect(state.role('root')?.value.kv.write).toEqual(['/*']);
  });

  it("reads users and roles in etcd's format", () => {
    const state = createState({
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
    'treats the malformed stored value %j as having no password and no permissions',
    (value) => {
      const state = createState({ '/2/users/u': value, '/2/roles/r': value });

      const user = state.user('u')?.value;

      expect(user).toEqual({ user: 'u', password: '', roles: null });
      expect(state.role('r')?.value.kv).toEqual({ read: null, write: null });
    },
  );

  it.each(['', '.', '..', 'a/b', '../enabled', '__proto__', 'constructor', 'toString', 'valueOf'])(
    'finds no user or role for the special name %j',
    (name) => {
      const state = createState({ '/2/enabled': 'true', '/2/users/a/b': '{}' });

      expect([state.user(name), state.role(name)]).toEqual([undefined, undefined]);
    },
  );

  it('follows changes that are applied from the log', () => {
    const member = new Applier(noopListener);

    member.apply(setEntry(1, '/2/users/bob', '{"user":"bob","password":"old","roles":null}'));
    const before = member.auth.user('bob')?.value.password;
    const revision = member.auth.revision;
    member.apply(setEntry(2, '/2/users/bob', '{"user":"bob","password":"new","roles":null}'));
    member.apply(setEntry(3, '/2/enabled', 'true'));

    expect([before, member.auth.user('bob')?.value.password]).toEqual(['old', 'new']);
    expect(member.auth.enabled).toBe(true);
    expect(member.auth.revision).toBe(revision + 2);
  });

  it('is unaffected by user keys that resemble auth paths', () => {
    const member = new Applier(noopListener);
    member.apply(setEntry(1, '/2/enabled', 'true'));
    const { revision } = member.auth;

    member.apply(setEntry(2, '/1/2/enabled', 'false'));
    member.apply(setEntry(3, '/1/../1/2/users/x', '{}'));

    expect(member.auth.revision).toBe(revision);
    expect(member.auth.enabled).toBe(true);
  });

  it('is replaced when a snapshot is restored', () => {
    const withoutAuth = new Applier(noopListener);
    withoutAuth.apply(setEntry(1, '/1/a', '1'));
    const withAuth = new Applier(noopListener);
    withAuth.apply(setEntry(1, '/2/users/root', '{"user":"root","password":"h","roles":null}'));
    withAuth.apply(setEntry(2, '/2/enabled', 'true'));
    const member = new Applier(noopListener);

    member.restore({ index: 2, term: 1, voters: [] }, takeSnapshot(withAuth));
    const restored = [member.auth.enabled, member.auth.user('root')?.value.password];
    const { revision } = member.auth;
    member.restore({ index: 1, term: 1, voters: [] }, takeSnapshot(withoutAuth));

    expect(restored).toEqual([true, 'h']);
    expect([member.auth.enabled, member.auth.user('root')]).toEqual([false, undefined]);
    expect(member.auth.revision).toBeGreaterThan(revision);
  });
});
