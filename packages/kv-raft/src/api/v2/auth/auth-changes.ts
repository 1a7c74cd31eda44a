// Changes users and roles, and enables or disables v2 auth. Auth data is replicated through the
// Raft log like any key. Updates use compare-and-swap, so that concurrent changes cannot overwrite
// each other as they can in etcd.
import type { Command } from '@corral/v2-store';
import type { Backend, RequestFailure } from '../../../member/common/backend.js';
import {
  authPrefix,
  enabledPath,
  encodeRole,
  encodeUser,
  initialGuestRole,
  guestName,
  rolesPath,
  rootName,
  usersPath,
  withRootRole,
} from '../../../auth/auth-data.js';
import type { Names, Patterns, Role, User } from '../../../auth/auth-data.js';
import type { Versioned } from '../../../auth/auth-state.js';
import { passwordBytesMax } from '../../../auth/hasher.js';
import { mergeRole, mergeUser, authError } from '../../../auth/merge.js';
import type { MergeResult, AuthRejection, RoleChange } from '../../../auth/merge.js';
import type { PasswordVerifier } from '../../../auth/passwords.js';

/** The request failed in the cluster, for example with a timeout. */
type ClusterFailure = { readonly ok: false; readonly failure: RequestFailure };
export type ChangeResult<T> =
  | { readonly ok: true; readonly value: T }
  | AuthRejection
  | ClusterFailure;

export type UserRequest = {
  readonly user: string;
  /** Empty if the request has no password. */
  readonly password: string;
  readonly roles: Names;
  readonly grant: readonly string[];
  readonly revoke: readonly string[];
};

/** Maximum number of attempts for an update that keeps conflicting with concurrent changes. */
const attemptsMax = 16;

/** The result of a write. `code` is the store's error code. */
type WriteResult =
  | { readonly ok: true }
  | { readonly ok: false; readonly code: number }
  | ClusterFailure;

export class AuthManager {
  readonly #backend: Backend;
  readonly #passwords: PasswordVerifier;

  constructor(backend: Backend, passwords: PasswordVerifier) {
    this.#backend = backend;
    this.#passwords = passwords;
  }

  /** Creates a user. Fails with status 409 if it already exists. */
  async createUser({ user, password, roles }: UserRequest): Promise<ChangeResult<User>> {
    if (password === '') return authError(400, `Cannot create user ${user} with an empty password`);
    const hash = await this.#hash(user, password);
    if (!hash.ok) return hash;
    const newUser = withRootRole({ user, password: hash.value, roles });
    const writeResult = await this.#create(`${usersPath}/${user}`, encodeUser(newUser));
    if (!writeResult.ok && errorCodeOf(writeResult) === 105) {
      return authError(409, `User ${user} already exists.`);
    }
    return toChangeResult(newUser, writeResult);
  }

  /**
   * Creates the user, or updates it if it already exists. In the result, `created` is true if the
   * user did not exist before.
   */
  async createOrUpdateUser(
    request: UserRequest,
  ): Promise<{ readonly created: boolean; readonly outcome: ChangeResult<User> }> {
    const barrier = await this.#backend.readBarrier();
    if (!barrier.ok) return { created: false, outcome: barrier };
    const created = this.#backend.auth.user(request.user) === undefined;
    const outcome = await (created ? this.createUser(request) : this.updateUser(request));
    return { created, outcome };
  }

  async updateUser({ user, password, grant, revoke }: UserRequest): Promise<ChangeResult<User>> {
    let newHash: string | undefined;
    if (password !== '') {
      // Check that the user exists before spending time on the hash.
      const barrier = await this.#backend.readBarrier();
      if (!barrier.ok) return barrier;
      if (this.#backend.auth.user(user) === undefined) return userNotFound(user);
      const hash = await this.#hash(user, password);
      if (!hash.ok) return hash;
      newHash = hash.value;
    }
    return this.#update({
      path: `${usersPath}/${user}`,
      read: () => this.#backend.auth.user(user),
      notFound: userNotFound(user),
      merge: (existing) => mergeUser(existing, { password: newHash, grant, revoke }),
      encode: encodeUser,
    });
  }

  async deleteUser(name: string): Promise<ChangeResult<undefined>> {
    const barrier = await this.#backend.readBarrier();
    if (!barrier.ok) return barrier;
    const root = name === rootName ? this.#backend.auth.user(rootName) : undefined;
    if (name === rootName && this.#backend.auth.enabled) return cannotDeleteRootUser;
    const path = `${usersPath}/${name}`;
    const writeResult = await this.#delete(path);
    if (!writeResult.ok && errorCodeOf(writeResult) === 100) {
      return authError(404, `User ${name} does not exist`);
    }
    if (root === undefined || !writeResult.ok) return toChangeResult(undefined, writeResult);
    // Auth may have been enabled while root was being deleted. If so, restore root, because no
    // other user could disable auth again.
    const secondBarrier = await this.#backend.readBarrier();
    if (!secondBarrier.ok) return secondBarrier;
    if (!this.#backend.auth.enabled) return toChangeResult(undefined, writeResult);
    await this.#create(path, encodeUser(root.value));
    return cannotDeleteRootUser;
  }

  /** Creates a role. Fails with status 409 if it already exists. */
  async createRole(role: string, kv: Patterns): Promise<ChangeResult<Role>> {
    if (role === rootName) return cannotModifyRootRole;
    const newRole = { role, kv };
    const writeResult = await this.#create(`${rolesPath}/${role}`, encodeRole(newRole));
    if (!writeResult.ok && errorCodeOf(writeResult) === 105) {
      return authError(409, `Role ${role} already exists.`);
    }
    return toChangeResult(newRole, writeResult);
  }

  updateRole(role: string, change: RoleChange): Promise<ChangeResult<Role>> {
    if (role === rootName) return Promise.resolve(cannotModifyRootRole);
    return this.#update({
      path: `${rolesPath}/${role}`,
      read: () => this.#backend.auth.role(role),
      notFound: authError(404, `Role ${role} does not exist.`),
      merge: (existing) => mergeRole(existing, change),
      encode: encodeRole,
    });
  }

  async deleteRole(name: string): Promise<ChangeResult<undefined>> {
    if (name === rootName) return cannotModifyRootRole;
    const writeResult = await this.#delete(`${rolesPath}/${name}`);
    if (!writeResult.ok && errorCodeOf(writeResult) === 100) {
      return authError(404, `Role ${name} doesn't exist.`);
    }
    return toChangeResult(undefined, writeResult);
  }

  /**
   * Enables auth, which requires that the root user exists. Creates the guest role with full access
   * if it is missing.
   */
  async enable(): Promise<ChangeResult<undefined>> {
    const barrier = await this.#backend.readBarrier();
    if (!barrier.ok) return barrier;
    const { auth } = this.#backend;
    if (auth.enabled) return authError(409, 'already enabled');
    if (auth.user(rootName) === undefined) {
      return authError(409, 'No root user available, please create one');
    }
    if (auth.role(guestName) === undefined) {
      const guest = await this.createRole(guestName, initialGuestRole.kv);
      if (!guest.ok && !('status' in guest && guest.status === 409)) return guest;
    }
    const enableResult = await this.#setEnabled('true', 'already enabled');
    if (!enableResult.ok) return enableResult;
    // If root was deleted while auth was being enabled, disable auth again.
    const secondBarrier = await this.#backend.readBarrier();
    if (!secondBarrier.ok || auth.user(rootName) !== undefined) return enableResult;
    await this.#setEnabled('false', 'already disabled');
    return authError(409, 'No root user available, please create one');
  }

  async disable(): Promise<ChangeResult<undefined>> {
    const barrier = await this.#backend.readBarrier();
    if (!barrier.ok) return barrier;
    if (!this.#backend.auth.enabled) return authError(409, 'already disabled');
    return this.#setEnabled('false', 'already disabled');
  }

  async #setEnabled(
    value: 'true' | 'false',
    conflictMessage: string,
  ): Promise<ChangeResult<undefined>> {
    const setupResult = await this.#ensureDirectories();
    if (!setupResult.ok) return toChangeResult(undefined, setupResult);
    const prevValue = value === 'true' ? 'false' : 'true';
    const writeResult = await this.#write({
      ...baseCommandFields(enabledPath, value),
      kind: 'compareAndSwap',
      prevValue,
      prevIndex: 0,
    });
    if (!writeResult.ok && errorCodeOf(writeResult) === 101) return authError(409, conflictMessage);
    return toChangeResult(undefined, writeResult);
  }

  /** Applies a change to a stored user or role with compare-and-swap, and retries on conflict. */
  async #update<T>(target: {
    readonly path: string;
    readonly read: () => Versioned<T> | undefined;
    readonly notFound: AuthRejection;
    readonly merge: (existing: T) => MergeResult<T>;
    readonly encode: (value: T) => string;
  }): Promise<ChangeResult<T>> {
    for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
      const barrier = await this.#backend.readBarrier();
      if (!barrier.ok) return barrier;
      const stored = target.read();
      if (stored === undefined) return target.notFound;
      const merged = target.merge(stored.value);
      if (!merged.ok) return merged;
      const writeResult = await this.#write({
        ...baseCommandFields(target.path, target.encode(merged.value)),
        kind: 'compareAndSwap',
        prevValue: undefined,
        prevIndex: stored.modifiedIndex,
      });
      const code = writeResult.ok ? undefined : errorCodeOf(writeResult);
      if (code !== 101 && code !== 100) return toChangeResult(merged.value, writeResult);
    }
    return { ok: false, failure: 'E_RAFT_TOO_MANY_REQUESTS' };
  }

  async #hash(user: string, password: string): Promise<ChangeResult<string>> {
    if (Buffer.byteLength(password) > passwordBytesMax) {
      const reason = `bcrypt uses only the first ${passwordBytesMax} bytes`;
      return authError(
        400,
        `The password of user ${user} is too long: ${reason}; choose a shorter one`,
      );
    }
    const value = await this.#passwords.hash(password);
    if (value === undefined) return { ok: false, failure: 'E_RAFT_TOO_MANY_REQUESTS' };
    return { ok: true, value };
  }

  async #create(path: string, value: string): Promise<WriteResult> {
    const setupResult = await this.#ensureDirectories();
    if (!setupResult.ok) return setupResult;
    return this.#write({ ...baseCommandFields(path, value), kind: 'create', unique: false });
  }

  async #delete(path: string): Promise<WriteResult> {
    const setupResult = await this.#ensureDirectories();
    if (!setupResult.ok) return setupResult;
    return this.#write({ kind: 'delete', path, dir: false, recursive: false });
  }

  /**
   * Creates the auth directories and the enabled flag if they are missing. They are created in the
   * same order as in etcd, so that they get the same indexes.
   */
  async #ensureDirectories(): Promise<WriteResult> {
    const directories = [authPrefix, usersPath, rolesPath].map((path): Command => {
      return { ...baseCommandFields(path, ''), kind: 'create', unique: false, dir: true };
    });
    const createDisabledFlag: Command = {
      ...baseCommandFields(enabledPath, 'false'),
      kind: 'create',
      unique: false,
    };
    for (const command of [...directories, createDisabledFlag]) {
      if ('path' in command && this.#backend.auth.holds(command.path)) continue;
      const writeResult = await this.#write(command);
      if (!writeResult.ok && errorCodeOf(writeResult) !== 105) return writeResult;
    }
    return { ok: true };
  }

  async #write(command: Command): Promise<WriteResult> {
    const outcome = await this.#backend.write(command);
    if (outcome.ok) return { ok: true };
    return 'failure' in outcome ? outcome : { ok: false, code: outcome.error.code };
  }
}

const cannotDeleteRootUser = authError(403, 'Cannot delete root user while auth is enabled.');
const cannotModifyRootRole = authError(403, `Cannot modify role ${rootName}: is root role.`);

function userNotFound(name: string): AuthRejection {
  return authError(404, `User ${name} does not exist.`);
}

function baseCommandFields(
  path: string,
  value: string,
): {
  readonly path: string;
  readonly value: string;
  readonly dir: boolean;
  readonly expiration: undefined;
  readonly refresh: boolean;
} {
  return { path, value, dir: false, expiration: undefined, refresh: false };
}

function errorCodeOf(writeResult: Exclude<WriteResult, { readonly ok: true }>): number | undefined {
  return 'code' in writeResult ? writeResult.code : undefined;
}

function toChangeResult<T>(value: T, writeResult: WriteResult): ChangeResult<T> {
  if (writeResult.ok) return { ok: true, value };
  if ('failure' in writeResult) return writeResult;
  return { ok: false, status: 500, message: `the store rejected the change (${writeResult.code})` };
}
