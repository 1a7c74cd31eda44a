// An interface for managing users, roles and authentication that both the v2 and v3 APIs implement.
import type { Permissions } from '../auth.js';

export type AccountChange =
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
  /** True grants the access, false revokes it, and undefined leaves it unchanged. */
  readonly read: boolean | undefined;
  readonly write: boolean | undefined;
};

export type ChangeOutcome = {
  /** False if the change was skipped or the API was already in the requested state. */
  readonly changed: boolean;
  /** The reason why the change, or part of it, was not applied. */
  readonly skipped?: string;
};

export type Grant = {
  readonly access: keyof Permissions;
  /** The keys, formatted the way etcdctl prints them for this API. */
  readonly text: string;
  readonly pattern: string | undefined;
};

/** Manages the users and roles of one API version. Methods reject with the errors of that API's client. */
export interface AccountsApi {
  readonly api: 'v2' | 'v3';
  /** False when the server does not serve this API. */
  isServed(): Promise<boolean>;
  /** Rejects unless the cluster has a quorum and the caller may manage accounts. */
  checkAccess(): Promise<void>;
  /** Whether a request failed only because its user or role is missing, or because the change was already made. */
  isStateConflict(error: unknown): boolean;
  /** Idempotent. */
  apply(change: AccountChange): Promise<ChangeOutcome>;
  isEnabled(): Promise<boolean>;
  users(): Promise<readonly string[]>;
  roles(): Promise<readonly string[]>;
  rolesOf(user: string): Promise<readonly string[]>;
  grantsOf(role: string): Promise<readonly Grant[]>;
  close(): void;
}

export const rootName = 'root';
/** In v2, the role that applies to requests without credentials. In v3, the name has no special meaning. */
export const guestName = 'guest';

export const changed: ChangeOutcome = { changed: true };
export const unchanged: ChangeOutcome = { changed: false };

export function skipped(reason: string): ChangeOutcome {
  return { changed: false, skipped: reason };
}

/**
 * Awaits `request`. Resolves to undefined if it fails with a state conflict: the user or role does
 * not exist, or the change was already made.
 */
export async function undefinedOnConflict<T>(
  api: AccountsApi,
  request: Promise<T>,
): Promise<T | undefined> {
  try {
    return await request;
  } catch (error) {
    if (api.isStateConflict(error)) return undefined;
    throw error;
  }
}
