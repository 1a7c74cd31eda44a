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
  const phrase = new Phrase();
  switch (name) {
    case 'range':
      return sayRange(phrase.say('Get '), request as RequestOf<'range'>);
    case 'put':
      return phrase.say('Put ').key((request as RequestOf<'put'>).key);
    case 'deleteRange':
      return sayRange(phrase.say('Delete '), request as RequestOf<'deleteRange'>);
    case 'txn':
      return sayTxn(phrase.say('Txn: '), request as Txn);
    default:
      return sayOther(phrase, name, request);
  }
}

type Range = { readonly key: string; readonly rangeEnd: string };

/** Appends a single key, or a description of the range. */
export function sayRange(phrase: Phrase, { key, rangeEnd }: Range): Phrase {
  if (rangeEnd === '') return phrase.key(key);
  if (rangeEnd === '\0') {
    return key === '\0' ? phrase.say('all keys') : phrase.say('all from ').key(key).say(' on');
  }
  if (rangeEnd === endOfPrefix(key)) return phrase.say('all below ').key(key);
  return phrase.say('all from ').key(key).say(' to ').key(rangeEnd);
}

/** Returns the first key that sorts after all keys that start with `prefix`. */
function endOfPrefix(prefix: string): string {
  const short = prefix.replace(/\u00ff+$/, '');
  return short.slice(0, -1) + String.fromCharCode(short.charCodeAt(short.length - 1) + 1);
}

function sayTxn(phrase: Phrase, { compare: conditions, success, failure }: Txn): Phrase {
  if (conditions.length > 0) phrase.say('if ');
  for (const [index, condition] of conditions.entries()) {
    if (index > 0) phrase.say(' and ');
    sayCondition(phrase, condition);
  }
  if (conditions.length > 0) phrase.say(': ');
  sayOperations(phrase, success);
  if (failure.length > 0) sayOperations(phrase.say('; else '), failure);
  return phrase;
}

const targets = ['version', 'create revision', 'mod revision', 'value', 'lease'];

function sayCondition(phrase: Phrase, condition: Condition): void {
  const { result, target } = condition;
  sayRange(phrase, condition);
  const given = [condition.version, condition.createRevision, condition.modRevision][target];
  const what = targets[target] ?? 'state';
  const [isEqual, isGreater, isOther] = [result === 0, result === 1, result === 3];
  if (given === 0 && isEqual) phrase.say(' does not exist');
  else if (given === 0 && (isGreater || isOther)) phrase.say(' exists');
  else if (target === 0 || target === 2) {
    if (isEqual) phrase.say(' is unchanged');
    else if (isOther) phrase.say(' has changed');
    else phrase.say(` has a ${isGreater ? 'greater' : 'smaller'} ${what}`);
  } else if (isEqual) phrase.say(` has the same ${what}`);
  else phrase.say(` has ${isOther ? 'another' : isGreater ? 'a greater' : 'a smaller'} ${what}`);
}

function sayOperations(phrase: Phrase, operations: readonly Operation[]): void {
  if (operations.length === 0) phrase.say('nothing');
  for (const [index, operation] of operations.entries()) {
    if (index > 0) phrase.say(', ');
    const { requestRange, requestPut, requestDeleteRange, requestTxn } = operation;
    if (requestRange !== undefined) sayRange(phrase.say('get '), requestRange);
    if (requestPut !== undefined) phrase.say('put ').key(requestPut.key);
    if (requestDeleteRange !== undefined) sayRange(phrase.say('delete '), requestDeleteRange);
    if (requestTxn !== undefined) sayTxn(phrase.say('('), requestTxn).say(')');
  }
}

/** Appends the RPC's method name and the key, name or lease that the request refers to. */
function sayOther(phrase: Phrase, name: RpcName, request: object): Phrase {
  phrase.say(rpcs[name].path.split('/')[2] ?? name);
  const {
    key,
    name: about,
    id,
    leader,
  } = request as {
    readonly key?: string;
    readonly name?: string;
    readonly id?: bigint;
    readonly leader?: { readonly key: string };
  };
  const subject = key ?? about ?? leader?.key;
  if (subject !== undefined) phrase.say(' ').key(subject);
  else if (name !== 'leaseGrant' && typeof id === 'bigint') phrase.say(' ').key(leaseText(id));
  return phrase;
}

/** Formats a lease ID in hexadecimal, as etcdctl prints it and as it appears in lock keys. */
export function leaseText(id: bigint): string {
  return id.toString(16);
}

const reads: ReadonlySet<RpcName> = new Set<RpcName>([
  ...(['range', 'leaseTimeToLive', 'leaseLeases', 'memberList', 'status', 'hash'] as const),
  ...(['hashKv', 'snapshot', 'authenticate', 'authStatus', 'userGet', 'userList'] as const),
  ...(['roleGet', 'roleList', 'leader', 'observe'] as const),
]);

/** Whether the request leaves the store unchanged. */
export function isRead(name: RpcName, request: object): boolean {
  return name === 'txn' ? isReadTxn(request as Txn) : reads.has(name);
}

function isReadTxn({ success, failure }: Txn): boolean {
  return [...success, ...failure].every(
    ({ requestRange, requestTxn }) =>
      requestRange !== undefined || (requestTxn !== undefined && isReadTxn(requestTxn)),
  );
}
