// Encodes v2 users and roles as they are stored under etcd's prefix "/2": /2/users/NAME,
// /2/roles/NAME and /2/enabled. The values are JSON with etcd's field names, so that etcd's data
// can be read as is. See auth_api.md in the etcd 2.3 documentation.

/** Key requests cannot reach this prefix, because user keys live under "/1". */
export const authPrefix = '/2';
export const usersPath = `${authPrefix}/users`;
export const rolesPath = `${authPrefix}/roles`;
export const enabledPath = `${authPrefix}/enabled`;

/** The name of the role with full access, and of the user who always has it. */
export const rootName = 'root';
/** The role of requests without credentials. */
export const guestName = 'guest';

/**
 * A list of role names or key patterns. It is null if the request omitted it, which etcd
 * distinguishes from an empty list.
 */
export type Names = readonly string[] | null;

export type User = {
  readonly user: string;
  /** A bcrypt hash. */
  readonly password: string;
  readonly roles: Names;
};

/** Key patterns. Each matches exactly, or as a prefix if it ends with "*". */
export type Patterns = { readonly read: Names; readonly write: Names };

export type Role = { readonly role: string; readonly kv: Patterns };

const fullAccess: Patterns = { read: ['/*'], write: ['/*'] };
export const rootRole: Role = { role: rootName, kv: fullAccess };
/**
 * The guest role that is created when auth is first enabled. It has full access, so anonymous
 * clients can use all keys until the role is restricted.
 */
export const initialGuestRole: Role = { role: guestName, kv: fullAccess };

export function encodeUser({ user, password, roles }: User): string {
  return JSON.stringify({ user, password, roles });
}

/** Encodes a role for the store, in the same form as the API shows it. */
export function encodeRole(role: Role): string {
  return JSON.stringify(roleBody(role));
}

export function roleBody({ role, kv }: Role): object {
  return { role, permissions: { kv: { read: kv.read, write: kv.write } } };
}

/** A malformed value yields a user with no valid password and no granted roles. */
export function decodeUser(name: string, value: string): User {
  const fields = parseObject(value);
  const password = typeof fields['password'] === 'string' ? fields['password'] : '';
  return withRootRole({ user: name, password, roles: toNames(fields['roles']) });
}

/** A malformed value yields a role without permissions. */
export function decodeRole(name: string, value: string): Role {
  const kv = toObject(toObject(parseObject(value)['permissions'])['kv']);
  return { role: name, kv: { read: toNames(kv['read']), write: toNames(kv['write']) } };
}

/** Compares strings by their UTF-8 bytes, which is how etcd sorts its lists. */
export function compareBytes(left: string, right: string): number {
  return Buffer.compare(Buffer.from(left), Buffer.from(right));
}

/** Ensures that the root user has the root role, regardless of what is stored. */
export function withRootRole(user: User): User {
  if (user.user !== rootName || user.roles?.includes(rootName) === true) return user;
  return { ...user, roles: [...(user.roles ?? []), rootName] };
}

function toNames(value: unknown): Names {
  if (!Array.isArray(value)) return null;
  return value.filter((item) => typeof item === 'string');
}

function toObject(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {};
}

function parseObject(text: string): Readonly<Record<string, unknown>> {
  try {
    return toObject(JSON.parse(text));
  } catch {
    return {};
  }
}
