// Tests the order of HTTP/2 frames when a fault ends a call while other frames are in flight.
import { EventEmitter } from 'node:events';
import { rpcs } from '@corral/etcd3';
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
import { Disguise } from '../src/etcd/calls/disguise.js';
import { beginLink } from '../src/etcd/links/begin-link.js';
import type { Pair } from '../src/etcd/links/pair.js';
import { EtcdRun } from '../src/etcd/run/run.js';
import { Store } from '../src/etcd/run/store.js';
import { outageMs } from '../src/index.js';
import type { FailureKind } from '../src/index.js';

const settings = buildFrame(frameType.settings, 0, 0, Buffer.alloc(0));

/**
 * Starts a relay whose client sends `Get a` without waiting for the member's SETTINGS. `toClient`
 * collects the types of the frames sent to the client, and `end` when the connection is closed.
 */
function askedAtOnce(kind: FailureKind, metadata: readonly [string, string][] = []) {
  const [client, member] = [new EventEmitter(), new EventEmitter()];
  const toClient: (number | 'end')[] = [];
  const send = (to: EventEmitter, bytes: Buffer): void => {
    for (let at = 0; to === client && at < bytes.length; at += 9 + bytes.readUIntBE(at, 3)) {
      toClient.push(bytes.readUInt8(at + 3));
    }
  };
  const end = (): number => toClient.push('end');
  const pair = { client, member, send, end, onGone: () => undefined } as unknown as Pair;
  const store = new Store(
    () => [],
    () => Promise.resolve(),
  );
  const clock = new ManualClock();
  const run = new EtcdRun(clock, store, { failure: { name: 'Get a', count: 1, kind } });
  beginLink(pair, run, new Disguise());
  const message = frameMessage(rpcs.range.request.encode({ key: 'a' }));
  const head = headersOf([[':path', rpcs.range.path], ...metadata]);
  client.emit(
    'data',
    Buffer.concat([clientPreface, head, buildFrame(frameType.data, 1, 1, message)]),
  );
  return { client, member, toClient, clock };
}

function headersOf(fields: readonly [string, string][]): Buffer {
  const [frame] = headerFrames(fields);
  frame![8] = 1;
  return frame!;
}

it.each([
  ['refused', frameType.headers],
  ['no-leader', frameType.headers],
  ['unavailable', 'end'],
] as const)(
  "delays the %s error for a first request until after the member's SETTINGS",
  (kind, last) => {
    const { member, toClient } = askedAtOnce(kind, [['hasleader', 'true']]);
    const early = [...toClient];

    member.emit('data', settings);

    expect(early).toEqual([]);
    expect(toClient[0]).toBe(frameType.settings);
    expect(toClient).toContain(frameType.headers);
    expect(toClient.at(-1)).toBe(last);
  },
);

it("drops the member's frames for a call that a fault has failed", () => {
  const { client, member, toClient } = askedAtOnce('refused');
  member.emit('data', settings);
  const atFirst = toClient.splice(0);

  client.emit('data', uint32Frame(frameType.reset, 1, 8));
  member.emit('data', headersOf([['grpc-status', '1']]));

  expect(atFirst).toContain(frameType.headers);
  expect(toClient).toEqual([]);
});

it('does not end a held call again after the member has reset it', async () => {
  const { member, toClient, clock } = askedAtOnce('no-leader');

  member.emit('data', Buffer.concat([settings, uint32Frame(frameType.reset, 1, 8)]));
  await clock.advance(outageMs);

  expect(toClient).toEqual([frameType.settings, frameType.reset, frameType.windowUpdate]);
});
