// Frames that cross each other when a call has just been failed.
import { EventEmitter } from 'node:events';
import { rpcs } from '@corral/etcd3';
import { clientPreface, frameOf, frameType, headerFrames, numberFrame } from '@corral/grpc/http2';
import { systemClock } from '@corral/kit';
import { expect, it } from 'vitest';
import { Disguise } from '../src/etcd/calls/disguise.js';
import { Http2Link } from '../src/etcd/links/http2-link.js';
import { framed } from '@corral/grpc/messages';
import type { Pair } from '../src/etcd/links/pair.js';
import { EtcdRun } from '../src/etcd/run/run.js';
import { Store } from '../src/etcd/run/store.js';

it('what a member sends of a call that was failed never reaches the client', () => {
  const [client, member] = [new EventEmitter(), new EventEmitter()];
  const toClient: number[] = [];
  const send = (to: EventEmitter, bytes: Uint8Array): void => {
    if (to === client) toClient.push(bytes[3] ?? -1);
  };
  const pair = { client, member, send, destroy: () => undefined } as unknown as Pair;
  const failure = { name: 'Put a', count: 1, kind: 'refused' } as const;
  const run = new EtcdRun(
    systemClock,
    new Store(
      () => [],
      () => Promise.resolve(),
    ),
    { failure },
  );
  new Http2Link(pair, run, new Disguise([], []));
  const [head] = headerFrames([[':path', rpcs.put.path]]);
  const message = framed(rpcs.put.request.encode({ key: 'a' }));
  const [trailers] = headerFrames([['grpc-status', '1']]);
  for (const frame of [head!, trailers!]) frame[8] = 1;

  client.emit('data', Buffer.concat([clientPreface, head!]));
  client.emit('data', frameOf(frameType.data, 1, 1, message));
  const atFirst = toClient.splice(0);
  client.emit('data', numberFrame(frameType.reset, 1, 8));
  member.emit('data', trailers);

  expect(atFirst.length).toBe(1);
  expect(toClient).toEqual([]);
});
