// Encodes v3 responses as protobuf. For a large response, the size is computed in steps that let
// other work run, and the bytes are generated as they are sent.
import { rpcs } from '@corral/v3-protocol';
import type { LongMessage, MessageType, Sparse, WatchResponse } from '@corral/v3-protocol';
import type { Scheduler } from './machine/scheduler.js';

export type EncodedMessage = Uint8Array | LongMessage;
type WaitingClient = Parameters<Scheduler['run']>[1];
type EncodedEvents = { readonly revision: number; readonly term: number; readonly bytes: Buffer };

const { response: watchResponse } = rpcs.watch;
const encodedWatchIds = new Map<number, Buffer>();
const cachedWatchIdsMax = 1_000;
const encodedEventsCache = new WeakMap<object, EncodedEvents>();

export class MessageEncoder {
  readonly #scheduler: Scheduler;

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
  }

  /** Encodes a response for `client`. A large one is returned as a promise. */
  encode<Message extends object>(
    type: MessageType<Message>,
    message: Sparse<Message>,
    client?: WaitingClient,
  ): EncodedMessage | Promise<EncodedMessage> {
    const parts = type.encodeInParts(message);
    return parts === undefined
      ? type.encode(message)
      : this.#scheduler.run<EncodedMessage>(parts, client);
  }

  /**
   * Encodes a watch response. Watchers with the same options share one array of events, so its
   * encoding is cached unless it is large.
   */
  encodeWatchResponse(response: Sparse<WatchResponse>): EncodedMessage | Promise<EncodedMessage> {
    const { header, watchId = 0, events, fragment } = response;
    if (events === undefined || fragment === true) return this.encode(watchResponse, response);
    const revision = header?.revision ?? 0;
    const term = header?.raftTerm ?? 0;
    let cached = encodedEventsCache.get(events);
    if (cached?.revision !== revision || cached.term !== term) {
      const parts = watchResponse.encodeInParts(response);
      if (parts !== undefined) return this.#scheduler.run<EncodedMessage>(parts);
      cached = { revision, term, bytes: watchResponse.encode({ header, events }) };
      encodedEventsCache.set(events, cached);
    }
    // Protobuf fields may appear in any order, so the watch ID can be appended.
    return watchId === 0 ? cached.bytes : Buffer.concat([cached.bytes, encodeWatchId(watchId)]);
  }
}

function encodeWatchId(watchId: number): Buffer {
  const cached = encodedWatchIds.get(watchId);
  if (cached !== undefined) return cached;
  const bytes = watchResponse.encode({ watchId });
  if (encodedWatchIds.size < cachedWatchIdsMax) encodedWatchIds.set(watchId, bytes);
  return bytes;
}
