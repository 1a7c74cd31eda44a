// The `txn` command. It reads the comparisons, the success requests and the failure requests from
// standard input. An empty line ends each section.
import { rpcs } from '@corral/etcd3';
import type { MessageOf, responseOp } from '@corral/etcd3';
import { describeLimit } from '@corral/kit';
import type { RequestOf, ResponseOf } from '../v3/caller.js';
import { textOf } from '../command-line/bytes.js';
import { inputBytesMax } from '../command-line/io.js';
import { commandFlags } from './command-table.js';
import { Exit, badArguments } from './exit.js';
import type { Context } from './context.js';
import type { Answer, Display } from './display.js';
import { fieldLine, headerFields, messageForms } from './display.js';
import { decimalOf, leaseIdOf, parseWords, splitLine } from './flags.js';
import { quoted, unquoted } from './go-text.js';
import {
  deleteAnswer,
  deleteRequest,
  putAnswer,
  putRequest,
  rangeAnswer,
  rangeRequest,
} from './key-commands.js';

type Compare = NonNullable<RequestOf<'txn'>['compare']>[number];
type Operation = NonNullable<RequestOf<'txn'>['success']>[number];

/** etcd accepts 128 operations by default. */
const linesMax = 100_000;

export async function runTxn(context: Context): Promise<void> {
  const { flags, words, io, print, caller, limits } = context;
  if (words.length > 0) throw badArguments('txn command does not accept argument');
  const lines = io.readLines()[Symbol.asyncIterator]();
  let lineCount = 0;
  let size = 0;
  const read = async <T>(title: string, parse: (line: string) => T): Promise<readonly T[]> => {
    if (flags.bool('interactive')) print(`${title}:\n`);
    const all: T[] = [];
    for (;;) {
      const next = await lines.next();
      if (next.done === true) throw new Exit('invalidInput', 'EOF');
      lineCount += 1;
      size += next.value.length;
      if (lineCount > linesMax || size > inputBytesMax) {
        const limit = `${linesMax} lines or ${describeLimit(inputBytesMax)}`;
        throw invalid(`the transaction on standard input exceeds the limit of ${limit}`);
      }
      const line = next.value.trim();
      if (line === '') return all;
      all.push(parse(line));
    }
  };
  const compare = await read('compares', compareOf);
  const success = await read('success requests (get, put, del)', operationOf);
  const failure = await read('failure requests (get, put, del)', operationOf);
  await lines.return?.();
  const answer = await caller.call('txn', { compare, success, failure }, limits);
  context.show(txnAnswer(answer, context));
}

const signs = ['=', '>', '<', '!='];

/** Parses a comparison such as `mod("key") > "3"`. */
export function compareOf(line: string): Compare {
  const [, target = '', rest] = /^([^(]*)\(([^]*)$/.exec(line) ?? [];
  if (rest === undefined) throw invalid(`malformed comparison: ${line}`);
  const text = '"(?:[^"\\\\]|\\\\.)*"';
  const whole = new RegExp(`^\\s*(${text})(?:\\)\\s*(?:(\\S+)\\s*(?:(${text}))?)?)?`).exec(rest);
  const [key, value] = [whole?.[1], whole?.[3]].map((part) => unquoted(part ?? ''));
  const sign = whole?.[2] ?? '';
  if (key === undefined || value === undefined) {
    const got = `${target}(${quoted(key ?? '')}) ${sign} ${quoted(value ?? '')}`;
    throw invalid(`malformed comparison: ${line}; got ${got}`);
  }
  const result = signs.indexOf(sign);
  if (result < 0) throw invalid(`malformed comparison: ${line} (unknown operator ${sign})`);
  const wrong = (): Exit => invalid(`invalid txn compare request: ${line}`);
  switch (target) {
    case 'ver':
    case 'version':
      return { key, result, target: 0, version: decimalOf(value, wrong) };
    case 'c':
    case 'create':
      return { key, result, target: 1, createRevision: decimalOf(value, wrong) };
    case 'm':
    case 'mod':
      return { key, result, target: 2, modRevision: decimalOf(value, wrong) };
    case 'val':
    case 'value':
      return { key, result, target: 3, value };
    case 'lease':
      return { key, result, target: 4, lease: leaseIdOf(value) };
    default:
      throw invalid(`malformed comparison: ${line} (unknown target ${target})`);
  }
}

/** Parses a request such as `put key value --prev-kv`. */
function operationOf(line: string): Operation {
  const words = splitLine(line);
  const [name = '', ...rest] = words;
  if (rest.length === 0) throw invalid(`invalid txn compare request: ${line}`);
  const parsed = ((): ReturnType<typeof parseWords> | undefined => {
    try {
      return ['get', 'put', 'del'].includes(name)
        ? parseWords(rest, commandFlags(name))
        : undefined;
    } catch {
      return undefined;
    }
  })();
  if (parsed === undefined) throw invalid(`invalid txn request: ${line}`);
  if (name === 'put') return { requestPut: putRequest(parsed) };
  if (name === 'del') return { requestDeleteRange: deleteRequest(parsed) };
  return { requestRange: rangeRequest(parsed) };
}

function invalid(message: string): Exit {
  // The message quotes the input line, which is a byte string.
  return new Exit('invalidInput', textOf(message));
}

function txnAnswer(answer: ResponseOf<'txn'>, display: Display): Answer {
  const { succeeded, responses, header } = answer;
  const parts = responses.map((response) => partOf(response, display));
  const joined = (form: 'simple' | 'fields', before: string): string =>
    parts.map((part) => before + (part[form]?.() ?? '')).join('');
  return {
    simple: () => `${succeeded ? 'SUCCESS' : 'FAILURE'}\n${joined('simple', '\n')}`,
    fields: () => headerFields(header) + fieldLine('Succeeded', succeeded) + joined('fields', ''),
    ...messageForms(rpcs.txn.response, answer),
  };
}

function partOf(response: MessageOf<typeof responseOp>, display: Display): Answer {
  const { responsePut, responseRange, responseDeleteRange } = response;
  if (responsePut !== undefined) return putAnswer(responsePut, display);
  if (responseRange !== undefined) return rangeAnswer(responseRange, display);
  return responseDeleteRange === undefined ? {} : deleteAnswer(responseDeleteRange, display);
}
