// Changes to users and roles under concurrent changes and cluster failures.
import { describe, expect, it } from 'vitest';
import { AuthManager } from '../../../../src/api/v2/auth/auth-changes.js';
import type { UserRequest } from '../../../../src/api/v2/auth/auth-changes.js';
import { encodeUser } from '../../../../src/auth/auth-data.js';
import { PasswordVerifier } from '../../../../src/auth/passwords.js';
import type { Backend } from '../../../../src/member/common/backend.js';
import { createAuthBackend, setKeyCommand } from '../../../support/api/auth-backend.js';
import type { AuthBackend } from '../../../support/api/auth-backend.js';
import { FakeHasher } from '../../../support/api/fake-hasher.js';
import { idleBackend } from '../../../support/api/fake-backend.js';

function createFixture(): { changes: AuthManager; backend: AuthBackend; hasher: FakeHasher } {
  const backend = createAuthBackend();
  const hasher = new FakeHasher();
  const passwords = new PasswordVerifier(hasher, () => backend.auth.revision);
  const fullBackend: Backend = {
    ...idleBackend,
    store: backend.store,
    auth: backend.auth,
    write: (command) => backend.write(command),
    readBarrier: () => backend.readBarrier(),
  };
  return { changes: new AuthManager(fullBackend, passwords), backend, hasher };
}

const emptyRequest: UserRequest = { user: 'bob', password: '', roles: null, grant: [], revoke: [] };

function setUser(name: string, ...roles: string[]): ReturnType<typeof setKeyCommand> {
  return setKeyCommand(`/2/users/${name}`, encodeUser({ user: name, password: 'h', roles }));
}

describe('AuthManager', () => {
  it("creates the auth directories once, in etcd's order", async () => {
    const { changes, backend } = createFixture();

    await changes.createUser({ ...emptyRequest, password: 'pw' });
    await changes.createRole('r', { read: null, write: null });

    expect(backend.writtenPaths).toEqual([
      '/2',
      '/2/users',
      '/2/roles',
      '/2/enabled',
      '/2/users/bob',
      '/2/roles/r',
    ]);
  });

  it('keeps a role that another member granted concurrently', async () => {
    const { changes, backend } = createFixture();
    backend.apply(setUser('bob', 'a'));
    backend.beforeWrite = () => {
      backend.beforeWrite = undefined;
      backend.apply(setUser('bob', 'a', 'theirs'));
    };

    const outcome = await changes.updateUser({ ...emptyRequest, grant: ['ours'] });

    expect(outcome.ok && outcome.value.roles).toEqual(['a', 'ours', 'theirs']);
    expect(backend.auth.user('bob')?.value.roles).toEqual(['a', 'ours', 'theirs']);
  });

  it('rejects a grant that another member made first', async () => {
    const { changes, backend } = createFixture();
    backend.apply(setUser('bob', 'a'));
    backend.beforeWrite = () => {
      backend.beforeWrite = undefined;
      backend.apply(setUser('bob', 'a', 'same'));
    };

    const outcome = await changes.updateUser({ ...emptyRequest, grant: ['same'] });

    expect(outcome).toEqual({
      ok: false,
      status: 409,
      message: 'auth: Granting duplicate role same for user bob',
    });
  });

  it('returns 404 if the user is deleted concurrently', async () => {
    const { changes, backend } = createFixture();
    backend.apply(setUser('bob', 'a'));
    backend.beforeWrite = () => {
      backend.beforeWrite = undefined;
      backend.apply({ kind: 'delete', path: '/2/users/bob', dir: false, recursive: false });
    };

    const outcome = await changes.updateUser({ ...emptyRequest, revoke: ['a'] });

    expect(outcome).toMatchObject({ status: 404, message: 'auth: User bob does not exist.' });
  });

  it('gives up an update after 16 conflicting writes', async () => {
    const { changes, backend } = createFixture();
    backend.apply(setUser('bob', 'a'));
    let conflicts = 0;
    backend.beforeWrite = () => {
      conflicts += 1;
      backend.apply(setUser('bob', 'a', `r${conflicts}`));
    };

    const outcome = await changes.updateUser({ ...emptyRequest, grant: ['ours'] });

    expect(outcome).toEqual({ ok: false, failure: 'E_RAFT_TOO_MANY_REQUESTS' });
    expect(conflicts).toBe(16);
  });

  it('reports "already enabled" if another member enabled auth concurrently', async () => {
    const { changes, backend } = createFixture();
    backend.apply(setUser('root'));
    backend.beforeWrite = ({ kind }) => {
      if (kind === 'compareAndSwap') backend.apply(setKeyCommand('/2/enabled', 'true'));
    };

    const outcome = await changes.enable();

    expect(outcome).toMatchObject({ status: 409, message: 'auth: already enabled' });
    expect(backend.auth.enabled).toBe(true);
  });

  it("keeps an existing guest role's permissions when auth is enabled", async () => {
    const { changes, backend } = createFixture();
    await changes.createRole('guest', { read: ['/pub'], write: null });
    backend.apply(setUser('root'));

    const outcome = await changes.enable();

    expect(outcome.ok).toBe(true);
    expect(backend.auth.role('guest')?.value.kv).toEqual({ read: ['/pub'], write: null });
  });

  it('does not hash the password of a nonexistent user', async () => {
    const { changes, hasher } = createFixture();

    const outcome = await changes.updateUser({ ...emptyRequest, password: 'pw', grant: ['a'] });

    expect(outcome).toMatchObject({ status: 404 });
    expect(hasher.passwords).toEqual([]);
  });

  it('rejects a password that bcrypt would truncate (73 bytes in 37 characters)', async () => {
    const { changes, hasher } = createFixture();

    const outcome = await changes.createUser({ ...emptyRequest, password: `${'é'.repeat(36)}x` });

    expect(outcome).toMatchObject({ ok: false, status: 400 });
    expect(hasher.passwords).toEqual([]);
  });

  it('fails with "too many requests" when the hashing queue is full', async () => {
    const { changes, backend, hasher } = createFixture();
    hasher.result = undefined;

    const outcome = await changes.createUser({ ...emptyRequest, password: 'pw' });

    expect(outcome).toEqual({ ok: false, failure: 'E_RAFT_TOO_MANY_REQUESTS' });
    expect(backend.writtenPaths).toEqual([]);
  });

  it('reports a missing leader as the result of every operation', async () => {
    const { changes, backend } = createFixture();
    const failure = 'E_RAFT_NO_LEADER' as const;
    backend.failure = failure;
    const kv = { read: ['/a'], write: null };

    const outcomes = await Promise.all([
      changes.createUser({ ...emptyRequest, password: 'pw' }),
      changes
        .createOrUpdateUser({ ...emptyRequest, password: 'pw' })
        .then(({ outcome }) => outcome),
      changes.updateUser({ ...emptyRequest, grant: ['a'] }),
      changes.deleteUser('bob'),
      changes.createRole('r', kv),
      changes.updateRole('r', { grant: kv, revoke: { read: null, write: null } }),
      changes.deleteRole('r'),
      changes.enable(),
      changes.disable(),
    ]);

    expect(outcomes).toEqual(outcomes.map(() => ({ ok: false, failure })));
  });
});
