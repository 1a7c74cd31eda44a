// Observes a v2 keys API request and, if it is a watch, its events.
import { tryOrUndefined } from '@corral/kit';
import { singleKeyRange } from '../../requests/key-ranges.js';
import type { KeyRange } from '../../requests/key-ranges.js';
import { summarizeError } from '../requests/v3-responses.js';
import { RequestLabel } from '../../requests/request-label.js';
import type { RequestEntry } from '../../injection/request-entry.js';
import type { FaultAction } from '../../injection/run.js';
import type { EtcdRun } from '../injection/etcd-run.js';
import { digestValue } from '../requests/digest.js';
import { conditionUnmet } from '../requests/request-record.js';
import type { KeyWrite } from '../requests/request-record.js';
import type { RequestType } from '../../requests/types.js';
import { BoundedBody } from './bounded-body.js';
import { LineSplitter } from './exchange.js';
import type { Exchange, RequestHead } from './exchange.js';

type V2Node = {
  readonly key?: string;
  readonly value?: string;
  readonly dir?: boolean;
  /** The node's time to live, in seconds. */
  readonly ttl?: number;
  readonly modifiedIndex?: number;
};

type V2Response = {
  readonly action?: string;
  readonly node?: V2Node;
  readonly errorCode?: number;
  readonly message?: string;
  readonly cause?: string;
};

const keysPath = '/v2/keys';
/** The v2 error codes for a failed precondition on a key's value, index or existence. */
const conditionErrorCodes: ReadonlySet<number> = new Set([101, 105]);

export class V2Exchange implements Exchange {
  readonly rewrite = undefined;
  readonly #head: RequestHead;
  readonly #run: EtcdRun;
  readonly #key: string;
  readonly #body = new BoundedBody();
  readonly #lines = new LineSplitter();
  #entry: RequestEntry | undefined;
  #isWatch = false;
  /** Whether the watch stays open after an event. */
  #isStream = false;
  #hasDeliveredEvent = false;

  constructor(head: RequestHead, run: EtcdRun) {
    this.#head = head;
    this.#run = run;
    this.#key = decodePath(head.url.pathname.slice(keysPath.length + 1));
  }

  onRequest(body: Buffer, isLast: boolean): FaultAction | undefined {
    const { searchParams } = this.#head.url;
    // Track watches even while the run is idle, because the name of each later event includes the
    // name of its watch request.
    if (this.#run.isIdle && searchParams.get('wait') !== 'true') return undefined;
    this.#body.push(body);
    const text = isLast ? this.#body.take() : undefined;
    if (text === undefined) return undefined;
    const form = new URLSearchParams(text);
    const params = new URLSearchParams([...searchParams, ...form]);
    const { method } = this.#head;
    this.#isWatch = method === 'GET' && params.get('wait') === 'true';
    const sort: RequestType = this.#isWatch
      ? 'watch'
      : method === 'GET' || method === 'HEAD'
        ? 'read'
        : 'write';
    const label = this.#createLabel(this.#isWatch ? 'Watch' : method).append(
      describeCondition(params),
    );
    const isLocal = this.#isWatch || (sort === 'read' && params.get('quorum') !== 'true');
    const [entry, faultAction] = this.#run.intercept({
      label,
      sort,
      leaderRequirement: isLocal ? undefined : 'leader',
      source: this.#head,
      isV2: true,
      keys: [this.#keyRange],
    });
    this.#entry = entry;
    if (this.#isWatch) {
      this.#isStream = params.get('stream') === 'true';
      this.#run.details?.startWatch(entry, this.#head.connection, Number(params.get('waitIndex')));
    }
    return faultAction;
  }

  onResponse(
    status: number,
    body: Buffer,
    isLast: boolean,
    headers?: ReadonlyMap<string, string>,
  ): FaultAction | undefined {
    const entry = this.#entry;
    if (entry === undefined) return undefined;
    const { details } = this.#run;
    if (headers !== undefined) details?.onResponse(entry, Number(headers.get('x-etcd-index')));
    if (this.#isWatch && status === 200) entry.answer = 'watching';
    let faultAction: FaultAction | undefined;
    for (const line of this.#lines.read(body, isLast)) {
      const response = parseResponse(line);
      if (this.#isWatch && response.action !== undefined)
        faultAction = this.#onEvent(entry, response) ?? faultAction;
      else entry.answer = summarizeResponse(this.#head.method, response);
      if (entry.sort === 'write' && response.node !== undefined) {
        details?.onResponse(entry, response.node.modifiedIndex);
        details?.onWritten(entry, describeWrites(this.#head.method, response.node));
      }
    }
    if (isLast && this.#isWatch)
      details?.endWatch(entry, this.#isStream || !this.#hasDeliveredEvent);
    const isRead = entry.sort === 'read' && (status === 200 || status === 404);
    if (isLast && isRead) this.#run.onRead(entry, this.#head);
    if (isLast && status < 300) {
      entry.answer ??= 'answered';
      if (entry.sort === 'write') return this.#run.onWritten(entry, [this.#keyRange]);
    }
    if (isLast) this.#run.onSettled(entry);
    return faultAction;
  }

  #onEvent(watch: RequestEntry, { action = '', node }: V2Response): FaultAction | undefined {
    const label = this.#createLabel('Watch').append(`: ${action} `);
    label.appendKey(decodePath(node?.key?.slice(1) ?? ''));
    const [entry, faultAction] = this.#run.intercept({
      label,
      sort: 'event',
      source: this.#head,
      isV2: true,
    });
    this.#run.details?.onEvent(entry, watch, singleKeyRange(getNodeKey(node)), node?.modifiedIndex);
    if (faultAction !== undefined) return faultAction;
    entry.answer = 'delivered';
    this.#hasDeliveredEvent = true;
    return undefined;
  }

  /**
   * The request's key as a range. The `/v2/keys` prefix keeps the range from matching a v3 key, since the two
   * APIs have separate keyspaces.
   */
  get #keyRange(): KeyRange {
    return singleKeyRange(`${keysPath}/${this.#key}`);
  }

  #createLabel(verb: string): RequestLabel {
    return new RequestLabel().append(`${verb} ${keysPath}/`).appendKey(this.#key);
  }
}

/**
 * Lists the changes that a successful v2 write made. Deleting a directory also deletes the keys below it, so
 * those keys are listed as a second change.
 */
function describeWrites(method: string, node: V2Node): readonly KeyWrite[] {
  const key = getNodeKey(node);
  const write = {
    keys: singleKeyRange(key),
    isDelete: method === 'DELETE',
    ...(node.ttl !== undefined && { ttlMs: node.ttl * 1000 }),
  };
  if (node.dir === true) {
    const keysBelow = { from: `${key}/`, to: `${key}0` };
    return write.isDelete ? [write, { keys: keysBelow, isDelete: true }] : [write];
  }
  return [
    write.isDelete ? write : { ...write, digest: digestValue(Buffer.from(node.value ?? '')) },
  ];
}

function getNodeKey({ key = '/' }: V2Node = {}): string {
  return keysPath + Buffer.from(key).toString('latin1');
}

function describeCondition(params: URLSearchParams): string {
  const conditions: string[] = [];
  if (params.has('prevExist')) {
    conditions.push(params.get('prevExist') === 'true' ? 'exists' : 'does not exist');
  }
  if (params.has('prevIndex')) conditions.push('is unchanged');
  if (params.has('prevValue')) conditions.push('has the same value');
  return conditions.length === 0 ? '' : ` if it ${conditions.join(' and ')}`;
}

function summarizeResponse(
  method: string,
  { errorCode, message = '', cause = '' }: V2Response,
): string {
  if (errorCode === undefined) return method === 'GET' ? 'found' : 'taken';
  if (errorCode === 100) return 'no such key';
  return conditionErrorCodes.has(errorCode)
    ? conditionUnmet
    : summarizeError(`${message} (${cause})`);
}

function decodePath(path: string): string {
  return Buffer.from(tryOrUndefined(() => decodeURIComponent(path)) ?? path).toString('latin1');
}

function parseResponse(line: string): V2Response {
  return tryOrUndefined(() => JSON.parse(line) as V2Response) ?? { errorCode: 0, message: line };
}
