// Users, roles and permissions as etcd stores them, and the errors of auth requests and permission
// checks.
import type { KeyRange } from '../requests/key-range.js';
import { isCovered, keyRange, unionRanges } from '../requests/key-range.js';
import type { Bytes } from '../requests/requests.js';

export type Permission = {
  /** 0 is read, 1 is write and 2 is both. */
  readonly permType: number;
  readonly key: Bytes;
  readonly rangeEnd: Bytes;
};

export type Role = {
  readonly name: string;
  /** Sorted by key. */
  readonly permissions: readonly Permission[];
};

export type User = {
  readonly name: string;
  /** A password hash, which the server computes and compares. The empty string matches no password. */
  readonly password: string;
  /** Sorted by name. */
  readonly roles: readonly string[];
  /** True if the user can authenticate only with a certificate. */
  readonly noPassword: boolean;
};

export type AuthData = {
  readonly enabled: boolean;
  readonly revision: number;
  readonly users: readonly User[];
  readonly roles: readonly Role[];
};

/** The sender of a request: a user name, and the auth revision at which the user was authenticated. */
export type Requester = { readonly name: string; readonly revision: number };

export const anonymous: Requester = { name: '', revision: 0 };

/** Auth errors, one for each of etcd's error cases. */
export type AuthError =
  | 'authNotEnabled'
  | 'authenticationFailed'
  | 'emptyRoleName'
  | 'emptyUserName'
  | 'invalidAuthManagement'
  | 'oldAuthRevision'
  | 'permissionDenied'
  | 'permissionNotGiven'
  | 'permissionNotGranted'
  | 'roleExists'
  | 'roleNotFound'
  | 'roleNotGranted'
  | 'rootRoleMissing'
  | 'rootUserMissing'
  | 'userExists'
  | 'userNotFound';

export type AccessType = 'read' | 'write';
export type PermittedRanges = { readonly [accessType in AccessType]: readonly KeyRange[] };

const readWritePermType = 2;
const permTypes: { readonly [accessType in AccessType]: number } = { read: 0, write: 1 };

/**
 * Merges permissions into sorted ranges for reading and for writing. Adjacent ranges are joined, so
 * one request may span several permissions.
 */
export function mergePermissions(permissions: readonly Permission[]): PermittedRanges {
  const mergeRanges = (accessType: AccessType): readonly KeyRange[] => {
    const matching = permissions.filter(({ permType }) =>
      [permTypes[accessType], readWritePermType].includes(permType),
    );
    return unionRanges(
      matching.map(({ key, rangeEnd }) => keyRange(key, rangeEnd)),
      [],
    );
  };
  return { read: mergeRanges('read'), write: mergeRanges('write') };
}

export function permits(
  permitted: PermittedRanges,
  accessType: AccessType,
  range: KeyRange,
): boolean {
  return isCovered(permitted[accessType], range);
}
