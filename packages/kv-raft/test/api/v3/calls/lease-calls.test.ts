// Tests the response to a lease renewal.
import { expect, it } from 'vitest';
import { keepAliveCall } from '../../../../src/api/v3/calls/lease-calls.js';
import { anonymousCaller } from '../../../support/api/anonymous-caller.js';

type KeepAliveArgs = Parameters<typeof keepAliveCall>;

it('reports the revision from before the renewal, when the lease still existed', async () => {
  const store = { revision: 7 };
  const member: unknown = {
    machine: { store, access: { refusalOfLease: () => undefined } },
    authenticator: { streamAuthenticator: () => () => undefined },
    header: (revision: number) => ({ revision }),
  };
  // Simulate a revocation that is applied right after the renewal, and raises the revision.
  const renew = (): Promise<number> => Promise.resolve(60).finally(() => (store.revision = 8));
  const leaseManager: unknown = { register: () => () => undefined, renew };

  const result = await new Promise((resolve, reject) => {
    const send = (response: unknown): boolean => {
      resolve(response);
      return true;
    };
    const open = keepAliveCall(member as KeepAliveArgs[0], leaseManager as KeepAliveArgs[1]);
    open({ send, end: () => undefined, fail: reject }, anonymousCaller).receive({ id: 1n });
  });

  expect(result).toEqual({ header: { revision: 7 }, id: 1n, ttl: 60 });
});
