// Tests the order of HTTP/2 frames when a fault ends a call while other frames are in flight.
import { EventEmitter } from 'node:events';
import { rpcs } from '@corral/v3-protocol';
import {
  clientPreface,
  buildFrame,
  frameType,
  headerFrames,
  uint32Frame,
} from '@corral/grpc/http2';
import { frameMessage } from '@corral/grpc/messages';
import { ManualClock } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { MemberUrlRewriter } from '../../src/etcd/calls/member-url-rewriter.js';
import { startRelay } from '../../src/etcd/connections/start-relay.js';
import type { ProxiedConnection } from '../../src/etcd/connections/proxied-connection.js';
import { EtcdRun } from '../../src/etcd/injection/etcd-run.js';
import { StoreAdmin } from '../../src/etcd/injection/store-admin.js';
import { outageMs } from '../../src/index.js';
import type { RequestFaultKind } from '../../src/index.js';

const settingsFrame = buildFrame(frameType.settings, 0, 0, Buffer.alloc(0));

/**
 * Starts a relay whose client sends `Get a` without waiting for the member's SETTINGS. `toClient`
 * records the type of each frame sent to the client, and 'end' when the connection closes.
 */
function sendEarlyRequest(kind: RequestFaultKind, metadata: readonly [string, string][] = []) {
  const [client, member] = [new EventEmitter(), new EventEmitter()];
  const toClient: (number | 'end')[] = [];
  const send = (target: EventEmitter, bytes: Buffer): void => {
    for (
      let offset = 0;
      target === client && offset < bytes.length;
      offset += 9 + bytes.readUIntBE(offset, 3)
    ) {
      toClient.push(bytes.readUInt8(offset + 3));
    }
  };
  const end = (): number => toClient.push('end');
  const connection = {
    client,
    member,
    send,
    end,
    onClientClose: () => undefined,
  } as unknown as ProxiedConnection;
  const storeAdmin = new StoreAdmin(
    () => [],
    () => Promise.resolve(),
  );
  const clock = new ManualClock();
  const run = new EtcdRun(clock, storeAdmin, { failure: { name: 'Get a', count: 1, kind } });
  startRelay(connection, run, new MemberUrlRewriter());
  const message = frameMessage(rpcs.range.request.encode({ key: 'a' }));
  const headersFrame = buildHeadersFrame([[':path', rpcs.range.path], ...metadata]);
  client.emit(
    'data',
    Buffer.concat([clientPreface, headersFrame, buildFrame(frameType.data, 1, 1, message)]),
  );
  return { client, member, toClient, clock };
}

function buildHeadersFrame(fields: readonly [string, string][]): Buffer {
  const [frame] = headerFrames(fields);
  frame![8] = 1;
  return frame!;
}

it.each([
  ['refused', frameType.headers],
  ['no-leader', frameType.headers],
  ['unavailable', 'end'],
] as const)(
  "sends the member's SETTINGS to the client before the error of the `%s` fault",
  (kind, lastFrame) => {
    const { member, toClient } = sendEarlyRequest(kind, [['hasleader', 'true']]);
    const framesBeforeSettings = [...toClient];

    member.emit('data', settingsFrame);

    expect(framesBeforeSettings).toEqual([]);
    expect(toClient[0]).toBe(frameType.settings);
    expect(toClient).toContain(frameType.headers);
    expect(toClient.at(-1)).toBe(lastFrame);
  },
);

it("drops the member's frames for a call that a fault has already ended", () => {
  const { client, member, toClient } = sendEarlyRequest('refused');
  member.emit('data', settingsFrame);
  const initialFrames = toClient.splice(0);

  client.emit('data', uint32Frame(frameType.reset, 1, 8));
  member.emit('data', buildHeadersFrame([['grpc-status', '1']]));

  expect(initialFrames).toContain(frameType.headers);
  expect(toClient).toEqual([]);
});

it('does not send an error for a delayed call that the member has reset', async () => {
  const { member, toClient, clock } = sendEarlyRequest('no-leader');

  member.emit('data', Buffer.concat([settingsFrame, uint32Frame(frameType.reset, 1, 8)]));
  await clock.advance(outageMs);

  expect(toClient).toEqual([frameType.settings, frameType.reset, frameType.windowUpdate]);
});
