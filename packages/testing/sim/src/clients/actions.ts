// Translates a client's action into a v2 HTTP request or a store command. Also translates the
// response into an `Outcome` for the linearizability checker.
import type { Action, Outcome, KeyVersion } from '@corral/history-checker';
import type { WriteOutcome } from '@corral/kv-raft/parts';
import type { Command, Event } from '@corral/v2-store';
import type { HttpResponseHead, HttpRequest } from '../network/http.js';

const rejectionReasons: Readonly<Record<number, 'not-found' | 'exists' | 'compare-failed'>> = {
  100: 'not-found',
  101: 'compare-failed',
  105: 'exists',
};

/** Failures that guarantee that the request was not applied. */
const notAppliedCodes: ReadonlySet<string> = new Set([
  'E_RAFT_NO_LEADER',
  'E_RAFT_TOO_MANY_REQUESTS',
  'E_RAFT_REMOVED',
  'E_DISK_FULL',
]);

/** The simulation's keys and values need no URL escaping. */
export function toHttpRequest(key: string, action: Action): HttpRequest {
  const path = `/v2/keys/${key}`;
  const condition = toConditionQuery(action);
  const url = condition === undefined ? path : `${path}?${condition}`;
  if (action.kind === 'get') return { method: 'GET', url };
  if (!('value' in action)) return { method: 'DELETE', url };
  return { method: 'PUT', url, body: `value=${action.value}` };
}

function toConditionQuery(action: Action): string | undefined {
  if (action.kind === 'get') return action.quorum ? 'quorum=true' : undefined;
  if (action.kind === 'create' || action.kind === 'update') {
    return `prevExist=${action.kind === 'update'}`;
  }
  if (!('previous' in action)) return undefined;
  const { value, modifiedIndex = 0 } = action.previous;
  return value === undefined ? `prevIndex=${modifiedIndex}` : `prevValue=${value}`;
}

export function parseHttpOutcome(
  action: Action,
  { status, headers }: HttpResponseHead,
  body: string,
): Outcome {
  const parsed = JSON.parse(body) as Partial<{
    node: KeyVersion;
    prevNode: KeyVersion;
    errorCode: number;
  }>;
  const index = Number(headers.get('x-etcd-index'));
  if (status < 300) {
    const versions = { node: toKeyVersion(parsed.node), previous: toKeyVersion(parsed.prevNode) };
    return action.kind === 'get' ? { kind: 'ok', ...versions, index } : { kind: 'ok', ...versions };
  }
  const reason = rejectionReasons[parsed.errorCode ?? 0];
  if (reason !== undefined) {
    // For a read, "key not found" is a valid result.
    if (action.kind === 'get') return { kind: 'ok', node: undefined, previous: undefined, index };
    return { kind: 'refused', reason, index };
  }
  // Status 503 means that the server did not accept the request.
  return { kind: status === 503 ? 'not-taken' : 'unknown' };
}

export function toStoreCommand(path: string, action: Exclude<Action, { kind: 'get' }>): Command {
  const content = { path, dir: false, expiration: undefined, refresh: false };
  switch (action.kind) {
    case 'set':
    case 'update':
      return { ...content, kind: action.kind, value: action.value };
    case 'create':
      return { ...content, kind: 'create', value: action.value, unique: false };
    case 'delete':
      return { kind: 'delete', path, dir: false, recursive: false };
    case 'compareAndSwap':
    case 'compareAndDelete': {
      const { value: prevValue, modifiedIndex: prevIndex = 0 } = action.previous;
      if (action.kind === 'compareAndDelete')
        return { kind: action.kind, path, prevValue, prevIndex };
      return { ...content, kind: action.kind, value: action.value, prevValue, prevIndex };
    }
    default:
      return action satisfies never;
  }
}

export function toOutcome(outcome: WriteOutcome): Outcome {
  if (outcome.ok) {
    const { node, prevNode } = outcome.event;
    return { kind: 'ok', node: toKeyVersion(node), previous: toKeyVersion(prevNode) };
  }
  if ('failure' in outcome)
    return { kind: notAppliedCodes.has(outcome.failure) ? 'not-taken' : 'unknown' };
  const reason = rejectionReasons[outcome.error.code];
  if (reason === undefined) return { kind: 'unknown' };
  return { kind: 'refused', reason, index: outcome.error.index };
}

function toKeyVersion(node: KeyVersion | Event['prevNode']): KeyVersion | undefined {
  if (node?.value === undefined) return undefined;
  const { value, modifiedIndex, createdIndex } = node;
  return { value, modifiedIndex, createdIndex };
}
