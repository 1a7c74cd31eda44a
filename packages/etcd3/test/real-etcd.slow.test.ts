// Checks the codecs against a real etcd, which must read Corral's requests and send responses that
// round-trip.
import fc from 'fast-check';
import { tellNotTested } from '@corral/kit/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { MessageType, Rpc, Sparse, WireError } from '../src/index.js';
import { rangeRequest, readJson, rpcs, writeJson } from '../src/index.js';
import { messageOf } from './support/arbitrary.js';
import { RealEtcd, noEtcd } from './support/etcd.js';

if (noEtcd !== undefined) tellNotTested(`messages are not compared with a real etcd: ${noEtcd}`);

describe.skipIf(noEtcd !== undefined)('a real etcd', () => {
  let etcd: RealEtcd;
  beforeAll(async () => (etcd = await RealEtcd.start()));
  afterAll(() => etcd[Symbol.asyncDispose]());

  async function once<Request extends object, Response extends object>(
    rpc: Rpc<Request, Response>,
    request: Sparse<Request>,
  ): Promise<Response> {
    const { messages, message } = await etcd.grpc(rpc.path, rpc.request.encode(request));
    return rpc.response.decode(messages[0] ?? expect.fail(message));
  }

  /** Sends a request over gRPC and through the gateway, and expects equivalent responses. */
  async function same<Request extends object, Response extends object>(
    rpc: Rpc<Request, Response>,
    request: Sparse<Request>,
  ): Promise<Response | string> {
    const grpc = await etcd.grpc(rpc.path, rpc.request.encode(request));
    const gateway = await etcd.json(rpc.gatewayPaths[0]!, writeJson(rpc.request, request));
    const [bytes] = grpc.messages;
    if (bytes === undefined) {
      expect(JSON.parse(gateway.text)).toMatchObject({ code: grpc.status, message: grpc.message });
      return grpc.message;
    }
    const answer = rpc.response.decode(bytes);
    const later = readJson(rpc.response, gateway.text);
    expect(masked(rpc.response, later)).toEqual(masked(rpc.response, answer));
    expect(plain(writeJson(rpc.response, later as Sparse<Response>))).toBe(plain(gateway.text));
    expect(rpc.response.encode(answer as Sparse<Response>)).toEqual(bytes);
    return answer;
  }

  it('responds to writes identically over gRPC and JSON', async () => {
    const kv = { key: 'a\u00ff\u0000', value: 'x'.repeat(300), prevKv: true };
    await same(rpcs.put, kv);
    await same(rpcs.put, { ...kv, value: '', lease: -5n });
    await same(rpcs.put, { key: 'b' });
    const txn = {
      compare: [
        { key: 'a', target: 0 },
        { key: 'b', target: 2, result: 1, modRevision: 1, rangeEnd: 'c' },
        { key: 'b', target: 3, value: '' },
      ],
      success: [
        { requestPut: { key: 'c', value: '1', prevKv: true } },
        { requestRange: { key: 'a', rangeEnd: 'z', sortOrder: 2, sortTarget: 3 } },
        { requestDeleteRange: { key: 'd', rangeEnd: 'e', prevKv: true } },
        { requestTxn: { failure: [{ requestPut: { key: 'f' } }] } },
      ],
    };
    expect(await same(rpcs.txn, txn)).toMatchObject({ succeeded: true });
    await same(rpcs.txn, { success: [{}] });
    await same(rpcs.deleteRange, { key: 'x', rangeEnd: 'z', prevKv: true });
    await same(rpcs.compact, { revision: 999 });
  });

  it('responds to arbitrary ranges identically over gRPC and JSON', async () => {
    for (const key of ['k1', 'k2', 'k3']) await same(rpcs.put, { key, value: `${key}\u0080` });
    const drawn = messageOf(rangeRequest).map((request) => ({
      ...request,
      key: 'k',
      rangeEnd: 'l',
      revision: 0,
    }));
    await fc.assert(
      fc.asyncProperty(drawn, async (request) => {
        await same(rpcs.range, request);
      }),
    );
  });

  it('responds to lease and member calls identically over gRPC and JSON', async () => {
    const id = -7n;
    expect(await once(rpcs.leaseGrant, { id, ttl: 5_000 })).toMatchObject({ id, ttl: 5_000 });
    await same(rpcs.leaseGrant, { id });
    await same(rpcs.put, { key: 'leased', lease: id });
    expect(await same(rpcs.leaseLeases, {})).toMatchObject({ leases: [{ id }] });
    const left = await once(rpcs.leaseTimeToLive, { id, keys: true });
    expect(left).toMatchObject({ id, grantedTtl: 5_000, keys: ['leased'] });
    await same(rpcs.leaseTimeToLive, { id: 3n });
    await same(rpcs.memberList, {});
    await same(rpcs.memberRemove, { id: 2n ** 64n - 1n });
    await same(rpcs.status, {});
    await same(rpcs.moveLeader, { targetId: 1n });
  });

  it('responds to alarm and auth calls identically over gRPC and JSON', async () => {
    const alarm = { memberId: 3n, alarm: 2 };
    expect(await once(rpcs.alarm, { ...alarm, action: 1 })).toMatchObject({ alarms: [alarm] });
    await same(rpcs.alarm, { action: 0 });
    expect(await once(rpcs.alarm, { ...alarm, action: 2 })).toMatchObject({ alarms: [alarm] });
    await once(rpcs.userAdd, { name: 'ü', options: { noPassword: true } });
    await same(rpcs.userList, {});
    await once(rpcs.roleAdd, { name: 'r' });
    await once(rpcs.roleGrantPermission, {
      name: 'r',
      perm: { permType: 2, key: 'a', rangeEnd: 'b' },
    });
    await once(rpcs.userGrantRole, { user: 'ü', role: 'r' });
    expect(await same(rpcs.roleGet, { role: 'r' })).toMatchObject({
      perm: [{ permType: 2, key: 'a' }],
    });
    expect(await same(rpcs.userGet, { name: 'ü' })).toMatchObject({ roles: ['r'] });
    await once(rpcs.roleRevokePermission, { role: 'r', key: 'a', rangeEnd: 'b' });
    await once(rpcs.userChangePassword, { name: 'ü', password: 'x' });
    await once(rpcs.userRevokeRole, { name: 'ü', role: 'r' });
    await once(rpcs.roleDelete, { role: 'r' });
    await same(rpcs.roleDelete, { role: 'r' });
    await once(rpcs.userDelete, { name: 'ü' });
    await same(rpcs.authenticate, { name: 'ü', password: 'x' });
    await same(rpcs.authEnable, {});
  });

  it('reports the same errors for malformed protobuf', async () => {
    const tags = [0x0a, 0x12, 0x18, 0x20, 0x7b, 0x7c, 0x1c, 0x00, 0x0d, 0x85, 0x01, 0xff];
    const byte = fc.oneof(fc.constantFrom(...tags), fc.nat(4), fc.nat(255));
    const words = 'grpc: error unmarshalling request: ';
    await fc.assert(
      fc.asyncProperty(fc.array(byte, { maxLength: 14 }), async (drawn) => {
        const bytes = Buffer.from(drawn);
        const { status, message } = await etcd.grpc(rpcs.range.path, bytes);
        const real = status === 13 ? message.slice(words.length) : '';
        expect(faultIn(rangeRequest, bytes)).toBe(real);
      }),
      { numRuns: 300 },
    );
  });
});

const counters = new Set([
  'revision',
  'mod_revision',
  'version',
  'prev_kv',
  'prev_kvs',
  'raftIndex',
  'raftAppliedIndex',
  'dbSize',
  'dbSizeInUse',
]);

/** Removes differences between etcd versions in whitespace and optional escapes. */
function plain(json: string): string {
  return JSON.stringify(JSON.parse(json));
}

/** Omits the fields that change between two identical calls. */
function masked<T extends object>(type: MessageType<T>, message: T): unknown {
  const json = writeJson(type, message as Sparse<T>);
  return JSON.parse(json, (name, value: unknown) => (counters.has(name) ? undefined : value));
}

function faultIn<T extends object>(type: MessageType<T>, bytes: Buffer): string {
  try {
    type.decode(bytes);
    return '';
  } catch (error) {
    return (error as WireError).message.replace(
      'grpc: failed to unmarshal the received message: ',
      '',
    );
  }
}
