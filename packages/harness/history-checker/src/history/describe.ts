// Formats operations and versions for violation messages and the HTML timeline.
import type { Action, Operation, Outcome, Precondition, KeyVersion } from './history.js';

/** Returns a description such as `client 3 set "b" via n1 and got index 9`. */
export function describeOperation(operation: Operation): string {
  const via = operation.node === undefined ? '' : ` via ${operation.node}`;
  return `client ${operation.client} ${describeAction(operation)}${via} and ${describeOutcome(operation)}`;
}

/** Describes the request in the past tense, such as `set "b"`. */
export function describeAction({ action }: Operation): string {
  switch (action.kind) {
    case 'get':
      return action.quorum ? 'read' : 'read without quorum';
    case 'set':
      return `set ${quote(action.value)}`;
    case 'create':
      return `created ${quote(action.value)}`;
    case 'update':
      return `updated to ${quote(action.value)}`;
    case 'compareAndSwap':
      return `swapped ${describePrecondition(action.previous)} for ${quote(action.value)}`;
    case 'delete':
      return 'deleted';
    case 'compareAndDelete':
      return `deleted if ${describePrecondition(action.previous)}`;
    default:
      action satisfies never;
      return '';
  }
}

/** Describes the response, such as `got "b" (index 9)`. */
export function describeOutcome(operation: Operation): string {
  const { action, outcome } = operation;
  switch (outcome.kind) {
    case 'ok': {
      if (action.kind === 'get') return `got ${describeVersion(outcome.node)}`;
      const index = writtenIndex(operation);
      return index === 0 ? 'succeeded' : `got index ${index}`;
    }
    case 'refused': {
      const indexSuffix = outcome.index === undefined ? '' : ` at index ${outcome.index}`;
      return `was refused${indexSuffix}: ${rejectionMessages[outcome.reason]}`;
    }
    case 'not-taken':
      return 'failed with no effect';
    case 'unknown':
      return 'got no response';
    default:
      outcome satisfies never;
      return '';
  }
}

/** Returns a description such as `"b" (index 9)` or `absent`. */
export function describeVersion(version: KeyVersion | undefined): string {
  if (version === undefined) return 'absent';
  const index = version.modifiedIndex === 0 ? '' : ` (index ${version.modifiedIndex})`;
  return `${quote(version.value)}${index}`;
}

/**
 * Returns the index at which a successful write took effect. Returns 0 for any other operation, or
 * if the response has no index.
 */
export function writtenIndex({ action, outcome }: Operation): number {
  if (action.kind === 'get' || outcome.kind !== 'ok') return 0;
  return (outcome.node?.modifiedIndex ?? 0) || (outcome.index ?? 0);
}

/** Returns the highest store index in the operation's response, or 0 if there is none. */
export function observedIndex({ outcome }: Operation): number {
  if (outcome.kind === 'refused') return outcome.index ?? 0;
  if (outcome.kind !== 'ok') return 0;
  return Math.max(outcome.node?.modifiedIndex ?? 0, outcome.index ?? 0);
}

const rejectionMessages = {
  'not-found': 'key not found',
  exists: 'key exists',
  'compare-failed': 'compare failed',
} as const;

function describePrecondition(previous: Precondition): string {
  const { value, modifiedIndex } = previous;
  const parts = [
    ...(value === undefined ? [] : [quote(value)]),
    ...(modifiedIndex === undefined ? [] : [`index ${modifiedIndex}`]),
  ];
  return parts.join(' at ');
}

/** Quotes a value on one line, truncated to 40 characters. */
function quote(value: string): string {
  return JSON.stringify(value.length > 40 ? `${value.slice(0, 37)}...` : value);
}

/** A short label for a timeline bar, such as `set "b" · 9` or `read · absent`. The number is the index. */
export function formatLabel({ action, outcome }: Operation): string {
  return `${shortAction(action)} · ${shortOutcome(action, outcome)}`;
}

function shortAction(action: Action): string {
  switch (action.kind) {
    case 'get':
      return action.quorum ? 'read' : 'local read';
    case 'set':
    case 'create':
    case 'update':
      return `${action.kind} ${quoteShort(action.value)}`;
    case 'compareAndSwap':
      return `swap ${shortPrecondition(action.previous)}→${quoteShort(action.value)}`;
    case 'delete':
      return 'delete';
    case 'compareAndDelete':
      return `delete if ${shortPrecondition(action.previous)}`;
    default:
      return action satisfies never;
  }
}

function shortOutcome(action: Action, outcome: Outcome): string {
  if (outcome.kind === 'unknown') return 'no response';
  if (outcome.kind === 'not-taken') return 'no effect';
  if (outcome.kind === 'refused') {
    return action.kind === 'get' ? 'absent' : rejectionMessages[outcome.reason];
  }
  const { node, index = 0 } = outcome;
  const storeIndex = (node?.modifiedIndex ?? 0) || index;
  if (action.kind !== 'get') return storeIndex === 0 ? 'ok' : `${storeIndex}`;
  if (node === undefined) return 'absent';
  return node.modifiedIndex === 0
    ? quoteShort(node.value)
    : `${quoteShort(node.value)} ${node.modifiedIndex}`;
}

function shortPrecondition({ value, modifiedIndex }: Precondition): string {
  return value === undefined ? `${modifiedIndex ?? 0}` : quoteShort(value);
}

function quoteShort(value: string): string {
  return JSON.stringify(value.length > 14 ? `${value.slice(0, 12)}…` : value);
}

export function versionAfter(
  { action, outcome }: Operation,
  before: KeyVersion | undefined,
): KeyVersion | undefined {
  if (action.kind === 'get' || outcome.kind === 'refused') return before;
  if (!('value' in action)) return undefined;
  if (outcome.kind === 'ok' && outcome.node !== undefined) return outcome.node;
  return { value: action.value, modifiedIndex: 0, createdIndex: 0 };
}
