// Implements `Accounts` for the v2 API.
import type { Permissions } from '../auth.js';
import type { CallOptions, EtcdClientOptions } from '../client.js';
import { isEtcdError } from '../errors.js';
import { EtcdClient } from '../etcd-client.js';
import { changed, guestName, rootName, skipped, unchanged, unlessMissing } from './accounts.js';
import type { Accounts, Change, Grant, Outcome } from './accounts.js';
import type { PermissionChange, RolesChange } from './accounts.js';
import { guestPermissions } from './open-keys.js';
import { isUnserved, statusOf } from './served.js';

const accesses = ['read', 'write'] as const;

export class V2Accounts implements Accounts {
  readonly api = 'v2';
  readonly #client: EtcdClient;
  readonly #limits: CallOptions;

  constructor(options: EtcdClientOptions, signal: AbortSignal) {
    this.#client = new EtcdClient({ ...options, rounds: 1 });
    this.#limits = { signal };
  }

  async isServed(): Promise<boolean> {
    try {
      await this.isEnabled();
      return true;
    } catch (error) {
      if (isUnserved(error) || statusOf(error) === 404) return false;
      throw error;
    }
  }

  async checkAccess(): Promise<void> {
    // A member serves accounts from its local store, which is up to date after a quorum read.
    await this.#client.keys
      .get('/_quorum', { ...this.#limits, quorum: true })
      .catch((error: unknown) => {
        if (!isEtcdError(error, 100) && !isEtcdError(error, 110)) throw error;
      });
    await this.roles();
  }

  isStateConflict(error: unknown): boolean {
    const status = statusOf(error);
    if (status === 400) return error instanceof Error && error.message.includes('not updated');
    return status === 404 || status === 409;
  }

  async apply(change: Change): Promise<Outcome> {
    const { auth } = this.#client;
    const name = 'user' in change ? change.user : 'role' in change ? change.role : '';
    if (!fitsInPath(name)) return skipped(`"${name}" is not a valid name there`);
    switch (change.kind) {
      case 'add user':
      case 'set password':
        if (change.password === '') return skipped('its users need a password');
        if (change.kind === 'set password' && !(await this.users()).includes(name)) {
          return skipped(`it has no user ${name}`);
        }
        await auth.setPassword(name, change.password, this.#limits);
        return changed;
      case 'remove user':
        return this.#attempt(auth.removeUser(name, this.#limits));
      case 'grant roles':
      case 'revoke roles':
        return this.#changeRoles(change);
      case 'add role':
        return name === rootName ? unchanged : this.#attempt(auth.addRole(name, this.#limits));
      case 'remove role':
        return name === rootName ? unchanged : this.#removeRole(name);
      case 'set permission':
        return this.#setPermission(change);
      case 'enable':
        if (!(await this.users()).includes(rootName)) return skipped('it has no user root');
        return this.#attempt(auth.enable(this.#limits));
      case 'disable':
        return this.#attempt(auth.disable(this.#limits));
    }
  }

  isEnabled(): Promise<boolean> {
    return this.#client.auth.isEnabled(this.#limits);
  }

  async users(): Promise<readonly string[]> {
    return (await this.#client.auth.users(this.#limits)).map(({ name }) => name);
  }

  async roles(): Promise<readonly string[]> {
    return (await this.#client.auth.roles(this.#limits)).map(({ name }) => name);
  }

  async rolesOf(user: string): Promise<readonly string[]> {
    return (await this.#client.auth.user(user, this.#limits)).roles;
  }

  async grantsOf(role: string): Promise<readonly Grant[]> {
    const { permissions } = await this.#client.auth.role(role, this.#limits);
    return accesses.flatMap((access) =>
      permissions[access].map((pattern) => ({ access, text: pattern, pattern })),
    );
  }

  /** Whether some, but not all, of the roles or access types in `change` are already granted. */
  async hasPartOf(change: Change): Promise<boolean> {
    let held: readonly boolean[] = [];
    if ('roles' in change) {
      const roles = (await unlessMissing(this, this.rolesOf(change.user))) ?? [];
      held = change.roles.map((role) => roles.includes(role));
    } else if (change.kind === 'set permission' && change.read === change.write) {
      const grants = (await unlessMissing(this, this.grantsOf(change.role))) ?? [];
      held = accesses.map((access) =>
        grants.some((one) => one.access === access && one.pattern === change.pattern),
      );
    }
    return held.includes(true) && held.includes(false);
  }

  guestPermissions(): Promise<Permissions> {
    return guestPermissions(this.#client, this.#limits);
  }

  close(): void {
    this.#client.close();
  }

  async #changeRoles({ kind, user, roles }: RolesChange): Promise<Outcome> {
    const { auth } = this.#client;
    const held = await unlessMissing(this, this.rolesOf(user));
    if (kind === 'revoke roles') {
      // The user root has the role root by definition.
      const isKept = (role: string): boolean => user === rootName && role === rootName;
      const revoked = roles.filter((role) => held?.includes(role) === true && !isKept(role));
      if (revoked.length === 0) return unchanged;
      return this.#attempt(auth.revokeRoles(user, revoked, this.#limits));
    }
    if (held === undefined) return skipped(`it has no user ${user}`);
    const known = await this.roles();
    const granted = roles.filter((role) => known.includes(role) && !held.includes(role));
    const outcome =
      granted.length === 0
        ? unchanged
        : await this.#attempt(auth.grantRoles(user, granted, this.#limits));
    const missing = roles.find((role) => !known.includes(role));
    return missing === undefined ? outcome : { ...outcome, skipped: `it has no role ${missing}` };
  }

  /**
   * Revokes the role from all users before deleting it. v3 does this itself, but v2 users would
   * regain the role as soon as one with the same name is created.
   */
  async #removeRole(role: string): Promise<Outcome> {
    const { auth } = this.#client;
    for (const { name, roles } of await auth.users(this.#limits)) {
      if (roles.includes(role)) await auth.revokeRoles(name, [role], this.#limits);
    }
    return this.#attempt(auth.removeRole(role, this.#limits));
  }

  async #setPermission(change: PermissionChange): Promise<Outcome> {
    const { role, pattern } = change;
    const isGrant = change.read === true || change.write === true;
    const skip = (why: string): Outcome => (isGrant ? skipped(why) : unchanged);
    if (role === rootName) return unchanged;
    if (role === guestName) return skip('its role guest applies to requests without credentials');
    if (pattern === undefined) return skip('its permissions cover one key or one prefix');
    const grants = await unlessMissing(this, this.grantsOf(role));
    if (grants === undefined) return skip(`it has no role ${role}`);
    let outcome = unchanged;
    for (const access of accesses) {
      const has = grants.some((one) => one.access === access && one.pattern === pattern);
      if ((change[access] ?? has) === has) continue;
      const permissions = { read: [], write: [], [access]: [pattern] };
      await this.#client.auth[has ? 'revoke' : 'grant'](role, permissions, this.#limits);
      outcome = changed;
    }
    return outcome;
  }

  async #attempt(request: Promise<void>): Promise<Outcome> {
    const done = request.then(() => changed);
    return (await unlessMissing(this, done)) ?? unchanged;
  }
}

/** v2 puts a user or role name in the last segment of the URL path. */
function fitsInPath(name: string): boolean {
  return !name.includes('/') && name !== '.' && name !== '..';
}
