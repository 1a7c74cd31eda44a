// Users, roles and the authentication switch of one API, in terms that both APIs share.
import type { Permissions } from '../auth.js';

/** What a command changes. */
export type Change =
  | { readonly kind: 'add user' | 'set password'; readonly user: string; readonly password: string }
  | { readonly kind: 'remove user'; readonly user: string }
  | RolesChange
  | { readonly kind: 'add role' | 'remove role'; readonly role: string }
  | PermissionChange
  | { readonly kind: 'enable' | 'disable' };

export type RolesChange = {
  readonly kind: 'grant roles' | 'revoke roles';
  readonly user: string;
  readonly roles: readonly string[];
};

export type PermissionChange = {
  readonly kind: 'set permission';
  readonly role: string;
  /** The keys as a v2 pattern; undefined when no pattern matches exactly those keys. */
  readonly pattern: string | undefined;
  /** True grants, false revokes, undefined keeps what the role has. */
  readonly read: boolean | undefined;
  readonly write: boolean | undefined;
};

export type Outcome = {
  /** False also when the API was already in the wanted state. */
  readonly changed: boolean;
  /** Why the change, or a part of it, was not applied. */
  readonly skipped?: string;
};

/** One entry of a role. */
export type Grant = {
  readonly access: keyof Permissions;
  /** As the etcdctl of its API prints the keys. */
  readonly text: string;
  readonly pattern: string | undefined;
};

/** Methods reject with the errors of their API's client. */
export interface Accounts {
  readonly api: 'v2' | 'v3';
  /** False when the server does not serve this API. */
  isServed(): Promise<boolean>;
  /** Rejects unless the cluster has a quorum and the caller may manage accounts. */
  checkAccess(): Promise<void>;
  /** Whether a request failed only because something is missing, or is already as wanted. */
  isStateConflict(error: unknown): boolean;
  /** Idempotent. */
  apply(change: Change): Promise<Outcome>;
  isEnabled(): Promise<boolean>;
  users(): Promise<readonly string[]>;
  roles(): Promise<readonly string[]>;
  rolesOf(user: string): Promise<readonly string[]>;
  grantsOf(role: string): Promise<readonly Grant[]>;
  close(): void;
}

export const rootName = 'root';
/** In v2, the role of requests without credentials. In v3, a name like any other. */
export const guestName = 'guest';

export const changed: Outcome = { changed: true };
export const unchanged: Outcome = { changed: false };

export function skipped(why: string): Outcome {
  return { changed: false, skipped: why };
}

/** Undefined when what was asked for does not exist. */
export async function unlessMissing<T>(api: Accounts, asked: Promise<T>): Promise<T | undefined> {
  try {
    return await asked;
  } catch (error) {
    if (api.isStateConflict(error)) return undefined;
    throw error;
  }
}
