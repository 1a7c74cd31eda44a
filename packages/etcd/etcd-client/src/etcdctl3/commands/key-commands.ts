// The put, get, del and compaction commands. `txn` reuses the request builders for the lines of a
// transaction.
import { rpcs } from '@corral/v3-protocol';
import { endOfPrefix } from '../../v3/bytes.js';
import type { RequestOf, ResponseOf } from '../../v3/caller.js';
import { toByteString } from '../../command-line/bytes.js';
import { ExitError, badArguments } from '../cli/exit-error.js';
import type { CommandContext } from '../cli/context.js';
import type { Renderers, Printer } from '../cli/printer.js';
import { fieldLine, headerFields, messageRenderers, keyValueFields } from '../cli/printer.js';
import { parseDecimal, parseLeaseId, requireSingleArg } from '../cli/flags.js';
import type { Flags } from '../cli/flags.js';

type CommandArgs = { readonly flags: Flags; readonly args: readonly string[] };

const openRangeEnd = '\0';

export async function runPut(context: CommandContext): Promise<void> {
  const request = putRequest(await withValueFromStdin(context));
  const response = await context.caller.call('put', request, context.callOptions);
  context.show(putRenderers(response, context));
}

/** Appends standard input as the value if only the key is given. */
async function withValueFromStdin({ flags, args, io }: CommandContext): Promise<CommandArgs> {
  if (args.length !== 1 || flags.bool('ignore-value')) return { flags, args };
  const value = await io.readInput();
  return { flags, args: value === '' ? args : [...args, value] };
}

export function putRequest({ flags, args }: CommandArgs): RequestOf<'put'> {
  const [key, value] = args;
  const ignoreValue = flags.bool('ignore-value');
  if (ignoreValue && value !== undefined) {
    throw badArguments("put command needs only 1 argument when 'ignore-value' is set");
  }
  if (key === undefined || (value === undefined && !ignoreValue)) {
    throw badArguments('put command needs 1 argument and input from stdin or 2 arguments');
  }
  return {
    key: toByteString(key),
    value: toByteString(value ?? ''),
    lease: parseLeaseId(flags.text('lease'), 'lease ID'),
    prevKv: flags.bool('prev-kv'),
    ignoreValue,
    ignoreLease: flags.bool('ignore-lease'),
  };
}

export function putRenderers(response: ResponseOf<'put'>, { formatKeyValue }: Printer): Renderers {
  const { prevKv, header } = response;
  return {
    simple: () => `OK\n${prevKv === undefined ? '' : formatKeyValue(prevKv)}`,
    fields: () =>
      headerFields(header) + (prevKv === undefined ? '' : keyValueFields(prevKv, 'Prev')),
    ...messageRenderers(rpcs.put.response, response),
  };
}

export async function runGet(context: CommandContext): Promise<void> {
  const { flags } = context;
  const response = await context.caller.call('range', rangeRequest(context), context.callOptions);
  const valueOnly = flags.bool('print-value-only');
  if (valueOnly && context.format !== 'simple') {
    throw badArguments('print-value-only is only for `--write-out=simple`');
  }
  if (flags.bool('count-only') && context.format === 'fields') {
    context.print(fieldLine('Count', response.count));
    return;
  }
  context.show(rangeRenderers(response, context, valueOnly));
}

const sortOrders = ['', 'ASCEND', 'DESCEND'];
const sortTargets = ['KEY', 'VERSION', 'CREATE', 'MODIFY', 'VALUE'];

export function rangeRequest({ flags, args }: CommandArgs): RequestOf<'range'> {
  if (args.length === 0) {
    throw badArguments(
      'get command needs one argument as key and an optional argument as range_end',
    );
  }
  const consistency = flags.text('consistency');
  const sortOrder = sortOrders.indexOf(flags.text('order').toUpperCase());
  const sortTarget = sortTargets.indexOf(flags.text('sort-by').toUpperCase() || 'KEY');
  const range = parseRange({ flags, args });
  if (!['l', 's'].includes(consistency)) {
    throw new ExitError('badFeature', `unknown consistency flag "${consistency}"`);
  }
  if (sortOrder < 0) throw new ExitError('badFeature', `bad sort order ${flags.text('order')}`);
  if (sortTarget < 0) throw new ExitError('badFeature', `bad sort target ${flags.text('sort-by')}`);
  return {
    ...range,
    sortOrder,
    sortTarget,
    serializable: consistency === 's',
    limit: flags.int('limit'),
    revision: flags.int('rev'),
    minCreateRevision: flags.int('min-create-rev'),
    maxCreateRevision: flags.int('max-create-rev'),
    minModRevision: flags.int('min-mod-rev'),
    maxModRevision: flags.int('max-mod-rev'),
    keysOnly: flags.bool('keys-only'),
    countOnly: flags.bool('count-only'),
  };
}

export function rangeRenderers(
  response: ResponseOf<'range'>,
  { formatKeyValue }: Printer,
  valueOnly = false,
): Renderers {
  const { kvs, more, count, header } = response;
  return {
    simple: () => kvs.map((kv) => formatKeyValue(kv, valueOnly)).join(''),
    fields: () =>
      headerFields(header) +
      kvs.map((kv) => keyValueFields(kv)).join('') +
      fieldLine('More', more) +
      fieldLine('Count', count),
    ...messageRenderers(rpcs.range.response, response),
  };
}

export async function runDel(context: CommandContext): Promise<void> {
  const response = await context.caller.call(
    'deleteRange',
    deleteRequest(context),
    context.callOptions,
  );
  context.show(deleteRenderers(response, context));
}

export function deleteRequest({ flags, args }: CommandArgs): RequestOf<'deleteRange'> {
  if (args.length === 0 || args.length > 2) {
    throw badArguments(
      'del command needs one argument as key and an optional argument as range_end',
    );
  }
  return { ...parseRange({ flags, args }), prevKv: flags.bool('prev-kv') };
}

export function deleteRenderers(
  response: ResponseOf<'deleteRange'>,
  { formatKeyValue }: Printer,
): Renderers {
  const { deleted, prevKvs, header } = response;
  return {
    simple: () => `${deleted}\n${prevKvs.map((kv) => formatKeyValue(kv)).join('')}`,
    fields: () =>
      headerFields(header) +
      fieldLine('Deleted', deleted) +
      prevKvs.map((kv) => keyValueFields(kv, 'Prev')).join(''),
    ...messageRenderers(rpcs.deleteRange.response, response),
  };
}

/** Builds the range from a key, a key and a range end, or a key with --prefix or --from-key. */
function parseRange({ flags, args }: CommandArgs): {
  readonly key: string;
  readonly rangeEnd?: string;
} {
  const [isPrefix, isFromKey] = [flags.bool('prefix'), flags.bool('from-key')];
  const [key = '', end] = args.map(toByteString);
  if (isPrefix && isFromKey) {
    throw badArguments('`--prefix` and `--from-key` cannot be set at the same time, choose one');
  }
  if (!isPrefix && !isFromKey) return end === undefined ? { key } : { key, rangeEnd: end };
  if (end !== undefined) {
    throw badArguments(
      'too many arguments, only accept one argument when `--prefix` or `--from-key` is set',
    );
  }
  if (key === '') return { key: openRangeEnd, rangeEnd: openRangeEnd };
  return { key, rangeEnd: isPrefix ? endOfPrefix(key) : openRangeEnd };
}

export async function runCompaction({
  args,
  flags,
  caller,
  callOptions,
  print,
}: CommandContext): Promise<void> {
  const arg = requireSingleArg(args, 'compaction command needs 1 argument');
  const revision = parseDecimal(arg, (reason) => new ExitError('error', reason));
  await caller.call('compact', { revision, physical: flags.bool('physical') }, callOptions);
  print(`compacted revision ${revision}\n`);
}
