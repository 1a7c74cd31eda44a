// Parses /v2/auth request bodies like Go's JSON decoder: field names are case-insensitive, null
// means absent, and a wrong type is an error. Two fields whose names differ only in case are also
// an error, because it would be unclear which one applies.
import type { Patterns } from '../../../auth/auth-data.js';
import type { UserRequest } from './auth-changes.js';

type RoleRequest = {
  readonly role: string;
  readonly permissions: Patterns;
  readonly grant: Patterns;
  readonly revoke: Patterns;
};

/**
 * The request body is invalid. The error has no message, because etcd gives the same response for
 * every invalid body.
 */
class InvalidBodyError extends Error {}

/** Parses the body of a user request. Returns undefined if it is not JSON or has the wrong shape. */
export function parseUserBody(text: string): UserRequest | undefined {
  return tryParse(() => {
    const fields = parseFields(JSON.parse(text));
    return {
      user: parseString(fields.get('user')),
      password: parseString(fields.get('password')),
      roles: parseStrings(fields.get('roles')),
      grant: parseStrings(fields.get('grant')) ?? [],
      revoke: parseStrings(fields.get('revoke')) ?? [],
    };
  });
}

/** Parses the body of a role request. Returns undefined if it is not JSON or has the wrong shape. */
export function parseRoleBody(text: string): RoleRequest | undefined {
  return tryParse(() => {
    const fields = parseFields(JSON.parse(text));
    return {
      role: parseString(fields.get('role')),
      permissions: parsePatterns(fields.get('permissions')),
      grant: parsePatterns(fields.get('grant')),
      revoke: parsePatterns(fields.get('revoke')),
    };
  });
}

export function hasNoPatterns({ read, write }: Patterns): boolean {
  return (read ?? []).length === 0 && (write ?? []).length === 0;
}

function tryParse<T>(parse: () => T): T | undefined {
  try {
    return parse();
  } catch (error) {
    if (error instanceof InvalidBodyError || error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/** Returns an object's fields by lowercase name, or an empty map for null. */
function parseFields(value: unknown): ReadonlyMap<string, unknown> {
  const fields = new Map<string, unknown>();
  if (value === null || value === undefined) return fields;
  if (typeof value !== 'object' || Array.isArray(value)) throw new InvalidBodyError();
  for (const [name, field] of Object.entries(value)) {
    const lowerName = name.toLowerCase();
    if (fields.has(lowerName)) throw new InvalidBodyError();
    fields.set(lowerName, field);
  }
  return fields;
}

function parsePatterns(value: unknown): Patterns {
  const kv = parseFields(parseFields(value).get('kv'));
  return { read: parseStrings(kv.get('read')), write: parseStrings(kv.get('write')) };
}

function parseString(value: unknown): string {
  if (value === null || value === undefined) return '';
  if (typeof value !== 'string') throw new InvalidBodyError();
  return value;
}

function parseStrings(value: unknown): readonly string[] | null {
  if (value === null || value === undefined) return null;
  if (!Array.isArray(value)) throw new InvalidBodyError();
  return value.map(parseString);
}
