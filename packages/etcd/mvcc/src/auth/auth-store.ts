// Users and roles as a state machine. Each mutating method returns an error, or undefined on
// success. A rejected change has no effect.
import type { KeyRange } from '../requests/key-range.js';
import { isEmptyRange, keyRange } from '../requests/key-range.js';
import type { Bytes } from '../requests/requests.js';
import { permits, mergePermissions } from './records.js';
import type {
  Requester,
  AuthData,
  AuthError,
  Permission,
  AccessType,
  PermittedRanges,
  Role,
  User,
} from './records.js';

/** The name of the superuser and of its role. */
export const rootName = 'root';

export class AuthStore {
  #enabled = false;
  #revision = 1;
  #users = new Map<string, User>();
  #roles = new Map<string, Role>();
  /** Cache of each user's permitted ranges. Filled on demand and cleared on every change. */
  #permittedRanges = new Map<string, PermittedRanges>();

  /** If false, every request is allowed. */
  get enabled(): boolean {
    return this.#enabled;
  }

  /** The auth revision, which increases with each change. */
  get revision(): number {
    return this.#revision;
  }

  /** True if users or roles have ever been changed, so there is state to persist. */
  get isUsed(): boolean {
    return this.#revision > 1;
  }

  user(name: string): User | undefined {
    return this.#users.get(name);
  }

  role(name: string): Role | undefined {
    return this.#roles.get(name);
  }

  userNames(): readonly string[] {
    return [...this.#users.keys()].sort();
  }

  roleNames(): readonly string[] {
    return [...this.#roles.keys()].sort();
  }

  enable(): AuthError | undefined {
    if (this.#enabled) return undefined;
    const root = this.#users.get(rootName);
    if (root === undefined) return 'rootUserMissing';
    if (!isRoot(root)) return 'rootRoleMissing';
    this.#enabled = true;
    return undefined;
  }

  disable(): AuthError | undefined {
    if (!this.#enabled) return undefined;
    this.#enabled = false;
    return this.#commitChange();
  }

  addUser({ name, password, noPassword }: Omit<User, 'roles'>): AuthError | undefined {
    if (name === '') return 'emptyUserName';
    if (this.#users.has(name)) return 'userExists';
    return this.#putUser({ name, password: noPassword ? '' : password, roles: [], noPassword });
  }

  deleteUser(name: string): AuthError | undefined {
    if (this.#enabled && name === rootName) return 'invalidAuthManagement';
    if (!this.#users.delete(name)) return 'userNotFound';
    return this.#commitChange();
  }

  /** For a user created with `noPassword`, only the auth revision changes. */
  changePassword(name: string, password: string): AuthError | undefined {
    const user = this.#users.get(name);
    if (user === undefined) return 'userNotFound';
    return this.#putUser({ ...user, password: user.noPassword ? '' : password });
  }

  /** The role must exist, except for the root role. */
  grantRole(userName: string, roleName: string): AuthError | undefined {
    const user = this.#users.get(userName);
    if (user === undefined) return 'userNotFound';
    if (roleName !== rootName && !this.#roles.has(roleName)) return 'roleNotFound';
    if (user.roles.includes(roleName)) return undefined;
    return this.#putUser({ ...user, roles: [...user.roles, roleName].sort() });
  }

  revokeRole(userName: string, roleName: string): AuthError | undefined {
    const revokesRoot = userName === rootName && roleName === rootName;
    if (this.#enabled && revokesRoot) return 'invalidAuthManagement';
    const user = this.#users.get(userName);
    if (user === undefined) return 'userNotFound';
    if (!user.roles.includes(roleName)) return 'roleNotGranted';
    return this.#putUser(withoutRole(user, roleName));
  }

  addRole(name: string): AuthError | undefined {
    if (name === '') return 'emptyRoleName';
    if (this.#roles.has(name)) return 'roleExists';
    this.#roles.set(name, { name, permissions: [] });
    return this.#commitChange();
  }

  deleteRole(name: string): AuthError | undefined {
    if (this.#enabled && name === rootName) return 'invalidAuthManagement';
    if (!this.#roles.delete(name)) return 'roleNotFound';
    for (const user of this.#users.values()) {
      if (user.roles.includes(name)) this.#users.set(user.name, withoutRole(user, name));
    }
    return this.#commitChange();
  }

  /** Replaces any existing permission for the same key range. */
  grantPermission(roleName: string, permission: Permission | undefined): AuthError | undefined {
    if (permission === undefined) return 'permissionNotGiven';
    const { permType, key, rangeEnd } = permission;
    if (key === '' || isEmptyRange(keyRange(key, rangeEnd))) return 'invalidAuthManagement';
    const role = this.#roles.get(roleName);
    if (role === undefined) return 'roleNotFound';
    const otherPermissions = role.permissions.filter(
      (existing) => !hasKeyRange(existing, key, rangeEnd),
    );
    const permissions = [...otherPermissions, { permType, key, rangeEnd }].sort(compareByKey);
    this.#roles.set(roleName, { name: roleName, permissions });
    return this.#commitChange();
  }

  revokePermission(roleName: string, key: Bytes, rangeEnd: Bytes): AuthError | undefined {
    const role = this.#roles.get(roleName);
    if (role === undefined) return 'roleNotFound';
    const permissions = role.permissions.filter(
      (existing) => !hasKeyRange(existing, key, rangeEnd),
    );
    if (permissions.length === role.permissions.length) return 'permissionNotGranted';
    this.#roles.set(roleName, { name: roleName, permissions });
    return this.#commitChange();
  }

  /** Returns an error unless the requester may administer the cluster. */
  refusalOfRoot({ name }: Requester): AuthError | undefined {
    if (!this.#enabled) return undefined;
    if (name === '') return 'emptyUserName';
    const user = this.#users.get(name);
    if (user === undefined) return 'userNotFound';
    return isRoot(user) ? undefined : 'permissionDenied';
  }

  /** Returns an error unless the requester may read or write every key in `range`. */
  refusalOfKeys(
    { name, revision }: Requester,
    accessType: AccessType,
    range: KeyRange,
  ): AuthError | undefined {
    if (!this.#enabled) return undefined;
    if (revision === 0) return 'emptyUserName';
    // Reject a JWT that was issued before the last change to users or roles, so that its client logs in
    // again. A JWT carries the auth revision at the time of its login.
    if (revision < this.#revision) return 'oldAuthRevision';
    const user = this.#users.get(name);
    if (user === undefined) return 'permissionDenied';
    return isRoot(user) || permits(this.#getPermittedRanges(user), accessType, range)
      ? undefined
      : 'permissionDenied';
  }

  data(): AuthData {
    const users = [...this.#users.values()];
    const roles = [...this.#roles.values()];
    return { enabled: this.#enabled, revision: this.#revision, users, roles };
  }

  /** Replaces all users and roles. Without `data`, resets to the empty state. */
  restore(data: AuthData = { enabled: false, revision: 1, users: [], roles: [] }): void {
    this.#enabled = data.enabled;
    this.#revision = data.revision;
    this.#users = new Map(data.users.map((user) => [user.name, user]));
    this.#roles = new Map(data.roles.map((role) => [role.name, role]));
    this.#permittedRanges.clear();
  }

  #getPermittedRanges(user: User): PermittedRanges {
    let ranges = this.#permittedRanges.get(user.name);
    if (ranges === undefined) {
      const roles = user.roles.flatMap((name) => this.#roles.get(name) ?? []);
      ranges = mergePermissions(roles.flatMap(({ permissions }) => permissions));
      this.#permittedRanges.set(user.name, ranges);
    }
    return ranges;
  }

  #putUser(user: User): AuthError | undefined {
    this.#users.set(user.name, user);
    return this.#commitChange();
  }

  /**
   * Increments the auth revision and clears the permission cache. Returns undefined (no error), so
   * that a mutating method can end with `return this.#commitChange()`.
   */
  #commitChange(): AuthError | undefined {
    this.#revision += 1;
    this.#permittedRanges.clear();
    return undefined;
  }
}

function isRoot({ roles }: User): boolean {
  return roles.includes(rootName);
}

function withoutRole(user: User, role: string): User {
  return { ...user, roles: user.roles.filter((name) => name !== role) };
}

function hasKeyRange(permission: Permission, key: Bytes, rangeEnd: Bytes): boolean {
  return permission.key === key && permission.rangeEnd === rangeEnd;
}

function compareByKey(a: Permission, b: Permission): number {
  return a.key < b.key ? -1 : a.key > b.key ? 1 : 0;
}
