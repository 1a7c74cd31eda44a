// etcd's internal messages: the sender of a request, users and roles.
import type { AuthData, Role, User } from '@corral/mvcc';
import { MessageType } from '../wire/message-type.js';
import { bool, bytes, inner, list, text, uint } from '../wire/field.js';
import { permission, userAddOptions } from './auth.js';

/** Identifies the user on whose behalf a request was logged. */
export const requestHeader = new MessageType('RequestHeader', {
  username: text(2),
  authRevision: uint(3, 'authRevision'),
});

/** A login whose password was verified. `simpleToken` is the first part of the token. */
export const internalAuthenticateRequest = new MessageType('InternalAuthenticateRequest', {
  name: text(1),
  simpleToken: text(3),
});

const userRecord = new MessageType('User', {
  name: text(1),
  password: bytes(2),
  roles: list(text(3)),
  options: inner(4, () => userAddOptions),
});

const roleRecord = new MessageType('Role', {
  name: text(1),
  keyPermission: list(inner(2, () => permission)),
});

const authRecord = new MessageType('Auth', {
  enabled: bool(1),
  revision: uint(2),
  users: list(inner(3, () => userRecord)),
  roles: list(inner(4, () => roleRecord)),
});

/** Encodes all users and roles in one message. etcd has no such message. */
export function encodeAuthData({ enabled, revision, users, roles }: AuthData): Buffer {
  return authRecord.encode({
    enabled,
    revision,
    users: users.map(toUserRecord),
    roles: roles.map(toRoleRecord),
  });
}

export function decodeAuthData(bytes: Uint8Array): AuthData {
  const { enabled, revision, users, roles } = authRecord.decode(bytes);
  return { enabled, revision, users: users.map(fromUserRecord), roles: roles.map(fromRoleRecord) };
}

export function encodeUser(user: User): Buffer {
  return userRecord.encode(toUserRecord(user));
}

export function decodeUser(bytes: Uint8Array): User {
  return fromUserRecord(userRecord.decode(bytes));
}

export function encodeRole(role: Role): Buffer {
  return roleRecord.encode(toRoleRecord(role));
}

export function decodeRole(bytes: Uint8Array): Role {
  return fromRoleRecord(roleRecord.decode(bytes));
}

function toUserRecord({ name, password, roles, noPassword }: User) {
  return { name, password, roles, options: { noPassword } };
}

function toRoleRecord({ name, permissions }: Role) {
  return { name, keyPermission: permissions };
}

type UserRecord = ReturnType<typeof userRecord.decode>;
type RoleRecord = ReturnType<typeof roleRecord.decode>;

function fromUserRecord({ name, password, roles, options }: UserRecord): User {
  return { name, password, roles, noPassword: options?.noPassword ?? false };
}

function fromRoleRecord({ name, keyPermission }: RoleRecord): Role {
  return { name, permissions: keyPermission };
}
