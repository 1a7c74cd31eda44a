// Checks the codecs against a real etcd. etcd must accept the requests that Corral encodes, and its
// responses must survive decoding and re-encoding.
import * as fc from 'fast-check';
import { reportNotTested } from '@corral/kit/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { MessageType, Rpc, Sparse, WireError } from '../src/index.js';
import { rangeRequest, readJson, rpcs, writeJson } from '../src/index.js';
import { arbitraryMessage } from './support/arbitrary.js';
import { RealEtcd, etcdMissingReason } from './support/etcd.js';

if (etcdMissingReason !== undefined)
  reportNotTested(`messages are not compared with a real etcd: ${etcdMissingReason}`);

describe.skipIf(etcdMissingReason !== undefined)('a real etcd', () => {
  let etcd: RealEtcd;
  beforeAll(async () => (etcd = await RealEtcd.start()));
  afterAll(() => etcd[Symbol.asyncDispose]());

  async function callGrpc<Request extends object, Response extends object>(
    rpc: Rpc<Request, Response>,
    request: Sparse<Request>,
  ): Promise<Response> {
    const { messages, message } = await etcd.grpc(rpc.path, rpc.request.encode(request));
    return rpc.response.decode(messages[0] ?? expect.fail(message));
  }

  /** Sends a request over gRPC and through the gateway, and expects equivalent responses. */
  async function expectSameResponse<Request extends object, Response extends object>(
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
    const grpcResponse = rpc.response.decode(bytes);
    const jsonResponse = readJson(rpc.response, gateway.text);
    expect(withoutVolatileFields(rpc.response, jsonResponse)).toEqual(
      withoutVolatileFields(rpc.response, grpcResponse),
    );
    expect(normalizeJson(writeJson(rpc.response, jsonResponse as Sparse<Response>))).toBe(
      normalizeJson(gateway.text),
    );
    expect(rpc.response.encode(grpcResponse as Sparse<Response>)).toEqual(bytes);
    return grpcResponse;
  }

  it('responds to writes identically over gRPC and JSON', async () => {
    const kv = { key: 'a\u00ff\u0000', value: 'x'.repeat(300), prevKv: true };
    await expectSameResponse(rpcs.put, kv);
    await expectSameResponse(rpcs.put, { ...kv, value: '', lease: -5n });
    await expectSameResponse(rpcs.put, { key: 'b' });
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
    expect(await expectSameResponse(rpcs.txn, txn)).toMatchObject({ succeeded: true });
    await expectSameResponse(rpcs.txn, { success: [{}] });
    await expectSameResponse(rpcs.deleteRange, { key: 'x', rangeEnd: 'z', prevKv: true });
    await expectSameResponse(rpcs.compact, { revision: 999 });
  });

  it('responds to arbitrary ranges identically over gRPC and JSON', async () => {
    for (const key of ['k1', 'k2', 'k3'])
      await expectSameResponse(rpcs.put, { key, value: `${key}\u0080` });
    const requests = arbitraryMessage(rangeRequest).map((request) => ({
      ...request,
      key: 'k',
      rangeEnd: 'l',
      revision: 0,
    }));
    await fc.assert(
      fc.property(requests, async (request) => {
        await expectSameResponse(rpcs.range, request);
      }),
    );
  });

  it('responds to lease and member calls identically over gRPC and JSON', async () => {
    const id = -7n;
    expect(await callGrpc(rpcs.leaseGrant, { id, ttl: 5_000 })).toMatchObject({ id, ttl: 5_000 });
    await expectSameResponse(rpcs.leaseGrant, { id });
    await expectSameResponse(rpcs.put, { key: 'leased', lease: id });
    expect(await expectSameResponse(rpcs.leaseLeases, {})).toMatchObject({ leases: [{ id }] });
    const timeToLive = await callGrpc(rpcs.leaseTimeToLive, { id, keys: true });
    expect(timeToLive).toMatchObject({ id, grantedTtl: 5_000, keys: ['leased'] });
    await expectSameResponse(rpcs.leaseTimeToLive, { id: 3n });
    await expectSameResponse(rpcs.memberList, {});
    await expectSameResponse(rpcs.memberRemove, { id: 2n ** 64n - 1n });
    await expectSameResponse(rpcs.status, {});
    await expectSameResponse(rpcs.moveLeader, { targetId: 1n });
  });

  it('responds to alarm and auth calls identically over gRPC and JSON', async () => {
    const alarm = { memberId: 3n, alarm: 2 };
    expect(await callGrpc(rpcs.alarm, { ...alarm, action: 1 })).toMatchObject({ alarms: [alarm] });
    await expectSameResponse(rpcs.alarm, { action: 0 });
    expect(await callGrpc(rpcs.alarm, { ...alarm, action: 2 })).toMatchObject({ alarms: [alarm] });
    await callGrpc(rpcs.userAdd, { name: 'ü', options: { noPassword: true } });
    await expectSameResponse(rpcs.userList, {});
    await callGrpc(rpcs.roleAdd, { name: 'r' });
    await callGrpc(rpcs.roleGrantPermission, {
      name: 'r',
      perm: { permType: 2, key: 'a', rangeEnd: 'b' },
    });
    await callGrpc(rpcs.userGrantRole, { user: 'ü', role: 'r' });
    expect(await expectSameResponse(rpcs.roleGet, { role: 'r' })).toMatchObject({
      perm: [{ permType: 2, key: 'a' }],
    });
    expect(await expectSameResponse(rpcs.userGet, { name: 'ü' })).toMatchObject({ roles: ['r'] });
    await callGrpc(rpcs.roleRevokePermission, { role: 'r', key: 'a', rangeEnd: 'b' });
    await callGrpc(rpcs.userChangePassword, { name: 'ü', password: 'x' });
    await callGrpc(rpcs.userRevokeRole, { name: 'ü', role: 'r' });
    await callGrpc(rpcs.roleDelete, { role: 'r' });
    await expectSameResponse(rpcs.roleDelete, { role: 'r' });
    await callGrpc(rpcs.userDelete, { name: 'ü' });
    await expectSameResponse(rpcs.authenticate, { name: 'ü', password: 'x' });
    await expectSameResponse(rpcs.authEnable, {});
  });

  it('reports the same errors for malformed protobuf', async () => {
    const tags = [0x0a, 0x12, 0x18, 0x20, 0x7b, 0x7c, 0x1c, 0x00, 0x0d, 0x85, 0x01, 0xff];
    const byte = fc.oneof(fc.constantFrom(...tags), fc.nat(4), fc.nat(255));
    const errorPrefix = 'grpc: error unmarshalling request: ';
    await fc.assert(
      fc.property(fc.array(byte, { maxLength: 14 }), async (byteValues) => {
        const bytes = Buffer.from(byteValues);
        const { status, message } = await etcd.grpc(rpcs.range.path, bytes);
        const etcdError = status === 13 ? message.slice(errorPrefix.length) : '';
        expect(decodeErrorMessage(rangeRequest, bytes)).toBe(etcdError);
      }),
      { numRuns: 300 },
    );
  });
});

const volatileFields = new Set([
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
function normalizeJson(json: string): string {
  return JSON.stringify(JSON.parse(json));
}

/** Omits the fields that change between two identical calls. */
function withoutVolatileFields<T extends object>(type: MessageType<T>, message: T): unknown {
  const json = writeJson(type, message as Sparse<T>);
  return JSON.parse(json, (name, value: unknown) => (volatileFields.has(name) ? undefined : value));
}

function decodeErrorMessage<T extends object>(type: MessageType<T>, bytes: Buffer): string {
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
