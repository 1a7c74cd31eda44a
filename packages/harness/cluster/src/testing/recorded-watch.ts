// One watch stream at one node, with everything that it has received. It never reconnects and filters
// nothing, so a test sees the gaps and duplicates that a client library would hide.
import { createInterface } from 'node:readline';
import { toNodeName } from '@corral/check';
import type { ApiName, NodeRef } from '@corral/check';
import { openRawRequest, readResponse } from '@corral/etcd-client/testing';
import { ClusterError, PollTimeoutError, errorMessage, poll, systemClock } from '@corral/kit';
import type { Cluster } from '../client/cluster.js';
import { connectGrpc, getClientUrl } from './node-connections.js';

export type RecordedWatchOptions = {
  readonly api: ApiName;
  /** Watches all keys below this path, which has a leading slash and no trailing one. */
  readonly directory: string;
  /** The first revision (v3) or index (v2). By default, the watch starts after the member's current one. */
  readonly from?: number;
  /** Asks a v3 member to end the stream when it has no leader. */
  readonly requiresLeader?: boolean;
};

export type RecordedEvent = {
  /** `put` or `delete` in v3. In v2, the action, such as `set` or `expire`. */
  readonly type: string;
  /** Relative to the watched directory. */
  readonly key: string;
  readonly value: string | undefined;
  /** The revision (v3) or index (v2) of the change. */
  readonly revision: number;
};

/** A v3 member's promise that it has sent all events up to `revision`. */
export type RecordedProgress = {
  readonly revision: number;
  /** The number of events that the watch had received by then. */
  readonly eventCount: number;
};

const timeoutMs = 30_000;

export class RecordedWatch implements Disposable {
  readonly events: RecordedEvent[] = [];
  readonly progress: RecordedProgress[] = [];
  /** Why the node rejected or ended the watch. Undefined while the watch is open. */
  endReason: string | undefined;
  readonly #description: string;
  #close = (): void => undefined;
  #requestProgress: (() => void) | undefined;

  private constructor(description: string) {
    this.#description = description;
  }

  /** Resolves when the node has accepted or rejected the watch. Dispose of it with `using`. */
  static async open(
    cluster: Cluster,
    target: NodeRef,
    options: RecordedWatchOptions,
  ): Promise<RecordedWatch> {
    const node = toNodeName(target);
    const watch = new RecordedWatch(`the ${options.api} watch at ${node}`);
    await (options.api === 'v2'
      ? watch.#openV2(cluster, node, options)
      : watch.#openV3(cluster, node, options));
    return watch;
  }

  /**
   * The values of the events. A write that its client repeated counts once, because it has a new
   * revision. An event that the node sent twice counts twice.
   */
  get values(): readonly (string | undefined)[] {
    return this.events
      .filter(({ key, value, revision }, i) => {
        const previous = this.events[i - 1];
        return !(previous?.key === key && previous.value === value && previous.revision < revision);
      })
      .map(({ value }) => value);
  }

  /** Returns the first event that has this value, or these fields. Rejects if the watch ends without one. */
  waitForEvent(match: string | Partial<RecordedEvent>): Promise<RecordedEvent> {
    const fields = Object.entries(typeof match === 'string' ? { value: match } : match);
    return this.#waitFor(`the event ${JSON.stringify(match)}`, () =>
      this.events.find((event) =>
        fields.every(([name, value]) => event[name as keyof RecordedEvent] === value),
      ),
    );
  }

  /** Waits until the watch ends, and returns `endReason`. */
  waitForEnd(): Promise<string> {
    return this.#waitFor('its end', () => this.endReason);
  }

  /**
   * Requests a progress notification. A member ignores the request while the watch is not up to date. Throws
   * ClusterError E_USAGE in v2.
   */
  requestProgress(): void {
    if (this.#requestProgress === undefined)
      throw new ClusterError('E_USAGE', 'only a v3 watch has progress notifications');
    this.#requestProgress();
  }

  [Symbol.dispose](): void {
    this.#close();
  }

  async #openV2(
    cluster: Cluster,
    node: string,
    { directory, from }: RecordedWatchOptions,
  ): Promise<void> {
    const start = from === undefined ? '' : `&waitIndex=${from}`;
    const path = `/v2/keys${encodeURI(directory)}?wait=true&stream=true&recursive=true${start}`;
    const response = await openRawRequest(await getClientUrl(cluster, node), {
      method: 'GET',
      path,
    });
    if (response.statusCode !== 200) {
      this.endReason = (await readResponse(response)).body.trim();
      return;
    }
    this.#close = () => response.destroy();
    this.#readInBackground(async () => {
      for await (const line of createInterface({ input: response })) {
        const { action, node: changed } = JSON.parse(line) as V2Event;
        const key = changed.key.slice(directory.length + 1);
        this.events.push({
          type: action,
          key,
          value: changed.value,
          revision: changed.modifiedIndex,
        });
      }
    });
  }

  async #openV3(
    cluster: Cluster,
    node: string,
    { directory, from = 0, requiresLeader = false }: RecordedWatchOptions,
  ): Promise<void> {
    const connection = await connectGrpc(cluster, node);
    this.#close = () => connection[Symbol.dispose]();
    const stream = connection.open('watch', requiresLeader ? { hasleader: 'true' } : {});
    this.#requestProgress = () => stream.send({ progressRequest: {} });
    // "0" is the character after "/", so the range from `path/` to `path0` covers all keys in the directory.
    const path = Buffer.from(directory).toString('latin1');
    stream.send({ createRequest: { key: `${path}/`, rangeEnd: `${path}0`, startRevision: from } });
    await new Promise<void>((resolve) => {
      const read = async (): Promise<void> => {
        for (let response = await stream.next(); response; response = await stream.next()) {
          const { header, created, canceled, cancelReason, compactRevision, events } = response;
          if (canceled) throw new Error(cancelReason || `compacted at ${compactRevision}`);
          if (created) resolve();
          else if (events.length === 0)
            this.progress.push({ revision: header?.revision ?? 0, eventCount: this.events.length });
          for (const { type, kv } of events) {
            this.events.push({
              type: type === 1 ? 'delete' : 'put',
              key: decode(kv?.key).slice(directory.length + 1),
              value: type === 1 ? undefined : decode(kv?.value),
              revision: kv?.modRevision ?? 0,
            });
          }
        }
      };
      this.#readInBackground(read, resolve);
    });
  }

  #readInBackground(read: () => Promise<void>, onEnd?: () => void): void {
    void read()
      .then(() => 'the stream ended', errorMessage)
      .then((reason) => {
        this.endReason = reason;
        onEnd?.();
      });
  }

  async #waitFor<T>(what: string, check: () => T | undefined): Promise<T> {
    const createError = (reason: string): ClusterError => {
      const lastEvents = this.events
        .slice(-8)
        .map(({ type, key, value = '', revision }) =>
          [`${revision}:`, type, key, value.slice(0, 20)].join(' ').trim(),
        );
      const received = `Its last events: ${lastEvents.join(', ') || 'none'}`;
      return new ClusterError(
        'E_FAILED',
        `${this.#description} did not reach ${what}: ${reason}. ${received}`,
      );
    };
    const attempt = (): T | undefined => {
      const result = check();
      if (result === undefined && this.endReason !== undefined) throw createError(this.endReason);
      return result;
    };
    return poll(attempt, { clock: systemClock, what, timeoutMs }).catch((error: unknown) => {
      throw error instanceof PollTimeoutError ? createError(`waited ${timeoutMs} ms`) : error;
    });
  }
}

type V2Event = {
  readonly action: string;
  readonly node: { readonly key: string; readonly value?: string; readonly modifiedIndex: number };
};

/**
 * Decodes a bytes field as UTF-8. The gRPC client represents bytes as a string with one character for each
 * byte.
 */
function decode(bytes = ''): string {
  return Buffer.from(bytes, 'latin1').toString();
}
