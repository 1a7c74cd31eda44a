// What the audited v2 clients share, and how they send and verify a request. They use plain HTTP, because the
// client library would hide a malformed response, and has no streaming watches.
import { HttpTransport, parseJson } from '@corral/etcd-client';
import type { HttpRequest } from '@corral/etcd-client';
import { systemClock } from '@corral/kit';
import type { StoreAddress } from '../workload/options.js';
import { AuditContext } from './context.js';
import type { AuditOptions } from './context.js';
import { describeChange, describeEntry, findDifference, toDigest } from './ledger.js';
import type { Change, Entry } from './ledger.js';

type V2Node = {
  readonly key?: string;
  readonly value?: string;
  readonly dir?: boolean;
  readonly nodes?: readonly V2Node[];
  readonly createdIndex?: number;
  readonly modifiedIndex?: number;
};

export type V2Body = {
  readonly action?: string;
  readonly node?: V2Node;
  readonly prevNode?: V2Node;
};

/** The response of a request that the store has evaluated. `body` is undefined if the key does not exist. */
type V2Response = { readonly index: number; readonly body: V2Body | undefined };

/** Expiry follows the leader's wall clock, which may drift a little against this process's monotonic clock. */
export const clockSlackMs = 100;

export class V2Context extends AuditContext {
  readonly transport = new HttpTransport();
  /** For each value that was written with a TTL, the time before which it must not expire. */
  readonly earliestExpiries = new Map<string, number>();

  constructor(options: AuditOptions, signal: AbortSignal) {
    super(options, signal);
    signal.addEventListener('abort', () => this.transport.close());
  }

  /** Returns undefined if the request has failed. `path` is a key with an optional query. */
  async send(
    { name, url }: StoreAddress,
    { method, path, ...others }: Pick<HttpRequest, 'method' | 'path' | 'body' | 'timeoutMs'>,
  ): Promise<V2Response | undefined> {
    const request = { ...others, method, path: `/v2/keys${path}`, signal: this.signal };
    const result = await this.transport.exchange(url, request);
    if (!result.ok || ![200, 201, 404].includes(result.answer.status)) return undefined;
    const { status, headers, body: text } = result.answer;
    const index = Number(headers['x-etcd-index']);
    const body: V2Body | undefined = parseJson(text);
    if (body !== undefined && Number.isInteger(index))
      return { index, body: status === 404 ? undefined : body };
    if (status !== 404)
      this.report(
        `a v2 ${method} of ${path} via ${name} got a malformed response: ${text.slice(0, 80)}`,
      );
    return undefined;
  }

  /** Returns whether the request has succeeded. */
  async restartLedger(node: StoreAddress, timeoutMs: number): Promise<boolean> {
    const path = `${this.options.directory}?quorum=true&recursive=true`;
    const response = await this.send(node, { method: 'GET', path, timeoutMs });
    if (response !== undefined)
      this.ledger.restart(response.index, listEntries(response.body?.node));
    return response !== undefined;
  }

  /** Reads a key, or all keys below it. Returns the member's index, or undefined if the request has failed. */
  async read(
    node: StoreAddress,
    key: string,
    { query, timeoutMs }: { readonly query: string; readonly timeoutMs: number },
  ): Promise<number | undefined> {
    const { ledger } = this;
    const newestBefore = ledger.newest;
    const response = await this.send(node, { method: 'GET', path: `${key}${query}`, timeoutMs });
    if (response === undefined) return undefined;
    const { index, body } = response;
    const request = `a v2 read of ${key}${query} via ${node.name}`;
    if (query.includes('quorum')) this.requireRevision(request, index, newestBefore);
    const actual = listEntries(body?.node).map(describeEntry).sort();
    ledger.expect(index, index, () => {
      const expected = [...ledger.getState(index).values()].filter((entry) =>
        isBelow(entry.key, key),
      );
      const difference = findDifference(actual, expected.map(describeEntry).sort());
      return difference && `${request}, served at index ${index}, returned ${difference}`;
    });
    return index;
  }

  /** Sets a key, or without `value` deletes a key or directory. Returns like `read`. */
  async write(
    node: StoreAddress,
    key: string,
    {
      value,
      ttl,
      timeoutMs,
    }: { readonly value?: string; readonly ttl?: number | undefined; readonly timeoutMs: number },
  ): Promise<number | undefined> {
    const { ledger } = this;
    const newestBefore = ledger.newest;
    if (value !== undefined && ttl !== undefined)
      this.earliestExpiries.set(toDigest(value), systemClock.now() + 1_000 * ttl - clockSlackMs);
    const response = await this.send(
      node,
      value === undefined
        ? { method: 'DELETE', path: `${key}?recursive=true`, timeoutMs }
        : {
            method: 'PUT',
            path: key,
            body: `value=${value}${ttl === undefined ? '' : `&ttl=${ttl}`}`,
            timeoutMs,
          },
    );
    if (response?.body === undefined) return response?.index;
    const change = toV2Change(response.body);
    const { revision } = change;
    const request = `a v2 write of ${key} via ${node.name}`;
    this.requireRevision(request, revision, newestBefore);
    if (revision === newestBefore) this.report(`${request} reused the index of an earlier write`);
    const describe = (item: Change): readonly string[] => [
      describeChange(item),
      `the previous version ${item.previous === undefined ? 'none' : describeEntry(item.previous)}`,
    ];
    if (change.key !== key || change.entry?.value !== (value && toDigest(value)))
      this.report(`${request} returned ${describeChange(change)}, which it had not requested`);
    ledger.expect(revision - 1, revision, () => {
      const reported = ledger.listChanges(revision, revision).flatMap(describe);
      const difference = findDifference(reported, describe(change));
      return difference && `${request} was acknowledged, but a watch reported ${difference}`;
    });
    return revision;
  }
}

export function isBelow(key: string, directory: string): boolean {
  return `${key}/`.startsWith(`${directory}/`);
}

export function toV2Change({ action, node = {}, prevNode }: V2Body): Change {
  return {
    revision: node.modifiedIndex ?? 0,
    key: node.key ?? '',
    entry: action === 'set' ? listEntries(node)[0] : undefined,
    previous: listEntries(prevNode)[0],
  };
}

function listEntries(node: V2Node | undefined): readonly Entry[] {
  if (node === undefined || node.dir === true) return node?.nodes?.flatMap(listEntries) ?? [];
  const { key = '', value = '', createdIndex = 0, modifiedIndex = 0 } = node;
  const revisions = { createRevision: createdIndex, modRevision: modifiedIndex };
  return [{ key, value: toDigest(value), ...revisions, version: 0, lease: 0n }];
}
