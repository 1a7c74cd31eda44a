// Calls with a token that another member has just issued.
import { ManualClock } from '@corral/kit/testing';
import { AuthStore } from '@corral/mvcc';
import { expect, it } from 'vitest';
import { Admission } from '../../../../src/api/v3/calls/admission.js';
import { CallerAuthenticator } from '../../../../src/api/v3/calls/callers.js';
import type { Caller } from '../../../../src/api/v3/calls/callers.js';
import { SimpleTokenStore } from '../../../../src/api/v3/machine/tokens.js';
import { anonymousCaller } from '../../../support/api/anonymous-caller.js';
import { idleBackend } from '../../../support/api/fake-backend.js';

it('delays a call until its auth token has been replicated to this member', async () => {
  const auth = new AuthStore();
  auth.addUser({ name: 'root', password: '', noPassword: true });
  auth.grantRole('root', 'root');
  auth.enable();
  const tokens = new SimpleTokenStore(new ManualClock());
  const catchUpResolvers: (() => void)[] = [];
  const callers = new CallerAuthenticator(auth, tokens, {
    appliedIndex: () => 9,
    readBarrier: () => new Promise((resolve) => catchUpResolvers.push(resolve)),
  });
  const callerWithToken = (token: string): Caller => ({
    ...anonymousCaller,
    metadata: { get: () => token },
  });
  const received: unknown[] = [];
  const admission = new Admission(
    { backend: idleBackend, authenticator: callers },
    new ManualClock(),
    1_000,
  );
  const put = (request: object, _bytes: Uint8Array, caller: Caller): object => {
    received.push([request, callers.authenticate(caller).name]);
    return {};
  };
  const keepAlive = (_client: object, caller: Caller) => ({
    receive: (request: object) => received.push([request, callers.authenticate(caller).name]),
  });
  const call = (caller: Caller): unknown =>
    admission.call('put', put, { key: 'a' }, Buffer.alloc(0), caller);
  const client = {
    send: () => true,
    end: () => undefined,
    fail: (error: unknown) => received.push(error),
  };

  const response = call(callerWithToken('t.10'));
  admission.open('leaseKeepAlive', keepAlive, client, callerWithToken('t.10')).receive({ id: 7n });
  expect(() => call(callerWithToken('old.9'))).toThrow('invalid auth token');
  expect(received).toEqual([]);
  tokens.add('t.10', 'root');
  const cancelingCaller = callerWithToken('t.11');
  const canceledCall = call(cancelingCaller);
  cancelingCaller.onCancel?.();
  for (const resolve of catchUpResolvers) resolve();
  await response;
  await expect(canceledCall).rejects.toThrow('request canceled');

  expect(received).toEqual([
    [{ key: 'a' }, 'root'],
    [{ id: 7n }, 'root'],
  ]);
});
