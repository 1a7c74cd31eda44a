// Decides which keys a role may access. A pattern is an exact key, or a prefix if it ends with "*":
// "/foo*" covers /foobar, but "/foo/*" does not. See authentication.md in the etcd 2.3
// documentation.
//
// Unlike etcd, Corral ignores trailing slashes in the request (see `covers`). With the pattern
// "/a/*", etcd permits listing "/a/" but not "/a", and Corral permits both.
import { rootName } from './auth-data.js';
import type { Role } from './auth-data.js';

type KeyMethodName = 'GET' | 'HEAD' | 'PUT' | 'POST' | 'DELETE';

export type KeyAccess = {
  readonly method: KeyMethodName;
  /** The key in canonical form, such as "/" or "/a/b", with no trailing slash. */
  readonly key: string;
  /** Whether the request also affects everything under the key. Only a prefix pattern can permit that. */
  readonly recursive: boolean;
};

/** The root role permits everything, and other roles deny unknown methods. */
export function permits(role: Role, access: KeyAccess): boolean {
  if (role.role === rootName) return true;
  const patterns = selectPatterns(role, access.method) ?? [];
  return patterns.some((pattern) => covers(pattern, access));
}

function selectPatterns({ kv }: Role, method: KeyMethodName): readonly string[] | null {
  switch (method) {
    case 'GET':
    case 'HEAD':
      return kv.read;
    case 'PUT':
    case 'POST':
    case 'DELETE':
      return kv.write;
    default:
      method satisfies never;
      return null;
  }
}

function covers(pattern: string, { method, key, recursive }: KeyAccess): boolean {
  if (!pattern.endsWith('*')) return !recursive && trimTrailingSlash(pattern) === key;
  const prefix = pattern.slice(0, -1);
  if (key.startsWith(prefix)) return true;
  // A GET or POST on a directory only reads or adds children, so the pattern "/a/*" permits it on
  // "/a". It does not permit writing or deleting "/a" itself.
  const targetsChildren = method === 'GET' || method === 'HEAD' || method === 'POST';
  return targetsChildren && prefix === `${key}/`;
}

function trimTrailingSlash(pattern: string): string {
  return pattern.length > 1 && pattern.endsWith('/') ? pattern.slice(0, -1) : pattern;
}
