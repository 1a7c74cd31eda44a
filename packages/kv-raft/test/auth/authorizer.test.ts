// Access decisions, including those made while users and roles change.
import { describe, expect, it } from 'vitest';
import { encodeRole, encodeUser } from '../../src/auth/auth-data.js';
import { Authorizer } from '../../src/auth/authorizer.js';
import { PasswordVerifier } from '../../src/auth/passwords.js';
import { createAuthBackend, setKeyCommand } from '../support/api/auth-backend.js';
import type { AuthBackend } from '../support/api/auth-backend.js';
import { FakeHasher, fakeHash } from '../support/api/fake-hasher.js';

function setUser(
  name: string,
  password: string,
  ...roles: string[]
): ReturnType<typeof setKeyCommand> {
  const value = encodeUser({ user: name, password: fakeHash(password), roles });
  return setKeyCommand(`/2/users/${name}`, value);
}

function setRole(name: string, ...patterns: string[]): ReturnType<typeof setKeyCommand> {
  return setKeyCommand(
    `/2/roles/${name}`,
    encodeRole({ role: name, kv: { read: patterns, write: null } }),
  );
}

/** Auth is enabled. User bob may read /b*, and guests may read /g. */
function createFixture(): { gate: Authorizer; backend: AuthBackend; hasher: FakeHasher } {
  const backend = createAuthBackend();
  const hasher = new FakeHasher();
  backend.apply(setRole('b', '/b*'));
  backend.apply(setRole('guest', '/g'));
  backend.apply(setUser('bob', 'pw', 'gone', 'b'));
  backend.apply(setUser('root', 'r'));
  backend.apply(setKeyCommand('/2/enabled', 'true'));
  const gate = new Authorizer(
    backend.auth,
    new PasswordVerifier(hasher, () => backend.auth.revision),
  );
  return { gate, backend, hasher };
}

function basicAuth(name: string, password: string): string {
  return `Basic ${Buffer.from(`${name}:${password}`).toString('base64')}`;
}

const readAccess = (key: string): Parameters<Authorizer['mayAccess']>[1] => {
  return { method: 'GET', key, recursive: false };
};

describe('Authorizer', () => {
  it('allows everything while auth is disabled, regardless of the header', async () => {
    const { gate, backend, hasher } = createFixture();
    backend.apply(setKeyCommand('/2/enabled', 'false'));

    const key = await gate.mayAccess('nonsense', readAccess('/x'));
    const root = await gate.isRoot(undefined);

    expect([key, root, hasher.passwords]).toEqual(['allowed', 'allowed', []]);
  });

  it.each([
    ['a guest reading a guest key', undefined, '/g', 'allowed'],
    ['an empty header reading a guest key', '', '/g', 'allowed'],
    ['a guest reading another key', undefined, '/b', 'refused'],
    [
      'a user reading a key that one of their roles permits',
      basicAuth('bob', 'pw'),
      '/b/x',
      'allowed',
    ],
    ['a user reading a key that only guests may read', basicAuth('bob', 'pw'), '/g', 'refused'],
    ['root reading any key', basicAuth('root', 'r'), '/x', 'allowed'],
    ['a wrong password reading a guest key', basicAuth('bob', 'no'), '/g', 'refused'],
    ['an unknown user', basicAuth('none', 'pw'), '/g', 'refused'],
    ['an unknown user named like an Object method', basicAuth('constructor', 'x'), '/g', 'refused'],
    ['a malformed header', 'Basic ?', '/g', 'refused'],
  ])('allows or rejects %s according to the roles', async (_label, header, key, expected) => {
    const { gate } = createFixture();

    expect(await gate.mayAccess(header, readAccess(key))).toBe(expected);
  });

  it.each([
    [basicAuth('root', 'r'), 'allowed'],
    [basicAuth('root', 'no'), 'refused'],
    [basicAuth('bob', 'pw'), 'refused'],
    [undefined, 'refused'],
    ['', 'refused'],
    ['Bearer x', 'refused'],
  ])('decides whether the header %j has root access: %s', async (header, expected) => {
    const { gate } = createFixture();

    expect(await gate.isRoot(header)).toBe(expected);
  });

  it('reports busy when the hasher is overloaded', async () => {
    const { gate, hasher } = createFixture();
    hasher.result = undefined;

    const key = await gate.mayAccess(basicAuth('bob', 'pw'), readAccess('/b'));
    const root = await gate.isRoot(basicAuth('root', 'r'));

    expect([key, root]).toEqual(['busy', 'busy']);
  });

  it('identifies the user by client certificate unless a header names one', async () => {
    const { gate, hasher } = createFixture();
    const bob = { commonName: 'bob' };
    const decisions = [
      gate.mayAccess(undefined, readAccess('/b'), bob),
      gate.mayAccess('', readAccess('/g'), bob),
      gate.mayAccess(basicAuth('root', 'r'), readAccess('/g'), bob),
      gate.mayAccess(basicAuth('bob', 'no'), readAccess('/b'), bob),
      gate.mayAccess(undefined, readAccess('/g'), { commonName: 'nobody' }),
      gate.mayAccess(undefined, readAccess('/b'), { commonName: 'constructor' }),
      gate.isRoot(undefined, { commonName: 'root' }),
      gate.isRoot(undefined, bob),
      gate.isRoot(undefined, { commonName: 'nobody' }),
    ];

    expect(await Promise.all(decisions)).toEqual([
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
    expect(hasher.passwords).toEqual(['r', 'no']);
  });

  it('rejects a password that was changed during its verification', async () => {
    const { gate, backend, hasher } = createFixture();
    hasher.hold();
    const decision = gate.mayAccess(basicAuth('bob', 'pw'), readAccess('/b'));

    backend.apply(setUser('bob', 'new', 'b'));
    hasher.release();

    expect(await decision).toBe('refused');
    expect(hasher.passwords).toEqual(['pw', 'pw']);
  });

  it('accepts a password that became valid during its verification', async () => {
    const { gate, backend, hasher } = createFixture();
    hasher.hold();
    const decision = gate.mayAccess(basicAuth('bob', 'new'), readAccess('/b'));

    backend.apply(setUser('bob', 'new', 'b'));
    hasher.release();

    expect(await decision).toBe('allowed');
  });

  it("uses the user's latest roles if they change during password verification", async () => {
    const { gate, backend, hasher } = createFixture();
    hasher.hold();
    const stillCovered = gate.mayAccess(basicAuth('bob', 'pw'), readAccess('/b'));
    const noLongerCovered = gate.mayAccess(basicAuth('bob', 'pw'), readAccess('/bb'));
    const root = gate.isRoot(basicAuth('bob', 'pw'));

    backend.apply(setUser('bob', 'pw', 'b', 'root'));
    backend.apply(setRole('b', '/b'));
    backend.apply(setUser('bob', 'pw', 'b'));
    hasher.release();

    expect(await Promise.all([stillCovered, noLongerCovered, root])).toEqual([
      'allowed',
      'refused',
      'refused',
    ]);
  });

  it('rejects a user who was deleted during the verification', async () => {
    const { gate, backend, hasher } = createFixture();
    hasher.hold();
    const decision = gate.isRoot(basicAuth('root', 'r'));

    backend.apply({ kind: 'delete', path: '/2/users/root', dir: false, recursive: false });
    hasher.release();

    expect(await decision).toBe('refused');
  });

  it('rejects a user with a cached password after their role is revoked', async () => {
    const { gate, backend } = createFixture();
    const before = await gate.mayAccess(basicAuth('bob', 'pw'), readAccess('/b'));

    backend.apply(setUser('bob', 'pw'));

    expect(before).toBe('allowed');
    expect(await gate.mayAccess(basicAuth('bob', 'pw'), readAccess('/b'))).toBe('refused');
  });
});
