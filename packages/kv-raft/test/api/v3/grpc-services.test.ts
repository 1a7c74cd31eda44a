// gRPC calls with malformed or missing request messages.
import type { RpcName } from '@corral/v3-protocol';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { sharedMember } from '../../support/member.js';
import { CallFailure, V3Client } from '../../support/api/v3-client.js';

const member = sharedMember(['--enable-v3']);
let client: V3Client;
beforeAll(() => {
  client = new V3Client(member.url);
});
afterAll(() => client[Symbol.dispose]());

/** Sends only these bytes, and returns the error that the call ends with. */
async function sendRawRequest(name: RpcName, bytes: string): Promise<unknown> {
  const stream = client.open(name);
  stream.raw.end(Buffer.from(bytes, 'latin1'));
  return stream.next().catch((error: unknown) => error);
}

it.each([
  ['range', 'grpc: error unmarshalling request: unexpected EOF'],
  ['watch', 'grpc: failed to unmarshal the received message: unexpected EOF'],
] as const)('reports why it cannot decode a %s request', async (name, message) => {
  const truncated = '\0\0\0\0\x03\n\x05a';

  expect(await sendRawRequest(name, truncated)).toEqual(new CallFailure(13, message));
});

it('fails a server-streaming call that sends no request', async () => {
  const message =
    'cardinality violation: received no request message from non-client-streaming RPC';

  expect(await sendRawRequest('snapshot', '')).toEqual(new CallFailure(13, message));
});
