// Changes users, roles and the auth-enabled flag. Updates use compare-and-swap, so that concurrent
// changes are not lost (etcd overwrites them). Auth data is replicated through the Raft log like
// any key.
import type { Command } from '@corral/store';
import type { Backend, RequestFailure } from '../../member/backend.js';
import {
  authPrefix,
  enabledPath,
  encodeRole,
  encodeUser,
  firstGuestRole,
  guestName,
  rolesPath,
  rootName,
  usersPath,
  withRootRole,
} from '../../auth/auth-data.js';
import type { Names, Patterns, Role, User } from '../../auth/auth-data.js';
import type { Held } from '../../auth/auth-state.js';
import { passwordBytesMax } from '../../auth/hasher.js';
import { mergeRole, mergeUser, refuse } from '../../auth/merge.js';
import type { Merged, Refusal, RoleChange } from '../../auth/merge.js';
import type { Passwords } from '../../auth/passwords.js';

/** The request failed in the cluster, for example with a timeout. */
export type Failed = { readonly ok: false; readonly failure: RequestFailure };
export type Changed<T> = { readonly ok: true; readonly value: T } | Refusal | Failed;

export type UserRequest = {
  readonly user: string;
  /** Empty if the request has no password. */
  readonly password: string;
  readonly roles: Names;
  readonly grant: readonly string[];
  readonly revoke: readonly string[];
};

/** Limit on the attempts of an update that conflicts with concurrent changes. */
const attemptsMax = 16;

/** The result of a write. `code` is the store's error code. */
type Written = { readonly ok: true } | { readonly ok: false; readonly code: number } | Failed;

export class AuthChanges {
  readonly #backend: Backend;
  readonly #passwords: Passwords;

  constructor(backend: Backend, passwords: Passwords) {
    this.#backend = backend;
    this.#passwords = passwords;
  }

  /** Fails with 409 if the user already exists. */
  async createUser({ user, password, roles }: UserRequest): Promise<Changed<User>> {
    if (password === '') return refuse(400, `Cannot create user ${user} with an empty password`);
    const hash = await this.#hash(user, password);
    if (!hash.ok) return hash;
    const made = withRootRole({ user, password: hash.value, roles });
    const written = await this.#create(`${usersPath}/${user}`, encodeUser(made));
    if (!written.ok && codeOf(written) === 105) {
      return refuse(409, `User ${user} already exists.`);
    }
    return changed(made, written);
  }

  /** Creates the user, or changes the password of an existing one. `created` tells which. */
  async createOrUpdateUser(
    request: UserRequest,
  ): Promise<{ readonly created: boolean; readonly outcome: Changed<User> }> {
    const fresh = await this.#backend.readBarrier();
    if (!fresh.ok) return { created: false, outcome: fresh };
    const created = this.#backend.auth.user(request.user) === undefined;
    const outcome = await (created ? this.createUser(request) : this.updateUser(request));
    return { created, outcome };
  }

  /** Applies a new password, and grants and revokes roles. */
  async updateUser({ user, password, grant, revoke }: UserRequest): Promise<Changed<User>> {
    let newHash: string | undefined;
    if (password !== '') {
      // Check that the user exists before spending time on the hash.
      const fresh = await this.#backend.readBarrier();
      if (!fresh.ok) return fresh;
      if (this.#backend.auth.user(user) === undefined) return noUser(user);
      const hash = await this.#hash(user, password);
      if (!hash.ok) return hash;
      newHash = hash.value;
    }
    return this.#update({
      path: `${usersPath}/${user}`,
      read: () => this.#backend.auth.user(user),
      missing: noUser(user),
      merge: (old) => mergeUser(old, { password: newHash, grant, revoke }),
      encode: encodeUser,
    });
  }

  async deleteUser(name: string): Promise<Changed<undefined>> {
    const fresh = await this.#backend.readBarrier();
    if (!fresh.ok) return fresh;
    const root = name === rootName ? this.#backend.auth.user(rootName) : undefined;
    if (name === rootName && this.#backend.auth.enabled) return rootUserStays;
    const path = `${usersPath}/${name}`;
    const written = await this.#delete(path);
    if (!written.ok && codeOf(written) === 100) {
      return refuse(404, `User ${name} does not exist`);
    }
    if (root === undefined || !written.ok) return changed(undefined, written);
    // If auth was enabled concurrently, restore root: without it, auth could never be disabled.
    const after = await this.#backend.readBarrier();
    if (!after.ok) return after;
    if (!this.#backend.auth.enabled) return changed(undefined, written);
    await this.#create(path, encodeUser(root.value));
    return rootUserStays;
  }

  /** Fails with 409 if the role already exists. */
  async createRole(role: string, kv: Patterns): Promise<Changed<Role>> {
    if (role === rootName) return rootRoleStays;
    const made = { role, kv };
    const written = await this.#create(`${rolesPath}/${role}`, encodeRole(made));
    if (!written.ok && codeOf(written) === 105) {
      return refuse(409, `Role ${role} already exists.`);
    }
    return changed(made, written);
  }

  updateRole(role: string, change: RoleChange): Promise<Changed<Role>> {
    if (role === rootName) return Promise.resolve(rootRoleStays);
    return this.#update({
      path: `${rolesPath}/${role}`,
      read: () => this.#backend.auth.role(role),
      missing: refuse(404, `Role ${role} does not exist.`),
      merge: (old) => mergeRole(old, change),
      encode: encodeRole,
    });
  }

  async deleteRole(name: string): Promise<Changed<undefined>> {
    if (name === rootName) return rootRoleStays;
    const written = await this.#delete(`${rolesPath}/${name}`);
    if (!written.ok && codeOf(written) === 100) {
      return refuse(404, `Role ${name} doesn't exist.`);
    }
    return changed(undefined, written);
  }

  /** Requires a root user. Creates the guest role, with full access, if it does not exist. */
  async enable(): Promise<Changed<undefined>> {
    const fresh = await this.#backend.readBarrier();
    if (!fresh.ok) return fresh;
    const { auth } = this.#backend;
    if (auth.enabled) return refuse(409, 'already enabled');
    if (auth.user(rootName) === undefined) {
      return refuse(409, 'No root user available, please create one');
    }
    if (auth.role(guestName) === undefined) {
      const guest = await this.createRole(guestName, firstGuestRole.kv);
      if (!guest.ok && !('status' in guest && guest.status === 409)) return guest;
    }
    const switched = await this.#switch('true', 'already enabled');
    if (!switched.ok) return switched;
    // The root user may have been deleted concurrently.
    const after = await this.#backend.readBarrier();
    if (!after.ok || auth.user(rootName) !== undefined) return switched;
    await this.#switch('false', 'already disabled');
    return refuse(409, 'No root user available, please create one');
  }

  async disable(): Promise<Changed<undefined>> {
    const fresh = await this.#backend.readBarrier();
    if (!fresh.ok) return fresh;
    if (!this.#backend.auth.enabled) return refuse(409, 'already disabled');
    return this.#switch('false', 'already disabled');
  }

  async #switch(value: 'true' | 'false', already: string): Promise<Changed<undefined>> {
    const ready = await this.#ensureDirectories();
    if (!ready.ok) return changed(undefined, ready);
    const prevValue = value === 'true' ? 'false' : 'true';
    const written = await this.#write({
      ...file(enabledPath, value),
      kind: 'compareAndSwap',
      prevValue,
      prevIndex: 0,
    });
    if (!written.ok && codeOf(written) === 101) return refuse(409, already);
    return changed(undefined, written);
  }

  /** Reads, merges and writes, and retries if a concurrent change wins the compare-and-swap. */
  async #update<T>(target: {
    readonly path: string;
    readonly read: () => Held<T> | undefined;
    readonly missing: Refusal;
    readonly merge: (old: T) => Merged<T>;
    readonly encode: (value: T) => string;
  }): Promise<Changed<T>> {
    for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
      const fresh = await this.#backend.readBarrier();
      if (!fresh.ok) return fresh;
      const held = target.read();
      if (held === undefined) return target.missing;
      const merged = target.merge(held.value);
      if (!merged.ok) return merged;
      const written = await this.#write({
        ...file(target.path, target.encode(merged.value)),
        kind: 'compareAndSwap',
        prevValue: undefined,
        prevIndex: held.modifiedIndex,
      });
      const code = written.ok ? undefined : codeOf(written);
      if (code !== 101 && code !== 100) return changed(merged.value, written);
    }
    return { ok: false, failure: 'E_RAFT_TOO_MANY_REQUESTS' };
  }

  async #hash(user: string, password: string): Promise<Changed<string>> {
    if (Buffer.byteLength(password) > passwordBytesMax) {
      const why = `bcrypt uses only the first ${passwordBytesMax} bytes`;
      return refuse(400, `The password of user ${user} is too long: ${why}; choose a shorter one`);
    }
    const value = await this.#passwords.hash(password);
    if (value === undefined) return { ok: false, failure: 'E_RAFT_TOO_MANY_REQUESTS' };
    return { ok: true, value };
  }

  async #create(path: string, value: string): Promise<Written> {
    const ready = await this.#ensureDirectories();
    if (!ready.ok) return ready;
    return this.#write({ ...file(path, value), kind: 'create', unique: false });
  }

  async #delete(path: string): Promise<Written> {
    const ready = await this.#ensureDirectories();
    if (!ready.ok) return ready;
    return this.#write({ kind: 'delete', path, dir: false, recursive: false });
  }

  /** Lazily creates the tree under "/2". The order is etcd's, because each write increments the store index. */
  async #ensureDirectories(): Promise<Written> {
    const directories = [authPrefix, usersPath, rolesPath].map((path): Command => {
      return { ...file(path, ''), kind: 'create', unique: false, dir: true };
    });
    const off: Command = { ...file(enabledPath, 'false'), kind: 'create', unique: false };
    for (const command of [...directories, off]) {
      if ('path' in command && this.#backend.auth.holds(command.path)) continue;
      const written = await this.#write(command);
      if (!written.ok && codeOf(written) !== 105) return written;
    }
    return { ok: true };
  }

  async #write(command: Command): Promise<Written> {
    const outcome = await this.#backend.write(command);
    if (outcome.ok) return { ok: true };
    return 'failure' in outcome ? outcome : { ok: false, code: outcome.error.code };
  }
}

const rootUserStays = refuse(403, 'Cannot delete root user while auth is enabled.');
const rootRoleStays = refuse(403, `Cannot modify role ${rootName}: is root role.`);

function noUser(name: string): Refusal {
  return refuse(404, `User ${name} does not exist.`);
}

function file(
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

function codeOf(written: Exclude<Written, { readonly ok: true }>): number | undefined {
  return 'code' in written ? written.code : undefined;
}

function changed<T>(value: T, written: Written): Changed<T> {
  if (written.ok) return { ok: true, value };
  if ('failure' in written) return written;
  return { ok: false, status: 500, message: `the store rejected the change (${written.code})` };
}
