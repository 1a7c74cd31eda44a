// The `txn` command. It reads the comparisons, the success requests and the failure requests from
// standard input. An empty line ends each section.
import { rpcs } from '@corral/v3-protocol';
import type { MessageOf, responseOp } from '@corral/v3-protocol';
import { describeLimit } from '@corral/kit';
import type { RequestOf, ResponseOf } from '../../v3/caller.js';
import { fromByteString } from '../../command-line/bytes.js';
import { inputBytesMax } from '../../command-line/io.js';
import { commandFlags } from '../cli/command-table.js';
import { ExitError, badArguments } from '../cli/exit-error.js';
import type { CommandContext } from '../cli/context.js';
import type { Renderers, Printer } from '../cli/printer.js';
import { fieldLine, headerFields, messageRenderers } from '../cli/printer.js';
import { parseDecimal, parseLeaseId, parseArgs, splitLine } from '../cli/flags.js';
import { quote, unquote } from '../go-format/go-text.js';
import {
  deleteRenderers,
  deleteRequest,
  putRenderers,
  putRequest,
  rangeRenderers,
  rangeRequest,
} from './key-commands.js';

type Compare = NonNullable<RequestOf<'txn'>['compare']>[number];
type Operation = NonNullable<RequestOf<'txn'>['success']>[number];

/**
 * Limits the input lines that are buffered. This is far above etcd's default limit of 128
 * operations per transaction.
 */
const linesMax = 100_000;

export async function runTxn(context: CommandContext): Promise<void> {
  const { flags, args, io, print, caller, callOptions } = context;
  if (args.length > 0) throw badArguments('txn command does not accept argument');
  const lines = io.readLines()[Symbol.asyncIterator]();
  let lineCount = 0;
  let size = 0;
  const readSection = async <T>(
    title: string,
    parse: (line: string) => T,
  ): Promise<readonly T[]> => {
    if (flags.bool('interactive')) print(`${title}:\n`);
    const items: T[] = [];
    for (;;) {
      const next = await lines.next();
      if (next.done === true) throw new ExitError('invalidInput', 'EOF');
      lineCount += 1;
      size += next.value.length;
      if (lineCount > linesMax || size > inputBytesMax) {
        const limit = `${linesMax} lines or ${describeLimit(inputBytesMax)}`;
        throw invalidInput(`the transaction on standard input exceeds the limit of ${limit}`);
      }
      const line = next.value.trim();
      if (line === '') return items;
      items.push(parse(line));
    }
  };
  const compare = await readSection('compares', parseCompare);
  const success = await readSection('success requests (get, put, del)', parseOperation);
  const failure = await readSection('failure requests (get, put, del)', parseOperation);
  await lines.return?.();
  const response = await caller.call('txn', { compare, success, failure }, callOptions);
  context.show(txnRenderers(response, context));
}

const operators = ['=', '>', '<', '!='];

/** Parses a comparison such as `mod("key") > "3"`. */
function parseCompare(line: string): Compare {
  const [, target = '', rest] = /^([^(]*)\(([^]*)$/.exec(line) ?? [];
  if (rest === undefined) throw invalidInput(`malformed comparison: ${line}`);
  const quotedPattern = '"(?:[^"\\\\]|\\\\.)*"';
  const match = new RegExp(
    `^\\s*(${quotedPattern})(?:\\)\\s*(?:(\\S+)\\s*(?:(${quotedPattern}))?)?)?`,
  ).exec(rest);
  const [key, value] = [match?.[1], match?.[3]].map((part) => unquote(part ?? ''));
  const operator = match?.[2] ?? '';
  if (key === undefined || value === undefined) {
    const parsedText = `${target}(${quote(key ?? '')}) ${operator} ${quote(value ?? '')}`;
    throw invalidInput(`malformed comparison: ${line}; got ${parsedText}`);
  }
  const result = operators.indexOf(operator);
  if (result < 0)
    throw invalidInput(`malformed comparison: ${line} (unknown operator ${operator})`);
  const invalidCompare = (): ExitError => invalidInput(`invalid txn compare request: ${line}`);
  switch (target) {
    case 'ver':
    case 'version':
      return { key, result, target: 0, version: parseDecimal(value, invalidCompare) };
    case 'c':
    case 'create':
      return { key, result, target: 1, createRevision: parseDecimal(value, invalidCompare) };
    case 'm':
    case 'mod':
      return { key, result, target: 2, modRevision: parseDecimal(value, invalidCompare) };
    case 'val':
    case 'value':
      return { key, result, target: 3, value };
    case 'lease':
      return { key, result, target: 4, lease: parseLeaseId(value) };
    default:
      throw invalidInput(`malformed comparison: ${line} (unknown target ${target})`);
  }
}

/** Parses a request such as `put key value --prev-kv`. */
function parseOperation(line: string): Operation {
  const args = splitLine(line);
  const [name = '', ...rest] = args;
  if (rest.length === 0) throw invalidInput(`invalid txn compare request: ${line}`);
  const parsed = ((): ReturnType<typeof parseArgs> | undefined => {
    try {
      return ['get', 'put', 'del'].includes(name) ? parseArgs(rest, commandFlags(name)) : undefined;
    } catch {
      return undefined;
    }
  })();
  if (parsed === undefined) throw invalidInput(`invalid txn request: ${line}`);
  if (name === 'put') return { requestPut: putRequest(parsed) };
  if (name === 'del') return { requestDeleteRange: deleteRequest(parsed) };
  return { requestRange: rangeRequest(parsed) };
}

function invalidInput(message: string): ExitError {
  // The message quotes the input line, which is a byte string.
  return new ExitError('invalidInput', fromByteString(message));
}

function txnRenderers(response: ResponseOf<'txn'>, printer: Printer): Renderers {
  const { succeeded, responses, header } = response;
  const operationRenderers = responses.map((operation) =>
    renderersForOperation(operation, printer),
  );
  const renderOperations = (format: 'simple' | 'fields', separator: string): string =>
    operationRenderers.map((renderers) => separator + (renderers[format]?.() ?? '')).join('');
  return {
    simple: () => `${succeeded ? 'SUCCESS' : 'FAILURE'}\n${renderOperations('simple', '\n')}`,
    fields: () =>
      headerFields(header) + fieldLine('Succeeded', succeeded) + renderOperations('fields', ''),
    ...messageRenderers(rpcs.txn.response, response),
  };
}

function renderersForOperation(
  response: MessageOf<typeof responseOp>,
  printer: Printer,
): Renderers {
  const { responsePut, responseRange, responseDeleteRange } = response;
  if (responsePut !== undefined) return putRenderers(responsePut, printer);
  if (responseRange !== undefined) return rangeRenderers(responseRange, printer);
  return responseDeleteRange === undefined ? {} : deleteRenderers(responseDeleteRange, printer);
}
