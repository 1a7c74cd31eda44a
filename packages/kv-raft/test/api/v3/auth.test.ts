// v3 auth over gRPC: tokens, and the permissions that each call requires.
// The comparisons with etcd's responses are in e2e/tools/conformance.
import { ManualClock } from '@corral/kit/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { alarmAction, alarmKind } from '../../../src/api/v3/machine/alarms.js';
import { SimpleTokenStore } from '../../../src/api/v3/machine/tokens.js';
import { etcd } from '../../../src/config/flags.js';
import { sharedMember } from '../../support/member.js';
import { CallFailure, V3Client } from '../../support/api/v3-client.js';

describe('a token', () => {
  it("expires when unused for its TTL, or when its user's tokens are invalidated", async () => {
    const clock = new ManualClock();
    const tokens = new SimpleTokenStore(clock, 10);
    tokens.add('t', 'ann');
    tokens.add('u', 'bob');

    await clock.advance(9_000);
    expect(tokens.use('t')).toBe('ann');
    await clock.advance(9_000);
    expect(tokens.use('u')).toBeUndefined();
    tokens.forget('bob');
    expect(tokens.use('t')).toBe('ann');
    tokens.forget('ann');
    expect(tokens.use('t')).toBeUndefined();
  });
});

describe('a member with v3 auth enabled', () => {
  const member = sharedMember(['--enable-v2', '--bcrypt-cost', '4'], etcd);
  let client: V3Client;
  const tokens = { nobody: {}, root: {}, ann: {} };

  beforeAll(async () => {
    client = new V3Client(member.url);
    await client.call('userAdd', { name: 'root', password: 'root' });
    await client.call('userAdd', { name: 'ann', password: 'ann' });
    await client.call('roleAdd', { name: 'a' });
    const perm = { permType: 2, key: 'a', rangeEnd: 'b' };
    await client.call('roleGrantPermission', { name: 'a', perm });
    const lockKeyPermission = { permType: 2, key: 'lock/8' };
    await client.call('roleGrantPermission', { name: 'a', perm: lockKeyPermission });
    await client.call('userGrantRole', { user: 'ann', role: 'a' });
    await client.call('userGrantRole', { user: 'root', role: 'root' });
    await client.call('leaseGrant', { id: 7n, ttl: 900 });
    await client.call('leaseGrant', { id: 8n, ttl: 900 });
    await client.call('put', { key: 'mine', lease: 7n });
    await client.call('put', { key: 'a', lease: 8n });
    await client.call('authEnable', {});
    for (const name of ['root', 'ann'] as const) {
      const { token } = await client.call('authenticate', { name, password: name });
      tokens[name] = { token };
    }
  });
  afterAll(() => client[Symbol.dispose]());

  it('reports full access for the root role, regardless of its grants', async () => {
    await client.call('roleAdd', { name: 'root' }, tokens.root);
    const { perm } = await client.call('roleGet', { role: 'root' }, tokens.root);

    expect(perm).toEqual([{ permType: 2, key: '', rangeEnd: '\0' }]);
  });

  const keepAlive = async (id: bigint, metadata: Record<string, string>): Promise<unknown> => {
    const stream = client.open('leaseKeepAlive', metadata);
    stream.send({ id });
    stream.end();
    return stream.next();
  };
  const snapshot = async (metadata: Record<string, string>): Promise<unknown> => {
    const stream = client.open('snapshot', metadata);
    stream.send({});
    stream.end();
    return stream.next();
  };
  const nestedTxn = {
    success: [{ requestTxn: { failure: [{ requestRange: { key: 'mine' } }] } }],
  };
  const deactivate = { action: alarmAction.deactivate, alarm: alarmKind.noSpace };
  type Call = (metadata: Record<string, string>) => Promise<unknown>;
  const calls: readonly (readonly [string, 'root' | 'user', Call])[] = [
    ['compaction', 'root', (credentials) => client.call('compact', { revision: 2 }, credentials)],
    [
      'a read in a nested transaction',
      'root',
      (credentials) => client.call('txn', nestedTxn, credentials),
    ],
    ['a hash', 'root', (credentials) => client.call('hashKv', {}, credentials)],
    ['defragmentation', 'root', (credentials) => client.call('defragment', {}, credentials)],
    ['a snapshot', 'root', snapshot],
    ['disarming an alarm', 'root', (credentials) => client.call('alarm', deactivate, credentials)],
    ['AuthStatus', 'root', (credentials) => client.call('authStatus', {}, credentials)],
    [
      'listing the keys of an inaccessible lease',
      'root',
      (credentials) => client.call('leaseTimeToLive', { id: 7n, keys: true }, credentials),
    ],
    ['renewing an inaccessible lease', 'root', (credentials) => keepAlive(7n, credentials)],
    ['listing leases', 'root', (credentials) => client.call('leaseLeases', {}, credentials)],
    ['listing alarms', 'user', (credentials) => client.call('alarm', {}, credentials)],
    ['the status', 'user', (credentials) => client.call('status', {}, credentials)],
    ['listing members', 'user', (credentials) => client.call('memberList', {}, credentials)],
    [
      'granting a lease',
      'user',
      (credentials) => client.call('leaseGrant', { ttl: 60 }, credentials),
    ],
    ['renewing an accessible lease', 'user', (credentials) => keepAlive(8n, credentials)],
    [
      'reading the TTL of a lease',
      'user',
      (credentials) => client.call('leaseTimeToLive', { id: 7n }, credentials),
    ],
  ];
  it.each(calls)('allows %s only with %s credentials', async (_label, level, call) => {
    const attempt = (credentials: Record<string, string>): Promise<unknown> =>
      call(credentials).then(
        () => 'done',
        (failure: unknown) => failure,
      );
    const denied = new CallFailure(7, 'etcdserver: permission denied');

    expect(await attempt(tokens.nobody)).toEqual(
      new CallFailure(3, 'etcdserver: user name is empty'),
    );
    expect(await attempt({ token: 'none.1' })).toEqual(
      new CallFailure(16, 'etcdserver: invalid auth token'),
    );
    expect(await attempt(tokens.ann)).toEqual(level === 'root' ? denied : 'done');
    expect(await attempt(tokens.root)).toBe('done');
  });

  it.each([
    ['nobody', 'c', 'InvalidArgument desc = etcdserver: user name is empty'],
    ['ann', 'c', 'PermissionDenied desc = etcdserver: permission denied'],
    ['stranger', 'c', 'Unauthenticated desc = etcdserver: invalid auth token'],
    ['ann', 'a', undefined],
  ] as const)('checks read permission when %s watches the key %s', async (user, key, reason) => {
    const stream = client.open('watch', user === 'stranger' ? { token: 'x' } : tokens[user]);
    stream.send({ createRequest: { key } });

    const response = await stream.next();
    stream.raw.close();

    const isRejected = reason !== undefined;
    expect(response).toMatchObject({
      created: true,
      canceled: isRejected,
      watchId: isRejected ? -1 : 0,
      cancelReason: isRejected ? `rpc error: code = ${reason}` : '',
    });
  });

  it("denies a lock request from a user who may not read the lock's keys", async () => {
    const lockCall = client.call('lock', { name: 'lock', lease: 8n }, tokens.ann);

    await expect(lockCall).rejects.toThrow('etcdserver: permission denied');
    const queue = { key: 'lock/', rangeEnd: 'lock0' };
    expect((await client.call('range', queue, tokens.root)).kvs).toEqual([]);
  });

  it('accepts a Bearer token in the authorization metadata', async () => {
    const { token } = tokens.ann as { token: string };

    const { kvs } = await client.call('range', { key: 'a' }, { authorization: `Bearer ${token}` });

    expect(kvs).toHaveLength(1);
  });

  it('rejects invalid auth changes: a grant without a permission, and an overlong password', async () => {
    const captureError = (call: Promise<unknown>): Promise<unknown> =>
      call.catch((error: unknown) => error);
    const longPassword = { name: 'long', password: 'x'.repeat(73) };

    expect(
      await captureError(client.call('roleGrantPermission', { name: 'a' }, tokens.root)),
    ).toEqual(new CallFailure(3, 'etcdserver: permission not given'));
    expect(await captureError(client.call('userAdd', longPassword, tokens.root))).toEqual(
      new CallFailure(2, 'bcrypt: password length exceeds 72 bytes'),
    );
  });
});
