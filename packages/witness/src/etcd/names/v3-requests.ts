// Builds readable labels for v3 requests from the call, its condition and its keys. Values and
// revisions are omitted.
import type { MessageOf, RpcName, requestOp, txnRequest, compare } from '@corral/etcd3';
import { rpcs } from '@corral/etcd3';
import { Phrase } from '../../names/phrase.js';

export type RequestOf<Name extends RpcName> = MessageOf<(typeof rpcs)[Name]['request']>;
type Operation = MessageOf<typeof requestOp>;
type Txn = MessageOf<typeof txnRequest>;
type Condition = MessageOf<typeof compare>;

/** Returns a label such as `Txn: if queue/0 is unchanged: delete queue/0`. */
export function phraseOf(name: RpcName, request: object): Phrase {
  const label = new Phrase();
  switch (name) {
    case 'range':
      return sayRange(label.say('Get '), request as RequestOf<'range'>);
    case 'put':
      return label.say('Put ').key((request as RequestOf<'put'>).key);
    case 'deleteRange':
      return sayRange(label.say('Delete '), request as RequestOf<'deleteRange'>);
    case 'txn':
      return appendTxn(label.say('Txn: '), request as Txn);
    default:
      return appendOtherCall(label, name, request);
  }
}

type Range = { readonly key: string; readonly rangeEnd: string };

/** Appends a single key, or a description of the range. */
export function sayRange(label: Phrase, { key, rangeEnd }: Range): Phrase {
  if (rangeEnd === '') return label.key(key);
  if (rangeEnd === '\0') {
    return key === '\0' ? label.say('all keys') : label.say('all from ').key(key).say(' on');
  }
  if (rangeEnd === prefixRangeEnd(key)) return label.say('all below ').key(key);
  return label.say('all from ').key(key).say(' to ').key(rangeEnd);
}

/** Returns the first key that sorts after all keys that start with `prefix`. */
function prefixRangeEnd(prefix: string): string {
  const trimmed = prefix.replace(/\u00ff+$/, '');
  return trimmed.slice(0, -1) + String.fromCharCode(trimmed.charCodeAt(trimmed.length - 1) + 1);
}

function appendTxn(label: Phrase, { compare: conditions, success, failure }: Txn): Phrase {
  if (conditions.length > 0) label.say('if ');
  for (const [index, condition] of conditions.entries()) {
    if (index > 0) label.say(' and ');
    appendCondition(label, condition);
  }
  if (conditions.length > 0) label.say(': ');
  appendOperations(label, success);
  if (failure.length > 0) appendOperations(label.say('; else '), failure);
  return label;
}

const targetNames = ['version', 'create revision', 'mod revision', 'value', 'lease'];

function appendCondition(label: Phrase, condition: Condition): void {
  const { result, target } = condition;
  sayRange(label, condition);
  const operand = [condition.version, condition.createRevision, condition.modRevision][target];
  const targetName = targetNames[target] ?? 'state';
  const [isEqual, isGreater, isNotEqual] = [result === 0, result === 1, result === 3];
  if (operand === 0 && isEqual) label.say(' does not exist');
  else if (operand === 0 && (isGreater || isNotEqual)) label.say(' exists');
  else if (target === 0 || target === 2) {
    if (isEqual) label.say(' is unchanged');
    else if (isNotEqual) label.say(' has changed');
    else label.say(` has a ${isGreater ? 'greater' : 'smaller'} ${targetName}`);
  } else if (isEqual) label.say(` has the same ${targetName}`);
  else
    label.say(
      ` has ${isNotEqual ? 'another' : isGreater ? 'a greater' : 'a smaller'} ${targetName}`,
    );
}

function appendOperations(label: Phrase, operations: readonly Operation[]): void {
  if (operations.length === 0) label.say('nothing');
  for (const [index, operation] of operations.entries()) {
    if (index > 0) label.say(', ');
    const { requestRange, requestPut, requestDeleteRange, requestTxn } = operation;
    if (requestRange !== undefined) sayRange(label.say('get '), requestRange);
    if (requestPut !== undefined) label.say('put ').key(requestPut.key);
    if (requestDeleteRange !== undefined) sayRange(label.say('delete '), requestDeleteRange);
    if (requestTxn !== undefined) appendTxn(label.say('('), requestTxn).say(')');
  }
}

/** Appends the RPC's method name and the key, name or lease that the request refers to. */
function appendOtherCall(label: Phrase, name: RpcName, request: object): Phrase {
  label.say(rpcs[name].path.split('/')[2] ?? name);
  const {
    key,
    name: resourceName,
    id,
    leader,
  } = request as {
    readonly key?: string;
    readonly name?: string;
    readonly id?: bigint;
    readonly leader?: { readonly key: string };
  };
  const subject = key ?? resourceName ?? leader?.key;
  if (subject !== undefined) label.say(' ').key(subject);
  else if (name !== 'leaseGrant' && typeof id === 'bigint') label.say(' ').key(leaseText(id));
  return label;
}

/** Formats a lease ID in hexadecimal, as etcdctl prints it and as it appears in lock keys. */
export function leaseText(id: bigint): string {
  return id.toString(16);
}

const readOnlyRpcs: ReadonlySet<RpcName> = new Set<RpcName>([
  ...(['range', 'leaseTimeToLive', 'leaseLeases', 'memberList', 'status', 'hash'] as const),
  ...(['hashKv', 'snapshot', 'authenticate', 'authStatus', 'userGet', 'userList'] as const),
  ...(['roleGet', 'roleList', 'leader', 'observe'] as const),
]);

/** Whether the request leaves the store unchanged. */
export function isRead(name: RpcName, request: object): boolean {
  return name === 'txn' ? isReadTxn(request as Txn) : readOnlyRpcs.has(name);
}

function isReadTxn({ success, failure }: Txn): boolean {
  return [...success, ...failure].every(
    ({ requestRange, requestTxn }) =>
      requestRange !== undefined || (requestTxn !== undefined && isReadTxn(requestTxn)),
  );
}
