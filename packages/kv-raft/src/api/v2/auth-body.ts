// Parses /v2/auth request bodies like Go's JSON decoder: field names are case-insensitive, null
// means absent, and a wrong type is an error. A duplicate field is also an error, so that it is
// never ambiguous which password applies.
import type { Patterns } from '../../auth/auth-data.js';
import type { UserRequest } from './auth-changes.js';

export type RoleRequest = {
  readonly role: string;
  readonly permissions: Patterns;
  readonly grant: Patterns;
  readonly revoke: Patterns;
};

/** Carries no message, because etcd reports all invalid bodies with the same one. */
class Unreadable extends Error {}

/** Returns undefined if the body is not JSON or has the wrong shape. */
export function readUserBody(text: string): UserRequest | undefined {
  return unlessUnreadable(() => {
    const fields = fieldsOf(JSON.parse(text));
    return {
      user: string(fields.get('user')),
      password: string(fields.get('password')),
      roles: strings(fields.get('roles')),
      grant: strings(fields.get('grant')) ?? [],
      revoke: strings(fields.get('revoke')) ?? [],
    };
  });
}

/** Returns undefined if the body is not JSON or has the wrong shape. */
export function readRoleBody(text: string): RoleRequest | undefined {
  return unlessUnreadable(() => {
    const fields = fieldsOf(JSON.parse(text));
    return {
      role: string(fields.get('role')),
      permissions: patterns(fields.get('permissions')),
      grant: patterns(fields.get('grant')),
      revoke: patterns(fields.get('revoke')),
    };
  });
}

export function isEmpty({ read, write }: Patterns): boolean {
  return (read ?? []).length === 0 && (write ?? []).length === 0;
}

function unlessUnreadable<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof Unreadable || error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/** Returns an object's fields by lowercase name, or an empty map for null. */
function fieldsOf(value: unknown): ReadonlyMap<string, unknown> {
  const fields = new Map<string, unknown>();
  if (value === null || value === undefined) return fields;
  if (typeof value !== 'object' || Array.isArray(value)) throw new Unreadable();
  for (const [name, field] of Object.entries(value)) {
    const lower = name.toLowerCase();
    if (fields.has(lower)) throw new Unreadable();
    fields.set(lower, field);
  }
  return fields;
}

function patterns(value: unknown): Patterns {
  const kv = fieldsOf(fieldsOf(value).get('kv'));
  return { read: strings(kv.get('read')), write: strings(kv.get('write')) };
}

function string(value: unknown): string {
  if (value === null || value === undefined) return '';
  if (typeof value !== 'string') throw new Unreadable();
  return value;
}

function strings(value: unknown): readonly string[] | null {
  if (value === null || value === undefined) return null;
  if (!Array.isArray(value)) throw new Unreadable();
  return value.map(string);
}
