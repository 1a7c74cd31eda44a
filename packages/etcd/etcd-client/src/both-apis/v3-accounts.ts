// Implements `AccountsApi` for the v3 API.
import { failures } from '@corral/v3-protocol';
import type { CallOptions, EtcdClientOptions } from '../sender.js';
import { Etcd3Caller } from '../v3/caller.js';
import { isEtcd3Failure } from '../v3/errors.js';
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
import { rangeToPattern, patternToRange, formatRange } from './key-patterns.js';
import { isApiMissingError, isServerV3OrLater } from './api-detection.js';

const permTypes = { read: 0, write: 1, readWrite: 2 } as const;

const stateConflicts = [
  failures.userNotFound,
  failures.roleExists,
  failures.roleNotFound,
  failures.roleNotGranted,
  failures.permissionNotGranted,
  failures.rootUserMissing,
];

/** If the root user does not have the root role, grants it first. */
export async function enableAuth(caller: Etcd3Caller, callOptions: CallOptions): Promise<void> {
  try {
    await caller.call('authEnable', {}, callOptions);
  } catch (error) {
    if (!isEtcd3Failure(error, failures.rootRoleMissing)) throw error;
    await caller.call('roleAdd', { name: rootName }, callOptions).catch((addError: unknown) => {
      if (!isEtcd3Failure(addError, failures.roleExists)) throw addError;
    });
    await caller.call('userGrantRole', { user: rootName, role: rootName }, callOptions);
    await caller.call('authEnable', {}, callOptions);
  }
}

export class V3Accounts implements AccountsApi {
  readonly api = 'v3';
  /** True if the server has the v3 API but not the JSON gateway that this client uses to reach it. */
  lacksGateway = false;
  readonly #options: EtcdClientOptions;
  readonly #caller: Etcd3Caller;
  readonly #callOptions: { readonly signal: AbortSignal };

  constructor(options: EtcdClientOptions, signal: AbortSignal) {
    this.#options = options;
    this.#caller = new Etcd3Caller(options);
    this.#callOptions = { signal };
  }

  async isServed(): Promise<boolean> {
    if (!(await isServerV3OrLater(this.#options, this.#callOptions.signal))) return false;
    this.lacksGateway = await this.#caller
      .call('status', {}, this.#callOptions)
      .then(() => false, isApiMissingError);
    return !this.lacksGateway;
  }

  async checkAccess(): Promise<void> {
    await this.roles();
  }

  isStateConflict(error: unknown): boolean {
    return stateConflicts.some((failure) => isEtcd3Failure(error, failure));
  }

  async apply(change: AccountChange): Promise<ChangeOutcome> {
    const [caller, callOptions] = [this.#caller, this.#callOptions];
    switch (change.kind) {
      case 'add user':
      case 'set password': {
        // The v2 command has already failed because the password is empty. v3 would accept it, so
        // leave v3 unchanged too.
        if (change.password === '') return unchanged;
        const request = { name: change.user, password: change.password };
        // In v2, adding an existing user changes the password. Do the same in v3 for a user that
        // exists in both APIs.
        const exists = (await this.users()).includes(change.user);
        if (exists) await caller.call('userChangePassword', request, callOptions);
        else if (change.kind === 'set password') return skipped(`it has no user ${change.user}`);
        else
          await caller.call('userAdd', { ...request, options: { noPassword: false } }, callOptions);
        return changed;
      }
      case 'remove user':
        return this.#applyIgnoringConflict(
          caller.call('userDelete', { name: change.user }, callOptions),
        );
      case 'grant roles':
      case 'revoke roles':
        return this.#changeRoles(change);
      case 'add role':
        return this.#applyIgnoringConflict(
          caller.call('roleAdd', { name: change.role }, callOptions),
        );
      case 'remove role':
        return this.#applyIgnoringConflict(
          caller.call('roleDelete', { role: change.role }, callOptions),
        );
      case 'set permission':
        return this.#setPermission(change);
      case 'enable':
        if (await this.isEnabled()) return unchanged;
        if (!(await this.users()).includes(rootName)) return skipped('it has no user root');
        await enableAuth(caller, callOptions);
        return changed;
      case 'disable':
        if (!(await this.isEnabled())) return unchanged;
        await caller.call('authDisable', {}, callOptions);
        return changed;
    }
  }

  async isEnabled(): Promise<boolean> {
    try {
      return (await this.#caller.call('authStatus', {}, this.#callOptions)).enabled;
    } catch (error) {
      if (!isApiMissingError(error)) throw error;
    }
    // etcd 3.4 has no AuthStatus call. Log in with an empty name instead: the error shows whether
    // authentication is enabled.
    try {
      await this.#caller.call('authenticate', {}, this.#callOptions);
    } catch (error) {
      if (isEtcd3Failure(error, failures.authNotEnabled)) return false;
      if (!isEtcd3Failure(error, failures.authenticationFailed)) throw error;
    }
    return true;
  }

  async users(): Promise<readonly string[]> {
    return (await this.#caller.call('userList', {}, this.#callOptions)).users;
  }

  async roles(): Promise<readonly string[]> {
    return (await this.#caller.call('roleList', {}, this.#callOptions)).roles;
  }

  async rolesOf(user: string): Promise<readonly string[]> {
    return (await this.#caller.call('userGet', { name: user }, this.#callOptions)).roles;
  }

  async grantsOf(role: string): Promise<readonly Grant[]> {
    const { perm } = await this.#caller.call('roleGet', { role }, this.#callOptions);
    return perm.flatMap((permission) =>
      (['read', 'write'] as const)
        .filter((access) => allowsAccess(permission.permType, access))
        .map((access) => ({
          access,
          text: formatRange(permission),
          pattern: rangeToPattern(permission),
        })),
    );
  }

  /**
   * Returns a copy of `change` that does not revoke read or write access if another v3 range with
   * the same v2 pattern still grants it.
   */
  async preserveRemainingGrants(change: PermissionChange): Promise<PermissionChange> {
    const grants = (await undefinedOnConflict(this, this.grantsOf(change.role))) ?? [];
    const resolveAccess = (access: Grant['access']): boolean | undefined => {
      const isGranted = grants.some(
        (grant) => grant.access === access && grant.pattern === change.pattern,
      );
      return change[access] === false && isGranted ? undefined : change[access];
    };
    return { ...change, read: resolveAccess('read'), write: resolveAccess('write') };
  }

  close(): void {
    this.#caller.close();
  }

  async #changeRoles({ kind, user, roles }: RolesChange): Promise<ChangeOutcome> {
    const [caller, callOptions] = [this.#caller, this.#callOptions];
    const isGrant = kind === 'grant roles';
    const currentRoles = await undefinedOnConflict(this, this.rolesOf(user));
    if (currentRoles === undefined) return isGrant ? skipped(`it has no user ${user}`) : unchanged;
    let outcome = unchanged;
    for (const role of roles.filter((name) => currentRoles.includes(name) !== isGrant)) {
      // Match v2, where the root user cannot lose the root role, and the root role exists without
      // `role add`.
      if (!isGrant && user === rootName && role === rootName) continue;
      if (isGrant && role === rootName) await this.apply({ kind: 'add role', role });
      const result = await this.#applyIgnoringConflict(
        isGrant
          ? caller.call('userGrantRole', { user, role }, callOptions)
          : caller.call('userRevokeRole', { name: user, role }, callOptions),
      );
      if (result.changed) outcome = { ...outcome, changed: true };
      else if (isGrant) outcome = { ...outcome, skipped: `it has no role ${role}` };
    }
    return outcome;
  }

  async #setPermission({ role, pattern, ...requested }: PermissionChange): Promise<ChangeOutcome> {
    const [caller, callOptions] = [this.#caller, this.#callOptions];
    // Do not mirror the v2 guest role, because v3 grants nothing to requests without credentials.
    if (role === guestName || pattern === undefined) return unchanged;
    const roleInfo = await undefinedOnConflict(this, caller.call('roleGet', { role }, callOptions));
    const isGrant = requested.read === true || requested.write === true;
    if (roleInfo === undefined) return isGrant ? skipped(`it has no role ${role}`) : unchanged;
    const exactRange = patternToRange(pattern);
    // The v3 prefixes "app/" and "/app/" map to the same v2 pattern. A revocation applies to all
    // such ranges, but a grant only to the exact one.
    const matching = roleInfo.perm.filter((permission) =>
      isGrant
        ? permission.key === exactRange.key && permission.rangeEnd === exactRange.rangeEnd
        : rangeToPattern(permission) === pattern,
    );
    const ranges = matching.length > 0 ? matching : [{ ...exactRange, permType: undefined }];
    let outcome = unchanged;
    for (const { key, rangeEnd, permType: oldPermType } of ranges) {
      const permType = toPermType(
        requested.read ?? allowsAccess(oldPermType, 'read'),
        requested.write ?? allowsAccess(oldPermType, 'write'),
      );
      if (permType === oldPermType) continue;
      await (permType === undefined
        ? caller.call('roleRevokePermission', { role, key, rangeEnd }, callOptions)
        : caller.call(
            'roleGrantPermission',
            { name: role, perm: { permType, key, rangeEnd } },
            callOptions,
          ));
      outcome = changed;
    }
    return outcome;
  }

  async #applyIgnoringConflict(request: Promise<object>): Promise<ChangeOutcome> {
    return (await undefinedOnConflict(this, request)) === undefined ? unchanged : changed;
  }
}

export function allowsAccess(permType: number | undefined, access: Grant['access']): boolean {
  return permType === permTypes.readWrite || permType === permTypes[access];
}

function toPermType(read: boolean, write: boolean): number | undefined {
  if (read) return write ? permTypes.readWrite : permTypes.read;
  return write ? permTypes.write : undefined;
}
