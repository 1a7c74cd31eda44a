// The v3 `watch` command. It prints changes until it is interrupted, and optionally runs a program
// for each event.
import { event as eventType, responseHeader, rpcs } from '@corral/v3-protocol';
import type { WatchResponse } from '@corral/v3-protocol';
import { endOfPrefix } from '../../v3/bytes.js';
import { Etcd3ApiError } from '../../v3/errors.js';
import { watchResponses } from '../../v3/watch.js';
import { toByteString, fromByteString } from '../../command-line/bytes.js';
import { commandFlags } from '../cli/command-table.js';
import { ExitError, badArguments } from '../cli/exit-error.js';
import type { CommandContext } from '../cli/context.js';
import type { Renderers, Printer } from '../cli/printer.js';
import { headerFields, messageRenderers, keyValueFields } from '../cli/printer.js';
import { parseArgs, splitLine } from '../cli/flags.js';
import type { Flags, ParsedArgs } from '../cli/flags.js';
import { goJson } from '../go-format/go-json.js';
import { quote } from '../go-format/go-text.js';
import { formatExitStatus, formatExecError } from '../go-format/program-exit.js';

type WatchSpec = {
  readonly flags: Flags;
  readonly range: readonly string[];
  readonly program: readonly string[];
};

export async function runWatch(context: CommandContext): Promise<void> {
  const { environment } = context.io;
  const watchKey = environment['ETCDCTL_WATCH_KEY'] ?? '';
  const rangeEnd = environment['ETCDCTL_WATCH_RANGE_END'] ?? '';
  if (watchKey === '' && rangeEnd !== '') {
    const detail = `got ETCDCTL_WATCH_RANGE_END=${quote(toByteString(rangeEnd))}`;
    throw badArguments(`ETCDCTL_WATCH_KEY is empty but ${detail}`);
  }
  const environmentRange = [watchKey, rangeEnd].filter((arg) => arg !== '');
  if (context.flags.bool('interactive')) return watchInteractively(context, environmentRange);
  const spec = parseWatchSpec(context, environmentRange);
  await streamEvents(context, spec);
  if (context.io.signal.aborted) return;
  throw new ExitError('interrupted', 'watch is canceled by the server');
}

/**
 * Reads commands such as `watch --prefix key` from standard input. `progress` prints the revision
 * that each watch has reached.
 */
async function watchInteractively(
  context: CommandContext,
  environmentRange: readonly string[],
): Promise<void> {
  const { io, print } = context;
  const watches: { revision: number }[] = [];
  const lines = io.readLines()[Symbol.asyncIterator]();
  let fail: (error: unknown) => void = () => undefined;
  const failure = new Promise<never>((_, reject) => (fail = reject));
  for (;;) {
    const next = await Promise.race([lines.next(), failure]);
    if (next.done === true) break;
    const line = next.value;
    const [command, ...args] = splitLine(line);
    const lineText = fromByteString(line);
    if (command === 'progress') {
      for (const { revision } of watches) print(`progress notify: ${revision}\n`);
    } else if (command !== 'watch') {
      const hint = command === undefined ? 'watch and progress supported' : 'only support watch';
      io.stderr(`Invalid command ${lineText} (${hint})\n`);
    } else if (args.length === 0 && environmentRange.length === 0) {
      io.stderr(`Invalid command ${lineText} (command type or key is not provided)\n`);
    } else {
      const parsed = parseArgs(args, commandFlags('watch'));
      const progress = { revision: 0 };
      watches.push(progress);
      const spec = parseWatchSpec(parsed, environmentRange);
      streamEvents(context, spec, progress).catch(fail);
    }
  }
  throw new ExitError('invalidInput', 'error reading watch request line: EOF');
}

function parseWatchSpec(parsed: ParsedArgs, environmentRange: readonly string[]): WatchSpec {
  const { flags, args, argsLenAtDash = args.length } = parsed;
  const [rangeArgs, program] = [args.slice(0, argsLenAtDash), args.slice(argsLenAtDash)];
  if (parsed.argsLenAtDash !== undefined && program.length === 0) {
    throw badArguments('bad number of arguments (found separator --, but no commands)');
  }
  if (environmentRange.length > 0 && rangeArgs.length > 0) {
    throw badArguments('bad number of arguments (found conflicting environment key)');
  }
  const range = rangeArgs.length > 0 ? rangeArgs : environmentRange;
  if (range.length === 0 || range.length > 2) throw badArguments('bad number of arguments');
  if (range.length === 2 && flags.bool('prefix')) {
    throw badArguments('`range_end` and `--prefix` are mutually exclusive');
  }
  return { flags, range, program };
}

/**
 * Prints the events of one watch until the cluster or the user ends it. Records the last printed
 * revision in `progress`.
 */
async function streamEvents(
  context: CommandContext,
  { flags, range, program }: WatchSpec,
  progress?: { revision: number },
): Promise<void> {
  const { caller, io, show } = context;
  const [key = '', end] = range.map(toByteString);
  const rangeEnd = flags.bool('prefix') ? endOfPrefix(key) : end;
  const request = {
    key: key === '' ? '\0' : key,
    rangeEnd,
    startRevision: flags.int('rev'),
    prevKv: flags.bool('prev-kv'),
    progressNotify: flags.bool('progress-notify'),
  };
  const onStarted = (revision: number): void => {
    if (progress !== undefined) progress.revision = revision;
  };
  try {
    for await (const response of watchResponses(caller, request, io.signal, onStarted)) {
      const revision = response.header?.revision ?? 0;
      if (progress !== undefined) progress.revision = revision;
      if (response.events.length === 0) context.print(`progress notify: ${revision}\n`);
      else show(watchRenderers(response, context));
      for (const event of program.length === 0 ? [] : response.events) {
        await runEventProgram(context, program, {
          ETCD_WATCH_REVISION: String(revision),
          ETCD_WATCH_EVENT_TYPE: `"${eventTypeName(event)}"`,
          ETCD_WATCH_KEY: quoteVariable(event.kv?.key),
          ETCD_WATCH_VALUE: quoteVariable(event.kv?.value),
        });
      }
    }
  } catch (error) {
    if (!(error instanceof Etcd3ApiError)) throw error;
    io.stderr(`watch was canceled (${error.message})\n`);
  }
}

function quoteVariable(bytes = ''): string {
  return fromByteString(quote(bytes));
}

async function runEventProgram(
  { io }: CommandContext,
  program: readonly string[],
  variables: Readonly<Record<string, string>>,
): Promise<void> {
  const failure = await io.runProgram(program, { variables }).then(
    (code) => (code === 0 ? undefined : formatExitStatus(code)),
    (error: unknown) => formatExecError(program[0] ?? '', error),
  );
  if (failure === undefined) return;
  io.stderr(
    `command [${program.map((arg) => JSON.stringify(arg)).join(' ')}] error (${failure})\n`,
  );
  throw new ExitError('error');
}

type Event = WatchResponse['events'][number];

function eventTypeName({ type }: Event): string {
  return type === 1 ? 'DELETE' : 'PUT';
}

export function watchRenderers(response: WatchResponse, { formatKeyValue }: Printer): Renderers {
  const { header, events, compactRevision, canceled, created } = response;
  const renderEvents = (render: (event: Event) => string): string => events.map(render).join('');
  return {
    simple: () =>
      renderEvents((event) => {
        const { kv, prevKv } = event;
        return `${eventTypeName(event)}\n${prevKv ? formatKeyValue(prevKv) : ''}${kv ? formatKeyValue(kv) : ''}`;
      }),
    fields: () =>
      headerFields(header) +
      renderEvents((event) => {
        const { kv, prevKv } = event;
        const prevFields = prevKv ? keyValueFields(prevKv, 'Prev') : '';
        return `"Type" : ${eventTypeName(event)}\n${prevFields}${kv ? keyValueFields(kv) : ''}`;
      }),
    ...messageRenderers(rpcs.watch.response, response),
    json: () => {
      const headerJson = goJson(responseHeader, header ?? {});
      const list = renderEvents((event) => `,${goJson(eventType, event)}`).slice(1);
      const rest = `"CompactRevision":${compactRevision},"Canceled":${canceled},"Created":${created}`;
      return `{"Header":${headerJson},"Events":[${list}],${rest}}\n`;
    },
  };
}
