// Implements `AccountsApi` for the v2 API.
import type { Permissions } from '../auth.js';
import type { CallOptions, EtcdClientOptions } from '../sender.js';
import { isEtcdError } from '../errors.js';
import { EtcdClient } from '../etcd-client.js';
import {
  changed,
  guestName,
  rootName,
  skipped,
  unchanged,
  undefinedOnConflict,
} from './accounts.js';
import type { AccountsApi, AccountChange, Grant, ChangeOutcome } from './accounts.js';
import type { PermissionChange, RolesChange } from './accounts.js';
import { fetchGuestPermissions } from './unprotected-keys.js';
import { isApiMissingError, httpStatusOf } from './api-detection.js';

const accesses = ['read', 'write'] as const;

export class V2Accounts implements AccountsApi {
  readonly api = 'v2';
  readonly #client: EtcdClient;
  readonly #callOptions: CallOptions;

  constructor(options: EtcdClientOptions, signal: AbortSignal) {
    this.#client = new EtcdClient({ ...options, rounds: 1 });
    this.#callOptions = { signal };
  }

  async isServed(): Promise<boolean> {
    try {
      await this.isEnabled();
      return true;
    } catch (error) {
      if (isApiMissingError(error) || httpStatusOf(error) === 404) return false;
      throw error;
    }
  }

  async checkAccess(): Promise<void> {
    // Do a quorum read of an arbitrary key first, so that the member is up to date. It reads accounts from
    // its local store.
    await this.#client.keys
      .get('/_quorum', { ...this.#callOptions, quorum: true })
      .catch((error: unknown) => {
        if (!isEtcdError(error, 100) && !isEtcdError(error, 110)) throw error;
      });
    await this.roles();
  }

  isStateConflict(error: unknown): boolean {
    const status = httpStatusOf(error);
    if (status === 400) return error instanceof Error && error.message.includes('not updated');
    return status === 404 || status === 409;
  }

  async apply(change: AccountChange): Promise<ChangeOutcome> {
    const { auth } = this.#client;
    const name = 'user' in change ? change.user : 'role' in change ? change.role : '';
    if (!isValidPathSegment(name)) return skipped(`"${name}" is not a valid name there`);
    switch (change.kind) {
      case 'add user':
      case 'set password':
        if (change.password === '') return skipped('its users need a password');
        if (change.kind === 'set password' && !(await this.users()).includes(name)) {
          return skipped(`it has no user ${name}`);
        }
        await auth.setPassword(name, change.password, this.#callOptions);
        return changed;
      case 'remove user':
        return this.#applyIgnoringConflict(auth.removeUser(name, this.#callOptions));
      case 'grant roles':
      case 'revoke roles':
        return this.#changeRoles(change);
      case 'add role':
        return name === rootName
          ? unchanged
          : this.#applyIgnoringConflict(auth.addRole(name, this.#callOptions));
      case 'remove role':
        return name === rootName ? unchanged : this.#removeRole(name);
      case 'set permission':
        return this.#setPermission(change);
      case 'enable':
        if (!(await this.users()).includes(rootName)) return skipped('it has no user root');
        return this.#applyIgnoringConflict(auth.enable(this.#callOptions));
      case 'disable':
        return this.#applyIgnoringConflict(auth.disable(this.#callOptions));
    }
  }

  isEnabled(): Promise<boolean> {
    return this.#client.auth.isEnabled(this.#callOptions);
  }

  async users(): Promise<readonly string[]> {
    return (await this.#client.auth.users(this.#callOptions)).map(({ name }) => name);
  }

  async roles(): Promise<readonly string[]> {
    return (await this.#client.auth.roles(this.#callOptions)).map(({ name }) => name);
  }

  async rolesOf(user: string): Promise<readonly string[]> {
    return (await this.#client.auth.user(user, this.#callOptions)).roles;
  }

  async grantsOf(role: string): Promise<readonly Grant[]> {
    const { permissions } = await this.#client.auth.role(role, this.#callOptions);
    return accesses.flatMap((access) =>
      permissions[access].map((pattern) => ({ access, text: pattern, pattern })),
    );
  }

  /** Whether some, but not all, of the roles or access types in `change` are already granted. */
  async isPartlyGranted(change: AccountChange): Promise<boolean> {
    let grantedFlags: readonly boolean[] = [];
    if ('roles' in change) {
      const roles = (await undefinedOnConflict(this, this.rolesOf(change.user))) ?? [];
      grantedFlags = change.roles.map((role) => roles.includes(role));
    } else if (change.kind === 'set permission' && change.read === change.write) {
      const grants = (await undefinedOnConflict(this, this.grantsOf(change.role))) ?? [];
      grantedFlags = accesses.map((access) =>
        grants.some((grant) => grant.access === access && grant.pattern === change.pattern),
      );
    }
    return grantedFlags.includes(true) && grantedFlags.includes(false);
  }

  guestPermissions(): Promise<Permissions> {
    return fetchGuestPermissions(this.#client, this.#callOptions);
  }

  close(): void {
    this.#client.close();
  }

  async #changeRoles({ kind, user, roles }: RolesChange): Promise<ChangeOutcome> {
    const { auth } = this.#client;
    const currentRoles = await undefinedOnConflict(this, this.rolesOf(user));
    if (kind === 'revoke roles') {
      // The root user always has the root role.
      const isPermanent = (role: string): boolean => user === rootName && role === rootName;
      const revoked = roles.filter(
        (role) => currentRoles?.includes(role) === true && !isPermanent(role),
      );
      if (revoked.length === 0) return unchanged;
      return this.#applyIgnoringConflict(auth.revokeRoles(user, revoked, this.#callOptions));
    }
    if (currentRoles === undefined) return skipped(`it has no user ${user}`);
    const existingRoles = await this.roles();
    const granted = roles.filter(
      (role) => existingRoles.includes(role) && !currentRoles.includes(role),
    );
    const outcome =
      granted.length === 0
        ? unchanged
        : await this.#applyIgnoringConflict(auth.grantRoles(user, granted, this.#callOptions));
    const missing = roles.find((role) => !existingRoles.includes(role));
    return missing === undefined ? outcome : { ...outcome, skipped: `it has no role ${missing}` };
  }

  /**
   * Revokes the role from all users, then deletes it. Unlike v3, v2 does not revoke a deleted role,
   * so the users would regain it as soon as a role with the same name is created.
   */
  async #removeRole(role: string): Promise<ChangeOutcome> {
    const { auth } = this.#client;
    for (const { name, roles } of await auth.users(this.#callOptions)) {
      if (roles.includes(role)) await auth.revokeRoles(name, [role], this.#callOptions);
    }
    return this.#applyIgnoringConflict(auth.removeRole(role, this.#callOptions));
  }

  async #setPermission(change: PermissionChange): Promise<ChangeOutcome> {
    const { role, pattern } = change;
    const isGrant = change.read === true || change.write === true;
    const skip = (reason: string): ChangeOutcome => (isGrant ? skipped(reason) : unchanged);
    if (role === rootName) return unchanged;
    if (role === guestName) return skip('its role guest applies to requests without credentials');
    if (pattern === undefined) return skip('its permissions cover one key or one prefix');
    const grants = await undefinedOnConflict(this, this.grantsOf(role));
    if (grants === undefined) return skip(`it has no role ${role}`);
    let outcome = unchanged;
    for (const access of accesses) {
      const isGranted = grants.some(
        (grant) => grant.access === access && grant.pattern === pattern,
      );
      if ((change[access] ?? isGranted) === isGranted) continue;
      const permissions = { read: [], write: [], [access]: [pattern] };
      await this.#client.auth[isGranted ? 'revoke' : 'grant'](role, permissions, this.#callOptions);
      outcome = changed;
    }
    return outcome;
  }

  async #applyIgnoringConflict(request: Promise<void>): Promise<ChangeOutcome> {
    const outcome = request.then(() => changed);
    return (await undefinedOnConflict(this, outcome)) ?? unchanged;
  }
}

/** Whether a user or role name is usable in v2, which sends it as the last segment of the URL path. */
function isValidPathSegment(name: string): boolean {
  return !name.includes('/') && name !== '.' && name !== '..';
}
