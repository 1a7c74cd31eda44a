// Builds readable labels for v3 requests from the call, its condition and its keys. Values and
// revisions are omitted.
import type { MessageOf, RpcName, requestOp, txnRequest, compare } from '@corral/v3-protocol';
import { rpcs } from '@corral/v3-protocol';
import { RequestLabel } from '../../requests/request-label.js';

export type RequestOf<Name extends RpcName> = MessageOf<(typeof rpcs)[Name]['request']>;
type Operation = MessageOf<typeof requestOp>;
type Txn = MessageOf<typeof txnRequest>;
type Condition = MessageOf<typeof compare>;

/** Returns a label such as `Txn: if queue/0 is unchanged: delete queue/0`. */
export function labelRequest(name: RpcName, request: object): RequestLabel {
  const label = new RequestLabel();
  switch (name) {
    case 'range':
      return appendRange(label.append('Get '), request as RequestOf<'range'>);
    case 'put':
      return label.append('Put ').appendKey((request as RequestOf<'put'>).key);
    case 'deleteRange':
      return appendRange(label.append('Delete '), request as RequestOf<'deleteRange'>);
    case 'txn':
      return appendTxn(label.append('Txn: '), request as Txn);
    default:
      return appendOtherCall(label, name, request);
  }
}

type Range = { readonly key: string; readonly rangeEnd: string };

export function appendRange(label: RequestLabel, { key, rangeEnd }: Range): RequestLabel {
  if (rangeEnd === '') return label.appendKey(key);
  if (rangeEnd === '\0') {
    return key === '\0'
      ? label.append('all keys')
      : label.append('all from ').appendKey(key).append(' on');
  }
  if (rangeEnd === prefixRangeEnd(key)) return label.append('all below ').appendKey(key);
  return label.append('all from ').appendKey(key).append(' to ').appendKey(rangeEnd);
}

function prefixRangeEnd(prefix: string): string {
  const trimmed = prefix.replace(/\u00ff+$/, '');
  return trimmed.slice(0, -1) + String.fromCharCode(trimmed.charCodeAt(trimmed.length - 1) + 1);
}

function appendTxn(
  label: RequestLabel,
  { compare: conditions, success, failure }: Txn,
): RequestLabel {
  if (conditions.length > 0) label.append('if ');
  for (const [index, condition] of conditions.entries()) {
    if (index > 0) label.append(' and ');
    appendCondition(label, condition);
  }
  if (conditions.length > 0) label.append(': ');
  appendOperations(label, success);
  if (failure.length > 0) appendOperations(label.append('; else '), failure);
  return label;
}

const targetNames = ['version', 'create revision', 'mod revision', 'value', 'lease'];

function appendCondition(label: RequestLabel, condition: Condition): void {
  const { result, target } = condition;
  appendRange(label, condition);
  const operand = [condition.version, condition.createRevision, condition.modRevision][target];
  const targetName = targetNames[target] ?? 'state';
  const [isEqual, isGreater, isNotEqual] = [result === 0, result === 1, result === 3];
  if (operand === 0 && isEqual) label.append(' does not exist');
  else if (operand === 0 && (isGreater || isNotEqual)) label.append(' exists');
  else if (target === 0 || target === 2) {
    if (isEqual) label.append(' is unchanged');
    else if (isNotEqual) label.append(' has changed');
    else label.append(` has a ${isGreater ? 'greater' : 'smaller'} ${targetName}`);
  } else if (isEqual) label.append(` has the same ${targetName}`);
  else
    label.append(
      ` has ${isNotEqual ? 'another' : isGreater ? 'a greater' : 'a smaller'} ${targetName}`,
    );
}

function appendOperations(label: RequestLabel, operations: readonly Operation[]): void {
  if (operations.length === 0) label.append('nothing');
  for (const [index, operation] of operations.entries()) {
    if (index > 0) label.append(', ');
    const { requestRange, requestPut, requestDeleteRange, requestTxn } = operation;
    if (requestRange !== undefined) appendRange(label.append('get '), requestRange);
    if (requestPut !== undefined) label.append('put ').appendKey(requestPut.key);
    if (requestDeleteRange !== undefined) appendRange(label.append('delete '), requestDeleteRange);
    if (requestTxn !== undefined) appendTxn(label.append('('), requestTxn).append(')');
  }
}

function appendOtherCall(label: RequestLabel, name: RpcName, request: object): RequestLabel {
  label.append(rpcs[name].path.split('/')[2] ?? name);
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
  if (subject !== undefined) label.append(' ').appendKey(subject);
  else if (name !== 'leaseGrant' && typeof id === 'bigint')
    label.append(' ').appendKey(formatLeaseId(id));
  return label;
}

/** Formats a lease ID in hexadecimal, the form that etcdctl prints and that lock keys contain. */
export function formatLeaseId(id: bigint): string {
  return id.toString(16);
}

const readOnlyRpcs: ReadonlySet<RpcName> = new Set<RpcName>([
  ...(['range', 'leaseTimeToLive', 'leaseLeases', 'memberList', 'status', 'hash'] as const),
  ...(['hashKv', 'snapshot', 'authenticate', 'authStatus', 'userGet', 'userList'] as const),
  ...(['roleGet', 'roleList', 'leader', 'observe'] as const),
]);

export function isRead(name: RpcName, request: object): boolean {
  return name === 'txn' ? isReadTxn(request as Txn) : readOnlyRpcs.has(name);
}

function isReadTxn({ success, failure }: Txn): boolean {
  return [...success, ...failure].every(
    ({ requestRange, requestTxn }) =>
      requestRange !== undefined || (requestTxn !== undefined && isReadTxn(requestTxn)),
  );
}
