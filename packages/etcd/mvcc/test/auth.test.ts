// Tests permission checks, and changes to users and roles. Range permissions are compared with a
// model that checks one key at a time.
import type { Requester, Permission } from '@corral/mvcc';
import { PermissionChecker, AuthStore, MvccStore } from '@corral/mvcc';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { key, rangeEnd } from './support/arbitraries.js';
import { deleteRange, put, range, txn } from './support/requests.js';

const readPermType = 0;
const writePermType = 1;

function createAuthStore(permissions: readonly Permission[]): AuthStore {
  const auth = new AuthStore();
  for (const name of ['root', 'ann']) auth.addUser({ name, password: 'x', noPassword: false });
  auth.grantRole('root', 'root');
  // Use one role per permission, so that access can come from several roles.
  permissions.forEach((permission, i) => {
    auth.addRole(`r${i}`);
    auth.grantPermission(`r${i}`, permission);
    auth.grantRole('ann', `r${i}`);
  });
  auth.enable();
  return auth;
}

const requesterFor = (name: string, { revision }: AuthStore): Requester => ({ name, revision });

describe('range permissions', () => {
  const permission = fc.record({ permType: fc.nat({ max: 2 }), key, rangeEnd });

  const containsKey = (keyRange: { key: string; rangeEnd: string }, candidate: string): boolean => {
    if (keyRange.rangeEnd === '') return candidate === keyRange.key;
    return (
      candidate >= keyRange.key && (keyRange.rangeEnd === '\0' || candidate < keyRange.rangeEnd)
    );
  };
  // The keys at which a gap between permissions can start: the end of a range, or the successor of
  // a single key.
  const boundaryKeys = ({ key: start, rangeEnd: end }: Permission): string[] => [`${start}\0`, end];

  it('allows reading a range if and only if every key in it is readable', async () => {
    const cases = fc.tuple(fc.array(permission, { maxLength: 5 }), key, rangeEnd);
    await fc.assert(
      fc.property(cases, ([permissions, from, end]) => {
        fc.pre(end === '' || end === '\0' || end > from);
        const auth = createAuthStore(permissions);
        const access = new PermissionChecker(auth, () => undefined);
        const readPermissions = permissions.filter(
          (granted) => isValidRange(granted) && granted.permType !== writePermType,
        );
        const highestKey = '\u00ff'.repeat(9);
        const probeKeys = [from, highestKey, ...readPermissions.flatMap(boundaryKeys)].filter(
          (candidate) => containsKey({ key: from, rangeEnd: end }, candidate),
        );
        const expected = probeKeys.every((candidate) =>
          readPermissions.some((granted) => containsKey(granted, candidate)),
        );

        const error = access.refusalOfRange(requesterFor('ann', auth), range(from, end));

        expect(error).toBe(expected ? undefined : 'permissionDenied');
      }),
      { numRuns: 500 },
    );
  });

  /** True if `grantPermission` accepts the permission's range. */
  function isValidRange({ key: from, rangeEnd: end }: Permission): boolean {
    return end === '' || end === '\0' || end > from;
  }
});

describe('Access', () => {
  const auth = createAuthStore([
    { permType: readPermType, key: 'r', rangeEnd: 's' },
    { permType: writePermType, key: 'w', rangeEnd: 'x' },
  ]);
  const store = new MvccStore();
  store.grant(7n, 60);
  store.put(put('other', '1', { lease: 7n }));
  const access = new PermissionChecker(auth, (id) => store.lease(id));
  const ann = requesterFor('ann', auth);
  const denied = 'permissionDenied';

  it.each([
    ['a read of a readable key', access.refusalOfRange(ann, range('r1')), undefined],
    ['a read of a write-only key', access.refusalOfRange(ann, range('w1')), denied],
    ['a put to a writable key', access.refusalOfPut(ann, put('w1')), undefined],
    ['a put to a read-only key', access.refusalOfPut(ann, put('r1')), denied],
    [
      'a put with prevKv to a write-only key',
      access.refusalOfPut(ann, put('w', '', { prevKv: true })),
      denied,
    ],
    [
      'a put with a lease that has forbidden keys',
      access.refusalOfPut(ann, put('w', '', { lease: 7n })),
      denied,
    ],
    ['a delete of a writable range', access.refusalOfDelete(ann, deleteRange('w', 'x')), undefined],
    [
      'a delete past the writable range',
      access.refusalOfDelete(ann, deleteRange('w', 'y')),
      denied,
    ],
    [
      'a forbidden read in a nested transaction',
      access.refusalOfTxn(
        ann,
        txn({
          success: [{ requestTxn: txn({ failure: [{ requestRange: range('w') }] }) }],
        }),
      ),
      denied,
    ],
    ['revoking a lease that has forbidden keys', access.refusalOfLease(ann, 'write', 7n), denied],
    [
      'revoking any lease as root',
      access.refusalOfLease(requesterFor('root', auth), 'write', 7n),
      undefined,
    ],
    [
      'a request with a stale auth revision',
      access.refusalOfRange({ ...ann, revision: ann.revision - 1 }, range('r1')),
      'oldAuthRevision',
    ],
    [
      'a request without a user',
      access.refusalOfRange({ name: '', revision: 0 }, range('r1')),
      'emptyUserName',
    ],
    [
      'a request from an unknown user',
      access.refusalOfRange(requesterFor('eve', auth), range('r1')),
      denied,
    ],
  ])('checks %s (error: %s)', (_label, error, expected) => {
    expect(error).toBe(expected);
  });
});

describe('AuthStore', () => {
  it('rejects a missing permission, an empty range and an empty key', () => {
    const auth = createAuthStore([]);
    auth.addRole('r');
    const permission = { permType: readPermType, key: 'b', rangeEnd: 'a' };

    expect(auth.grantPermission('r', undefined)).toBe('permissionNotGiven');
    expect(auth.grantPermission('r', permission)).toBe('invalidAuthManagement');
    expect(auth.grantPermission('r', { ...permission, key: '' })).toBe('invalidAuthManagement');
    expect(auth.role('r')?.permissions).toEqual([]);
  });

  it('round-trips its state through data() and restore(), and resets on restore(undefined)', () => {
    const auth = createAuthStore([{ permType: writePermType, key: 'w', rangeEnd: '' }]);
    const restored = new AuthStore();

    restored.restore(auth.data());

    expect(restored.data()).toEqual(auth.data());
    expect(restored.refusalOfRoot(requesterFor('ann', auth))).toBe('permissionDenied');
    restored.restore(undefined);
    expect(restored.data()).toEqual(new AuthStore().data());
  });
});
