// Tests permission checks, including a comparison with a model that checks single keys, and changes
// to users and roles.
import type { Asker, Permission } from '@corral/mvcc';
import { Access, AuthStore, MvccStore } from '@corral/mvcc';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { key, rangeEnd } from './support/arbitraries.js';
import { deleteRange, put, range, txn } from './support/requests.js';

const reading = 0;
const writing = 1;

/** Creates an auth store with the user root, and a user ann who has the given permissions. */
function withUsers(permissions: readonly Permission[]): AuthStore {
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

const askerOf = (name: string, { revision }: AuthStore): Asker => ({ name, revision });

describe('range permissions', () => {
  const permission = fc.record({ permType: fc.nat({ max: 2 }), key, rangeEnd });

  /** A key's immediate successor is the key plus "\0", so any gap between permissions starts at the end of one. */
  const includes = (keys: { key: string; rangeEnd: string }, one: string): boolean => {
    if (keys.rangeEnd === '') return one === keys.key;
    return one >= keys.key && (keys.rangeEnd === '\0' || one < keys.rangeEnd);
  };
  const endsOf = ({ key: one, rangeEnd: end }: Permission): string[] => [`${one}\0`, end];

  it('allows a range exactly if every key in it is allowed', () => {
    const cases = fc.tuple(fc.array(permission, { maxLength: 5 }), key, rangeEnd);
    fc.assert(
      fc.property(cases, ([permissions, from, end]) => {
        fc.pre(end === '' || end === '\0' || end > from);
        const auth = withUsers(permissions);
        const access = new Access(auth, () => undefined);
        const good = permissions.filter((one) => isSound(one) && one.permType !== writing);
        const last = '\u00ff'.repeat(9);
        const looked = [from, last, ...good.flatMap(endsOf)].filter((one) =>
          includes({ key: from, rangeEnd: end }, one),
        );
        const expected = looked.every((one) => good.some((right) => includes(right, one)));

        const refusal = access.refusalOfRange(askerOf('ann', auth), range(from, end));

        expect(refusal).toBe(expected ? undefined : 'permissionDenied');
      }),
      { numRuns: 500 },
    );
  });

  /** `grantPermission` rejects any other range. */
  function isSound({ key: from, rangeEnd: end }: Permission): boolean {
    return end === '' || end === '\0' || end > from;
  }
});

describe('Access', () => {
  const auth = withUsers([
    { permType: reading, key: 'r', rangeEnd: 's' },
    { permType: writing, key: 'w', rangeEnd: 'x' },
  ]);
  const store = new MvccStore();
  store.grant(7n, 60);
  store.put(put('other', '1', { lease: 7n }));
  const access = new Access(auth, (id) => store.lease(id));
  const ann = askerOf('ann', auth);
  const no = 'permissionDenied';

  it.each([
    ['a read of a readable key', access.refusalOfRange(ann, range('r1')), undefined],
    ['a read of a write-only key', access.refusalOfRange(ann, range('w1')), no],
    ['a put to a writable key', access.refusalOfPut(ann, put('w1')), undefined],
    ['a put to a read-only key', access.refusalOfPut(ann, put('r1')), no],
    [
      'a put with prevKv to a write-only key',
      access.refusalOfPut(ann, put('w', '', { prevKv: true })),
      no,
    ],
    [
      'a put with a lease that has forbidden keys',
      access.refusalOfPut(ann, put('w', '', { lease: 7n })),
      no,
    ],
    ['a delete of a writable range', access.refusalOfDelete(ann, deleteRange('w', 'x')), undefined],
    ['a delete past the writable range', access.refusalOfDelete(ann, deleteRange('w', 'y')), no],
    [
      'a forbidden read in a nested transaction',
      access.refusalOfTxn(
        ann,
        txn({
          success: [{ requestTxn: txn({ failure: [{ requestRange: range('w') }] }) }],
        }),
      ),
      no,
    ],
    ['revoking a lease that has forbidden keys', access.refusalOfLease(ann, 'write', 7n), no],
    [
      'revoking any lease as root',
      access.refusalOfLease(askerOf('root', auth), 'write', 7n),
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
      access.refusalOfRange(askerOf('eve', auth), range('r1')),
      no,
    ],
  ])('checks %s (error: %s)', (_what, refusal, expected) => {
    expect(refusal).toBe(expected);
  });
});

describe('AuthStore', () => {
  it('rejects a missing permission, an empty range and an empty key', () => {
    const auth = withUsers([]);
    auth.addRole('r');
    const permission = { permType: reading, key: 'b', rangeEnd: 'a' };

    expect(auth.grantPermission('r', undefined)).toBe('permissionNotGiven');
    expect(auth.grantPermission('r', permission)).toBe('invalidAuthManagement');
    expect(auth.grantPermission('r', { ...permission, key: '' })).toBe('invalidAuthManagement');
    expect(auth.role('r')?.permissions).toEqual([]);
  });

  it('restores from its data, and resets without data', () => {
    const auth = withUsers([{ permType: writing, key: 'w', rangeEnd: '' }]);
    const other = new AuthStore();

    other.restore(auth.data());

    expect(other.data()).toEqual(auth.data());
    expect(other.refusalOfRoot(askerOf('ann', auth))).toBe('permissionDenied');
    other.restore(undefined);
    expect(other.data()).toEqual(new AuthStore().data());
  });
});
