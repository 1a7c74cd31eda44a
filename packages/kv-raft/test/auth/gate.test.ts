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

describe('the gate', () => {
  it('allows everything while auth is off, whatever the header says', async () => {
    const { gate: made, backend, hasher } = gate();
    backend.apply(setFile('/2/enabled', 'false'));

    const key = await made.mayAccess('nonsense', read('/x'));
    const root = await made.isRoot(undefined);

    expect([key, root, hasher.asked]).toEqual(['allowed', 'allowed', []]);
  });

  it.each([
    ['a guest what guests may', undefined, '/g', 'allowed'],
    ['an empty header what guests may', '', '/g', 'allowed'],
    ['a guest nothing else', undefined, '/b', 'refused'],
    ['a user what one of the roles permits', as('bob', 'pw'), '/b/x', 'allowed'],
    ['a user nothing else, not even what guests may', as('bob', 'pw'), '/g', 'refused'],
    ['root everything', as('root', 'r'), '/x', 'allowed'],
    ['a wrong password nothing, not even what guests may', as('bob', 'no'), '/g', 'refused'],
    ['an unknown user nothing', as('none', 'pw'), '/g', 'refused'],
    ['an unknown user whose name is a method nothing', as('constructor', 'x'), '/g', 'refused'],
    ['a broken header nothing', 'Basic ?', '/g', 'refused'],
  ])('allows %s', async (_what, header, key, expected) => {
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
  ])('takes %j for root: %s', async (header, expected) => {
    const { gate: made } = gate();

    expect(await made.isRoot(header)).toBe(expected);
  });

  it('says that it is busy instead of guessing', async () => {
    const { gate: made, hasher } = gate();
    hasher.answer = undefined;

    const key = await made.mayAccess(as('bob', 'pw'), read('/b'));
    const root = await made.isRoot(as('root', 'r'));

    expect([key, root]).toEqual(['busy', 'busy']);
  });

  it('takes a client certificate for its user, where no header names another', async () => {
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

  it('refuses a password that was changed while it was checked', async () => {
    const { gate: made, backend, hasher } = gate();
    hasher.hold();
    const running = made.mayAccess(as('bob', 'pw'), read('/b'));

    backend.apply(user('bob', 'new', 'b'));
    hasher.release();

    expect(await running).toBe('refused');
    expect(hasher.asked).toEqual(['pw', 'pw']);
  });

  it('lets in the password that is right by the time it is checked', async () => {
    const { gate: made, backend, hasher } = gate();
    hasher.hold();
    const running = made.mayAccess(as('bob', 'new'), read('/b'));

    backend.apply(user('bob', 'new', 'b'));
    hasher.release();

    expect(await running).toBe('allowed');
  });

  it('goes by the roles that are there when the password has been checked', async () => {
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

  it('lets nobody in who was removed meanwhile', async () => {
    const { gate: made, backend, hasher } = gate();
    hasher.hold();
    const running = made.isRoot(as('root', 'r'));

    backend.apply({ kind: 'delete', path: '/2/users/root', dir: false, recursive: false });
    hasher.release();

    expect(await running).toBe('refused');
  });

  it('lets nobody in whose password is remembered, once a role was taken away', async () => {
    const { gate: made, backend } = gate();
    const before = await made.mayAccess(as('bob', 'pw'), read('/b'));

    backend.apply(user('bob', 'pw'));

    expect(before).toBe('allowed');
    expect(await made.mayAccess(as('bob', 'pw'), read('/b'))).toBe('refused');
  });
});
