// Access decisions, including those made while users and roles change.
import { describe, expect, it } from 'vitest';
import { encodeRole, encodeUser } from '../../src/auth/auth-data.js';
import { Gate } from '../../src/auth/gate.js';
import { Passwords } from '../../src/auth/passwords.js';
import { authBackend, setFile } from '../support/auth-backend.js';
import type { AuthBackend } from '../support/auth-backend.js';
import { FakeHasher, fakeHash } from '../support/fake-hasher.js';

function user(name: string, password: string, ...roles: string[]): ReturnType<typeof setFile> {
  const value = encodeUser({ user: name, password: fakeHash(password), roles });
  return setFile(`/2/users/${name}`, value);
}

function role(name: string, ...read: string[]): ReturnType<typeof setFile> {
  return setFile(`/2/roles/${name}`, encodeRole({ role: name, kv: { read, write: null } }));
}

/** Auth is enabled. User bob may read /b*, and guests may read /g. */
function gate(): { gate: Gate; backend: AuthBackend; hasher: FakeHasher } {
  const backend = authBackend();
  const hasher = new FakeHasher();
  backend.apply(role('b', '/b*'));
  backend.apply(role('guest', '/g'));
  backend.apply(user('bob', 'pw', 'gone', 'b'));
  backend.apply(user('root', 'r'));
  backend.apply(setFile('/2/enabled', 'true'));
  const made = new Gate(backend.auth, new Passwords(hasher, () => backend.auth.revision));
  return { gate: made, backend, hasher };
}

function as(name: string, password: string): string {
  return `Basic ${Buffer.from(`${name}:${password}`).toString('base64')}`;
}

const read = (key: string): Parameters<Gate['mayAccess']>[1] => {
  return { method: 'GET', key, recursive: false };
};

describe('Gate', () => {
  it('allows everything while auth is disabled, regardless of the header', async () => {
    const { gate: made, backend, hasher } = gate();
    backend.apply(setFile('/2/enabled', 'false'));

    const key = await made.mayAccess('nonsense', read('/x'));
    const root = await made.isRoot(undefined);

    expect([key, root, hasher.asked]).toEqual(['allowed', 'allowed', []]);
  });

  it.each([
    ['a guest reading a guest key', undefined, '/g', 'allowed'],
    ['an empty header reading a guest key', '', '/g', 'allowed'],
    ['a guest reading another key', undefined, '/b', 'refused'],
    ['a user reading a key that one of their roles permits', as('bob', 'pw'), '/b/x', 'allowed'],
    ['a user reading a key that only guests may read', as('bob', 'pw'), '/g', 'refused'],
    ['root reading any key', as('root', 'r'), '/x', 'allowed'],
    ['a wrong password reading a guest key', as('bob', 'no'), '/g', 'refused'],
    ['an unknown user', as('none', 'pw'), '/g', 'refused'],
    ['an unknown user named like an Object method', as('constructor', 'x'), '/g', 'refused'],
    ['a malformed header', 'Basic ?', '/g', 'refused'],
  ])('decides correctly for %s', async (_what, header, key, expected) => {
    const { gate: made } = gate();

    expect(await made.mayAccess(header, read(key))).toBe(expected);
  });

  it.each([
    [as('root', 'r'), 'allowed'],
    [as('root', 'no'), 'refused'],
    [as('bob', 'pw'), 'refused'],
    [undefined, 'refused'],
    ['', 'refused'],
    ['Bearer x', 'refused'],
  ])('checks the header %j for root: %s', async (header, expected) => {
    const { gate: made } = gate();

    expect(await made.isRoot(header)).toBe(expected);
  });

  it('reports busy when the hasher is overloaded', async () => {
    const { gate: made, hasher } = gate();
    hasher.answer = undefined;

    const key = await made.mayAccess(as('bob', 'pw'), read('/b'));
    const root = await made.isRoot(as('root', 'r'));

    expect([key, root]).toEqual(['busy', 'busy']);
  });

  it('identifies the user by client certificate unless a header names one', async () => {
    const { gate: made, hasher } = gate();
    const bob = { commonName: 'bob' };
    const asked = [
      made.mayAccess(undefined, read('/b'), bob),
      made.mayAccess('', read('/g'), bob),
      made.mayAccess(as('root', 'r'), read('/g'), bob),
      made.mayAccess(as('bob', 'no'), read('/b'), bob),
      made.mayAccess(undefined, read('/g'), { commonName: 'nobody' }),
      made.mayAccess(undefined, read('/b'), { commonName: 'constructor' }),
      made.isRoot(undefined, { commonName: 'root' }),
      made.isRoot(undefined, bob),
      made.isRoot(undefined, { commonName: 'nobody' }),
    ];

    expect(await Promise.all(asked)).toEqual([
      'allowed',
      'refused',
      'allowed',
      'refused',
      'allowed',
      'refused',
      'allowed',
      'refused',
      'refused',
    ]);
    expect(hasher.asked).toEqual(['r', 'no']);
  });

  it('rejects a password that was changed during its verification', async () => {
    const { gate: made, backend, hasher } = gate();
    hasher.hold();
    const running = made.mayAccess(as('bob', 'pw'), read('/b'));

    backend.apply(user('bob', 'new', 'b'));
    hasher.release();

    expect(await running).toBe('refused');
    expect(hasher.asked).toEqual(['pw', 'pw']);
  });

  it('accepts a password that became valid during its verification', async () => {
    const { gate: made, backend, hasher } = gate();
    hasher.hold();
    const running = made.mayAccess(as('bob', 'new'), read('/b'));

    backend.apply(user('bob', 'new', 'b'));
    hasher.release();

    expect(await running).toBe('allowed');
  });

  it('uses the roles as they are after the verification', async () => {
    const { gate: made, backend, hasher } = gate();
    hasher.hold();
    const revoked = made.mayAccess(as('bob', 'pw'), read('/b'));
    const narrowed = made.mayAccess(as('bob', 'pw'), read('/bb'));
    const root = made.isRoot(as('bob', 'pw'));

    backend.apply(user('bob', 'pw', 'b', 'root'));
    backend.apply(role('b', '/b'));
    backend.apply(user('bob', 'pw', 'b'));
    hasher.release();

    expect(await Promise.all([revoked, narrowed, root])).toEqual(['allowed', 'refused', 'refused']);
  });

  it('rejects a user who was deleted during the verification', async () => {
    const { gate: made, backend, hasher } = gate();
    hasher.hold();
    const running = made.isRoot(as('root', 'r'));

    backend.apply({ kind: 'delete', path: '/2/users/root', dir: false, recursive: false });
    hasher.release();

    expect(await running).toBe('refused');
  });

  it('rejects a user with a cached password after their role is revoked', async () => {
    const { gate: made, backend } = gate();
    const before = await made.mayAccess(as('bob', 'pw'), read('/b'));

    backend.apply(user('bob', 'pw'));

    expect(before).toBe('allowed');
    expect(await made.mayAccess(as('bob', 'pw'), read('/b'))).toBe('refused');
  });
});
