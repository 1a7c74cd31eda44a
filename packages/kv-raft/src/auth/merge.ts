// Applies grants and revocations to users and roles, with etcd's error messages. See auth_api.md in
// the etcd 2.3 documentation.
import { compareBytes } from './auth-data.js';
import type { Names, Patterns, Role, User } from './auth-data.js';

export type AuthRejection = {
  readonly ok: false;
  readonly status: number;
  readonly message: string;
};
export type MergeResult<T> = { readonly ok: true; readonly value: T } | AuthRejection;

export function authError(status: number, message: string): AuthRejection {
  return { ok: false, status, message: `auth: ${message}` };
}

type UserChange = {
  /** The new password hash, or undefined to keep the current one. */
  readonly password: string | undefined;
  readonly grant: readonly string[];
  readonly revoke: readonly string[];
};

export type RoleChange = { readonly grant: Patterns; readonly revoke: Patterns };

export function mergeUser(existing: User, change: UserChange): MergeResult<User> {
  const roles = new Set(existing.roles);
  for (const role of change.grant) {
    if (roles.has(role)) {
      return authError(409, `Granting duplicate role ${role} for user ${existing.user}`);
    }
    roles.add(role);
  }
  for (const role of change.revoke) {
    if (!roles.delete(role)) {
      return authError(409, `Revoking ungranted role ${role} for user ${existing.user}`);
    }
  }
  const value = {
    ...existing,
    password: change.password ?? existing.password,
    roles: [...roles].sort(compareBytes),
  };
  if (value.password === existing.password && sameNames(value.roles, existing.roles)) {
    const message = 'User not updated. Use grant/revoke/password to update the user.';
    return authError(400, message);
  }
  return { ok: true, value };
}

export function mergeRole(existing: Role, change: RoleChange): MergeResult<Role> {
  const read = mergePatterns(existing.kv.read, change, 'read');
  if (!read.ok) return read;
  const write = mergePatterns(existing.kv.write, change, 'write');
  if (!write.ok) return write;
  const kv = { read: read.value, write: write.value };
  if (sameNames(kv.read, existing.kv.read) && sameNames(kv.write, existing.kv.write)) {
    return authError(400, 'Role not updated. Use grant/revoke to update the role.');
  }
  return { ok: true, value: { role: existing.role, kv } };
}

function mergePatterns(
  existing: Names,
  change: RoleChange,
  kind: 'read' | 'write',
): MergeResult<readonly string[]> {
  const patterns = new Set(existing);
  for (const pattern of change.grant[kind] ?? []) {
    if (patterns.has(pattern)) {
      return authError(409, `Granting duplicate ${kind} permission ${pattern}`);
    }
    patterns.add(pattern);
  }
  // Revoking a permission that was never granted is allowed, whereas revoking an ungranted role
  // from a user is an error.
  for (const pattern of change.revoke[kind] ?? []) patterns.delete(pattern);
  return { ok: true, value: [...patterns].sort(compareBytes) };
}

/** As in etcd, a missing list differs from an empty one. */
function sameNames(left: Names, right: Names): boolean {
  if (left === null || right === null) return left === right;
  return left.length === right.length && left.every((name, i) => name === right[i]);
}
